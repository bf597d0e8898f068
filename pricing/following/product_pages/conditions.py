"""Finds the condition that a page states for a price: a membership, a code, or a number of bottles."""

from __future__ import annotations

import re
from collections.abc import Iterable

from pricing.following.product_pages import shop_words
from pricing.following.product_pages.captions import remove_known_words, shown_packing, without_amount
from pricing.following.product_pages.document import words_of
from pricing.following.product_pages.lines import Looks
from pricing.following.product_pages.product_area import ProductArea
from pricing.following.product_pages.reductions import PERCENTAGE, find_savings, states_percentage
from pricing.following.product_pages.shown import AmountKind, ShownPrice
from pricing.names.bottle_sizes import UnclearSizeError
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


def has_condition(price: ShownPrice, area: ProductArea) -> bool:
    """Returns whether not everybody gets one bottle at this price."""
    if names_condition(price, area):
        return True
    higher = _find_higher(price, area)
    savings = [saving for former in higher for saving in find_savings(price, former, area)]
    if any(_is_condition(fold(saving.caption)) for saving in savings):
        return True
    above = _find_note(price, area, (number for number in reversed(area.lines) if number < price.line_number))
    below = _find_note(price, area, (number for number in area.lines if number > price.line_number))
    return any(_is_condition_note(note, price, higher) for note in (above, below))


def names_condition(price: ShownPrice, area: ProductArea) -> bool:
    """Reads only the price's own words."""
    higher = _find_higher(price, area)
    if not price.caption:  # it is in a long sentence
        return bool(higher) and _is_condition(fold(area.lines[price.line_number].text))
    words = _own_words(price)
    if is_for_members(price) or _is_condition(words):
        return True
    is_count = _COUNT.search(words) or shop_words.BOTTLES.search(words)
    return bool(is_count) and _is_count_a_condition(words, higher)


def is_for_members(price: ShownPrice) -> bool:
    return bool(price.looks & Looks.FOR_MEMBERS or shop_words.MEMBERS.search(_own_words(price)))


def _is_condition(words: str) -> bool:
    return any(pattern.search(words) for pattern in (shop_words.MEMBERS, shop_words.CODE, shop_words.AT_LEAST))


def _find_higher(price: ShownPrice, area: ProductArea) -> list[ShownPrice]:
    """Returns what may be the price without the condition, whether or not it is crossed out."""
    beside = (other for other in area.amounts if abs(other.line_number - price.line_number) <= MAX_LINES_APART)
    prices = (other for other in beside if other.currencies and other.kind is not AmountKind.OTHER)
    return [other for other in prices if price.amount < other.amount < price.amount * MAX_REDUCTION]


def _is_count_a_condition(words: str, higher: list[ShownPrice]) -> bool:
    """Beside a crossed-out price, “case of 6” says what is on sale."""
    if _names_case(words) and not remove_known_words(_without_reduction(words)):
        return any(other.kind is AmountKind.PRICE and not _COUNT.search(_own_words(other)) for other in higher)
    return bool(higher)


def _without_reduction(text: str) -> str:
    return shop_words.OTHER_AMOUNT.sub("", fold(PERCENTAGE.sub("", text)))


def _own_words(price: ShownPrice) -> str:
    return fold(without_amount(price.caption, price.amount))


def _find_note(price: ShownPrice, area: ProductArea, line_numbers: Iterable[int]) -> str:
    """Returns the first of these lines that says more than a reduction or the tax.

    A line between two prices is for the lower one, unless that has a condition in its own words.
    """
    note = ""
    for number in line_numbers:
        line, others = area.lines[number], [other for other in area.prices if other.line_number == number]
        if any(other.amount < price.amount and not names_condition(other, area) for other in others):
            return ""
        if note or others or line.looks(Looks.TITLE | Looks.BUTTON | Looks.CHOICE | Looks.LINK):
            break
        has_amount = any(other.line_number == number for other in area.amounts)
        if not has_amount and any(map(str.isalnum, _without_reduction(split_terms(line.text)[1]))):
            note = line.text
    titles = " ".join(line.text for line in area.lines.values() if line.looks(Looks.TITLE))
    return "" if words_of(note) <= words_of(titles) else note  # such as “Special Club”


def _is_condition_note(note: str, price: ShownPrice, higher: list[ShownPrice]) -> bool:
    """Lines beside a price also advertise other offers, count reviews and give the product's code."""
    words = fold(note)
    if len(words.split()) > MAX_NOTE_WORDS:
        return False
    if not higher:
        return bool(shop_words.MEMBERS.search(words)) and not remove_known_words(shop_words.MEMBERS.sub("", words))
    if PERCENTAGE.search(note):
        is_about_price = any(states_percentage(note, price, former) for former in higher)
        return is_about_price and bool(_is_condition(words) or _COUNT.search(words))
    if shop_words.PERK.search(words):
        return False
    if shop_words.MEMBERS.search(words) or shop_words.AT_LEAST.search(words):
        return True
    if shop_words.CODE.search(words):
        return bool(shop_words.WITH.search(words))
    is_count = shop_words.BOTTLES.search(words) or _names_case(words)
    return bool(is_count) and not shop_words.ANOTHER_OFFER.search(words) and _is_count_a_condition(words, higher)


def _names_case(words: str) -> bool:
    try:
        packing = shown_packing(words)
    except UnclearSizeError:
        return False
    return packing is not None and packing.pack > 1
