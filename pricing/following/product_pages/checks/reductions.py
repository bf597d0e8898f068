"""Recognises a reduction in any language: by a percentage or an amount that equals the difference of two prices."""

from __future__ import annotations

import re
from decimal import Decimal

from pricing.following.product_pages.visible.amounts import ShownPrice
from pricing.following.product_pages.visible.product_area import ProductArea
from pricing.names.stated_terms import split_terms

MAX_LINES_TO_REDUCED = 2  # “−20%” may be between a former price and the new one
PERCENTAGE = re.compile(r"(?<![0-9])([0-9]{1,2}(?:[.,][0-9]+)?) ?%(?! ?(?:vol|abv|al[ck]))", re.IGNORECASE)


def are_adjacent(one: ShownPrice, other: ShownPrice) -> bool:
    return abs(one.line_number - other.line_number) <= MAX_LINES_TO_REDUCED


def is_reduced(price: ShownPrice, former: ShownPrice, area: ProductArea) -> bool:
    """Returns whether the page states the difference. That does not tell who gets the lower price."""
    if price.amount >= former.amount or not are_adjacent(price, former):
        return False
    if any(saving.line_number == price.line_number for saving in find_savings(price, former, area)):
        return True
    return shows_percentage(price, former, area)


def find_savings(price: ShownPrice, former: ShownPrice, area: ProductArea) -> list[ShownPrice]:
    beside = (other for other in area.amounts if other is not price and are_adjacent(other, price))
    return [other for other in beside if other.amount == former.amount - price.amount]


def shows_percentage(price: ShownPrice, former: ShownPrice, area: ProductArea) -> bool:
    lines = (line for number, line in area.lines.items() if abs(number - price.line_number) <= MAX_LINES_TO_REDUCED)
    return any(states_percentage(line.text, price, former) for line in lines)


def states_percentage(text: str, price: ShownPrice, former: ShownPrice) -> bool:
    """Returns whether the text states the reduction from the former price as a percentage.

    Shops round it up or down. A rate of tax does not count.
    """
    if price.amount >= former.amount:
        return False
    exact = 100 - 100 * price.amount / former.amount
    stated = PERCENTAGE.findall(split_terms(text)[1])
    return any(abs(Decimal(percentage.replace(",", ".")) - exact) < 1 for percentage in stated)
