"""Gives variations their product's new name, and tells which of their prices are still true. Pure.

WooCommerce renames variations with their product, and sends only the product's webhook. Those of variations that have
got a new price as well may come later.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from decimal import Decimal

from pricing.following.shops.webhook_fields import ProductTexts
from pricing.names.listed import ListingDetails, PricePair, read_listing

UNNAMED = "AUTO-DRAFT"  # the name of a new product until it is first saved


def rename(own: ProductTexts, name: str, *, old_name: str) -> ProductTexts:
    """Returns a variation's texts under its product's name. Without options, only its title may have its size."""
    if own.options:
        ending = " - " + ", ".join(option.values[0] for option in own.options)
        if own.title.endswith(ending):
            return own._replace(title=name + ending)
        return own._replace(title=name)

    has_old_name = bool(old_name) and own.title.startswith(old_name)
    has_new_name = own.title.startswith(name) and len(name) > len(old_name)
    if has_old_name and not has_new_name:
        return own._replace(title=name + own.title.removeprefix(old_name))
    return own


def guess_details(stored: ListingDetails, name: str) -> ListingDetails:
    """Returns roughly what a variation is under its product's name, if no webhook has told us its options."""
    old, new = read_listing(stored.title), read_listing(name)
    has_new_vintage = None not in (old.vintage, new.vintage) and old.vintage != new.vintage
    if has_new_vintage:
        return replace(stored, vintage=new.vintage)
    if old.name.startswith(new.name):  # the rest may be its options
        return stored
    return replace(stored, title=new.title, name=new.name)


def find_confirmed(prices: Mapping[str, PricePair], price_range: Sequence[Decimal]) -> set[str]:
    """Returns the variations whose prices the range of their product confirms: the cheapest and the dearest.

    If several share an end of the range, any of them may have left it, unless the range is a single price.
    """
    if not (prices and price_range):
        return set()
    amounts = {system_id: pair.shown or pair.entered or 0 for system_id, pair in prices.items()}
    ends = [(min(amounts.values()), price_range[0]), (max(amounts.values()), price_range[-1])]

    confirmed: set[str] = set()
    for stored, displayed in ends:
        at_end = [system_id for system_id, amount in amounts.items() if amount == stored]
        if len(at_end) == 1 or len(price_range) == 1:
            confirmed.update(each for each in at_end if displayed in (prices[each].entered, prices[each].shown))
    return confirmed
