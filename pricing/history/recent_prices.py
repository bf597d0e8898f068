"""Loads what past_prices.py needs of wines: each offer with its recent prices and its changes of stock."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from datetime import datetime

from django.db import router

from jobs.lib.database import fetch_tuples
from pricing.constants import PRICE_CURRENCY
from pricing.history.past_prices import EndOrReturn, OfferHistory, PriceSeries
from pricing.models import PriceHistory
from pricing.money.conversion import CurrencyAmount
from pricing.shopper import OfferKey

AMOUNT = "coalesce(native_price, price_usd)"
CURRENCY = f"coalesce(nullif(native_currency, ''), '{PRICE_CURRENCY}')"
OWN_PRICES = f"""
SELECT merchant_id, terms, {CURRENCY} AS currency, {AMOUNT} AS amount, observed_at FROM pricing_pricehistory
WHERE wine_id = wanted.id AND NOT late
"""  # noqa: S608  (constants)
# A row for each offer and currency, with arrays: these are much faster to fetch than a row for each price.
# Of the prices before the period, it has the first, the last and the lowest.
PRICES = f"""
SELECT merchant_id, terms, currency, array_agg((date_part('epoch', observed_at) * 1e6)::bigint) AS times,
       array_agg(amount) AS amounts
FROM (
    {OWN_PRICES} AND observed_at > %(since)s
    UNION ALL
    (SELECT DISTINCT ON (merchant_id, terms) * FROM ({OWN_PRICES} AND observed_at <= %(since)s) older
     ORDER BY merchant_id, terms, observed_at)
    UNION ALL
    (SELECT DISTINCT ON (merchant_id, terms) * FROM ({OWN_PRICES} AND observed_at <= %(since)s) older
     ORDER BY merchant_id, terms, observed_at DESC)
    UNION ALL
    (SELECT DISTINCT ON (merchant_id, terms, currency) * FROM ({OWN_PRICES} AND observed_at <= %(since)s) older
     ORDER BY merchant_id, terms, currency, amount, observed_at DESC)
) price GROUP BY merchant_id, terms, currency
"""  # noqa: S608
OF_OFFER = "(wine_id, merchant_id, terms) = (offer.wine_id, offer.merchant_id, offer.terms)"
# Of rows that were stored without `is_lapse`, only the offer's last lapse is known as one.
STOCK_CHANGES = f"""
SELECT array_agg(observed_at), array_agg(price_usd IS NULL),
       array_agg(is_lapse OR observed_at IS NOT DISTINCT FROM offer.lapsed_at)
FROM (SELECT * FROM pricing_availability WHERE {OF_OFFER} ORDER BY observed_at, id) change
"""  # noqa: S608
# The subquery hides the number of wines, which would raise the estimated cost to where Postgres compiles the plan.
HISTORIES = f"""
SELECT of_wine.* FROM unnest((SELECT %(wines)s::text[])) wanted (id), LATERAL (
    SELECT offer.wine_id, merchant_id, terms, {AMOUNT}, {CURRENCY},
           offer.occurred_at, offer.withdrawn_at, (SELECT arrived_at FROM pricing_arrival WHERE {OF_OFFER}),
           prices.currency, prices.times, prices.amounts, stock.*
    FROM pricing_anyoffer offer LEFT JOIN ({PRICES}) prices USING (merchant_id, terms), LATERAL ({STOCK_CHANGES}) stock
    WHERE offer.wine_id = wanted.id OFFSET 0
) of_wine
"""  # noqa: S608


def load_histories(wine_ids: Collection[str], *, since: datetime) -> dict[str, list[OfferHistory]]:
    """Returns the offers of these wines with all their prices since then, by wine: 1 query, or none without wines."""
    histories: dict[str, list[OfferHistory]] = defaultdict(list)
    prices: dict[tuple[str, OfferKey], list[PriceSeries]] = {}
    values = {"wines": list(wine_ids), "since": since}
    for row in fetch_tuples(HISTORIES, values, using=router.db_for_read(PriceHistory)) if wine_ids else []:
        wine_id, key, current = row[0], OfferKey(*row[1:3]), CurrencyAmount(*row[3:5])
        times, series, stock = row[5:8], PriceSeries(*row[8:11]), row[11:]
        if (wine_id, key) not in prices:
            prices[wine_id, key] = []
            stock_changes = list(map(EndOrReturn, *stock)) if stock[0] else []
            histories[wine_id].append(OfferHistory(key, prices[wine_id, key], stock_changes, current, *times))
        if series.currency:
            prices[wine_id, key].append(series)
    return histories
