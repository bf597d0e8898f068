"""Keeps one listing for each product of a Shopify or WooCommerce shop, whichever way the product comes.

The shop's list and its webhooks name a product by its system ID, such as `woocommerce/12`. An export has IDs of its
own, but it tells the system ID (WooCommerce) or the handle (Shopify). A listing's source ID is the one that the last
file gave it, so that reports and orders have the merchant's own IDs. Webhooks find it by its system ID.

Call these functions in the transaction that records the prices, before any other lock on listings.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from datetime import datetime

from django.db.models import Q, QuerySet

from jobs.lib.database import execute
from pricing.listings import joining, state
from pricing.listings.shop_listings import FindInFile
from pricing.models import Listing, Merchant
from pricing.names.listed import ListedPrice

RENAME = """
WITH renamed AS (
    SELECT * FROM unnest(%(ids)s::bigint[], %(wines)s::text[], %(old)s::text[], %(new)s::text[])
        AS renamed (id, wine_id, old_id, new_id)
), aliases AS (
    UPDATE pricing_winealias alias SET source_id = renamed.new_id FROM renamed
    WHERE alias.wine_id = renamed.wine_id AND alias.merchant_id = %(merchant)s AND alias.source_id = renamed.old_id
)
UPDATE pricing_listing listing SET source_id = renamed.new_id FROM renamed WHERE listing.id = renamed.id
"""


def by_system_id(merchant_id: str, system_ids: Collection[str]) -> QuerySet[Listing]:
    """Returns the listings of these products. A listing that has no system ID yet has it as its source ID."""
    has_system_id = Q(system_id__any_of=system_ids) & ~Q(system_id="")  # the second part is for the index
    return Listing.objects.filter(has_system_id | Q(source_id__any_of=system_ids), merchant=merchant_id)


def find_for_file(
    merchant: Merchant, prices: Sequence[ListedPrice], in_file: FindInFile, *, now: datetime
) -> dict[str, Listing]:
    """Locks the listings of a file's rows, and gives them the rows' IDs. Returns them by these."""
    products = [price for price in prices if price.is_shop_product or price.pair]
    if not products:
        return {}
    stored = _lock(merchant, products)
    other_rows = set(in_file([listing.source_id for listing in stored]))
    listings = _join_copies(merchant, products, stored, other_rows, now)
    rename(merchant, listings)
    return listings


def find_for_webhook(
    merchant: Merchant, prices: Sequence[ListedPrice], *, removed: str | None, now: datetime
) -> dict[str, Listing]:
    """Locks the listings of a webhook's prices, and those that it may remove. Returns them by their system IDs."""
    stored = _lock(merchant, prices, removed)
    listings = _join_copies(merchant, prices, stored, set(), now)
    joined = {listing.pk for listing in listings.values()}
    for listing in stored:
        if listing.pk is not None and listing.pk not in joined:
            listings.setdefault(listing.system_id or listing.source_id, listing)
    return listings


def rename(merchant: Merchant, listings: Mapping[str, Listing]) -> None:
    """Gives listings the source IDs under which they are passed."""
    renamed = {new_id: listing for new_id, listing in listings.items() if listing.source_id != new_id}
    if not renamed:
        return
    values = {
        "merchant": merchant.pk,
        "ids": [listing.pk for listing in renamed.values()],
        "wines": [listing.wine_id for listing in renamed.values()],
        "old": [listing.source_id for listing in renamed.values()],
        "new": list(renamed),
    }
    execute(RENAME, values)
    for new_id, listing in renamed.items():
        listing.source_id = new_id


def _lock(merchant: Merchant, prices: Sequence[ListedPrice], removed: str | None = None) -> list[Listing]:
    system_ids = {price.system_id for price in prices} - {""}
    handles = {name for price in prices for name in (price.handle, price.sku)} - {""}
    condition = Q(source_id__any_of={price.source_id for price in prices} | system_ids)
    condition |= Q(system_id__any_of=system_ids) & ~Q(system_id="")
    condition |= Q(handle__any_of=handles) & ~Q(handle="")
    if removed is not None:
        state.lock_removed(merchant, removed)
        condition |= state.select_removed(removed)
    stored = list(state.locking_rows().filter(condition, merchant=merchant))
    for listing in stored:
        if listing.source_id in system_ids:  # it may have been stored without one
            listing.system_id = listing.source_id
    return stored


def _join_copies(
    merchant: Merchant, prices: Sequence[ListedPrice], stored: Sequence[Listing], other_rows: set[str], now: datetime
) -> dict[str, Listing]:
    """Returns the listing of each price that has one, by the price's source ID."""
    index = _ListingIndex(stored, other_rows)
    listings = {}
    for price in prices:
        copies = index.take(price)
        if len(copies) > 1:
            listings[price.source_id] = joining.join(merchant, copies, now=now)
        elif copies:
            listings[price.source_id] = copies[0]
    _release_handles(prices, listings, stored)
    return listings


class _ListingIndex:
    """Finds the stored listings of a product. Each goes to one price only, and a row of a file keeps its own."""

    def __init__(self, listings: Iterable[Listing], other_rows: set[str]) -> None:
        self._taken = set(other_rows)
        self._by_source_id: dict[str, Listing] = {}
        self._by_system_id: dict[str, list[Listing]] = defaultdict(list)
        self._by_handle: dict[str, list[Listing]] = defaultdict(list)
        for listing in listings:
            self._by_source_id[listing.source_id] = listing
            if listing.system_id:
                self._by_system_id[listing.system_id].append(listing)
            if listing.handle:
                self._by_handle[listing.handle].append(listing)

    def take(self, price: ListedPrice) -> list[Listing]:
        found = list(self._by_system_id[price.system_id])
        for listing in (*self._by_handle[price.handle], *self._by_handle[price.sku]):
            # A handle leads from an export to the shop's system, and back. Within each, the IDs decide.
            if bool(listing.system_id) != bool(price.system_id):
                found.append(listing)
        copies = {listing.source_id: listing for listing in found if listing.source_id not in self._taken}
        if own := self._by_source_id.get(price.source_id):
            copies[own.source_id] = own
        self._taken.update(copies)
        return list(copies.values())


def _release_handles(prices: Sequence[ListedPrice], listings: Mapping[str, Listing], stored: Sequence[Listing]) -> None:
    """Takes their handles from listings of earlier products, since Shopify gives a free handle to a new product."""
    handles = {price.handle for price in prices if price.system_id and price.handle}
    earlier = {listing.pk for listing in stored if listing.pk and listing.handle in handles}
    earlier -= {listing.pk for listing in listings.values()}
    if earlier:
        Listing.objects.filter(pk__in=earlier).update(handle="")
