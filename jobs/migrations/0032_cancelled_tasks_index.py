"""Indexes the results of cancelled tasks, for the list in the admin."""

from django.db import migrations

CREATE = """
CREATE INDEX CONCURRENTLY jobs_task_result_cancelled
ON jobs_task_result (name, queue, enqueued_at) WHERE cancelled_at IS NOT NULL
"""
DROP = "DROP INDEX CONCURRENTLY IF EXISTS jobs_task_result_cancelled"


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("jobs", "0031_priority_index")]
    operations = [
        migrations.RunSQL(DROP, migrations.RunSQL.noop),  # a failed try leaves an invalid index
        migrations.RunSQL(CREATE, DROP),
    ]
