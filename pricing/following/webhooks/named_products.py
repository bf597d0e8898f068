"""Takes a WooCommerce webhook: ends the offers that it says are not for sale, and asks the shop for the others."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime

from django.db import transaction

from pricing.following.shops.webhook_fields import NamedProduct
from pricing.following.shops.woocommerce import variations
from pricing.listings import ending, state
from pricing.listings.results import KeptReason, ListingResult
from pricing.models import Listing, Merchant
from pricing.sale_states import EndReason
from pricing.shop_systems import shop_products
from pricing.shop_systems.waits import early_readings, lapses, list_waits
from pricing.shop_systems.waits.list_waits import NO_ANSWER, NOT_ON_SALE

END_REASONS = {
    KeptReason.GONE: EndReason.DELETED,
    KeptReason.NO_PRICE: EndReason.NO_PRICE,
    KeptReason.OUT_OF_STOCK: EndReason.SOLD_OUT,
    KeptReason.NOT_FOLLOWED: EndReason.ONLY_WEBHOOKS,
}


@transaction.atomic(savepoint=False)
def record(
    merchant: Merchant, named: NamedProduct, attributes: Mapping[str, str], now: datetime
) -> list[ListingResult]:
    """Returns a result for the product, or for each variation of it."""
    system_ids = _list_meant(merchant, named)
    listings = shop_products.lock_by_system_id(merchant, system_ids)
    if named.is_variable and named.system_id not in listings:  # it has never been a simple product
        system_ids.remove(named.system_id)
    is_followed = early_readings.is_woocommerce_followed(merchant)
    reasons = {each: _find_reason(named, each, listings.get(each), is_followed=is_followed) for each in system_ids}

    late = {each for each, listing in listings.items() if state.has_data_after(listing, named.occurred_at)}
    ended = {each for each in system_ids - late if reasons[each] is not KeptReason.ASKING_SHOP}
    ended_listings = [listings[each] for each in sorted(ended & listings.keys())]
    end_reasons = {each.source_id: _as_end_reason(reasons[each.system_id], named) for each in ended_listings}
    ending.end_each(merchant, ended_listings, end_reasons, at=named.occurred_at, attributes=attributes, now=now)

    if named.system_id in listings and named.system_id not in ended:
        _save_quantity(listings[named.system_id], named, is_late=named.system_id in late)
    answers = {each: NOT_ON_SALE if each in ended else NO_ANSWER for each in system_ids}
    list_waits.begin(merchant, answers, unanswered=system_ids - ended, now=now)
    if named.system_id not in late:
        list_waits.select(merchant, [named.system_id]).update(quantity=named.quantity or None)
    lapses.lapse_after_commit(merchant, now=now)
    return [ListingResult(system_id, None, reasons[system_id]) for system_id in sorted(system_ids)]


def _list_meant(merchant: Merchant, named: NamedProduct) -> set[str]:
    """Returns the system IDs of the product and of all variations that it has had."""
    if named.parent:
        variations.add(merchant, {named.parent: [named.system_id]})
        return {named.system_id}
    variations.add(merchant, {named.system_id: named.variations or ()})
    return {named.system_id, *variations.find_variations(merchant, named.system_id)}


def _find_reason(named: NamedProduct, system_id: str, listing: Listing | None, *, is_followed: bool) -> KeptReason:
    is_own = system_id == named.system_id
    is_removed = named.is_variable if is_own else named.variations is not None and system_id not in named.variations
    if named.is_deleted or is_removed:
        return KeptReason.GONE
    if not named.is_public:
        return KeptReason.NO_PRICE
    has_own_stock = not is_own and listing is not None and listing.quantity is not None
    if not (named.in_stock or has_own_stock):
        return KeptReason.OUT_OF_STOCK
    return KeptReason.ASKING_SHOP if is_followed else KeptReason.NOT_FOLLOWED


def _as_end_reason(reason: KeptReason, named: NamedProduct) -> EndReason:
    if reason is KeptReason.GONE and named.is_public and named.in_stock:  # its wine may only have got another ID
        return EndReason.VARIATION_REMOVED
    return END_REASONS[reason]


def _save_quantity(listing: Listing, named: NamedProduct, *, is_late: bool) -> None:
    """Saves the stock count. The shop's answer has none, so a webhook that it has overtaken can still lower ours."""
    miscounted = Listing.objects.filter(pk=listing.pk).exclude(quantity=named.quantity)
    if is_late:
        miscounted = miscounted.filter(quantity__gt=named.quantity or 0)
    miscounted.exclude(counted_at__gt=named.occurred_at).update(quantity=named.quantity, counted_at=named.occurred_at)
