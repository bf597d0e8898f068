"""Records the prices of merchants' listings for the wines that the listings are matched to.

A price is recorded only while nothing in the listing contradicts its wine. The price of an unmatched listing is kept
and recorded when it gets a wine. A merchant has an offer for each set of terms, which is withdrawn when its last
listing loses its price.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime
from enum import StrEnum
from functools import wraps
from types import SimpleNamespace
from typing import ParamSpec

from django.db import transaction
from django.db.models import Q

from pricing import labels
from pricing.constants import CURRENCIES
from pricing.events import CORRECTION_ATTRIBUTE
from pricing.listings import identify, state, wine_offers, wine_store
from pricing.listings.same_rows import RowName, may_be_other_lot
from pricing.listings.shop_listings import FindInFile
from pricing.listings.state import (
    DETAIL_COLUMNS,
    PRICE_COLUMNS,
    ColumnValues,
    RowDigests,
    column_values,
    listing_details,
)
from pricing.listings.wine_offers import EndedListing, ShopProduct, lock_wines
from pricing.listings.years import settle_years
from pricing.models import Listing, Merchant, Wine
from pricing.names import matching
from pricing.names.listed import ListedPrice, ListingDetails, MatchedBy, observe
from pricing.offers.services import ObservationResult, record_observations
from pricing.price_rules import PriceObservation

P = ParamSpec("P")
MISSING_REASON = "missing from the shop’s list"
REPLACED_REASON = "listed under another ID"
BY_MATCHER = (MatchedBy.NAME, MatchedBy.GTIN, MatchedBy.LWIN)


class KeptReason(StrEnum):
    """Why a listing's price was kept and not recorded."""

    UNMATCHED = "unmatched"
    SET_ASIDE = "set aside"  # it is none of our wines
    NO_PRICE = "no price"
    OUT_OF_STOCK = "out of stock"
    NO_CURRENCY = "no currency"  # neither the price nor the merchant has one
    GONE = "gone"  # the merchant no longer sells it
    RETIRED = "retired"  # we no longer list the wine
    TAX_UNCLEAR = "tax unclear"  # visitors may see another price: see shown_prices.py


@dataclass(frozen=True, slots=True)
class ListingResult:
    """The result for one listing: the outcome of its recorded price, or why the price was kept."""

    source_id: str
    outcome: ObservationResult | None
    kept: KeptReason | None


class MismatchError(Exception):
    """The listing cannot be that wine. The message gives the reason."""


class _MergedMeanwhileError(Exception):
    """A wine was merged into another after a listing was matched to it, and before it was locked."""


def _again_after_a_merge(record: Callable[P, list[ListingResult]]) -> Callable[P, list[ListingResult]]:
    """Begins again, so that the wine that stays is found, and locked in the order of IDs."""

    @wraps(record)
    def repeat(*args: P.args, **kwargs: P.kwargs) -> list[ListingResult]:
        while True:
            with suppress(_MergedMeanwhileError):
                return record(*args, **kwargs)

    return repeat


