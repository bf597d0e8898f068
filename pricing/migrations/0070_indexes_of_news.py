"""Builds the indexes that give new and reduced wines in their order, while the tables are in use."""

from datetime import UTC

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models
from django.db.models.functions import TruncMinute


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("pricing", "0069_page_tags")]

    operations = [
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_arrival_minute", migrations.RunSQL.noop),
        AddIndexConcurrently(
            "arrival", models.Index(TruncMinute("arrived_at", tzinfo=UTC), name="pricing_arrival_minute")
        ),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_biggestdrop_percent", migrations.RunSQL.noop),
        AddIndexConcurrently("biggestdrop", models.Index(name="pricing_biggestdrop_percent", fields=["percent"])),
    ]
