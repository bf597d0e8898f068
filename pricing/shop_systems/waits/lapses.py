"""Hides the offers of the products that wait in vain for their shop.

Call these functions outside a transaction: they commit in batches, since other shops' webhooks fail if a wine stays
locked for long.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from datetime import datetime
from itertools import chain

from django.db import transaction
from django.db.models import QuerySet

from pricing.listings import ending, state
from pricing.models import Listing, Merchant, PriceSource
from pricing.sale_states import EndReason, SaleState
from pricing.shop_systems.waits import early_readings

WINES_PER_LAPSE = 50  # in one transaction


def note_silence(merchant: Merchant, *, now: datetime) -> None:
    """Marks a shop as silent, and hides what waits for it.

    The mark comes first, so that a webhook that arrives meanwhile hides its own offers.
    """
    shops = PriceSource.shops.filter(merchant=merchant, kind__in=early_readings.ASKED_FOR_PRODUCTS)
    shops.filter(unanswered_since=None).update(unanswered_since=now)
    lapse_if_silent(merchant, now=now)


def lapse_after_commit(merchant: Merchant, *, now: datetime) -> None:
    """Calls `lapse_if_silent` after the present transaction, since it locks further listings."""
    transaction.on_commit(lambda: lapse_if_silent(merchant, now=now), robust=True)


def lapse_if_silent(merchant: Merchant, *, now: datetime) -> None:
    if early_readings.select_silent_shops().filter(merchant=merchant).exists():
        lapse_unanswered(merchant, now=now)


def lapse_unanswered(merchant: Merchant, *, now: datetime) -> None:
    lapse_all(merchant, state.select_unanswered(merchant), reason=EndReason.AWAITS_SHOP, now=now)


def lapse_all(merchant: Merchant, listings: QuerySet[Listing], *, reason: EndReason, now: datetime) -> None:
    for listing_ids in _batch_by_wine(listings.filter(merchant=merchant, state=SaleState.ON_SALE)):
        with transaction.atomic(savepoint=False):
            locked = state.locking_rows().filter(pk__in=listing_ids).values_list("pk", flat=True)
            still_meant = listings.filter(
                pk__in=list(locked), state=SaleState.ON_SALE
            )  # an answer may have come meanwhile
            ending.end(merchant, list(still_meant), reason, at=None, now=now)


def _batch_by_wine(listings: QuerySet[Listing]) -> Iterator[list[int]]:
    """Yields the listings' IDs for a few wines at a time."""
    by_wine = defaultdict(list)
    for wine_id, listing_id in listings.order_by("wine_id").values_list("wine_id", "pk"):
        by_wine[wine_id].append(listing_id)
    groups = list(by_wine.values())
    for start in range(0, len(groups), WINES_PER_LAPSE):
        yield list(chain.from_iterable(groups[start : start + WINES_PER_LAPSE]))
