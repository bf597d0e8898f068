"""Indexes the deliveries that have a priority, and validates the constraint of the migration before."""

from django.contrib.postgres.operations import ValidateConstraint
from django.db import migrations

CREATE = """
CREATE INDEX CONCURRENTLY jobs_delivery_priority
ON jobs_delivery ((subscription_id::int << 15 | part), priority DESC, id) WHERE priority IS NOT NULL AND NOT delayed
"""
DROP = "DROP INDEX CONCURRENTLY IF EXISTS jobs_delivery_priority"


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("jobs", "0030_task_controls")]
    operations = [
        migrations.RunSQL(DROP, migrations.RunSQL.noop),  # a failed try leaves an invalid index
        migrations.RunSQL(CREATE, DROP),
        ValidateConstraint(model_name="taskrecord", name="jobs_task_result_stays_cancelled"),
    ]
