"""Loads what past_prices.py needs of wines: each offer with its recent prices and its changes of stock."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from datetime import datetime

from django.db import router

from jobs.lib.database import fetch_tuples
from pricing.history.past_prices import OfferHistory, StockChange
from pricing.models import PriceHistory
from pricing.offers.price_steps import ObservedPrice

# Of the prices before the period, it has each offer's last one, and its lowest in each currency.
PRICES = """
SELECT merchant_id, terms, array_agg(observed_at) AS times, array_agg(price_usd) AS dollars,
       array_agg(native_price) AS amounts, array_agg(coalesce(native_currency, '')) AS currencies
FROM (
    SELECT * FROM pricing_pricehistory WHERE wine_id = wanted.id AND NOT late AND observed_at > %(since)s
    UNION ALL
    (SELECT DISTINCT ON (merchant_id, terms) * FROM pricing_pricehistory
     WHERE wine_id = wanted.id AND NOT late AND observed_at <= %(since)s
     ORDER BY merchant_id, terms, observed_at DESC, id DESC)
    UNION ALL
    (SELECT DISTINCT ON (merchant_id, terms, native_currency) * FROM pricing_pricehistory
     WHERE wine_id = wanted.id AND NOT late AND observed_at <= %(since)s
     ORDER BY merchant_id, terms, native_currency, coalesce(native_price, price_usd), observed_at DESC)
    ORDER BY merchant_id, terms, observed_at, id
) price GROUP BY merchant_id, terms
"""
# Of rows that were stored without `is_lapse`, only the offer's last lapse is known as one.
STOCK_CHANGES = """
SELECT array_agg(observed_at) AS times, array_agg(price_usd IS NULL) AS ends,
       array_agg(is_lapse OR observed_at IS NOT DISTINCT FROM offer.lapsed_at) AS lapses
FROM (
    SELECT * FROM pricing_availability
    WHERE (wine_id, merchant_id, terms) = (offer.wine_id, offer.merchant_id, offer.terms) ORDER BY observed_at, id
) change
"""
ARRIVED_AT = """
SELECT arrived_at FROM pricing_arrival
WHERE (wine_id, merchant_id, terms) = (offer.wine_id, offer.merchant_id, offer.terms)
"""
# A row for each offer, with its history in arrays: that is faster to fetch than a row for each price.
HISTORIES = f"""
SELECT of_wine.* FROM unnest((SELECT %(wines)s::text[])) wanted (id), LATERAL (
    SELECT offer.wine_id, merchant_id, terms, offer.occurred_at, offer.price_usd, offer.native_price,
           offer.native_currency, offer.withdrawn_at, ({ARRIVED_AT}),
           prices.times, prices.dollars, prices.amounts, prices.currencies, stock.*
    FROM pricing_anyoffer offer LEFT JOIN ({PRICES}) prices USING (merchant_id, terms), LATERAL ({STOCK_CHANGES}) stock
    WHERE offer.wine_id = wanted.id OFFSET 0
) of_wine
"""  # noqa: S608  (constants)


def load_histories(wine_ids: Collection[str], *, since: datetime) -> dict[str, list[OfferHistory]]:
    """Returns the offers of these wines with all their prices since then, by wine: 1 query, or none without wines."""
    histories: dict[str, list[OfferHistory]] = defaultdict(list)
    values = {"wines": list(wine_ids), "since": since}
    for row in fetch_tuples(HISTORIES, values, using=router.db_for_read(PriceHistory)) if wine_ids else []:
        wine_id, merchant_id, terms, at, price_usd, native_price, native_currency, withdrawn_at, arrived_at = row[:9]
        prices = zip(*row[9:13], strict=True) if row[9] else ()
        stock_changes = zip(*row[13:], strict=True) if row[13] else ()
        history = OfferHistory(
            prices=[ObservedPrice(at, merchant_id, usd, native, code, terms) for at, usd, native, code in prices],
            stock_changes=list(map(StockChange._make, stock_changes)),
            current=ObservedPrice(at, merchant_id, price_usd, native_price, native_currency, terms),
            withdrawn_at=withdrawn_at,
            arrived_at=arrived_at,
        )
        histories[wine_id].append(history)
    return histories