@_again_after_a_merge
def record_prices(
    *,
    merchant: Merchant,
    prices: Sequence[ListedPrice],
    attributes: Mapping[str, str],
    now: datetime,
    removed: str | None = None,
    removed_at: datetime | None = None,
    digests: Mapping[str, RowDigests] | None = None,
    row_names: Mapping[str, RowName] | None = None,
    remaining: Collection[str] = (),
    in_file: FindInFile | None = None,
    is_whole_list: bool = False,
    is_correction: bool = False,
    has_arrivals: bool = False,
    no_arrivals: Collection[str] = (),
    lapses_unpriced: bool = False,
) -> list[ListingResult]:
    """Updates a merchant's listings and records their prices. Returns the results in the same order.

    `prices` has each listing once.
    `removed` is a system ID, or a prefix of several that ends with a slash: the merchant has not sold these listings
    since `removed_at`, except for those in `prices`. Their results follow at the end.
    `digests` and `row_names` have those of a catalogue file's rows, by source ID.
    `remaining` has the source IDs of listings that the merchant still sells, at an unknown price: they keep theirs.
    `in_file` tells which other listings the same catalogue file has. `is_whole_list`: the rest have gone.
    `is_correction`: a person says that the earlier data was misread, so neither its wines nor its prices count.
    `has_arrivals`: a listing that is new to us is also new at the shop, unless its source ID is in `no_arrivals`.
    `lapses_unpriced`: a listing in stock without a price has not sold out; we could not read its price.
    """
    with transaction.atomic():
        listings = _lock_listings(merchant, prices, removed, remaining)
        before = {source_id: column_values(listing) for source_id, listing in listings.items()}
        prices = settle_years(merchant, prices, listings)
        for new in prices:
            new_digests = digests[new.source_id] if digests else None
            state.update_listing(listings[new.source_id], new, new_digests, website=merchant.website)
        for source_id in listings.keys() & set(remaining):
            listings[source_id].price_digest = None
        missing = sorted(listings.keys() - {new.source_id for new in prices} - set(remaining))
        gone = [source_id for source_id in missing if state.remove_price(listings[source_id], removed_at or now)]
        matched_before = _matched_by_person(before) if is_correction else before
        known_rows = {} if is_correction else row_names or {}
        _unmatch_other_lots((listings[source_id] for source_id in known_rows), before)
        identifier = identify.Identifier(merchant, now=now, in_file=in_file, is_whole_list=is_whole_list)
        found = _identify(identifier, listings.values(), prices, matched_before, known_rows)
        wine_offers.separate_untaxed(merchant, listings.values())
        changed = [listing for source_id, listing in listings.items() if column_values(listing) != before[source_id]]
        state.save(changed)
        wines = _lock_listed_wines(listings.values(), before)
        matched = (each.wine for each in changed if each.wine_id != before[each.source_id]["wine_id"])
        if any(wine and wine.merged_into_id for wine in matched):
            raise _MergedMeanwhileError
        wine_store.remember(found, now=now, retagged=[wines[each] for each in _find_retagged(changed, before)])

        kept = {new.source_id: reason for new in prices if (reason := _kept_reason(listings[new.source_id], new))}
        to_record = [new for new in prices if new.source_id not in kept]
        observations = [_observation(listings[new.source_id], new) for new in to_record]
        all_row_numbers = _row_numbers(listings, prices, digests or {})
        row_numbers = [all_row_numbers.get(new.source_id) for new in to_record]
        # An offer with a price in the file stays, whichever other listings end.
        priced = {observed.wine_terms for observed, n in zip(observations, row_numbers, strict=True) if n is not None}
        left = _find_ended(changed, before, kept, all_row_numbers, now, lapses_unpriced=lapses_unpriced)
        ended = [each for each in left if each.wine_terms not in priced]
        wine_offers.end_offers(merchant, ended, wines, attributes, now)
        newly_listed = [
            observed.wine_terms
            for new, observed in zip(to_record, observations, strict=True)
            if has_arrivals
            and new.source_id not in no_arrivals
            and _is_newly_listed(listings[new.source_id], before[new.source_id])
        ]
        ordered = wine_offers.order_observations(merchant, observations, row_numbers)
        outcomes = record_observations(
            merchant=merchant,
            observations=wine_offers.prefer_cheaper_products(merchant, ordered, to_record, listings),
            attributes=attributes,
            own_attributes=[_event_attributes(new) for new in to_record],
            trusted=is_correction,
            newly_listed=newly_listed,
            now=now,
        )
    recorded = {new.source_id: outcome for new, outcome in zip(to_record, outcomes, strict=True)}
    results = [ListingResult(new.source_id, recorded.get(new.source_id), kept.get(new.source_id)) for new in prices]
    return results + [ListingResult(source_id, None, KeptReason.GONE) for source_id in gone]


def _event_attributes(new: ListedPrice) -> dict[str, str]:
    if new.is_restated:
        return {"listing": new.source_id, CORRECTION_ATTRIBUTE: "tax"}
    return {"listing": new.source_id}


def _find_retagged(changed: Iterable[Listing], before: Mapping[str, ColumnValues]) -> set[str]:
    """Returns the IDs of the wines that have gained or lost a category or tags."""
    wine_ids = []
    for listing in changed:
        old, new = before[listing.source_id], column_values(listing, ("wine_id", "category", "tags"))
        if any(old[name] != new[name] for name in new):
            wine_ids += [each["wine_id"] for each in (old, new) if each["category"] or each["tags"]]
    return set(filter(None, wine_ids))


def _is_newly_listed(listing: Listing, before: ColumnValues) -> bool:
    """Returns whether a listing had no price before, or now has another vintage.

    Many shops sell the next vintage under the ID of the last.
    """
    is_next_vintage = before["vintage"] is not None and listing.vintage not in (None, before["vintage"])
    return before["price"] is None or is_next_vintage


