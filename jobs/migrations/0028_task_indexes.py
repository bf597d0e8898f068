"""Indexes the results of tasks by name and queue, and apart from the others those with a time to run or with errors."""

from django.db import migrations

INDEXES = {
    "jobs_task_result_name": "(name, queue, enqueued_at)",
    "jobs_task_result_run_after": "(name, queue, enqueued_at, run_after) WHERE run_after IS NOT NULL",
    "jobs_task_result_errors": "(name, queue, enqueued_at) WHERE errors <> '[]'",
}


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("jobs", "0027_task_names")]
    operations = [
        operation
        for name, definition in INDEXES.items()
        for operation in (
            # A failed try leaves an invalid index.
            migrations.RunSQL(f"DROP INDEX CONCURRENTLY IF EXISTS {name}", migrations.RunSQL.noop),
            migrations.RunSQL(
                f"CREATE INDEX CONCURRENTLY {name} ON jobs_task_result {definition}",
                f"DROP INDEX CONCURRENTLY IF EXISTS {name}",
            ),
        )
    ]
