"""Adds a row for each partition, which a batch locks, and a mark for deliveries that wait for their time."""

from django.db import migrations, models

PARTITIONS = """
CREATE TABLE jobs_partition (
    subscription_id smallint NOT NULL,
    part            smallint NOT NULL,
    PRIMARY KEY (subscription_id, part)
)
"""


class Migration(migrations.Migration):
    dependencies = [("jobs", "0021_second_release")]
    operations = [
        migrations.RunSQL(PARTITIONS, "DROP TABLE jobs_partition"),
        migrations.RunSQL(
            "ALTER TABLE jobs_delivery ADD COLUMN delayed boolean NOT NULL DEFAULT false",
            "ALTER TABLE jobs_delivery DROP COLUMN delayed",
            state_operations=[migrations.AddField("delivery", "delayed", models.BooleanField(db_default=False))],
        ),
    ]