def mark_missing(
    *, merchant: Merchant, source_ids: Sequence[str], at: datetime, attributes: Mapping[str, str], now: datetime
) -> list[str]:
    """Marks listings that a followed shop does not list. Returns those that were missing at the last check too.

    The offers of the others lapse: a shop's pages may change while we read them, so we do not know that they sold out.
    """
    with transaction.atomic():
        rows = Listing.objects.select_for_update(of=("self",)).order_by("source_id")
        listings = list(rows.filter(merchant=merchant, source_id__any_of=source_ids))
        new = [listing for listing in listings if listing.missing_since is None]
        for listing in new:
            listing.missing_since, listing.details_digest, listing.price_digest = at, None, None
            state.remove_price(listing, at)
        state.save(new)
        ended = _find_without_price(new, at, MISSING_REASON, is_lapse=True)
        wine_offers.end_offers(merchant, ended, _lock_listed_wines(new, {}), attributes, now)
    return [listing.source_id for listing in listings if listing not in new]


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
        rows = Listing.objects.select_for_update(of=("self",)).order_by("source_id")
        listings = list(rows.filter(merchant=merchant, source_id__any_of=source_ids))
        for listing in listings:
            listing.in_file, listing.details_digest, listing.price_digest = False, None, None
            listing.missing_since = None
        gone = listings if withdrawal_reason else _find_replaced(merchant, listings)
        for listing in gone:
            state.remove_price(listing, at)
        state.save(listings)
        if not gone:
            return []
        wines = _lock_listed_wines(gone, {})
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


def match(*, listing_id: int, wine_id: str, by: str, now: datetime) -> ListingResult:
    """Matches a listing to the wine that a person chose, and records its kept price. Raises MismatchError."""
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
        listing.wine, listing.matched_by, listing.set_aside_at = wine, MatchedBy.PERSON.value, None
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
            listing.occurred_at,
            quantity=listing.quantity,
        )
        if reason := _kept_reason(listing, price):
            return ListingResult(listing.source_id, None, reason)
        [outcome] = record_observations(
            merchant=listing.merchant,
            observations=[_observation(listing, price)],
            attributes=attributes,
            now=now,
        )
        return ListingResult(listing.source_id, outcome, None)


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


def observations_of(merchant: Merchant, prices: Sequence[ListedPrice]) -> list[PriceObservation]:
    """Returns the observations that `record_prices` would record for the current listings. Changes nothing."""
    ids = [price.source_id for price in prices]
    rows = Listing.objects.filter(merchant=merchant, source_id__in=ids).select_related("wine")
    listings = {listing.source_id: listing for listing in rows}
    prices = settle_years(merchant, prices, listings)
    known = [(listings[price.source_id], price) for price in prices if price.source_id in listings]
    return [_observation(listing, price) for listing, price in known if _kept_reason(listing, price) is None]


def find_unchanged(merchant_id: str, digests: Mapping[str, int]) -> dict[str, ListingDetails]:
    """Returns the stored details of the listings whose digest of details has not changed since the last file."""
    rows = Listing.objects.filter(merchant=merchant_id, source_id__any_of=digests)
    # Plain rows, since model instances for a chunk of ten thousand take a second.
    stored = rows.values_list("source_id", "details_digest", "terms", "tax", "tags", *DETAIL_COLUMNS, named=True)
    return {row.source_id: listing_details(row) for row in stored if row.details_digest == digests[row.source_id]}


def _lock_listings(
    merchant: Merchant, prices: Sequence[ListedPrice], removed: str | None, remaining: Collection[str]
) -> dict[str, Listing]:
    """Creates missing listings and locks all of them. Returns them by source ID."""
    if removed is not None:
        state.lock_removed(merchant, removed)
    ids = sorted(price.source_id for price in prices)
    assert len(set(ids)) == len(ids), "a listing comes twice"
    state.create_missing(merchant, ids)
    condition = Q(source_id__any_of=[*ids, *remaining])
    if removed is not None:
        condition |= state.select_removed(removed)
    return {listing.source_id: listing for listing in state.locking_rows().filter(condition, merchant=merchant)}


def _lock_listed_wines(listings: Iterable[Listing], before: Mapping[str, ColumnValues]) -> dict[str, Wine]:
    """Locks the listings' wines, so that none can be retired, and their previous wines, whose offers may end."""
    old_wine_ids = {values["wine_id"] for values in before.values()}
    wines = lock_wines({*old_wine_ids, *(listing.wine_id for listing in listings)})
    for listing in listings:
        if listing.wine_id:
            listing.wine = wines[listing.wine_id]
    return wines


def _matched_by_person(listings: Mapping[str, ColumnValues]) -> dict[str, ColumnValues]:
    return {source_id: values for source_id, values in listings.items() if values["matched_by"] == MatchedBy.PERSON}


def _unmatch_other_lots(listings: Iterable[Listing], before: Mapping[str, ColumnValues]) -> None:
    """Clears, in memory, the wines of listings whose IDs may now be those of other rows with the same cells.

    They are then identified again.
    """
    for listing in listings:
        old_price = before[listing.source_id]["price"]
        if listing.matched_by in BY_MATCHER and may_be_other_lot(listing.source_id, listing.price, old_price):
            listing.wine, listing.matched_by = None, ""


