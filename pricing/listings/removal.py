"""Ends the offers of listings that a merchant's file or a followed shop no longer has, or does not confirm."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from datetime import datetime
from decimal import Decimal

from django.db import transaction

from pricing.listings import state, wine_offers
from pricing.listings.wine_offers import EndedListing, ShopProduct, lock_wines
from pricing.models import AnyOffer, Listing, Merchant
from pricing.models.offers import IS_LAPSED
from pricing.offers.services import INSTANT, withdraw_offers

MISSING_REASON = "missing from the shop’s list"
REPLACED_REASON = "listed under another ID"


def mark_missing(
    *, merchant: Merchant, source_ids: Sequence[str], at: datetime, attributes: Mapping[str, str], now: datetime
) -> list[str]:
    """Marks listings that a followed shop does not list. Returns those that were missing at the last check too.

    The offers of the others lapse: a shop's pages may change while we read them, so we do not know that they sold out.
    """
    with transaction.atomic():
        listings = _lock(merchant, source_ids)
        new = [listing for listing in listings if listing.missing_since is None]
        missing_twice = [listing.source_id for listing in listings if listing.missing_since is not None]
        for listing in new:
            listing.missing_since = at
        _lapse_locked(merchant, new, MISSING_REASON, at, attributes, now)
    return missing_twice


def lapse_rows(
    *,
    merchant: Merchant,
    source_ids: Sequence[str],
    reason: str,
    at: datetime,
    attributes: Mapping[str, str],
    now: datetime,
) -> None:
    """Takes the prices from listings whose rows no longer support them. Call it in a transaction."""
    on_sale = [listing for listing in _lock(merchant, source_ids) if listing.price is not None]
    _lapse_locked(merchant, on_sale, reason, at, attributes, now)


def end_products(
    merchant: Merchant,
    listings: Sequence[Listing],
    *,
    reasons: Mapping[str, str],
    lapsing: Collection[str],
    at: datetime,
    attributes: Mapping[str, str],
    now: datetime,
) -> None:
    """Ends the offers of locked listings, with `reasons` by system ID. Those in `lapsing` may not have sold out."""
    ended = []
    for listing in listings:
        is_lapse = listing.system_id in lapsing
        state.remove_price(listing, at, is_lapse=is_lapse)
        ended += _find_without_price([listing], at, reasons[listing.system_id], is_lapse=is_lapse)
    state.save(listings)
    wine_offers.end_offers(merchant, ended, lock_wines(listing.wine_id for listing in listings), attributes, now)


def sell_out(merchant: Merchant, source_ids: Sequence[str], *, reason: str, at: datetime, now: datetime) -> None:
    """Marks the lapsed offers of these listings as sold out, unless they have returned. Call it in a transaction."""
    listings = [each for each in _lock(merchant, source_ids) if each.price is None and not each.in_file]
    for listing in listings:
        state.remove_price(listing, at)
    state.save(listings)
    wines = lock_wines(listing.wine_id for listing in listings)

    of_wines = AnyOffer.objects.filter(merchant=merchant, wine__pk__any_of=wines)
    lapsed = set(of_wines.filter(IS_LAPSED).values_list("wine_id", "terms"))
    on_sale = Listing.objects.filter(merchant=merchant, wine__pk__any_of=wines, price__isnull=False)
    gone = lapsed - set(on_sale.values_list("wine_id", "terms"))
    ended = _find_without_price(listings, at, reason, is_lapse=False)
    wine_offers.end_offers(merchant, [each for each in ended if each.wine_terms in gone], wines, {}, now)


def restore(merchant: Merchant, prices: Mapping[str, Decimal | None], *, removed_at: datetime, now: datetime) -> None:
    """Gives listings their prices back, by source ID, unless they have changed since. Call it in a transaction."""
    listings = [each for each in _lock(merchant, list(prices)) if each.occurred_at == removed_at]
    for listing in listings:
        listing.price = prices[listing.source_id]
        listing.in_file = True
    state.save(listings)
    # Each listing takes over from its own end, unless the merchant has sent a price or an end through the API since.
    wines = lock_wines(listing.wine_id for listing in listings)
    ended_then = AnyOffer.objects.filter(merchant=merchant, wine__pk__any_of=wines, seen_at=removed_at)
    offers = ended_then.values_list("wine_id", "terms")
    ended = [EndedListing(wine_id, terms, removed_at + INSTANT, MISSING_REASON, True) for wine_id, terms in offers]
    wine_offers.end_offers(merchant, ended, wines, {}, now)


def _lock(merchant: Merchant, source_ids: Sequence[str]) -> list[Listing]:
    rows = Listing.objects.select_for_update(of=("self",)).order_by("source_id")
    return list(rows.filter(merchant=merchant, source_id__any_of=source_ids))


def _lapse_locked(
    merchant: Merchant,
    listings: Sequence[Listing],
    reason: str,
    at: datetime,
    attributes: Mapping[str, str],
    now: datetime,
) -> None:
    for listing in listings:
        listing.details_digest = listing.price_digest = None
        state.remove_price(listing, at, is_lapse=True)
    state.save(listings)
    ended = _find_without_price(listings, at, reason, is_lapse=True)
    wines = lock_wines(listing.wine_id for listing in listings)
    wine_offers.end_offers(merchant, ended, wines, attributes, now)


def lapse(merchant: Merchant, listings: Sequence[Listing], *, reason: str, now: datetime) -> None:
    """Lets the offers of locked listings lapse, so that their return is no news. Call it in a transaction.

    They lapse at the time of their last data, so that any later price brings them back. No other listing takes over,
    since a dearer one would make that price look like a drop: see `wine_offers.find_waiting_offers`.
    """
    for listing in listings:
        listing.price = listing.price_digest = None
    state.save(listings)
    lock_wines(listing.wine_id for listing in listings)

    for listing in listings:
        offer = AnyOffer.objects.filter(merchant=merchant, wine=listing.wine_id, terms=listing.terms).first()
        if offer is None or _is_price_of_another(offer):
            continue
        withdraw_offers(
            merchant=merchant,
            wine_ids=[offer.wine_id],
            terms=offer.terms,
            at=max(listing.occurred_at or now, offer.seen_at),
            why=reason,
            now=now,
            is_lapse=True,
        )


def _is_price_of_another(offer: AnyOffer) -> bool:
    listings = Listing.objects.filter(merchant=offer.merchant_id, wine=offer.wine_id, terms=offer.terms)
    return listings.filter(price=offer.case_price or offer.native_price or offer.price_usd).exists()


def remove_from_file(
    *,
    merchant: Merchant,
    source_ids: Sequence[str],
    withdrawal_reason: str | None,
    at: datetime,
    attributes: Mapping[str, str],
    now: datetime,
    is_lapse: bool = False,
) -> list[str]:
    """Marks listings as no longer in the merchant's file. With a `withdrawal_reason` they also lose their price.

    So does a listing whose title has got a new ID. Returns the IDs of the wines whose offers were withdrawn.
    """
    with transaction.atomic():
        listings = _lock(merchant, source_ids)
        for listing in listings:
            listing.in_file = False
            listing.details_digest = listing.price_digest = None
            listing.missing_since = None
        gone = listings if withdrawal_reason else _find_replaced(merchant, listings)
        for listing in gone:
            state.remove_price(listing, at, is_lapse=is_lapse)
        state.save(listings)
        if not gone:
            return []
        wines = lock_wines(listing.wine_id for listing in gone)
        ended = _find_without_price(gone, at, withdrawal_reason or REPLACED_REASON, is_lapse=is_lapse)
        return wine_offers.end_offers(merchant, ended, wines, attributes, now)


def _find_replaced(merchant: Merchant, missing: Sequence[Listing]) -> list[Listing]:
    """Returns the listings whose offer the file has under the same title and a newer ID."""
    wine_ids = {each.wine_id for each in missing if each.wine_id}
    listed = Listing.objects.filter(merchant=merchant, wine__pk__any_of=wine_ids, in_file=True).order_by("pk")
    missing_ids = {each.pk for each in missing}
    newest = {(each.wine_id, each.terms, each.title): each.pk for each in listed if each.pk not in missing_ids}
    return [each for each in missing if newest.get((each.wine_id, each.terms, each.title), 0) > each.pk]


def _find_without_price(
    listings: Iterable[Listing], at: datetime, reason: str, *, is_lapse: bool
) -> list[EndedListing]:
    return [
        EndedListing(each.wine_id, each.terms, at, reason, is_lapse, ShopProduct.of(each))
        for each in listings
        if each.wine_id and each.price is None
    ]
