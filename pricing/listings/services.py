"""Changes stored listings without new data from their merchant, as when an operator matches one or sets it aside."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime

from django.db import transaction
from django.db.models import Q

from pricing import labels
from pricing.listings import state
from pricing.listings.identifying import identify, wine_store
from pricing.listings.results import KeptReason, ListingResult, find_kept_reason, make_observation
from pricing.listings.settling import Ending, NewPrice, lock_wines, settle
from pricing.listings.state import (
    listing_details,
)
from pricing.models import Listing, Merchant
from pricing.names import matching
from pricing.names.listed import ListedPrice, MatchedBy
from pricing.sale_states import EndReason

NO_ROW_DIGEST = 0  # the listing has its price from a row, and the next file records that row again


class MismatchError(Exception):
    """The listing cannot be that wine. The message gives the reason."""


def match(
    *, listing_id: int, wine_id: str, by: str, now: datetime, matched_by: MatchedBy = MatchedBy.PERSON
) -> ListingResult:
    """Matches a listing to a wine, usually one that a person chose, and records its price. Raises MismatchError."""
    with transaction.atomic():
        rows = Listing.objects.select_for_update(of=("self",)).select_related("merchant", "wine")
        listing = rows.get(pk=listing_id)
        old_wine_id, old_terms = listing.wine_id, listing.terms
        wines = lock_wines({wine_id, old_wine_id})
        wine = wines.get(wine_id)
        if wine is None or wine.retired_at:
            raise MismatchError(labels.UNKNOWN_WINE_ID)
        details = listing_details(listing)
        if mismatch := matching.find_mismatch(details, wine):
            raise MismatchError(mismatch)
        listing.wine, listing.matched_by, listing.set_aside_at = wine, matched_by.value, None
        listing.terms = details.terms.key  # a case may be stored without them
        listing.save(update_fields=["wine", "matched_by", "set_aside_at", "terms"])
        retagged = list(wines.values()) if listing.category or listing.tags else []
        wine_store.remember(identify.find_new_aliases([listing], now=now), now=now, retagged=retagged)
        if listing.occurred_at is None:
            return ListingResult(listing.source_id, None, KeptReason.NO_PRICE)

        endings = []
        if old_wine_id and (old_wine_id, old_terms) != (wine_id, listing.terms):
            reason = EndReason.OTHER_TERMS if old_wine_id == wine_id else EndReason.OTHER_WINE
            endings.append(Ending(listing, (old_wine_id, old_terms), reason, listing.occurred_at))
        if listing.reason:
            reason = EndReason.read(listing.reason, listing.state)
            endings.append(Ending(listing, (wine_id, listing.terms), reason, listing.occurred_at))

        price = _stored_price(listing, at=listing.occurred_at)
        kept_reason = find_kept_reason(listing, price)
        prices = [] if kept_reason else [NewPrice(listing, make_observation(listing, price), is_row=True)]
        attributes = {"matched_by": by, "listing": listing.source_id}
        settled = settle(listing.merchant, wines, prices=prices, endings=endings, attributes=attributes, now=now)
        outcome = settled.outcomes.get(listing.source_id)
        return ListingResult(listing.source_id, outcome, None if outcome else kept_reason or KeptReason.ASKING_SHOP)


def _stored_price(listing: Listing, *, at: datetime) -> ListedPrice:
    details = listing_details(listing)
    return ListedPrice(listing.source_id, details, listing.price, listing.currency, at, quantity=listing.quantity)


def unmatch(listing: Listing, *, unclear: str, now: datetime) -> None:
    """Takes a listing from its wine, whose offer is then unconfirmed. The caller has locked both."""
    assert listing.wine_id is not None
    wines = lock_wines([listing.wine_id])
    ending = Ending(listing, (listing.wine_id, listing.terms), EndReason.BOTTLE_UNCLEAR, now)
    state.set_details(listing, replace(listing_details(listing), packing=None, unclear=unclear))
    listing.wine, listing.matched_by = None, ""
    state.save([listing])
    settle(listing.merchant, wines, endings=[ending], attributes={}, now=now)


def put_back_on_sale(merchant: Merchant, listings: Sequence[Listing], *, at: datetime, now: datetime) -> None:
    """Gives locked listings their last prices again, as rows of the merchant's list. Call it in a transaction."""
    for listing in listings:
        assert listing.last_price is not None
        state.put_on_sale(listing, listing.last_price, since=at)
        listing.in_file, listing.missing_since, listing.price_digest = True, None, NO_ROW_DIGEST
    state.save(listings)

    wines = lock_wines(listing.wine_id for listing in listings)
    prices = []
    for listing in listings:
        listing.wine = wines.get(listing.wine_id or "")
        price = _stored_price(listing, at=at)
        if find_kept_reason(listing, price) is None:
            prices.append(NewPrice(listing, make_observation(listing, price), is_row=True))
    settle(merchant, wines, prices=prices, attributes={}, now=now)


def set_aside(*, listing_id: int, now: datetime) -> bool:
    """Marks a listing as none of our wines, and hides it. Returns False if it is matched or is so already."""
    unmatched = Listing.objects.filter(Q(set_aside_at=None) | Q(hidden_at=None), pk=listing_id, wine=None)
    return unmatched.update(set_aside_at=now, hidden_at=now) == 1


def expect_changes(merchant: Merchant) -> None:
    """Makes the next import record every row of the merchant's catalogue file, including unchanged ones."""
    Listing.objects.filter(merchant=merchant, price_digest__isnull=False).update(price_digest=NO_ROW_DIGEST)
