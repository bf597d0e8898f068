"""Finds the condition that a page states for a price: a membership, a code, or a number of bottles."""

from __future__ import annotations

import re
from collections.abc import Iterable

from pricing.following.product_pages import shop_words
from pricing.following.product_pages.captions import remove_known_words, shown_packing, without_amount
from pricing.following.product_pages.document import words_of
from pricing.following.product_pages.lines import Looks
from pricing.following.product_pages.product_area import ProductArea
from pricing.following.product_pages.reductions import PERCENTAGE, find_savings, is_reduced, states_percentage
from pricing.following.product_pages.shown import AmountKind, ShownPrice
from pricing.names.bottle_sizes import BOTTLE_ML, UnclearSizeError
from pricing.names.stated_terms import split_terms
from pricing.text import fold

MAX_LINES_APART = 5  # of two prices for one product
MAX_REDUCTION = 4  # a price that is this many times as high is rather for a case
MAX_NOTE_WORDS = 12
# A number of bottles, in any language: not a size, a share, a time or a part of a date.
_COUNT = re.compile(
    r"(?<![0-9.,/:])(?:[2-6]|12|18|24|36)"
    rf"(?![0-9]|[.,/:][0-9]| ?(?:%|[cm]?l\b|lit)|(?:\.|th|nd|rd)? ?(?:{shop_words.TIME}))"
)
_QUANTITY_CELL = re.compile(r"(?:[2-9]|[1-9][0-9]) (?!%)[\W\d]*$")  # begins a row without words
_TIME = re.compile(rf"\b(?:{shop_words.TIME})")


def has_condition(price: ShownPrice, area: ProductArea) -> bool:
    """Returns whether not everybody gets one bottle at this price."""
    if names_condition(price, area):
        return True
    higher = _find_higher(price, area)
    if any(_is_condition(_own_words(other)) for other in _find_companions(price, higher, area)):
        return True
    if any(other.kind is AmountKind.PRICE for other in higher) and _is_qualified(price):
        return True
    above = _find_note(price, area, (number for number in reversed(area.lines) if number < price.line_number))
    below = _find_note(price, area, (number for number in area.lines if number > price.line_number))
    return any(_is_condition_note(note, price, higher) for note in (above, below))


def _find_companions(price: ShownPrice, higher: list[ShownPrice], area: ProductArea) -> list[ShownPrice]:
    """Returns the amounts that may have got this price's words: its saving, its former price, the price of a litre."""
    savings = [saving for former in higher for saving in find_savings(price, former, area)]
    in_line = [other for other in area.amounts if other.line_number == price.line_number]
    return savings + [other for other in in_line if other in higher or shop_words.PER_UNIT.search(fold(other.caption))]


def _is_qualified(price: ShownPrice) -> bool:
    """Beside a higher price that is not crossed out, “for …” or “with …” is a condition, whatever follows."""
    words = _without_reduction(split_terms(without_amount(price.caption, price.amount))[1])
    if shop_words.THIRTY_DAYS.search(words):
        return not PERCENTAGE.search(price.caption)
    _, *rest = shop_words.FOR_OR_WITH.split(words, maxsplit=1)
    return any(remove_known_words(text) and not _TIME.search(text) for text in rest)


def names_condition(price: ShownPrice, area: ProductArea) -> bool:
    """Reads only the price's own words."""
    higher = _find_higher(price, area)
    if not price.caption:  # it is in a long sentence
        return bool(higher) and _is_condition(fold(area.lines[price.line_number].text))
    words = _own_words(price)
    if is_for_members(price) or shop_words.CODE.search(words):
        return True
    if shop_words.AT_LEAST.search(words):  # in “€40, buy 6 and save 10%”, the saving is still to come
        return bool(higher) or not PERCENTAGE.search(words) or bool(shop_words.AT_LEAST.match(words))
    is_count = _QUANTITY_CELL.match(words) or _COUNT.search(words) or shop_words.BOTTLES.search(words)
    return bool(is_count) and _is_count_a_condition(words, higher)


def is_for_members(price: ShownPrice) -> bool:
    return bool(price.looks & Looks.FOR_MEMBERS or shop_words.MEMBERS.search(_own_words(price)))


