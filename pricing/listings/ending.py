"""Takes listings off sale for a reason, and settles their offers. Call these functions in a transaction."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime

from django.db.models import Exists, OuterRef

from pricing.events import NO_ATTRIBUTES
from pricing.listings import state
from pricing.listings.settling import Ending, lock_wines, settle
from pricing.models import AnyOffer, Listing, Merchant
from pricing.offers.services import lapse_offers
from pricing.sale_states import EndReason, SaleState


def lock(merchant: Merchant, source_ids: Collection[str]) -> list[Listing]:
    return list(state.locking_rows().filter(merchant=merchant, source_id__any_of=source_ids))


def end(
    merchant: Merchant,
    listings: Sequence[Listing],
    reason: EndReason,
    *,
    at: datetime | None,
    now: datetime,
    attributes: Mapping[str, str] = NO_ATTRIBUTES,
    leaves_list: bool = False,
) -> int:
    """Ends and saves locked listings, except those with data from after `at`. Returns how many offers have ended.

    Without `at`, the merchant has said nothing new, so any later price of it counts.
    `leaves_list`: the merchant's list no longer has them.
    """
    reasons = {listing.source_id: reason for listing in listings}
    return end_each(merchant, listings, reasons, at=at, now=now, attributes=attributes, leaves_list=leaves_list)


def end_each(
    merchant: Merchant,
    listings: Sequence[Listing],
    reasons: Mapping[str, EndReason],
    *,
    at: datetime | None,
    now: datetime,
    attributes: Mapping[str, str] = NO_ATTRIBUTES,
    leaves_list: bool = False,
) -> int:
    """Does the same as `end`, with `reasons` by source ID. A listing without one is only saved."""
    endings = []
    for listing in listings:
        reason = reasons.get(listing.source_id)
        if reason and state.end(listing, reason, at=at, now=now) and listing.wine_id:
            endings.append(Ending(listing, (listing.wine_id, listing.terms), reason, at))
        if leaves_list:
            state.leave_list(listing)
    state.save(listings)
    if not endings:
        return 0
    wines = lock_wines(ending.listing.wine_id for ending in endings)
    return settle(merchant, wines, endings=endings, attributes=attributes, now=now).ended


def end_unheard(
    merchant: Merchant, wine_ids: Collection[str], reason: EndReason, *, seen_before: datetime, now: datetime
) -> int:
    """Stops believing the prices of these wines that were last confirmed before a time, however they came.

    Returns how many offers have ended.
    """
    on_sale = state.locking_rows().filter(merchant=merchant, wine__pk__any_of=wine_ids, state=SaleState.ON_SALE)
    listings = list(on_sale)
    lock_wines(wine_ids)  # a list may be confirming their offers
    offers = AnyOffer.objects.filter(merchant=merchant, wine=OuterRef("wine"), terms=OuterRef("terms"))
    heard = set(on_sale.filter(Exists(offers.filter(seen_at__gte=seen_before))).values_list("pk", flat=True))

    of_listings = end(merchant, [each for each in listings if each.pk not in heard], reason, at=None, now=now)
    of_api = lapse_offers(merchant=merchant, wine_ids=wine_ids, seen_before=seen_before, reason=reason, now=now)
    return of_listings + of_api
