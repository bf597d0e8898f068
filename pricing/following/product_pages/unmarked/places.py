"""Describes where and how a page without markup shows an amount, so that a later reading can find it again."""

from __future__ import annotations

import re
from contextlib import suppress
from itertools import pairwise
from typing import Literal

from pricing.constants import TAX_EXCLUDED, TAX_UNKNOWN
from pricing.following.product_pages.checks.charges import find_line_above, is_charge
from pricing.following.product_pages.checks.members_and_codes import has_condition, is_other_size
from pricing.following.product_pages.checks.reductions import PERCENTAGE, are_adjacent, is_reduced
from pricing.following.product_pages.checks.terms import find_stated_tax
from pricing.following.product_pages.document import clean_text
from pricing.following.product_pages.product import CHARGE, AmountPlace
from pricing.following.product_pages.visible.amounts import MAX_LINE_LENGTH, AmountKind, ShownPrice
from pricing.following.product_pages.visible.lines import Looks
from pricing.following.product_pages.visible.product_area import ProductArea
from pricing.following.product_pages.wording import shop_words
from pricing.following.product_pages.wording.captions import remove_known_words, shown_packing, without_amount
from pricing.following.product_pages.wording.counts import without_other_counts
from pricing.money.amount_text import NUMBER, SIGN_IN_TEXT, amount_of
from pricing.names.bottle_sizes import UnclearSizeError
from pricing.names.stated_terms import split_terms
from pricing.text import fold

MAX_LABEL_LENGTH = 40
_TO = re.compile(rf"\s*(?:{SIGN_IN_TEXT})?\s*(?:[-–—]|to|bis|à)\s*(?:{SIGN_IN_TEXT})?\s*", re.IGNORECASE)


def find_place(price: ShownPrice, area: ProductArea, *, heading: int, has_id: bool) -> AmountPlace:
    """Describes where and how the page shows an amount. `heading` is the number of the line with the product's name."""
    words = without_amount(price.caption, price.amount) if price.caption else area.lines[price.line_number].text
    label, above = read_label(words), find_line_above(price, area)
    text = price.caption or area.lines[price.line_number].text
    if not label and len(above) <= MAX_LABEL_LENGTH:
        text = f"{above} {text}"
    if not label and is_charge(price, area):
        label = CHARGE
    return AmountPlace(
        text=clean_text(text)[:MAX_LINE_LENGTH],
        label=label,
        label_above=read_label(above),
        lines_down=price.line_number - heading,
        currencies=" ".join(sorted(price.currencies)),
        role=_find_role(price, area),
        is_reduced=any(_is_former_of(other, price, area) for other in area.amounts),
        has_condition=has_condition(price, area),
        has_id=has_id,
    )


def read_label(words: str) -> str:
    """Returns what tells an amount from others: “Our price” and “−20%” do not, but a size or “ex VAT” does."""
    words = PERCENTAGE.sub("", without_other_counts(words[:MAX_LINE_LENGTH]))
    size = ""
    with suppress(UnclearSizeError):
        if packing := shown_packing(words):
            size = f"{packing.pack}x{packing.size_ml}"
    terms = split_terms(words)[0].words.replace(" ", "_")
    return " ".join(filter(None, (remove_known_words(words), size, terms)))


def _find_role(price: ShownPrice, area: ProductArea) -> Literal["price", "former", "range"]:
    if _is_end_of_range(price, area):
        return "range"
    return "former" if any(_is_former_of(price, other, area) for other in area.prices) else "price"


def _is_end_of_range(price: ShownPrice, area: ProductArea) -> bool:
    """Returns True for “From €30” and both amounts of “€30 – €40”."""
    if shop_words.FROM_PRICE.match(price.caption) and not has_condition(price, area):  # not “From 6 bottles: €30”
        return True
    amounts = {other.amount for other in area.amounts if other.line_number == price.line_number}
    text = area.lines[price.line_number].text
    numbers = [number for number in NUMBER.finditer(text) if amount_of(number) in amounts]
    for low, high in pairwise(numbers):
        ends = amount_of(low), amount_of(high)
        if price.amount in ends and ends[0] < ends[1] and _TO.fullmatch(text, low.end(), high.start()):
            return True
    return False


def _is_former_of(higher: ShownPrice, price: ShownPrice, area: ProductArea) -> bool:
    """Returns whether the price replaces a higher one. A style sheet, which we do not read, may strike that out."""
    if higher.amount <= price.amount or higher.kind is AmountKind.OTHER or not are_adjacent(higher, price):
        return False
    if is_charge(price, area):
        return False
    if higher.kind is AmountKind.FORMER:
        return True
    if price.looks & Looks.CHOICE and higher.line_number != price.line_number:  # two options
        return False
    if higher.currencies != price.currencies or is_other_size(price, higher) or has_condition(price, area):
        return False
    tax = split_terms(price.caption)[0].tax
    if tax == TAX_EXCLUDED and find_stated_tax(higher, area) != TAX_EXCLUDED:
        return False
    if is_reduced(price, higher, area):
        return True
    if not price.amount or _names_other_price(without_amount(price.caption, price.amount)):
        return False
    if (split_terms(higher.caption)[0].tax and not tax) or _is_end_of_range(price, area):
        return False
    if higher.line_number == price.line_number:
        return not _names_other_price(_words_behind(higher))  # “€48 half bottle €24 incl. VAT”
    return higher.line_number < price.line_number and not _names_other_price(find_line_above(price, area))


def _words_behind(price: ShownPrice) -> str:
    start = next((each.start() for each in NUMBER.finditer(price.caption) if amount_of(each) == price.amount), 0)
    return without_amount(price.caption[start:], price.amount)


def _names_other_price(words: str) -> bool:
    """Returns False for words that only state the tax or announce a sale, such as “Ahora” or “Special offer”."""
    terms, rest = split_terms(words)
    return bool(terms._replace(tax=TAX_UNKNOWN).words or read_label(shop_words.SALE_LABEL.sub(" ", fold(rest))))
