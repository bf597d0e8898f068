"""Builds the second release's indexes while the tables are in use. What a failed try has left is dropped first."""

from django.contrib.postgres.operations import AddIndexConcurrently
from django.db import migrations, models

from jobs.lib.squashed_migrations import SquashedMigration

# Fills in the price bands, a thousand wines at a time.
# The lock is that of a rebuild (pricing/search/index.py): without it, updates of the same wines could deadlock.
FILL = """
DO $$
DECLARE last text := '';
BEGIN
    LOOP
        LOCK TABLE pricing_winedocument IN SHARE ROW EXCLUSIVE MODE;
        WITH next AS (
            SELECT wine_id FROM pricing_winedocument WHERE wine_id > last ORDER BY wine_id LIMIT 1000
        ),
        filled AS (
            UPDATE pricing_winedocument d SET price_band = pricing_price_band(best_usd) FROM next
            WHERE d.wine_id = next.wine_id AND price_band <> pricing_price_band(best_usd)
        )
        SELECT max(wine_id) INTO last FROM next;
        COMMIT;
        EXIT WHEN last IS NULL;
    END LOOP;
END $$
"""


class Migration(SquashedMigration):
    atomic = False
    replaces = [("pricing", "0025_price_band_index"), ("pricing", "0028_field_names")]
    dependencies = [("pricing", "0027_second_release")]
    operations = [
        migrations.RunSQL(FILL, migrations.RunSQL.noop),
        migrations.RunSQL("DROP INDEX CONCURRENTLY IF EXISTS pricing_document_price", migrations.RunSQL.noop),
        AddIndexConcurrently(
            model_name="winedocument",
            index=models.Index(fields=["price_band"], name="pricing_document_price"),
        ),
    ]
