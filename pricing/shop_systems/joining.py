"""Joins the listings that are one product of a shop. It announces no price, so it emails nobody."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from pricing.listings import state
from pricing.listings.settling import Ending, lock_wines, settle
from pricing.models import AnyOffer, Listing, Merchant, WineAlias
from pricing.names import matching
from pricing.names.bottle_sizes import BOTTLE_ML, Packing
from pricing.names.listed import ListingDetails, MatchedBy
from pricing.sale_states import EndReason, SaleState
from pricing.times import ALWAYS

NEWEST_COLUMNS = (
    *("currency", "tax", "occurred_at", "missing_since", "shown_price"),
    *state.STATE_COLUMNS,
    *state.STOCK_COLUMNS,
)


def join(merchant: Merchant, copies: Sequence[Listing], *, now: datetime) -> Listing:
    """Deletes all but one of some locked listings, and returns that.

    It has the newest price, what a person has decided, and the source ID of the merchant's export.
    """
    newest_first = sorted(copies, key=lambda listing: state.last_update(listing) or ALWAYS, reverse=True)
    keeper = _choose_keeper(newest_first)
    old_source_ids = [listing.source_id for listing in copies]
    wine_ids = {listing.wine_id for listing in copies if listing.wine_id}

    _take_over(keeper, newest_first)
    for listing in copies:
        if listing is not keeper:
            listing.delete()
    keeper.save(update_fields=[*NEWEST_COLUMNS, *state.IDENTITY_COLUMNS, "source_id", "in_file", *state.DIGESTS])

    aliases = WineAlias.objects.filter(wine__in=wine_ids, merchant_id=merchant.pk, source_id__in=old_source_ids)
    aliases.update(source_id=keeper.source_id)

    _end_too_cheap_offers(merchant, keeper, copies, now=now)
    return keeper


def _choose_keeper(newest_first: Sequence[Listing]) -> Listing:
    newest = newest_first[0]
    for listing in newest_first:
        if _is_decided_for(listing, newest):
            return listing
    return newest


def _is_decided_for(listing: Listing, newest: Listing) -> bool:
    """Returns whether a person has matched the listing or set it aside, and it is still the same bottle."""
    if listing.wine is None:
        return listing.hidden_at is not None and listing.vintage == newest.vintage
    if listing.matched_by != MatchedBy.PERSON or listing.terms != newest.terms:
        return False
    return not matching.find_mismatch(state.listing_details(newest), listing.wine)


def _take_over(keeper: Listing, newest_first: Sequence[Listing]) -> None:
    """Gives the listing that stays the newest price and the IDs of all copies, in memory."""
    for name in NEWEST_COLUMNS:
        setattr(keeper, name, getattr(newest_first[0], name))
    keeper.source_id = _choose_source_id(newest_first)  # first, since it looks at the keeper's old system ID
    keeper.system_id = _choose_system_id(newest_first)
    keeper.handle = next((listing.handle for listing in newest_first if listing.handle), "")
    keeper.in_file = any(listing.in_file for listing in newest_first)
    keeper.details_digest = keeper.price_digest = None


def _choose_source_id(newest_first: Sequence[Listing]) -> str:
    for listing in newest_first:
        if listing.source_id != listing.system_id:  # it is an export's
            return listing.source_id
    return newest_first[0].source_id


def _choose_system_id(newest_first: Sequence[Listing]) -> str:
    for listing in newest_first:
        if listing.system_id:
            return listing.system_id
    return ""


def _end_too_cheap_offers(merchant: Merchant, keeper: Listing, copies: Sequence[Listing], *, now: datetime) -> None:
    """Ends the offers whose price only an older copy had."""
    wines = lock_wines(listing.wine_id for listing in copies)
    offers = {(listing.wine_id, listing.terms) for listing in copies if listing.wine_id}
    reason = EndReason.read(keeper.reason, keeper.state) if keeper.reason else EndReason.LISTED_TWICE
    deleted = Listing(merchant=merchant)  # without the product's ID, so that the keeper can take over
    endings = [Ending(deleted, key, reason, None) for key in sorted(offers) if _is_too_cheap(merchant, *key)]
    settle(merchant, wines, endings=endings, attributes={}, now=now)


def _is_too_cheap(merchant: Merchant, wine_id: str, terms: str) -> bool:
    """Returns whether the offer is lower than all remaining listings. One that is too dear waits for the next data."""
    offer = AnyOffer.objects.filter(merchant=merchant, wine=wine_id, terms=terms, state=SaleState.ON_SALE).first()
    if offer is None:
        return False
    price = offer.case_price or offer.native_price or offer.price_usd
    return not Listing.objects.filter(merchant=merchant, wine=wine_id, terms=terms, price__lte=price).exists()


def describe_bottle(listed: ListingDetails) -> tuple[object, ...]:
    """Returns what the export and the webhook of one Shopify variant say alike."""
    return listed.title, listed.vintage, listed.packing or Packing(1, BOTTLE_ML)
