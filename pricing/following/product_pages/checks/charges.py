"""Recognises a charge for delivery or a price per litre by what stands around an amount that looks like a price.

The line above may be about something else, so a user can still choose such an amount. We never move to it ourselves.
"""

from __future__ import annotations

import re
from itertools import takewhile

from pricing.following.product_pages.checks.reductions import shows_percentage
from pricing.following.product_pages.visible.amounts import LABEL_LENGTH, ShownPrice
from pricing.following.product_pages.visible.lines import Looks
from pricing.following.product_pages.visible.product_area import ProductArea
from pricing.following.product_pages.wording import shop_words
from pricing.following.product_pages.wording.captions import remove_known_words
from pricing.money.amount_text import NUMBER, SIGN_IN_TEXT, amount_of
from pricing.text import fold

_SIGN_AT_END = rf"(?:{SIGN_IN_TEXT})?\.?\s*$"
# A minus sign touches its amount, unlike a dash between two prices.
_ADDED = re.compile(rf"(?:(?:\+|\bplus|\bzzgl\.?)\s*|\s[-−](?!\s)){_SIGN_AT_END}", re.IGNORECASE)
_ONE_LITRE = re.compile(rf"(?<![\w.,])(?:1 ?)?l(?:tr?|it(?:er|re|ro))?\.? ?=\s*{_SIGN_AT_END}", re.IGNORECASE)


def is_charge(price: ShownPrice, area: ProductArea) -> bool:
    """Returns True for “+ €6.90”, “1 l = €32” and an amount below “Delivery”."""
    before = _text_before(price, area)
    if _ONE_LITRE.search(before) or _has_unit_below(price, area):
        return True
    above = takewhile(lambda other: other != price and other.line_number <= price.line_number, area.amounts)
    earlier = [other for other in above if other.currencies]
    higher = [other for other in earlier if other.amount > price.amount]
    if higher and _ADDED.search(before):
        return True
    if any(other.line_number == price.line_number for other in earlier):  # the line above is for that one
        return False
    label = fold(find_line_above(price, area)).strip(" :*")
    if shop_words.NO_CHARGE.search(label):
        return False
    if shop_words.CHARGE.fullmatch(label) or _ONE_LITRE.match(label):
        return True
    if not (higher and shop_words.OTHER_AMOUNT.search(label)) or remove_known_words(label):
        return False
    return not any(shows_percentage(price, other, area) for other in higher)


def find_line_above(price: ShownPrice, area: ProductArea) -> str:
    """Returns "" for the heading, and for a line with an amount."""
    number = max((number for number in area.lines if number < price.line_number), default=None)
    if number is None or _has_amount(number, area):
        return ""
    return "" if area.lines[number].looks(Looks.TITLE) else area.lines[number].text


def _text_before(price: ShownPrice, area: ProductArea) -> str:
    text = area.lines[price.line_number].text
    start = next((number.start() for number in NUMBER.finditer(text) if amount_of(number) == price.amount), 0)
    return text[:start][-LABEL_LENGTH:]


def _has_unit_below(price: ShownPrice, area: ProductArea) -> bool:
    """Returns whether “per litre” follows in a line of its own, and is not the label of the next amount."""
    below = area.lines.get(price.line_number + 1)
    if below is None or not shop_words.PER_UNIT.fullmatch(fold(below.text)):
        return False
    in_line = [other for other in area.amounts if other.line_number == price.line_number]
    return in_line[-1] == price and not _has_amount(price.line_number + 2, area)


def _has_amount(line_number: int, area: ProductArea) -> bool:
    return any(price.line_number == line_number and price.currencies for price in area.amounts)
