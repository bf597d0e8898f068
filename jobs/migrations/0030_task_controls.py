"""Adds what tasks need to be cancelled, to have priorities and to be unique."""

from django.contrib.postgres.operations import AddConstraintNotValid
from django.db import migrations, models

# In SQL, since Django would add a second index for LIKE.
UNIQUE_KEYS = 'CREATE TABLE jobs_task_unique_key (key text COLLATE "C" PRIMARY KEY, event_id text NOT NULL)'
UNIQUE_KEYS_MODEL = migrations.CreateModel(
    name="UniqueTaskKey",
    fields=[("key", models.TextField(primary_key=True, serialize=False)), ("event_id", models.TextField())],
    options={"db_table": "jobs_task_unique_key", "default_permissions": ()},
)


class Migration(migrations.Migration):
    dependencies = [("jobs", "0029_periodic_tasks")]
    operations = [
        migrations.RunSQL(UNIQUE_KEYS, "DROP TABLE jobs_task_unique_key", state_operations=[UNIQUE_KEYS_MODEL]),
        migrations.RunSQL(
            "ALTER TABLE jobs_delivery ADD COLUMN priority smallint",
            "ALTER TABLE jobs_delivery DROP COLUMN priority",
            state_operations=[migrations.AddField("delivery", "priority", models.SmallIntegerField(null=True))],
        ),
        migrations.AddField(model_name="taskrecord", name="cancelled_at", field=models.DateTimeField(null=True)),
        AddConstraintNotValid(
            model_name="taskrecord",
            constraint=models.CheckConstraint(
                name="jobs_task_result_stays_cancelled",
                condition=models.Q(cancelled_at__isnull=True) | models.Q(status="FAILED"),
            ),
        ),
    ]
