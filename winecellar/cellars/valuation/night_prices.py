"""Freezes the prices that a night's cellars need, and compares them with those of the night before."""

from __future__ import annotations

from datetime import date

from jobs.lib.database import execute
from pricing.offers.store import SHOP_OFFERS
from winecellar.cellars.models import Night
from winecellar.cellars.valuation.rules import BEST_PRICE_FIRST, IS_SAME_MARKET, JOIN_SHOPPER, countries_of_zones

# Each offer's price as of the slot: its own, or from the price history if it is newer. Prices in other currencies are
# converted at this night's rate. `ended_at` is set if the price was withdrawn by then, which the offer shows, or the
# availability history if the offer came back since. Wines without a current offer keep their last one.
# The history can lag behind the offer, so a withdrawal from before `offered_at` is over even if it has no return yet.
FREEZE_PRICES = f"""
WITH rate AS MATERIALIZED (
    SELECT key AS currency, value::numeric AS per_usd
    FROM cellars_night, LATERAL jsonb_each_text(rates) WHERE day = %(day)s
), shopper AS MATERIALIZED (
    SELECT DISTINCT b.wine_id, shopper.country, shopper.includes_untaxed
    FROM cellars_cellar c {JOIN_SHOPPER}
    JOIN cellars_bottle b ON b.cellar_id = c.id AND b.quantity > 0 AND b.wine_id IS NOT NULL
    WHERE c.id > %(valued_to)s
), needed AS MATERIALIZED (
    SELECT wine_id, merchant_id, terms, is_untaxed, delivers_to, lapsed_at, occurred_at, withdrawn_at,
           price_usd, native_price, native_currency
    FROM {SHOP_OFFERS} o WHERE wine_id IN (SELECT wine_id FROM shopper)
), price AS (
    SELECT wine_id, merchant_id, terms, is_untaxed, delivers_to, lapsed_at, price_usd, native_price, native_currency,
           CASE WHEN withdrawn_at <= %(slot)s THEN withdrawn_at END AS ended_at, occurred_at AS offered_at
    FROM needed WHERE occurred_at <= %(slot)s
    UNION ALL
    SELECT wine_id, merchant_id, terms, is_untaxed, delivers_to, lapsed_at, past.*, NULL, '-infinity'
    FROM needed o CROSS JOIN LATERAL (
        SELECT h.price_usd, h.native_price, h.native_currency FROM pricing_pricehistory h
        WHERE h.wine_id = o.wine_id AND h.merchant_id = o.merchant_id AND h.terms = o.terms AND NOT h.late
          AND h.observed_at <= %(slot)s
        ORDER BY h.observed_at DESC, h.id DESC LIMIT 1
    ) past
    WHERE o.occurred_at > %(slot)s
), offer AS (
    SELECT wine_id, merchant_id, is_untaxed, delivers_to, lapsed_at,
           coalesce(round(native_price / per_usd, 8), price_usd) AS usd, coalesce(currency, 'USD') AS currency,
           coalesce(price.ended_at, availability.ended_at) AS ended_at
    FROM price LEFT JOIN rate ON currency = native_currency LEFT JOIN LATERAL (
        SELECT CASE WHEN a.price_usd IS NULL THEN a.observed_at END AS ended_at FROM pricing_availability a
        WHERE a.wine_id = price.wine_id AND a.merchant_id = price.merchant_id AND a.terms = price.terms
          AND a.observed_at BETWEEN price.offered_at AND %(slot)s
        ORDER BY a.observed_at DESC, a.id DESC LIMIT 1
    ) availability ON true
), lapse AS (
    SELECT wine_id, array_agg(merchant_id) AS merchant_ids FROM offer WHERE ended_at = lapsed_at GROUP BY wine_id
)
INSERT INTO cellars_frozenprice (day, wine_id, country, includes_untaxed, size_ml, usd, currency, last_seen_on,
                                 merchant_id, lapsed_merchant_ids)
SELECT DISTINCT ON (wine_id, shopper.country, includes_untaxed)
       %(day)s, wine_id, shopper.country, includes_untaxed, size_ml, usd, currency, ended_at::date AS last_seen_on,
       merchant_id, coalesce(lapse.merchant_ids, '{{}}')
FROM shopper JOIN offer USING (wine_id) LEFT JOIN lapse USING (wine_id) JOIN pricing_wine wine ON wine.id = wine_id
ORDER BY wine_id, shopper.country, includes_untaxed, {BEST_PRICE_FIRST}
ON CONFLICT DO NOTHING
"""  # noqa: S608  (constants)
COMPARE_PRICES = f"""
UPDATE cellars_frozenprice later
SET previous_share = CASE WHEN {IS_SAME_MARKET} THEN earlier.usd::float8 / nullif(later.usd, 0)::float8 END
FROM cellars_frozenprice earlier JOIN cellars_night night USING (day)
WHERE later.day = %(later)s AND earlier.day = %(earlier)s
  AND (earlier.wine_id, earlier.country, earlier.includes_untaxed, earlier.size_ml)
    = (later.wine_id, later.country, later.includes_untaxed, later.size_ml)
"""  # noqa: S608  (constants)


def freeze_prices(night: Night) -> None:
    """Stores the prices for the cellars that are not valued yet. Those that an earlier run has stored stay."""
    parameters = {"day": night.day, "slot": night.slot, "valued_to": night.valued_to, "zones": countries_of_zones()}
    if execute(FREEZE_PRICES, parameters):
        # Without statistics the planner expects one row for a new day, and a chunk takes half a minute.
        execute("SELECT jobs_analyze('{cellars_frozenprice}')")


def compare_prices(*, earlier: date, later: date) -> None:
    """Stores with the prices of the later night how the market has moved them since the earlier one."""
    execute(COMPARE_PRICES, {"earlier": earlier, "later": later})
