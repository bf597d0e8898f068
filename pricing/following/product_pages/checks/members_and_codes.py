"""Finds the condition that a page states for a price: a membership, a code, or a number of bottles."""

from __future__ import annotations

import re
from collections.abc import Iterable

from pricing.following.product_pages.checks.reductions import PERCENTAGE, find_savings, is_reduced, states_percentage
from pricing.following.product_pages.document import words_of
from pricing.following.product_pages.visible.amounts import AmountKind, ShownPrice
from pricing.following.product_pages.visible.lines import Looks
from pricing.following.product_pages.visible.product_area import ProductArea
from pricing.following.product_pages.wording import shop_words
from pricing.following.product_pages.wording.captions import remove_known_words, shown_packing, without_amount
from pricing.following.product_pages.wording.counts import is_count_of_bottles, without_other_counts
from pricing.names.bottle_sizes import BOTTLE_ML, UnclearSizeError
from pricing.names.stated_terms import split_terms
from pricing.text import fold

MAX_LINES_APART = 5  # of two prices for one product
MAX_REDUCTION = 4  # a price that is this many times as high is rather for a case
MAX_NOTE_WORDS = 12
# What may be a number of bottles: not a size, a share, a time or a part of a date.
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
    if higher and _is_qualified(price):
        return True
    if any(_is_condition(_own_words(other)) for other in _find_companions(price, higher, area)):
        return True
    return any(_is_condition_note(note, price, higher) for note in _find_notes(price, higher, area))


def names_condition(price: ShownPrice, area: ProductArea) -> bool:
    """Reads only the price's own words."""
    higher = _find_higher(price, area)
    if not price.caption:  # it is in a long sentence
        return bool(higher) and _is_condition(fold(without_other_counts(area.lines[price.line_number].text)))
    words = _own_words(price)
    if is_for_members(price) or shop_words.CODE.search(words):  # “Club €40”, “€40 with code WINE”
        return True
    if shop_words.AT_LEAST.match(words):  # “Buy 6 for €40 each and save 10%”
        return True
    if shop_words.AT_LEAST.search(words):  # “€40 from 6”, but not “€40, buy 6 and save 10%”
        return bool(higher) or not PERCENTAGE.search(split_terms(words)[1])
    if _names_only_case(words):  # “€50, case of 6: €40”. If €50 is crossed out, the case is on sale.
        return any(other.kind is AmountKind.PRICE for other in higher)
    is_count = _QUANTITY_CELL.match(words) or _has_count(words) or shop_words.BOTTLES.search(words)
    return bool(higher and is_count)  # “€40 przy zakupie 6 butelek”


def is_for_members(price: ShownPrice) -> bool:
    return bool(price.looks & Looks.FOR_MEMBERS or shop_words.MEMBERS.search(_own_words(price)))


def _is_condition(words: str) -> bool:
    return any(pattern.search(words) for pattern in (shop_words.MEMBERS, shop_words.CODE, shop_words.AT_LEAST))


def _has_count(words: str) -> bool:
    return any(map(is_count_of_bottles, _COUNT.finditer(words)))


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


def _is_qualified(price: ShownPrice) -> bool:
    """Returns whether words limit a lower price, although we do not know them all."""
    _, words = split_terms(_own_words(price))
    words = _without_reduction(shop_words.WITH_REDUCTION.sub("", words))
    if shop_words.THIRTY_DAYS.search(words):  # “€40 lowest price of 30 days”, but not “€40, -5% on that of 30 days”
        return not PERCENTAGE.search(price.caption)
    _, *rest = shop_words.FOR_OR_WITH.split(words, maxsplit=1)  # “met klantenkaart”, but not “for a short time”
    return any(remove_known_words(text) and not _TIME.search(text) for text in rest)


def _find_companions(price: ShownPrice, higher: list[ShownPrice], area: ProductArea) -> list[ShownPrice]:
    """Returns the amounts that may have got this price's words."""
    in_line = [other for other in area.amounts if other.line_number == price.line_number]
    savings = [saving for former in higher for saving in find_savings(price, former, area)]  # “€40 Members save €10”
    formers = [other for other in in_line if other in higher]  # “Members: €50 €40”
    per_litre = [other for other in in_line if shop_words.PER_UNIT.search(fold(other.caption))]  # “€40 (€53/l) Club”
    return [*savings, *formers, *per_litre]


def _without_reduction(text: str) -> str:
    return shop_words.OTHER_AMOUNT.sub("", fold(PERCENTAGE.sub("", text)))


def _own_words(price: ShownPrice) -> str:
    return shop_words.NOT_MEMBERS.sub("", fold(without_other_counts(without_amount(price.caption, price.amount))))


def _find_notes(price: ShownPrice, higher: list[ShownPrice], area: ProductArea) -> list[str]:
    """Returns the lines above and below. Below a sale, “Packaging: case of 6” only says what is on sale."""
    above = _find_note(price, area, (number for number in reversed(area.lines) if number < price.line_number))
    below = _find_note(price, area, (number for number in area.lines if number > price.line_number))
    if all(other.kind is AmountKind.FORMER for other in higher):
        return [note for note in (above, below) if not _names_only_case(note.rpartition(":")[2])]
    is_sale = any(is_reduced(price, other, area) for other in higher)
    return [above] if is_sale and _names_only_case(below.rpartition(":")[2]) else [above, below]


def _find_note(price: ShownPrice, area: ProductArea, line_numbers: Iterable[int]) -> str:
    """Returns the first of these lines that says more than a reduction or the tax.

    A line between two prices is for the lower one, unless that has a condition in its own words.
    """
    note = ""
    for number in line_numbers:
        line = area.lines[number]
        others = [other for other in area.prices if other.line_number == number]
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
    """Returns whether a line beside a price states a condition for it.

    Such lines may also advertise other offers, count reviews or give the product's code.
    """
    words = shop_words.NOT_MEMBERS.sub("", fold(without_other_counts(note)))
    if len(words.split()) > MAX_NOTE_WORDS:
        return False
    if not higher:  # “Member price”
        return _names_only_members(words)
    if PERCENTAGE.search(note):  # “Members save 20%”, if that is the difference
        is_about_price = any(states_percentage(note, price, former) for former in higher)
        return is_about_price and (_is_condition(words) or _has_count(words))
    if shop_words.ASIDE.search(words):  # “Free delivery from 6 bottles”
        return False
    if shop_words.MEMBERS.search(words) or shop_words.AT_LEAST.search(words):  # “Members only”, “6 or more”
        return True
    if shop_words.CODE.search(words):  # “With code WINE”, but not “Code: 4417”
        return bool(shop_words.FOR_OR_WITH.search(words))
    return _counts_bottles(words) and not shop_words.ANOTHER_OFFER.search(words)  # not “Available in a case of 6”


def _names_only_members(words: str) -> bool:
    rest, found = shop_words.MEMBERS.subn("", words)
    return bool(found) and not remove_known_words(rest)


def _counts_bottles(words: str) -> bool:
    """Returns whether the words count bottles. “6 bottles” and “vid köp av 6” do, and “12 reviews” does not."""
    is_purchase = shop_words.FOR_OR_WITH.match(words) and _has_count(words)
    return bool(is_purchase or shop_words.BOTTLES.search(words) or _names_case(words))


def _names_only_case(text: str) -> bool:
    is_case = _names_case(text) and not shop_words.AT_LEAST.search(fold(text))
    return is_case and not remove_known_words(_without_reduction(text))


def _names_case(words: str) -> bool:
    try:
        packing = shown_packing(words)
    except UnclearSizeError:
        return False
    return packing is not None and packing.pack > 1
