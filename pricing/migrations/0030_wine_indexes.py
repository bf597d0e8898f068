"""Creates the indexes of wines that need new keys, and of merged wines."""

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("pricing", "0029_wine_aliases")]

    operations = [
        # A failed attempt leaves an invalid index.
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_wine_by_keys_version", ""),
        AddIndexConcurrently("wine", models.Index(fields=["keys_version"], name="pricing_wine_by_keys_version")),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_wine_merged", ""),
        AddIndexConcurrently(
            "wine",
            models.Index(
                condition=models.Q(merged_into__isnull=False), fields=["merged_into"], name="pricing_wine_merged"
            ),
        ),
    ]
