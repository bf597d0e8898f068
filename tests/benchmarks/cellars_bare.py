"""Values all cellars with one statement: the two baselines of the nightly valuation.

Neither has chunks or locks, stores prices, knows untaxed offers or where shops deliver, or compares with the night
before.
"""

from tests.benchmarks.cellars_fill import SLOT

# As one would first write it, with the server's settings. It ignores currencies and imported values.
PLAIN = f"""
WITH price AS MATERIALIZED (
    SELECT o.wine_id, w.size_ml,
           min(price_usd) FILTER (WHERE withdrawn_at IS NULL) AS offer_usd,
           (array_agg(price_usd ORDER BY seen_at DESC, price_usd))[1] AS last_usd, max(seen_at)::date AS last_seen_on
    FROM pricing_offer o JOIN pricing_wine w ON w.id = o.wine_id WHERE occurred_at <= '{SLOT}' GROUP BY 1, 2
), valued AS MATERIALIZED (
    SELECT cellar_id, sum(quantity * unit) AS value, sum(quantity) AS bottles,
           coalesce(sum(quantity) FILTER (WHERE unit IS NULL), 0) AS without_value, array_agg(id) AS bottle_ids,
           array_agg(quantity) AS quantities, array_agg(unit) AS unit_values, array_agg(source) AS sources,
           array_agg(seen_on) AS seen_on
    FROM (
        SELECT b.cellar_id, b.id, b.quantity, coalesce(b.own_value, by_offer, b.paid) AS unit,
               CASE WHEN b.own_value IS NOT NULL THEN 1 WHEN by_offer IS NOT NULL AND p.offer_usd IS NOT NULL THEN 2
                    WHEN by_offer IS NOT NULL THEN 3 WHEN b.paid IS NOT NULL THEN 4 ELSE 9 END AS source,
               CASE WHEN b.own_value IS NULL AND p.offer_usd IS NULL THEN p.last_seen_on END AS seen_on
        FROM cellars_bottle b LEFT JOIN price p ON p.wine_id = b.wine_id, LATERAL (SELECT round(
            CASE WHEN p.size_ml = b.size_ml THEN coalesce(p.offer_usd, p.last_usd)
                 ELSE coalesce(p.offer_usd, p.last_usd) * b.size_ml / p.size_ml END, 2) AS by_offer) o
        WHERE b.quantity > 0
    ) line GROUP BY cellar_id
), totals AS (
    INSERT INTO cellars_valuation (cellar_id, day, currency, usd_rate, value, bottles, without_value, valued_at)
    SELECT cellar_id, date '{SLOT}', 'USD', 1, value, bottles, without_value, now() FROM valued RETURNING cellar_id
)
INSERT INTO cellars_valuationlines (cellar_id, day, bottle_ids, quantities, unit_values, sources, seen_on)
SELECT cellar_id, date '{SLOT}', bottle_ids, quantities, unit_values, sources, seen_on FROM valued
"""
PER_USD = "CASE {} WHEN 'EUR' THEN 0.8 WHEN 'GBP' THEN 0.64 ELSE 1 END"


def _converted(amount: str, currency: str) -> str:
    return f"""CASE WHEN {currency} = c.currency THEN {amount}
                    ELSE round({amount} * per_usd / {PER_USD.format(currency)}, 2) END"""


# The fastest that we found with the valuation's totals. It gets the memory of a chunk, and a plan that hashes the
# prices and sorts the lines.
TUNED = f"""
SET work_mem = '32MB'; SET enable_hashagg = off; SET jit = off;
WITH price AS (
    SELECT wine_id, size_ml, coalesce(offer_usd, last_usd) AS usd,
           CASE WHEN offer_usd IS NULL THEN last_seen_on END AS last_seen_on
    FROM (
        SELECT o.wine_id, min(w.size_ml) AS size_ml,
               min(price_usd) FILTER (WHERE withdrawn_at IS NULL) AS offer_usd,
               (array_agg(price_usd ORDER BY seen_at DESC, price_usd))[1] AS last_usd,
               max(seen_at)::date AS last_seen_on
        FROM pricing_offer o JOIN pricing_wine w ON w.id = o.wine_id WHERE occurred_at <= '{SLOT}' GROUP BY 1
    ) offers
), cellar AS MATERIALIZED (
    SELECT id, currency, {PER_USD.format("currency")} AS per_usd FROM cellars_cellar
), line AS (
    SELECT b.cellar_id, b.id, b.quantity, source,
           CASE source WHEN 1 THEN {_converted("own_value", "own_currency")}
                       WHEN 4 THEN {_converted("paid", "paid_currency")}
                       WHEN 5 THEN {_converted("imported_value", "imported_currency")}
                       ELSE round(CASE WHEN p.size_ml = b.size_ml THEN usd ELSE usd * b.size_ml / p.size_ml END
                                  * per_usd, 2) END AS unit,
           CASE source WHEN 3 THEN last_seen_on WHEN 5 THEN imported_value_on END AS seen_on
    FROM cellars_bottle b JOIN cellar c ON c.id = b.cellar_id LEFT JOIN price p ON p.wine_id = b.wine_id, LATERAL (
        SELECT CASE WHEN own_value IS NOT NULL THEN 1 WHEN usd IS NOT NULL AND last_seen_on IS NULL THEN 2
                    WHEN usd IS NOT NULL AND (imported_value IS NULL OR last_seen_on >= imported_value_on) THEN 3
                    WHEN imported_value IS NOT NULL THEN 5 WHEN paid IS NOT NULL THEN 4 ELSE 9 END AS source
    ) chosen
    WHERE b.quantity > 0
    OFFSET 0
), valued AS MATERIALIZED (
    SELECT cellar_id, sum(quantity * unit) AS value, sum(quantity) AS bottles,
           coalesce(sum(quantity) FILTER (WHERE unit IS NULL), 0) AS without_value, array_agg(id) AS bottle_ids,
           array_agg(quantity) AS quantities, array_agg(unit) AS unit_values, array_agg(source) AS sources,
           array_agg(seen_on) AS seen_on
    FROM line GROUP BY cellar_id
), totals AS (
    INSERT INTO cellars_valuation (cellar_id, day, currency, usd_rate, value, bottles, without_value, valued_at)
    SELECT cellar_id, date '{SLOT}', currency, per_usd, value, bottles, without_value, now()
    FROM valued JOIN cellar ON id = cellar_id
)
INSERT INTO cellars_valuationlines (cellar_id, day, bottle_ids, quantities, unit_values, sources, seen_on)
SELECT cellar_id, date '{SLOT}', bottle_ids, quantities, unit_values, sources, seen_on FROM valued
"""
