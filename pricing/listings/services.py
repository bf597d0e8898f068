"""Changes stored listings without new data from their merchant, as when an operator matches one or sets it aside."""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime, timedelta

from django.db import transaction
from django.db.models import Q

from pricing import labels
from pricing.listings import state, wine_offers
from pricing.listings.identifying import identify, wine_store
from pricing.listings.results import KeptReason, ListingResult, find_kept_reason, make_observation
from pricing.listings.state import (
    listing_details,
)
from pricing.listings.wine_offers import EndedListing, lock_wines
from pricing.models import AnyOffer, Listing, Merchant
from pricing.models.offers import IS_LAPSED
from pricing.names import matching
from pricing.names.listed import ListedPrice, MatchedBy
from pricing.offers.services import INSTANT, record_observations

SAME_FILE = timedelta(seconds=10)  # each row of a file counts as a microsecond later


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
        attributes = {"matched_by": by, "listing": listing.source_id}
        ended = wine_offers.find_ended(
            listing, old_wine_id=old_wine_id, old_terms=old_terms, reason=KeptReason.NO_PRICE, since=listing.occurred_at
        )
        wine_offers.end_offers(listing.merchant, ended, wines, attributes, now)
        price = ListedPrice(
            listing.source_id,
            details,
            listing.price,
            listing.currency,
            listing.occurred_at if old_wine_id else _time_after_lapse(listing, listing.occurred_at),
            quantity=listing.quantity,
        )
        if reason := find_kept_reason(listing, price):
            return ListingResult(listing.source_id, None, reason)
        [outcome] = record_observations(
            merchant=listing.merchant,
            observations=[make_observation(listing, price)],
            attributes=attributes,
            now=now,
        )
        return ListingResult(listing.source_id, outcome, None)


def _time_after_lapse(listing: Listing, at: datetime) -> datetime:
    """Returns the time for a listing's price. If our doubt about it has let the offer lapse, it follows that."""
    offers = AnyOffer.objects.filter(merchant=listing.merchant_id, wine=listing.wine_id, terms=listing.terms)
    lapsed = offers.filter(IS_LAPSED, seen_at__range=(at, at + SAME_FILE))
    seen_at = lapsed.values_list("seen_at", flat=True).first()
    return seen_at + INSTANT if seen_at else at


def unmatch(listing: Listing, *, unclear: str, now: datetime) -> None:
    """Takes a listing from its wine, and lets its offer lapse. The caller has locked both."""
    assert listing.wine_id is not None
    wines = lock_wines([listing.wine_id])
    ended = EndedListing(listing.wine_id, listing.terms, now, KeptReason.UNMATCHED, is_lapse=True)
    state.set_details(listing, replace(listing_details(listing), packing=None, unclear=unclear))
    listing.wine, listing.matched_by = None, ""
    state.save([listing])
    wine_offers.end_offers(listing.merchant, [ended], wines, {}, now)


def set_aside(*, listing_id: int, now: datetime) -> bool:
    """Marks a listing as none of our wines, and hides it. Returns False if it is matched or is so already."""
    unmatched = Listing.objects.filter(Q(set_aside_at=None) | Q(hidden_at=None), pk=listing_id, wine=None)
    return unmatched.update(set_aside_at=now, hidden_at=now) == 1


def expect_changes(merchant: Merchant) -> None:
    """Makes the next import record every row of the merchant's catalogue file, including unchanged ones."""
    Listing.objects.filter(merchant=merchant, price_digest__isnull=False).update(price_digest=0)
