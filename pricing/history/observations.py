"""Reads the price history as observed prices."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from datetime import datetime

from django.db import router

from jobs.lib.database import fetch_tuples
from pricing.models import PriceHistory
from pricing.offers.price_steps import ObservedPrice
from pricing.offers.selectors import WineOffers

# The prices, withdrawals and returns of wines, for a FROM clause. An offer returns at the amount of its last price.
# Order by `observed_at, place, id`: a withdrawal comes after a price of the same time.
OBSERVED = """(
    SELECT wine_id, observed_at, merchant_id, price_usd, native_price, coalesce(native_currency, '') AS native_currency,
           terms, late, 0 AS place, id
    FROM pricing_pricehistory
    UNION ALL
    SELECT wine_id, observed_at, merchant_id, price_usd, last.native_price, coalesce(last.native_currency, ''),
           terms, false, 1, id
    FROM pricing_availability change LEFT JOIN LATERAL (
        SELECT native_price, native_currency FROM pricing_pricehistory history
        WHERE change.price_usd IS NOT NULL  -- in the ON clause, each withdrawal would read all earlier prices
          AND history.wine_id = change.wine_id AND history.observed_at <= change.observed_at AND NOT late
          AND (history.merchant_id, history.terms, history.price_usd)
            = (change.merchant_id, change.terms, change.price_usd)
        ORDER BY history.observed_at DESC, history.id DESC LIMIT 1
    ) last ON true
) observed"""
HISTORY = f"""
SELECT wine_id, observed_at, merchant_id, price_usd, native_price, native_currency, terms FROM {OBSERVED}
WHERE wine_id = ANY(%(wines)s) AND NOT late
  AND observed_at > coalesce(%(since)s::timestamptz, '-infinity')
  AND observed_at <= coalesce(%(until)s::timestamptz, 'infinity')
ORDER BY observed_at, place, id
"""  # noqa: S608  (constants)


def load_observations(
    wine_ids: Sequence[str], offers: WineOffers, *, since: datetime | None = None, until: datetime | None = None
) -> dict[str, list[ObservedPrice]]:
    """Returns the prices of a period without late ones, by wine: 1 query, or none without wines.

    `offers` must have their prices at `since`, with which the period begins. They also end it, since the history may
    be seconds behind them.
    """
    found: dict[str, list[ObservedPrice]] = defaultdict(list)
    for offer in offers.of(*wine_ids):
        found[offer.wine_id] += [offer.earlier] if offer.earlier else []
    values = {"wines": list(wine_ids), "since": since, "until": until}
    for wine_id, *row in fetch_tuples(HISTORY, values, using=router.db_for_read(PriceHistory)) if wine_ids else []:
        found[wine_id].append(ObservedPrice(*row))
    for offer in offers.of(*wine_ids):
        found[offer.wine_id].append(offer.current)
        if offer.withdrawn_at:
            found[offer.wine_id].append(ObservedPrice(offer.withdrawn_at, offer.merchant_id, None, terms=offer.terms))
    return found
