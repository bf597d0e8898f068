"""Keeps a webhook's doubted prices from its listings, and saves what else the webhook says of these products.

Call these functions in the webhook's transaction. `listings` are the locked ones from before it, by system ID.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime

from pricing.listings import list_waits, state
from pricing.listings.appearances import Appearance
from pricing.models import Listing, Merchant
from pricing.names.listed import ListedPrice


def hold(
    merchant: Merchant, doubted: Sequence[ListedPrice], listings: Mapping[str, Listing], *, now: datetime
) -> list[ListedPrice]:
    """Keeps the offers of the products, and saves the webhook's time with their listings.

    Returns the products that have no offer to keep, for the caller to record without a price.
    """
    unpriced = []
    for price in _find_new_doubts(merchant, doubted, listings):
        listing = listings.get(price.system_id)
        at = min(price.occurred_at, now)  # the shop's clock must not make the list's answer look old
        if listing and _offers_same_wine(listing, price):
            Listing.objects.filter(pk=listing.pk).update(occurred_at=at, price_digest=None)
        else:
            unpriced.append(replace(price, in_stock=False, pair=None, occurred_at=at))
    return unpriced


def save_quantities(merchant: Merchant, doubted: Sequence[ListedPrice], listings: Mapping[str, Listing]) -> None:
    """Saves how many bottles the products have, unless we know a newer count. Call it after recording.

    The shop's list does not tell that number, so a webhook that the list has overtaken can still lower it.
    """
    for price in doubted:
        listing = Listing.objects.filter(merchant=merchant, source_id=price.source_id)
        outdated = listing.exclude(quantity=price.quantity).exclude(counted_at__gt=price.occurred_at)
        if list_waits.is_late(price, listings):
            outdated = outdated.filter(quantity__gt=price.quantity or 0)
        outdated.update(quantity=price.quantity, counted_at=price.occurred_at)


def _find_new_doubts(
    merchant: Merchant, doubted: Sequence[ListedPrice], listings: Mapping[str, Listing]
) -> list[ListedPrice]:
    """Returns the doubted prices that are neither late nor waiting already."""
    if not doubted:
        return []
    waiting = list_waits.waiting_prices(merchant, listings.keys())
    new_doubts = []
    for price in doubted:
        old = Appearance.of_listing(listings.get(price.system_id), waiting.get(price.system_id))
        new = Appearance.of_price(price, is_entered=True)
        if new != old and not list_waits.is_late(price, listings):
            new_doubts.append(price)
    return new_doubts


def _offers_same_wine(listing: Listing, price: ListedPrice) -> bool:
    return listing.price is not None and not state.contradicts(price.listed, listing)
