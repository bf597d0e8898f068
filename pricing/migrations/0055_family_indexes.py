"""Creates the indexes of families and of their rank in search."""

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("pricing", "0054_families")]

    operations = [
        # A failed attempt leaves an invalid index.
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_wine_by_family", ""),
        AddIndexConcurrently("wine", models.Index(fields=["family_id"], name="pricing_wine_by_family")),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_document_rank", ""),
        AddIndexConcurrently("winedocument", models.Index(fields=["rank", "place"], name="pricing_document_rank")),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_document_family", ""),
        AddIndexConcurrently("winedocument", models.Index(fields=["family_id"], name="pricing_document_family")),
    ]
