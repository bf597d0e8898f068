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
    *state.PAIR_COLUMNS,
    *state.STOCK_COLUMNS,
)


def join(merchant: Merchant, copies: Sequence[Listing], *, now: datetime) -> Listing:
    """Deletes all but one of some locked listings, and returns that.

    It has the newest price, what a person has decided, and the source ID of the merchant's export.
    """
    newest_first = sorted(copies, key=lambda listing: state.last_update(listing) or ALWAYS, reverse=True)
    newest = newest_first[0]
    keeper = next((listing for listing in newest_first if _is_decided_for(listing, newest)), newest)
    offers = sorted({(listing.wine_id, listing.terms) for listing in copies if listing.wine_id})
    source_id = _choose_source_id(newest_first)
    old_ids = [listing.source_id for listing in copies]
    wine_ids = {listing.wine_id for listing in copies if listing.wine_id}

    for name in NEWEST_COLUMNS:
        setattr(keeper, name, getattr(newest, name))
    keeper.system_id = _choose_system_id(newest_first)
    keeper.handle = next((listing.handle for listing in newest_first if listing.handle), "")
    keeper.in_file = any(listing.in_file for listing in copies)
    keeper.source_id = source_id
    keeper.details_digest = keeper.price_digest = None
    for listing in copies:
        if listing is not keeper:
            listing.delete()
    keeper.save(update_fields=[*NEWEST_COLUMNS, *state.IDENTITY_COLUMNS, "source_id", "in_file", *state.DIGESTS])
    aliases = WineAlias.objects.filter(wine__in=wine_ids, merchant_id=merchant.pk, source_id__in=old_ids)
    aliases.update(source_id=source_id)

    wines = wine_offers.lock_wines(wine_ids)
    ended = []
    for wine_id, terms in offers:
        if offer := _find_too_cheap(merchant, wine_id, terms):
            has_sold_out = newest.price is None
            ended.append(EndedListing(wine_id, terms, offer.seen_at + INSTANT, REASON, is_lapse=not has_sold_out))
    wine_offers.end_offers(merchant, ended, wines, {}, now)
    return keeper


def _is_decided_for(listing: Listing, newest: Listing) -> bool:
    """Returns whether a person has matched the listing or set it aside, and it is still the same bottle."""
    if listing.wine is None:
        return listing.hidden_at is not None and listing.vintage == newest.vintage
    if listing.matched_by != MatchedBy.PERSON or listing.terms != newest.terms:
        return False
    return not matching.find_mismatch(state.listing_details(newest), listing.wine)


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
