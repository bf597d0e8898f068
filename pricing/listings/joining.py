"""Joins the listings that are one product of a shop. It announces no price, so it emails nobody."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from pricing.listings import state, wine_offers
from pricing.listings.wine_offers import EndedListing
from pricing.models import AnyOffer, Listing, Merchant, WineAlias
from pricing.names import matching
from pricing.names.bottle_sizes import BOTTLE_ML, Packing
from pricing.names.listed import ListingDetails, MatchedBy
from pricing.offers.services import INSTANT
from pricing.times import ALWAYS

REASON = "listed twice"
NEWEST_COLUMNS = (
    *("price", "currency", "tax", "occurred_at", "missing_since"),
    "shown_price",
    *state.STOCK_COLUMNS,
)


def join(merchant: Merchant, copies: Sequence[Listing], *, now: datetime) -> Listing:
    """Deletes all but one of some locked listings, and returns that.

    It has the newest price, what a person has decided, and the source ID of the merchant's export.
    """
    newest_first = sorted(copies, key=lambda listing: state.last_update(listing) or ALWAYS, reverse=True)
    newest = newest_first[0]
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

    _end_too_cheap_offers(merchant, copies, has_sold_out=newest.price is None, now=now)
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


def _end_too_cheap_offers(merchant: Merchant, copies: Sequence[Listing], *, has_sold_out: bool, now: datetime) -> None:
    """Ends the offers whose price only an older copy had."""
    wines = wine_offers.lock_wines(listing.wine_id for listing in copies)
    offers = {(listing.wine_id, listing.terms) for listing in copies if listing.wine_id}
    ended = []
    for wine_id, terms in sorted(offers):
        if offer := _find_too_cheap(merchant, wine_id, terms):
            ended.append(EndedListing(wine_id, terms, offer.seen_at + INSTANT, REASON, is_lapse=not has_sold_out))
    wine_offers.end_offers(merchant, ended, wines, {}, now)


def _find_too_cheap(merchant: Merchant, wine_id: str, terms: str) -> AnyOffer | None:
    """Returns the offer if it is lower than all listings that remain. One that is too dear waits for the next data."""
    offer = AnyOffer.objects.filter(merchant=merchant, wine=wine_id, terms=terms, withdrawn_at=None).first()
    if offer is None:
        return None
    price = offer.case_price or offer.native_price or offer.price_usd
    if Listing.objects.filter(merchant=merchant, wine=wine_id, terms=terms, price__lte=price).exists():
        return None
    return offer


def describe_bottle(listed: ListingDetails) -> tuple[object, ...]:
    """Returns what the export and the webhook of one Shopify variant say alike."""
    return listed.title, listed.vintage, listed.packing or Packing(1, BOTTLE_ML)
