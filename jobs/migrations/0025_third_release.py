"""Makes the changes of 0.2.0."""

from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

PARTITIONS = """
CREATE TABLE jobs_partition (
    subscription_id smallint NOT NULL,
    part            smallint NOT NULL,
    PRIMARY KEY (subscription_id, part)
)
"""
# jobs/queue/delays.py explains the expressions.
DELAY_INDEXES = {
    "jobs_delivery_undelayed": "((subscription_id::int << 15 | part), id) WHERE NOT delayed",
    "jobs_delivery_delayed_time": "((subscription_id::int << 15 | part), visible_at) WHERE delayed",
    "jobs_delivery_delayed_key": "(hashtextextended(key, subscription_id), id) WHERE delayed",
}
MARK = "UPDATE jobs_delivery SET delayed = true WHERE visible_at > now() + interval '1 minute' AND lease_token IS NULL"
# In SQL, since Django would add a second index for LIKE. Each row is updated twice, and finds room in its own page.
TASK_RESULTS = """
CREATE TABLE jobs_task_result (
    event_id          text COLLATE "C" PRIMARY KEY,
    status            text NOT NULL DEFAULT 'READY',
    enqueued_at       timestamptz NOT NULL,
    started_at        timestamptz,
    last_attempted_at timestamptz,
    finished_at       timestamptz,
    worker_ids        jsonb NOT NULL DEFAULT '[]',
    errors            jsonb NOT NULL DEFAULT '[]',
    return_value      text NOT NULL DEFAULT 'null'
) WITH (fillfactor = 30)
"""
TASK_RESULTS_MODEL = migrations.CreateModel(
    name="TaskRecord",
    fields=[
        ("event_id", models.TextField(primary_key=True, serialize=False)),
        ("status", models.TextField(db_default="READY")),
        ("enqueued_at", models.DateTimeField()),
        ("started_at", models.DateTimeField(null=True)),
        ("last_attempted_at", models.DateTimeField(null=True)),
        ("finished_at", models.DateTimeField(null=True)),
        ("worker_ids", models.JSONField(db_default=[])),
        ("errors", models.JSONField(db_default=[])),
        ("return_value", models.TextField(db_default="null")),
    ],
    options={"db_table": "jobs_task_result", "default_permissions": ()},
)


class Migration(SquashedMigration):
    replaces = [
        ("jobs", "0022_partitions_and_delays"),
        ("jobs", "0023_delay_indexes"),
        ("jobs", "0024_task_results"),
        ("jobs", "0025_current_texts"),
    ]
    dependencies = [("jobs", "0021_second_release")]

    operations = [
        migrations.RunSQL(PARTITIONS, "DROP TABLE jobs_partition"),
        migrations.RunSQL(
            "ALTER TABLE jobs_delivery ADD COLUMN delayed boolean NOT NULL DEFAULT false",
            "ALTER TABLE jobs_delivery DROP COLUMN delayed",
            state_operations=[migrations.AddField("delivery", "delayed", models.BooleanField(db_default=False))],
        ),
        migrations.RunSQL(MARK, migrations.RunSQL.noop),
        *(
            migrations.RunSQL(f"CREATE INDEX {name} ON jobs_delivery {definition}", f"DROP INDEX {name}")
            for name, definition in DELAY_INDEXES.items()
        ),
        migrations.RunSQL(TASK_RESULTS, "DROP TABLE jobs_task_result", state_operations=[TASK_RESULTS_MODEL]),
    ]
