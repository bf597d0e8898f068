"""Records and reads arrivals: offers that a merchant has newly put on sale, unlike those that we only got to know.

A merchant's first import is no arrival. Nor is an offer that returns, or that a correction or the matcher has moved.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime, timedelta

from jobs.messages import dumps
from jobs.outbox import Write
from pricing.models import AnyOffer, Merchant
from pricing.price_rules import WineTerms

# A merchant without price lists sends its stock in several requests. Those with this many new offers, in its first
# hour, belong to its first import.
FIRST_HOUR = timedelta(hours=1)
BULK_OFFERS = 20

INSERT_ARRIVALS = """
INSERT INTO pricing_arrival (merchant_id, wine_id, terms, arrived_at)
SELECT %(merchant)s::text, wine_id, terms, %(arrived_at)s
FROM jsonb_to_recordset(%(arrivals)s::jsonb) AS arrival (wine_id text, terms text)
ON CONFLICT DO NOTHING
"""


def is_first_import(merchant: Merchant, *, new_offers: int, now: datetime) -> bool:
    """Returns whether a request of the feeds' API or a webhook is part of the merchant's first import: 1 query."""
    earlier = AnyOffer.objects.filter(merchant=merchant)
    if new_offers >= BULK_OFFERS:
        earlier = earlier.filter(updated_at__lt=now - FIRST_HOUR)
    return not earlier.exists()


def arrivals_write(merchant: Merchant, offers: Collection[WineTerms], *, now: datetime) -> Write:
    """Returns the statement that records these offers of the merchant as arrivals."""
    rows = [{"wine_id": wine_id, "terms": terms} for wine_id, terms in sorted(offers)]
    return Write(INSERT_ARRIVALS, {"merchant": merchant.pk, "arrived_at": now, "arrivals": dumps(rows)})
