"""Adds to a variant what the lines around its price say about tax, terms, size and the number of bottles."""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import replace
from decimal import Decimal
from itertools import pairwise

from pricing.constants import TAX_EXCLUDED, TAX_INCLUDED, TAX_UNKNOWN
from pricing.following.product_pages.checks.quantity_tiers import find_tiers
from pricing.following.product_pages.checks.reductions import PERCENTAGE, are_adjacent
from pricing.following.product_pages.document import clean_text
from pricing.following.product_pages.product import Variant
from pricing.following.product_pages.visible.amounts import AmountKind, ShownPrice, ShownPrices
from pricing.following.product_pages.visible.lines import Looks
from pricing.following.product_pages.visible.product_area import ProductArea
from pricing.following.product_pages.wording import shop_words
from pricing.following.product_pages.wording.bottles_left import COUNTED_BOTTLES, asks_for_quantity
from pricing.following.product_pages.wording.captions import (
    PER_BOTTLE,
    remove_known_words,
    shown_packing,
    without_amount,
)
from pricing.money.tax_rates import MAX_TAX_FACTOR, find_tax_factor
from pricing.names.bottle_sizes import BOTTLE_ML, Packing, UnclearSizeError
from pricing.names.listed import read_listing
from pricing.names.spans import blank, fold_in_place
from pricing.names.stated_terms import StatedTerms, split_terms, split_title
from pricing.text import fold

MAX_FOOTNOTE_LENGTH = 300
MAX_LABEL_LENGTH = 60  # in longer texts, “net” and “gross” are ordinary words
MAX_OTHER_WORDS = 3  # in a line about the size or the case
ROUNDING = Decimal("0.01")
_FOR_ALL = re.compile(r"\b(?:for|fur|pour|para|voor|les|las|of|da)\b")  # “€120 for 6 bottles of 75 cl”


def find_price_with_tax(price: ShownPrice, area: ProductArea) -> ShownPrice | None:
    """Returns the price with tax, if the page shows it beside this one."""
    tax = find_stated_tax(price, area)
    for other in area.prices:
        if price.amount < other.amount <= price.amount * MAX_TAX_FACTOR:
            other_tax = find_stated_tax(other, area)
            if tax == TAX_EXCLUDED and other_tax != TAX_EXCLUDED:
                return other
            if tax == TAX_UNKNOWN and other_tax == TAX_INCLUDED and find_tax_factor(price.amount, other.amount):
                return other
    return None


def read_price_terms(amount: Decimal, area: ProductArea) -> tuple[Decimal, StatedTerms] | None:
    """Returns what a buyer pays for a price, and its terms. None if the area does not show the price."""
    own = area.find(amount)
    if own is None:
        return None
    stated = split_terms(own.caption)[0]
    if not stated.basis and (with_tax := find_price_with_tax(own, area)):
        return with_tax.amount, StatedTerms(tax=TAX_INCLUDED)
    return amount, stated._replace(tax=find_stated_tax(own, area))


def add_shown_terms(variants: list[Variant], shown: ShownPrices, area: ProductArea) -> list[Variant]:
    """Sets `shown_as`, and `quantity` where the price may be for a case."""
    page_tax = find_page_tax(variants, shown, area)
    has_one_price = len({variant.price for variant in variants}) == 1
    described = []
    for variant in variants:
        own = area.find(variant.price)
        place = own or next((price for price in shown.current(variant.price) if price.kind is AmountKind.PRICE), None)
        texts = [place.caption] if place else []
        quantity = variant.quantity
        if place and (count := _find_loose_count(variant, place, area)) and place not in find_tiers(area)[:1]:
            quantity = max(quantity, count)  # in the price's own line, it leaves a doubt
            texts = [_without_count(place.caption)]
        if own and own in find_tiers(area)[:1]:  # “1 to 5 bottles” is no case
            texts = [split_terms(own.caption)[0].words]
        elif own and has_one_price:  # among several variants, a line of its own may be about any
            count, packing_note = _find_packing(variant, own, area)
            quantity = max(quantity, count)
            texts += [packing_note, *filter(_names_basis, area.notes(own))]
        if not read_listing(variant.name, terms=" ".join(texts)).tax:
            tax_in_markup = split_terms(variant.shown_as)[0].tax
            tax = (own and find_stated_tax(own, area)) or page_tax or tax_in_markup
            texts.append(StatedTerms(tax=tax).words if place or tax == TAX_EXCLUDED else "")
        described.append(replace(variant, shown_as=" · ".join(filter(None, texts)), quantity=quantity))
    return described


