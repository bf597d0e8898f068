"""Does the part of partitioning the offers that reads all of them, while others go on writing."""

from django.db import migrations


class Migration(migrations.Migration):
    atomic = False
    dependencies = [("pricing", "0045_offer_terms")]

    operations = [
        migrations.RunSQL("ALTER TABLE pricing_offer VALIDATE CONSTRAINT pricing_offer_plain", ""),
        # A failed attempt leaves an invalid index.
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_offer_key", ""),
        migrations.RunSQL(
            "CREATE UNIQUE INDEX CONCURRENTLY pricing_offer_key ON pricing_offer (wine_id, merchant_id, terms)",
            "DROP INDEX CONCURRENTLY IF EXISTS pricing_offer_key",
        ),
    ]
