"""Indexes the listings with a stated end. What a failed try has left is dropped first."""

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("pricing", "0087_newest_word")]

    operations = [
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_listing_ending", migrations.RunSQL.noop),
        AddIndexConcurrently(
            "listing",
            models.Index(
                name="pricing_listing_ending",
                fields=["wine", "ends_at"],
                condition=models.Q(ends_at__isnull=False, price__isnull=False),
            ),
        ),
    ]