def _is_condition(words: str) -> bool:
    return any(pattern.search(words) for pattern in (shop_words.MEMBERS, shop_words.CODE, shop_words.AT_LEAST))


def _find_higher(price: ShownPrice, area: ProductArea) -> list[ShownPrice]:
    """Returns what may be the price without the condition, whether or not it is crossed out."""
    beside = (other for other in area.amounts if abs(other.line_number - price.line_number) <= MAX_LINES_APART)
    prices = (other for other in beside if other.currencies and other.kind is not AmountKind.OTHER)
    same_size = (other for other in prices if not is_other_size(other, price))
    return [other for other in same_size if price.amount < other.amount < price.amount * MAX_REDUCTION]


def is_other_size(price: ShownPrice, own: ShownPrice) -> bool:
    try:
        packing, own_packing = shown_packing(price.caption), shown_packing(own.caption)
    except UnclearSizeError:
        return False
    return packing is not None and packing.size_ml != (own_packing.size_ml if own_packing else BOTTLE_ML)


def _is_count_a_condition(words: str, higher: list[ShownPrice]) -> bool:
    """Beside a crossed-out price, “case of 6” says what is on sale."""
    if _names_case(words) and not remove_known_words(_without_reduction(words)):
        return any(other.kind is AmountKind.PRICE and not _COUNT.search(_own_words(other)) for other in higher)
    return bool(higher)


def _without_reduction(text: str) -> str:
    return shop_words.OTHER_AMOUNT.sub("", fold(PERCENTAGE.sub("", text)))


def _own_words(price: ShownPrice) -> str:
    return shop_words.NOT_MEMBERS.sub("", fold(without_amount(price.caption, price.amount)))


def _find_note(price: ShownPrice, area: ProductArea, line_numbers: Iterable[int]) -> str:
    """Returns the first of these lines that says more than a reduction or the tax.

    A line between two prices is for the lower one, unless that has a condition in its own words.
    """
    note = ""
    for number in line_numbers:
        line, others = area.lines[number], [other for other in area.prices if other.line_number == number]
        if any(other.amount < price.amount and not names_condition(other, area) for other in others):
            return ""
        is_other_price = not all(is_reduced(price, other, area) for other in others)
        if note or is_other_price or line.looks(Looks.TITLE | Looks.BUTTON | Looks.CHOICE):
            break
        has_amount = any(other.line_number == number for other in area.amounts)
        if not has_amount and any(map(str.isalnum, _without_reduction(split_terms(line.text)[1]))):
            note = line.text
    titles = " ".join(line.text for line in area.lines.values() if line.looks(Looks.TITLE))
    return "" if words_of(note) <= words_of(titles) else note  # such as “Special Club”


def _is_condition_note(note: str, price: ShownPrice, higher: list[ShownPrice]) -> bool:
    """Lines beside a price also advertise other offers, count reviews and give the product's code."""
    words = shop_words.NOT_MEMBERS.sub("", fold(note))
    if len(words.split()) > MAX_NOTE_WORDS:
        return False
    if not higher:
        return bool(shop_words.MEMBERS.search(words)) and not remove_known_words(shop_words.MEMBERS.sub("", words))
    if PERCENTAGE.search(note):
        is_about_price = any(states_percentage(note, price, former) for former in higher)
        return is_about_price and bool(_is_condition(words) or _COUNT.search(words))
    if shop_words.ASIDE.search(words):
        return False
    if shop_words.MEMBERS.search(words) or shop_words.AT_LEAST.search(words):
        return True
    if shop_words.CODE.search(words):
        return bool(shop_words.FOR_OR_WITH.search(words))
    is_purchase = shop_words.FOR_OR_WITH.match(words) and _COUNT.search(words)
    is_count = is_purchase or shop_words.BOTTLES.search(words) or _names_case(words)
    return bool(is_count) and not shop_words.ANOTHER_OFFER.search(words) and _is_count_a_condition(words, higher)


def _names_case(words: str) -> bool:
    try:
        packing = shown_packing(words)
    except UnclearSizeError:
        return False
    return packing is not None and packing.pack > 1
