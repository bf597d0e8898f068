"""Turns a variant into a case if its page says clearly how many bottles a buyer gets, and what they cost.

“Case of 6” near a price is not enough: shops write it beside the price of one bottle too.
"""

from __future__ import annotations

import math
import re
from dataclasses import replace

from pricing.following.product_pages.checks.terms import count_by_bottle_price
from pricing.following.product_pages.document import attribute
from pricing.following.product_pages.product import Variant
from pricing.following.product_pages.variants.listing_details import is_price_clear
from pricing.following.product_pages.variants.names import name_case
from pricing.following.product_pages.visible.own_part import OwnPart
from pricing.following.product_pages.visible.product_area import ProductArea
from pricing.following.product_pages.wording import shop_words
from pricing.following.product_pages.wording.captions import PER_BOTTLE, name_with_options, shown_packing
from pricing.names.bottle_sizes import BOTTLE_ML, Packing, UnclearSizeError
from pricing.names.listed import read_listing
from pricing.names.stated_terms import split_terms
from pricing.text import fold

MINIMUM_ORDER = "Minimum order"  # begins `shown_as` where we have multiplied the price of a bottle
_QUANTITY_FIELD = 'input[name="quantity"], input[name="qty"]'
_COUNT = re.compile("[1-9][0-9]{0,2}")
_BY_THE_CASE = re.compile(r"\b(?:par|por|by|in|im|en|ab|from)\b")  # “9,60 € par carton de 6” is often for a bottle


def read_minimum(own_part: OwnPart) -> int:
    """Returns the least number that the field for the quantity accepts."""
    field = next(own_part.select(_QUANTITY_FIELD), None) or own_part.page.css_first(_QUANTITY_FIELD)
    texts = [attribute(field, name) if field else "" for name in ("min", "step")]
    minimum, step = (int(text) if _COUNT.fullmatch(text) else 1 for text in texts)
    return math.ceil(minimum / step) * step


def sell_by(variant: Variant, count: int) -> Variant:
    """Turns a bottle with a minimum quantity into a case. If it is a case already, its price may be for either."""
    if count == 1:
        return variant
    size_ml = _find_bottle_size(variant)
    if size_ml is None or variant.quantity not in (1, count) or _says_per_case(variant.shown_as):
        return replace(variant, quantity=max(variant.quantity, count))
    terms = split_terms(variant.shown_as)[0].words
    return replace(
        variant,
        name=name_case(variant, Packing(count, size_ml)),
        price=variant.price and variant.price * count,
        quantity=1,
        shown_as=" · ".join(filter(None, (f"{MINIMUM_ORDER}: {count} x {size_ml} ml", terms))),
    )


def settle_case(variant: Variant, area: ProductArea, *, minimum: int) -> Variant:
    """Returns the only variant of a page as a case, or else as it is."""
    own, size_ml = area.find(variant.price), _find_bottle_size(variant)
    if own is None or size_ml is None:
        return sell_by(variant, minimum)
    if PER_BOTTLE.search(own.caption):
        return sell_by(variant, max(minimum, variant.quantity))
    shown = shown_packing(variant.shown_as)
    count = shown.pack if shown and shown.pack > 1 else variant.quantity
    is_divided = shown is not None and shown.pack == count_by_bottle_price(own, area)
    if count > 1 and variant.quantity in (1, count) and (is_divided or _says_per_case(variant.shown_as)):
        case = replace(variant, name=name_case(variant, Packing(count, size_ml)), quantity=1)
        variant = case if is_price_clear(case) else variant
    return sell_by(variant, minimum)


def _says_per_case(shown_as: str) -> bool:
    """Returns True for “€240 per case” and “Case of 6: €240”."""
    for line in map(fold, shown_as.split(" · ")):
        label, colon, _ = line.partition(":")
        if shop_words.SOLD_BY.search(line) or PER_BOTTLE.search(line):
            continue
        if (found := shop_words.PER_CASE.search(line)) and not _BY_THE_CASE.search(found[0]):
            return True
        listed = read_listing(label)
        if colon and listed.terms.is_case and not (listed.name or _BY_THE_CASE.search(label)):
            return True
    return False


def _find_bottle_size(variant: Variant) -> int | None:
    """Returns None unless the variant's name is that of one bottle, and the page agrees about its size."""
    named = read_listing(name_with_options(variant))
    if named.unclear or named.terms.is_case or not is_price_clear(replace(variant, quantity=1, shown_as="")):
        return None
    try:
        shown = shown_packing(variant.shown_as)
    except UnclearSizeError:
        return None
    sizes = {packing.size_ml for packing in (named.packing, shown) if packing} - {BOTTLE_ML}
    return None if len(sizes) > 1 else min(sizes, default=BOTTLE_ML)
