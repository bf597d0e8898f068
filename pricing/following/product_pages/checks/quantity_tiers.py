"""Reads a table of prices by quantity, in any language: its numbers rise while its prices fall."""

from __future__ import annotations

import re
from itertools import pairwise
from typing import NamedTuple

from pricing.following.product_pages.visible.amounts import ShownPrice
from pricing.following.product_pages.visible.product_area import ProductArea
from pricing.following.product_pages.wording import shop_words
from pricing.following.product_pages.wording.captions import without_amount
from pricing.text import fold

_QUANTITY = re.compile(r"(?P<words>[^0-9]{0,15})(?P<number>[0-9]{1,3})(?![0-9.,]| ?(?:%|[cm]?l\b|lit))")


class _Tier(NamedTuple):
    words: str  # before the number
    quantity: int
    price: ShownPrice


def find_tiers(area: ProductArea) -> list[ShownPrice]:
    """Returns the table's prices, first that of one bottle. Nothing if there is no table, or it begins with more."""
    tiers = [tier for price in area.prices if (tier := _read_tier(price, area))]
    steps = list(pairwise(tiers))
    is_table = steps and all(a.quantity < b.quantity and a.price.amount >= b.price.amount for a, b in steps)
    return [tier.price for tier in tiers] if is_table and _begins_with_one(tiers, area) else []


def _read_tier(price: ShownPrice, area: ProductArea) -> _Tier | None:
    """Returns the price with the quantity that it is for, or None.

    The quantity is in the price's own words, or ends the line above it.
    """
    found = _QUANTITY.match(fold(without_amount(price.caption, price.amount)))
    for note in area.notes_above(price):
        found = found or _QUANTITY.fullmatch(fold(note))
    return _Tier(found["words"].strip(), int(found["number"]), price) if found else None


def _begins_with_one(tiers: list[_Tier], area: ProductArea) -> bool:
    """Returns whether the first row of a table of quantity prices is for a single bottle.

    Shopware shows only such a table, and its rows say “up to 5”, “up to 11” and “from 12”.
    """
    first, last = tiers[0], tiers[-1]
    if first.quantity == 1:
        return True
    is_upper_limit = first.words not in ("", last.words) and last.quantity == tiers[-2].quantity + 1
    is_minimum = shop_words.AT_LEAST.search(f"{first.words} {first.quantity}")
    return is_upper_limit and not is_minimum and first.price is area.prices[0]
