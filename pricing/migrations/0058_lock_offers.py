"""Adds the function with which one statement locks wines and reads a merchant's offers of them."""

from django.db import migrations

# Each statement of a volatile function has its own snapshot, so the second one sees what was committed while the first
# one waited. The settings keep its plans on the indexes, however small the tables were when they were made.
# `OFFSET 0` has the offers looked up by wine, and `|| ''` keeps a plan from the merchant's index, by which it would
# read all its offers.
CREATE = """
CREATE FUNCTION pricing_lock_offers(of_merchant text, of_wines text[], are_private boolean)
RETURNS TABLE (wine_id varchar, name varchar, vintage smallint, vintage_unknown boolean, offer pricing_anyoffer)
LANGUAGE plpgsql VOLATILE
SET enable_seqscan = off SET enable_bitmapscan = off SET enable_hashjoin = off SET enable_mergejoin = off
SET plan_cache_mode = force_generic_plan SET jit = off
AS $$
DECLARE
    locked text[];
BEGIN
    locked := ARRAY(
        SELECT wine.id FROM pricing_wine wine
        WHERE wine.id = ANY (of_wines) AND wine.retired_at IS NULL AND (wine.visibility = 'private') = are_private
        ORDER BY wine.id FOR NO KEY UPDATE);
    RETURN QUERY
        SELECT wine.id, wine.name, wine.vintage, wine.vintage_unknown, of_wine.stored
        FROM pricing_wine wine LEFT JOIN LATERAL (
            SELECT stored FROM pricing_anyoffer stored
            WHERE stored.wine_id = wine.id AND stored.merchant_id || '' = of_merchant OFFSET 0
        ) of_wine ON true
        WHERE wine.id = ANY (locked);
END $$;
"""
DROP = "DROP FUNCTION pricing_lock_offers(text, text[], boolean)"


class Migration(migrations.Migration):
    dependencies = [("pricing", "0057_known_wines")]

    operations = [migrations.RunSQL([CREATE], DROP)]