def find_page_tax(variants: list[Variant], shown: ShownPrices, area: ProductArea) -> str:
    """Returns what the page says about tax beside the first price that it shows, or about all its prices."""
    main = next(filter(None, (area.find(variant.price) for variant in variants)), None)
    return (main and find_stated_tax(main, area)) or _tax_of_all_prices(shown)


def find_stated_tax(price: ShownPrice, area: ProductArea) -> str:
    """Reads the price's own words, or else the lines beside it if they agree."""
    if tax := split_terms(price.caption)[0].tax:
        return tax
    below = {_tax_of_sentence(note) or _tax_of_label(note) for note in area.notes_below(price)}
    above = {_tax_of_label(note) for note in area.notes_above(price)}
    taxes = (below | above) - {TAX_UNKNOWN}
    return taxes.pop() if len(taxes) == 1 else TAX_UNKNOWN


def _tax_of_sentence(note: str) -> str:
    return TAX_EXCLUDED if shop_words.TAX_ADDED.search(fold(note)) else split_title(note)[0].tax


def _tax_of_label(note: str) -> str:
    """Returns what a label says about tax. Abbreviations such as “HT” count only in a line without other words."""
    return TAX_UNKNOWN if remove_known_words(note) else split_terms(note)[0].tax


def _tax_of_all_prices(shown: ShownPrices) -> str:
    """Reads a footnote such as “* All prices plus VAT”. A switch between both kinds says nothing."""
    lines = (line for line in shown.lines if not line.looks(Looks.HIDDEN | Looks.CHOICE | Looks.BUTTON | Looks.LINK))
    notes = (line.text for line in lines if len(line.text) <= MAX_FOOTNOTE_LENGTH)
    about_prices = [note for note in notes if shop_words.ALL_PRICES.search(fold(note))]
    stated = [(split_terms if len(note) <= MAX_LABEL_LENGTH else split_title)(note)[0] for note in about_prices]
    taxes = {terms.tax for terms in stated if not terms.basis} - {TAX_UNKNOWN}
    return taxes.pop() if len(taxes) == 1 else TAX_UNKNOWN


def _names_basis(note: str) -> bool:
    return bool(split_terms(note)[0].basis) and not remove_known_words(note)


def _find_packing(variant: Variant, own: ShownPrice, area: ProductArea) -> tuple[int, str]:
    """Returns how many bottles the price is tied to, and the line that says what it is for, if the name does not."""
    named = read_listing(variant.name).packing
    if named and named.pack > 1:
        return 1, ""

    notes = [note for note in area.notes(own) if not shop_words.ANOTHER_OFFER.search(fold(note))]
    packings = _read_packings(notes, own, area)
    cases = {packing.pack: note for packing, note in packings.items() if packing.pack > 1}

    for count, note in cases.items():
        if shop_words.SOLD_BY.search(fold(note)):  # “Sold in cases of 6”
            return count, ""

    if case := _find_priced_case(own, area, notes, cases):
        return case

    if len(packings) == 1 and not (named or cases):
        [(packing, note)] = packings.items()
        if packing.size_ml != BOTTLE_ML:  # “Magnum”
            return 1, note
    return 1, ""


def _read_packings(notes: list[str], own: ShownPrice, area: ProductArea) -> dict[Packing, str]:
    """Returns each size or case with the last line that names it, unless that may count the bottles in stock."""
    packings = {packing: note for note in notes if (packing := _read_packing(note))}
    return {packing: note for packing, note in packings.items() if not _may_be_stock(note, packing, own, area)}


