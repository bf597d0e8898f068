"""Lets the database check the references to wines, merchants and sources that only Django has checked."""

from django.db import migrations, models

# The table and column of each reference, and the table that it refers to.
REFERENCES = [
    ("pricing_wine", "merged_into_id", "pricing_wine"),
    ("pricing_winealias", "wine_id", "pricing_wine"),
    ("pricing_likelyduplicate", "wine_id", "pricing_wine"),
    ("pricing_likelyduplicate", "other_id", "pricing_wine"),
    ("pricing_correction", "source_id", "pricing_wine"),
    ("pricing_correction", "target_id", "pricing_wine"),
    ("pricing_wrongwinereport", "wine_id", "pricing_wine"),
    ("pricing_wrongwinereport", "merchant_id", "pricing_merchant"),
    ("pricing_followedbottle", "private_wine_id", "pricing_wine"),
    ("pricing_followedbottle", "source_id", "pricing_pricesource"),
    ("pricing_sitemappage", "source_id", "pricing_pricesource"),
]
# Running code writes these tables in any order. So this gives up, and is tried again, before Postgres would end
# another transaction for a deadlock.
LOCK = """
LOCK TABLE pricing_wine IN SHARE ROW EXCLUSIVE MODE;
SET LOCAL lock_timeout = '100ms';
"""
ADD = [
    f"ALTER TABLE {table} ADD CONSTRAINT {table}_{column}_fk FOREIGN KEY ({column}) REFERENCES {target} (id)"
    " DEFERRABLE INITIALLY DEFERRED NOT VALID"
    for table, column, target in REFERENCES
]
DROP = [f"ALTER TABLE {table} DROP CONSTRAINT {table}_{column}_fk" for table, column, _ in REFERENCES]
FIELDS = [
    migrations.AlterField(
        "correction", "source", models.ForeignKey(on_delete=models.PROTECT, related_name="+", to="pricing.wine")
    ),
    migrations.AlterField(
        "correction", "target", models.ForeignKey(on_delete=models.PROTECT, related_name="+", to="pricing.wine")
    ),
    migrations.AlterField(
        "followedbottle",
        "private_wine",
        models.ForeignKey(null=True, on_delete=models.PROTECT, related_name="+", to="pricing.wine"),
    ),
    migrations.AlterField(
        "followedbottle",
        "source",
        models.ForeignKey(on_delete=models.CASCADE, related_name="bottles", to="pricing.pricesource"),
    ),
    migrations.AlterField(
        "likelyduplicate", "other", models.ForeignKey(on_delete=models.CASCADE, related_name="+", to="pricing.wine")
    ),
    migrations.AlterField(
        "likelyduplicate",
        "wine",
        models.ForeignKey(db_index=False, on_delete=models.CASCADE, related_name="+", to="pricing.wine"),
    ),
    migrations.AlterField(
        "sitemappage",
        "source",
        models.ForeignKey(db_index=False, on_delete=models.CASCADE, related_name="+", to="pricing.pricesource"),
    ),
    migrations.AlterField(
        "wine",
        "merged_into",
        models.ForeignKey(
            db_index=False,
            editable=False,
            null=True,
            on_delete=models.PROTECT,
            related_name="merged_wines",
            to="pricing.wine",
        ),
    ),
    migrations.AlterField(
        "winealias", "wine", models.ForeignKey(on_delete=models.CASCADE, related_name="aliases", to="pricing.wine")
    ),
    migrations.AlterField(
        "wrongwinereport",
        "merchant",
        models.ForeignKey(db_index=False, on_delete=models.CASCADE, related_name="+", to="pricing.merchant"),
    ),
    migrations.AlterField(
        "wrongwinereport",
        "wine",
        models.ForeignKey(db_index=False, on_delete=models.CASCADE, related_name="+", to="pricing.wine"),
    ),
]


class Migration(migrations.Migration):
    dependencies = [("pricing", "0048_no_words_of_wines")]
    operations = [migrations.RunSQL([LOCK, *ADD], DROP, state_operations=FIELDS)]
