"""Keeps one listing for each product of a Shopify or WooCommerce shop, whichever way the product comes.

The shop's list and its webhooks name a product by its system ID, such as `woocommerce/12`. An export has IDs of its
own, but it tells the system ID (WooCommerce) or the handle (Shopify). A listing's source ID is the one that the last
file gave it, so that reports and orders have the merchant's own IDs. Webhooks find it by its system ID.

Call these functions in the transaction that records the prices, before any other lock on listings.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from typing import NamedTuple

from django.db.models import Q, QuerySet

from jobs.lib.database import execute
from pricing.listings import state
from pricing.models import AnyOffer, Listing, Merchant
from pricing.names.listed import ListedPrice
from pricing.sale_states import SaleState
from pricing.shop_systems import joining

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


def lock_by_system_id(merchant: Merchant, system_ids: Collection[str]) -> dict[str, Listing]:
    listings = state.locking_rows().filter(pk__in=by_system_id(merchant.pk, system_ids).values("pk"))
    for listing in listings:
        listing.system_id = listing.system_id or listing.source_id
    return {listing.system_id: listing for listing in listings}


def find_for_file(merchant: Merchant, prices: Sequence[ListedPrice], *, now: datetime) -> dict[str, Listing]:
    """Locks the listings of a file's rows, and gives them the rows' IDs. Returns them by these."""
    products = [price for price in prices if price.is_shop_product]
    if not products:
        return {}
    stored = _lock(merchant, products)
    _rename(merchant, _find_with_moved_sku(products, stored))
    listings = _join_copies(merchant, products, stored, now)
    _rename(merchant, listings)
    return listings


def keep_sold_out(
    merchant: Merchant, rows: Sequence[ListedPrice], uncounted: Mapping[str, Listing]
) -> list[ListedPrice]:
    """Marks an export's rows as sold out if a webhook or the shop's list has said so, and they have no quantity.

    `uncounted` are the listings of the rows without one, by source ID. An offer that has only lapsed may return.
    """
    ended = [listing for listing in uncounted.values() if listing.system_id and listing.price is None]
    offers = AnyOffer.objects.filter(merchant=merchant, wine__in=[listing.wine_id for listing in ended])
    lapsed = set(offers.filter(state=SaleState.UNCONFIRMED).values_list("wine_id", "terms"))
    sold_out = {listing.source_id for listing in ended if (listing.wine_id, listing.terms) not in lapsed}
    return [replace(row, in_stock=False) if row.source_id in sold_out else row for row in rows]


class WebhookListings(NamedTuple):
    """`by_system_id` has those of a webhook's prices, and those that it may remove.

    `only_exported` are the source IDs of the product's other variants, of which we know only from an export.
    """

    by_system_id: dict[str, Listing]
    only_exported: list[str]


def find_for_webhook(
    merchant: Merchant, prices: Sequence[ListedPrice], *, removed: str | None, handle: str, now: datetime
) -> WebhookListings:
    """Locks the listings of a webhook's product. `handle` is that of a Shopify product."""
    stored = _lock(merchant, prices, removed, handle)
    found = WebhookListings(_join_copies(merchant, prices, stored, now), [])
    joined = {listing.pk for listing in found.by_system_id.values()}
    for listing in stored:
        if listing.pk is None or listing.pk in joined:
            continue
        if handle and not listing.system_id and listing.handle.partition("/")[0] == handle:
            found.only_exported.append(listing.source_id)
        else:
            found.by_system_id.setdefault(listing.system_id or listing.source_id, listing)
    return found


def _find_with_moved_sku(rows: Sequence[ListedPrice], stored: Sequence[Listing]) -> dict[str, Listing]:
    """Returns the listings whose ID an export now gives to another Shopify variant, by their system IDs."""
    handles = {row.source_id: row.handle for row in rows if not row.system_id}
    moved = {}
    for listing in stored:
        has_real_handle = listing.system_id and listing.handle not in ("", listing.source_id)
        if has_real_handle and handles.get(listing.source_id, listing.handle) != listing.handle:
            moved[listing.system_id] = listing
    return moved


def _rename(merchant: Merchant, listings: Mapping[str, Listing]) -> None:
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


def _lock(
    merchant: Merchant, prices: Sequence[ListedPrice], removed: str | None = None, handle: str = ""
) -> list[Listing]:
    system_ids = {price.system_id for price in prices} - {""}
    handles = {price.handle for price in prices} - {""}
    source_ids = {price.source_id for price in prices} | {price.sku for price in prices if price.sku}
    condition = Q(source_id__any_of=source_ids | system_ids)
    condition |= Q(system_id__any_of=system_ids) & ~Q(system_id="")
    condition |= Q(handle__any_of=handles) & ~Q(handle="")
    if handle:
        condition |= Q(handle=handle) | Q(handle__startswith=f"{handle}/")
    if removed is not None:
        state.lock_removed(merchant, removed)
        condition |= state.select_removed(removed)
    stored = list(state.locking_rows().filter(condition, merchant=merchant))
    for listing in stored:
        if listing.source_id in system_ids:  # it may have been stored without one
            listing.system_id = listing.source_id
    return stored


def _join_copies(
    merchant: Merchant, prices: Sequence[ListedPrice], stored: Sequence[Listing], now: datetime
) -> dict[str, Listing]:
    """Returns the listing of each price that has one, by the price's source ID."""
    index = _ListingIndex(stored)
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
    """Finds the stored listings of a product. Each goes to one price only."""

    def __init__(self, listings: Iterable[Listing]) -> None:
        self._taken: set[int] = set()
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
        found = [
            self._by_source_id.get(price.source_id),
            *self._by_system_id[price.system_id],
            self._find_by_sku(price),
        ]
        for listing in self._by_handle[price.handle]:
            # A handle leads from an export to the shop's system, and back. Within each, the IDs decide.
            if bool(listing.system_id) != bool(price.system_id):
                found.append(listing)
        stored = {listing.pk: listing for listing in found if listing and listing.pk}  # a join has deleted the others
        copies = {pk: listing for pk, listing in stored.items() if pk not in self._taken}
        self._taken.update(copies)
        return list(copies.values())

    def _find_by_sku(self, price: ListedPrice) -> Listing | None:
        """Finds an exported variant whose handle has changed, or is unknown. A SKU alone may be a repeated one."""
        listing = self._by_source_id.get(price.sku)
        if listing is None or listing.system_id or not listing.handle:
            return None
        if joining.describe_bottle(state.listing_details(listing)) != joining.describe_bottle(price.listed):
            return None
        return listing


def _release_handles(prices: Sequence[ListedPrice], listings: Mapping[str, Listing], stored: Sequence[Listing]) -> None:
    """Takes their handles from listings of earlier products, since Shopify gives a free handle to a new product."""
    handles = {price.handle for price in prices if price.system_id and price.handle}
    earlier = {listing.pk for listing in stored if listing.handle in handles}
    earlier -= {listing.pk for listing in listings.values()}
    if earlier:
        Listing.objects.filter(pk__in=earlier).update(handle="")
