"""Finds the amount that a user has confirmed on a page without markup again. In doubt it finds none. Pure.

The likeliest amount is found by being the likeliest again, and any other by its label. An unchanged price cannot be a
false drop. A new one counts only if the page shows it as it showed the confirmed one.

So it must have the same currency, size, tax and condition. Unless a sale has begun or ended, it must also have the same
label, and the same place or line above. An amount with an ID can move and change its label. We refuse to watch any
amount that is neither the likeliest nor has a label of its own, and a “from” price or an end of a range.
"""

from __future__ import annotations

import re

from pricing.following.product_pages.checks.members_and_codes import MAX_LINES_APART
from pricing.following.product_pages.product import CHARGE, AmountPlace, PageProduct, Variant

MAX_SHIFT = 5  # lines by which badges and notes may move a price


def can_find_again(product: PageProduct, variant: Variant) -> bool:
    if not product.places:
        return True
    place = _place_of(product, variant)
    is_told_apart = variant == product.variants[0] or _find_by_label(product, _label_of(place)) == variant
    return place.role == "price" and is_told_apart


def find_again(before: PageProduct, pinned: Variant, product: PageProduct) -> Variant | None:
    """Returns the pinned amount's variant in a new reading of the page, or None if that is in doubt.

    `before` is the reading in which the user has confirmed the pinned amount.
    """
    is_likeliest = pinned == before.variants[0]
    if not product.places:
        return _find_in_markup(pinned, product, is_likeliest=is_likeliest)
    if not before.places:
        return _find_by_id(pinned, product)
    old = _place_of(before, pinned)
    if is_likeliest:
        found: Variant | None = _find_by_label(product, old.label) or product.variants[0]
    else:
        found = _find_by_label(product, _label_of(old))
    return found if found and _is_same_price(before, pinned, product, found) else None


def has_lost_sale_label(before: PageProduct, pinned: Variant, product: PageProduct, found: Variant) -> bool:
    """Returns whether a reduced price had a label when it was confirmed, and has none now."""
    if not (before.places and product.places):
        return False
    old, new = _place_of(before, pinned), _place_of(product, found)
    return old.is_reduced and new.is_reduced and bool(old.label) and not new.label


def _find_in_markup(pinned: Variant, product: PageProduct, *, is_likeliest: bool) -> Variant | None:
    """Returns the pinned variant on a page that has gained markup since it was pinned, or None."""
    found = [variant for variant in product.variants if variant.price == pinned.price]
    if is_likeliest and len(product.variants) == 1:
        found = list(product.variants)
    return found[0] if len(found) == 1 and not found[0].range_end else None


def _find_by_id(pinned: Variant, product: PageProduct) -> Variant | None:
    """Returns the variant whose element has an ID, or else the first one if its price is unchanged.

    A reading that was stored without places had only the price in an element with an ID.
    """
    by_id = [variant for variant in product.variants if _place_of(product, variant).has_id]
    unchanged = [variant for variant in product.variants[:1] if variant.price == pinned.price]
    return next(iter(by_id or unchanged), None)


def _is_same_price(before: PageProduct, pinned: Variant, product: PageProduct, found: Variant) -> bool:
    """Returns whether the amount that was found is for the same thing as the pinned one."""
    old, new = _place_of(before, pinned), _place_of(product, found)
    if new.role != "price" or new.currencies != old.currencies:
        return False
    if found.price == pinned.price:
        return _has_lower_beside(before, pinned) or not _has_lower_beside(product, found)
    if new.has_condition != old.has_condition:
        return False
    if new.has_id and old.has_id:
        return True
    if new.label == CHARGE and old.label != CHARGE:
        return False
    return _looks_the_same(old, new) and not _may_be_rival(before, pinned, product, found)


def _place_of(product: PageProduct, variant: Variant) -> AmountPlace:
    return product.places[product.variants.index(variant)]


def _label_of(place: AmountPlace) -> str:
    return place.label or place.label_above


def _find_by_label(product: PageProduct, label: str) -> Variant | None:
    places = zip(product.variants, product.places, strict=True)
    same = [variant for variant, place in places if place.role == "price" and _label_of(place) == label]
    return same[0] if label and len(same) == 1 else None


def _looks_the_same(old: AmountPlace, new: AmountPlace) -> bool:
    """Returns whether an amount has the same label as before, in about the same place.

    When a sale begins or ends, only the place counts: a sale brings words and lines of its own.
    """
    shift = abs(new.lines_down - old.lines_down)
    if old.is_reduced != new.is_reduced:
        return shift <= MAX_SHIFT
    if new.label != old.label:
        return False
    old_above, new_above = (re.sub("[0-9]", "", place.label_above).split() for place in (old, new))  # “3 reviews”
    return shift == 0 or (shift <= MAX_SHIFT and new_above == old_above)


def _has_lower_beside(product: PageProduct, variant: Variant) -> bool:
    """Returns whether a lower amount without a condition is within a line of the variant's price.

    Such an amount may be a reduced price that we do not recognise.
    """
    line = _place_of(product, variant).lines_down
    beside = [rival for rival in _rivals(product, variant) if abs(_place_of(product, rival).lines_down - line) <= 1]
    ordinary = [rival for rival in beside if not _place_of(product, rival).has_condition]
    return any(rival.price and variant.price and rival.price < variant.price for rival in ordinary)


def _may_be_rival(before: PageProduct, pinned: Variant, product: PageProduct, found: Variant) -> bool:
    """Returns whether another amount may have taken the pinned one's place, such as that of a half bottle."""
    old_rivals, new_rivals = _rivals(before, pinned), _rivals(product, found)
    if any(rival.price == found.price for rival in old_rivals):
        return True
    if any(rival.price == pinned.price for rival in new_rivals):
        return True
    return _count_near(before, pinned, old_rivals) != _count_near(product, found, new_rivals)


def _rivals(product: PageProduct, variant: Variant) -> list[Variant]:
    """Returns the other prices with the same words."""
    label = _place_of(product, variant).label
    places = zip(product.variants, product.places, strict=True)
    return [other for other, place in places if other != variant and (place.role, place.label) == ("price", label)]


def _count_near(product: PageProduct, variant: Variant, rivals: list[Variant]) -> int:
    line = _place_of(product, variant).lines_down
    return sum(abs(_place_of(product, rival).lines_down - line) <= MAX_LINES_APART for rival in rivals)