def _find_priced_case(
    own: ShownPrice, area: ProductArea, notes: list[str], cases: dict[int, str]
) -> tuple[int, str] | None:
    """Returns the count and the line of a case that the price may be for. `cases` has the notes by their counts."""
    if PER_BOTTLE.search(own.caption):  # “€40 per bottle”
        return None
    if count := count_by_bottle_price(own, area):  # “€240” beside “€40 per bottle”
        return count, cases.get(count, "")

    for count, note in cases.items():
        if _shows_case_price(own, count, area):  # “€40” beside “Case of 6” and “€220”
            continue
        if _is_loose_count(note):  # “Mix any 6 bottles”
            return count, ""
        return count, note  # “Case of 6”

    if not cases:
        for note in notes:
            if shop_words.PER_CASE.search(fold(note)):  # “Price per case”
                return 1, note
    return None


def _may_be_stock(note: str, packing: Packing, own: ShownPrice, area: ProductArea) -> bool:
    """Returns whether nothing ties a line's count to the price. A bare count is read with its neighbours."""
    if packing.pack in (1, count_by_bottle_price(own, area)) or asks_for_quantity(fold(note)):
        return False
    if _is_loose_count(note):  # beside a higher price, it may be what the lower one takes
        beside = (other for other in area.amounts if other.kind is not AmountKind.OTHER and are_adjacent(other, own))
        return not any(other.amount > own.amount for other in beside)
    return not remove_known_words(note) and _is_loose_count(_with_neighbours(note, area))


def _with_neighbours(note: str, area: ProductArea) -> str:
    """Adds the label above a line, and a line below that continues it in lower case."""
    texts = [line.text for line in area.lines.values() if not line.looks(Looks.TITLE)]
    above = next((first for first, second in pairwise(texts) if second == note), "")
    below = next((second for first, second in pairwise(texts) if first == note and second.islower()), "")
    neighbours = [text for text in (above, below) if not any(map(str.isdigit, text))]
    return " ".join([*neighbours, note])


def _find_loose_count(variant: Variant, price: ShownPrice, area: ProductArea) -> int:
    """Returns the number of bottles in a price's own words if nothing says that they are a case. Otherwise 0."""
    words = without_amount(price.caption, price.amount)
    if not _is_loose_count(words) or read_listing(variant.name).terms.is_case or PER_BOTTLE.search(words):
        return 0
    with suppress(UnclearSizeError):
        packing = shown_packing(words)
        if packing and packing.pack not in (1, count_by_bottle_price(price, area)):
            return packing.pack
    return 0


def _is_loose_count(text: str) -> bool:
    """Returns whether a number of bottles comes with words that we do not know, and with none for a case."""
    rest, counts = COUNTED_BOTTLES.subn(" ", fold(split_terms(text)[1]))
    if not counts or shop_words.CASE.search(rest):
        return False
    if "plus de" in rest:  # each of these words may also label a price
        return True
    for known in (PERCENTAGE, shop_words.SAVING, _FOR_ALL):
        rest = known.sub(" ", rest)
    return any(map(str.isalpha, remove_known_words(rest)))


def _without_count(caption: str) -> str:
    counts = COUNTED_BOTTLES.finditer(fold_in_place(caption))
    return clean_text(blank(caption, [count.span() for count in counts]))


def _read_packing(note: str) -> Packing | None:
    """Ignores a sentence that only mentions a number or a size."""
    with suppress(UnclearSizeError):
        if len(remove_known_words(note).split()) <= MAX_OTHER_WORDS:
            return shown_packing(note)
    return None


def count_by_bottle_price(own: ShownPrice, area: ProductArea) -> int:
    """Returns the number of bottles if the price of one, beside this price, is a part of it. Otherwise 0."""
    for other in area.prices:
        count = round(own.amount / other.amount) if other.amount else 0
        is_part = count > 1 and abs(own.amount / count - other.amount) <= ROUNDING
        if is_part and PER_BOTTLE.search(other.caption):
            return count
    return 0


def _shows_case_price(own: ShownPrice, count: int, area: ProductArea) -> bool:
    """Returns whether the page also shows a price that fits a case of `count` bottles.

    A case may cost less than its bottles.
    """
    return any(own.amount * count / 2 < price.amount <= own.amount * count + 1 for price in area.prices)
