"""Creates the index by which a wine's keys are read."""

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("pricing", "0058_lock_offers")]

    operations = [
        # A failed attempt leaves an invalid index.
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_winekey_of_wine", ""),
        AddIndexConcurrently("winekey", models.Index(fields=["wine"], name="pricing_winekey_of_wine")),
    ]
