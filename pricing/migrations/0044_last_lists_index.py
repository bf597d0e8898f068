"""Creates the index by which the monitor finds each merchant's last price list."""

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("pricing", "0043_refused_requests")]

    operations = [
        # A failed attempt leaves an invalid index.
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_catalogue_last", ""),
        AddIndexConcurrently("cataloguefile", models.Index(fields=["merchant", "id"], name="pricing_catalogue_last")),
    ]
