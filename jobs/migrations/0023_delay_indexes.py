"""Indexes delayed deliveries apart from the others. jobs/queue/delays.py explains the expressions."""

from django.db import migrations

INDEXES = {
    "jobs_delivery_undelayed": "((subscription_id::int << 15 | part), id) WHERE NOT delayed",
    "jobs_delivery_delayed_time": "((subscription_id::int << 15 | part), visible_at) WHERE delayed",
    "jobs_delivery_delayed_key": "(hashtextextended(key, subscription_id), id) WHERE delayed",
}
MARK = "UPDATE jobs_delivery SET delayed = true WHERE visible_at > now() + interval '1 minute' AND lease_token IS NULL"


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("jobs", "0022_partitions_and_delays")]
    operations = [
        migrations.RunSQL(MARK, migrations.RunSQL.noop),
        *(
            operation
            for name, definition in INDEXES.items()
            for operation in (
                # A failed try leaves an invalid index.
                migrations.RunSQL(f"DROP INDEX CONCURRENTLY IF EXISTS {name}", migrations.RunSQL.noop),
                migrations.RunSQL(
                    f"CREATE INDEX CONCURRENTLY {name} ON jobs_delivery {definition}",
                    f"DROP INDEX CONCURRENTLY IF EXISTS {name}",
                ),
            )
        ),
    ]