def _identify(
    identifier: identify.Identifier,
    listings: Iterable[Listing],
    prices: Iterable[ListedPrice],
    before: Mapping[str, ColumnValues],
    row_names: Mapping[str, RowName],
) -> wine_store.WineChanges:
    """Gives the listings without a wine theirs, or sets them aside, in memory. Inserts the new wines."""
    unmatched = [each for each in listings if not (each.wine_id or each.set_aside_at)]
    if not unmatched:
        return identifier.changes
    if identifier.merchant.adds_wines:
        identify.lock()
    sent = {new.source_id: new.price for new in prices}  # also of sold-out listings, which store none
    items = []
    for listing in unmatched:
        item, old = identify.item_of(listing), before.get(listing.source_id)
        item = item._replace(price=item.price or sent.get(item.source_id), row_name=row_names.get(item.source_id))
        if old and old["wine_id"]:
            old_item = identify.Item(
                item.source_id, listing_details(SimpleNamespace(**old)), old["price"], old["currency"]
            )
            item = item._replace(before=old_item, wine_id=old["wine_id"], matched_by=old["matched_by"])
        items.append(item)
    results = identifier.identify(items)
    wine_store.save_wines(identifier.changes)
    for listing, found in zip(unmatched, results, strict=True):
        if found.wine:
            listing.wine_id, listing.matched_by = found.wine.id, found.by
        elif found.unlisted:
            listing.set_aside_at = identifier.now
    return identifier.changes


def _row_numbers(
    listings: Mapping[str, Listing], prices: Sequence[ListedPrice], digests: Mapping[str, RowDigests]
) -> dict[str, int]:
    """Returns the numbers of the file's rows that are not older than their listings, by source ID."""
    current = (price.source_id for price in prices if listings[price.source_id].occurred_at == price.occurred_at)
    return {source_id: digests[source_id].n for source_id in current if source_id in digests}


def _find_ended(
    changed: Iterable[Listing],
    before: Mapping[str, ColumnValues],
    kept: Mapping[str, KeptReason],
    row_numbers: Mapping[str, int],
    now: datetime,
    *,
    lapses_unpriced: bool,
) -> list[EndedListing]:
    """Returns the offers that changed listings have left. In a file, they end after the last of these rows."""
    last_row = max(row_numbers.values(), default=0)
    ended: list[EndedListing] = []
    for listing in changed:
        old, reason = before[listing.source_id], kept.get(listing.source_id, KeptReason.GONE)
        if any(getattr(listing, name) != old[name] for name in PRICE_COLUMNS):
            since = listing.occurred_at or now
            if listing.source_id in row_numbers:
                since = wine_offers.row_time(since, last_row)
            ended += wine_offers.find_ended(
                listing,
                old_wine_id=old["wine_id"],
                old_terms=old["terms"],
                reason=reason,
                since=since,
                is_lapse=reason is KeptReason.UNMATCHED or (lapses_unpriced and reason is KeptReason.NO_PRICE),
            )
    return ended


def _kept_reason(listing: Listing, new: ListedPrice) -> KeptReason | None:
    """Returns why this price must not be recorded for the listing's wine, or None if it can be."""
    if listing.wine is None:
        return KeptReason.SET_ASIDE if listing.set_aside_at else KeptReason.UNMATCHED
    # The listing keeps its details if the new ones are older or unclear. Then the price may be for another wine.
    if state.detail_values(new.listed) != column_values(listing, DETAIL_COLUMNS) and (
        (new.listed.unclear and state.has_price(new))
        or matching.find_mismatch(new.listed, listing.wine)
        or (new.listed.terms.key != listing.terms and state.has_price(new))
    ):
        return KeptReason.UNMATCHED
    if listing.wine.retired_at:
        return KeptReason.RETIRED
    if not new.in_stock:
        return KeptReason.OUT_OF_STOCK
    if new.price is None:
        return KeptReason.NO_PRICE
    return None if new.currency in CURRENCIES else KeptReason.NO_CURRENCY


def _observation(listing: Listing, new: ListedPrice) -> PriceObservation:
    assert listing.wine_id is not None  # _kept_reason has checked both
    assert new.price is not None
    return observe(
        listing.wine_id,
        new.price,
        new.currency,
        new.occurred_at,
        terms=listing.terms,
        tax=new.listed.tax or ("" if new.listed.basis else new.tax),
        quantity=new.quantity,
        counted_at=None if new.quantity is None else listing.counted_at,
        **listing.offer_details,
    )
