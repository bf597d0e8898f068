"""Freezes the prices that a night's cellars need, and compares them with those of the night before.

Each call handles the next chunk of wines by ID, and returns the ID after which to continue, or None at the end.
"""

from __future__ import annotations

from jobs.lib.database import execute, fetch_value
from pricing.offers.store import SHOP_OFFERS
from winecellar.cellars.models import Night
from winecellar.cellars.valuation.rules import BEST_PRICE_FIRST, IS_SAME_MARKET, JOIN_SHOPPER, countries_of_zones

WINES_PER_CHUNK = 5_000

LAST_HELD_WINE = """
SELECT max(wine_id) FROM (
    SELECT DISTINCT wine_id FROM cellars_bottle WHERE wine_id > %(after)s AND quantity > 0
    ORDER BY wine_id LIMIT %(chunk)s
) wines
"""
LAST_FROZEN_WINE = """
SELECT max(wine_id) FROM (
    SELECT DISTINCT wine_id FROM cellars_frozenprice WHERE day = %(later)s AND wine_id > %(after)s
    ORDER BY wine_id LIMIT %(chunk)s
) wines
"""
IS_EARLIER_PRICE = """
earlier.day = %(earlier)s AND earlier.wine_id > %(after)s AND earlier.wine_id <= %(last)s
AND (earlier.wine_id, earlier.country, earlier.includes_untaxed, earlier.size_ml)
  = (later.wine_id, later.country, later.includes_untaxed, later.size_ml)
"""
# The earlier price divided by the later one: 0.8 after a rise from $80 to $100. NULL if they are not comparable.
PREVIOUS_SHARE = f"CASE WHEN {IS_SAME_MARKET} THEN earlier.usd::float8 / nullif(later.usd, 0)::float8 END"
# Stores the best prices of a chunk of wines, as of the night's scheduled time (`slot`):
#
#   rate      the night's exchange rates.
#   cellar    the cellars that are not valued yet.
#   shopper   their wines, once for each country and choice about untaxed prices. It reads only the index
#             `cellars_bottle_held`. Any other column of a bottle would make it read the table.
#   needed    the shops' offers of these wines.
#   price     each offer's price at the slot. If the offer has changed since, the price history has it.
#   offer     that price in dollars, with `ended_at` if it was out of stock at the slot. The offer shows that, or the
#             availability history if it has come back since. That history can lag behind the offer, so its entries
#             from before `offered_at` are ignored.
#   lapse     for each wine, the shops whose offers ended because we could no longer confirm them.
#   best      the best offer for each row of `shopper`. A wine without a current offer keeps its last one.
FREEZE_PRICES = f"""
WITH rate AS MATERIALIZED (
    SELECT key AS currency, value::numeric AS per_usd
    FROM cellars_night, LATERAL jsonb_each_text(rates) WHERE day = %(day)s
), cellar AS MATERIALIZED (
    SELECT c.id, shopper.* FROM cellars_cellar c {JOIN_SHOPPER} WHERE c.id > %(valued_to)s
), shopper AS MATERIALIZED (
    SELECT DISTINCT b.wine_id, c.country, c.includes_untaxed
    FROM cellars_bottle b JOIN cellar c ON c.id = b.cellar_id
    WHERE b.wine_id > %(after)s AND b.wine_id <= %(last)s AND b.quantity > 0
), needed AS MATERIALIZED (
    SELECT wine_id, merchant_id, terms, is_untaxed, delivers_to, state, occurred_at, withdrawn_at,
           price_usd, native_price, native_currency
    FROM {SHOP_OFFERS} o
    WHERE wine_id > %(after)s AND wine_id <= %(last)s AND wine_id IN (SELECT wine_id FROM shopper)
), price AS (
    SELECT wine_id, merchant_id, terms, is_untaxed, delivers_to, state, price_usd, native_price, native_currency,
           CASE WHEN withdrawn_at <= %(slot)s THEN withdrawn_at END AS ended_at, occurred_at AS offered_at
    FROM needed WHERE occurred_at <= %(slot)s
    UNION ALL
    SELECT wine_id, merchant_id, terms, is_untaxed, delivers_to, state, past.*, NULL, '-infinity'
    FROM needed o CROSS JOIN LATERAL (
        SELECT h.price_usd, h.native_price, h.native_currency FROM pricing_pricehistory h
        WHERE h.wine_id = o.wine_id AND h.merchant_id = o.merchant_id AND h.terms = o.terms AND NOT h.late
          AND h.observed_at <= %(slot)s
        ORDER BY h.observed_at DESC, h.id DESC LIMIT 1
    ) past
    WHERE o.occurred_at > %(slot)s
), offer AS (
    SELECT wine_id, merchant_id, is_untaxed, delivers_to,
           CASE WHEN price.ended_at IS NULL THEN is_lapse ELSE state = 'unconfirmed' END AS is_unconfirmed,
           coalesce(round(native_price / per_usd, 8), price_usd) AS usd, coalesce(currency, 'USD') AS currency,
           coalesce(price.ended_at, availability.ended_at) AS ended_at
    FROM price LEFT JOIN rate ON currency = native_currency LEFT JOIN LATERAL (
        SELECT CASE WHEN a.price_usd IS NULL THEN a.observed_at END AS ended_at, is_lapse FROM pricing_availability a
        WHERE a.wine_id = price.wine_id AND a.merchant_id = price.merchant_id AND a.terms = price.terms
          AND price.ended_at IS NULL AND a.observed_at BETWEEN price.offered_at AND %(slot)s
        ORDER BY a.observed_at DESC, a.id DESC LIMIT 1
    ) availability ON true
), lapse AS (
    SELECT wine_id, array_agg(merchant_id) AS merchant_ids FROM offer WHERE is_unconfirmed GROUP BY wine_id
), best AS (
    SELECT DISTINCT ON (wine_id, shopper.country, includes_untaxed)
           wine_id, shopper.country, includes_untaxed, size_ml, usd, currency, ended_at::date AS last_seen_on,
           merchant_id, coalesce(lapse.merchant_ids, '{{}}') AS lapsed_merchant_ids
    FROM shopper JOIN offer USING (wine_id) LEFT JOIN lapse USING (wine_id)
    JOIN pricing_wine wine ON wine.id = wine_id AND wine.id > %(after)s AND wine.id <= %(last)s
    ORDER BY wine_id, shopper.country, includes_untaxed, {BEST_PRICE_FIRST}
)
INSERT INTO cellars_frozenprice (day, wine_id, country, includes_untaxed, size_ml, usd, currency, last_seen_on,
                                 merchant_id, lapsed_merchant_ids, previous_share)
SELECT %(day)s, later.*, {PREVIOUS_SHARE}
FROM best later LEFT JOIN (cellars_frozenprice earlier JOIN cellars_night night USING (day)) ON {IS_EARLIER_PRICE}
ON CONFLICT DO NOTHING
"""  # noqa: S608  (constants)
COMPARE_PRICES = f"""
UPDATE cellars_frozenprice later SET previous_share = {PREVIOUS_SHARE}
FROM cellars_frozenprice earlier JOIN cellars_night night USING (day)
WHERE later.day = %(later)s AND later.wine_id > %(after)s AND later.wine_id <= %(last)s AND {IS_EARLIER_PRICE}
"""  # noqa: S608  (constants)


def freeze_prices(after: str, *, night: Night, previous: Night | None) -> str | None:
    """Stores prices for the cellars that are not valued yet. Those that an earlier run has stored stay."""
    parameters = {
        "after": after,
        "chunk": WINES_PER_CHUNK,
        "day": night.day,
        "slot": night.slot,
        "valued_to": night.valued_to,
        "earlier": previous.day if previous else None,
        "zones": countries_of_zones(),
    }
    last: str | None = fetch_value(LAST_HELD_WINE, parameters)
    if last is None:
        # Without statistics the planner expects one row for a new day, and a chunk of cellars takes half a minute.
        execute("SELECT jobs_analyze('{cellars_frozenprice}')")
    else:
        execute(FREEZE_PRICES, parameters | {"last": last})
    return last


def compare_prices(after: str, *, earlier: Night, later: Night) -> str | None:
    """Compares the later night's prices with the earlier night's, and stores the result as their `previous_share`."""
    parameters = {"after": after, "chunk": WINES_PER_CHUNK, "earlier": earlier.day, "later": later.day}
    last: str | None = fetch_value(LAST_FROZEN_WINE, parameters)
    if last is not None:
        execute(COMPARE_PRICES, parameters | {"last": last})
    return last
