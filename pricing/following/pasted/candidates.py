"""Narrows a page's variants to those that can be a pinned one, in the form in which the user has confirmed it. Pure.

The combinations of a product share its codes, so only their options tell them apart. A stored pin may be from a reading
that knew them only from its link, or that left it to the user to say how many bottles the price is for.
"""

from __future__ import annotations

import re
from dataclasses import replace
from urllib.parse import urlsplit

from pricing.following.pasted.bottles import read_bottle
from pricing.following.product_pages.addresses import chosen_options, options_in
from pricing.following.product_pages.markup.prices import are_near
from pricing.following.product_pages.product import PageProduct, Variant
from pricing.following.product_pages.variants.cases import MINIMUM_ORDER
from pricing.following.product_pages.variants.listing_details import is_price_clear, read_details
from pricing.following.product_pages.wording.captions import without_amount
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.names.listed import ListingDetails
from pricing.names.stated_terms import split_terms


def is_near(one: Variant, other: Variant) -> bool:
    return not (one.price and other.price) or are_near(one.price, other.price)


class PinCandidates:
    def __init__(self, pinned: Variant, before: PageProduct, product: PageProduct) -> None:
        self._pinned, self._before, self._product = pinned, before, product
        self._details = read_details(before, pinned)

    def narrow(self) -> PageProduct:
        variants = list(self._product.variants)
        if any(chosen_options(variant.url) for variant in variants):
            variants = self._find_combinations()
        variants = [self._as_pinned(variant) if self._is_read_anew(variant) else variant for variant in variants]
        if tuple(variants) == self._product.variants:
            return self._product
        return replace(self._product, variants=tuple(variants), selected=variants[0] if len(variants) == 1 else None)

    def _find_combinations(self) -> list[Variant]:
        options, variants = options_in(self._pinned.url), self._product.variants
        if any(variant.is_price_unread and options_in(variant.url) <= options for variant in variants):
            return [replace(self._pinned, price=None, in_stock=True)]
        if same := [variant for variant in variants if options_in(variant.url) == options]:
            return same if chosen_options(self._pinned.url) else list(filter(self._is_read_anew, same))
        if options:  # the shop may have deleted its options, and made them again
            return [variant for variant in variants if variant.name == self._pinned.name]
        return self._find_without_options()

    def _find_without_options(self) -> list[Variant]:
        """Returns the variants that may be the pinned one, for a pin without options.

        The pin may be of any combination, whatever its name says, so the price has to fit too.
        """
        bottle = read_bottle(self._before, self._pinned)
        near = [variant for variant in self._product.variants if is_near(variant, self._pinned)]
        same_bottle = [variant for variant in near if read_bottle(self._product, variant) == bottle]
        return same_bottle or [variant for variant in near if variant.price == self._pinned.price]

    def _is_read_anew(self, variant: Variant) -> bool:
        """Returns whether it differs from the pinned variant only in that its options or its case are in its name."""
        details, pinned = read_details(self._product, variant), self._pinned
        gains_options = bool(chosen_options(variant.url) and options_in(pinned.url)) and not chosen_options(pinned.url)
        is_own = variant.url == pinned.url or len(self._before.variants) == len(self._product.variants) == 1
        gains_case = is_own and details.terms.is_case and is_price_clear(variant) and not is_price_clear(pinned)
        if not (gains_options or gains_case) or self._details.vintage not in (None, details.vintage):
            return False
        return self._has_same_count(details.terms.bottles) and self._has_same_size(details)

    def _has_same_count(self, count: int) -> bool:
        named = self._details.terms.bottles
        return count in (named, max(self._pinned.quantity, named)) or self._is_in_link(f"{count}(?![0-9])")

    def _has_same_size(self, details: ListingDetails) -> bool:
        """Returns whether the details have the pinned size, or one that fits the link.

        A link leaves out the comma of “37,5 cl” and “1,5 l”, so the size that we took from it may be wrong.
        """
        old, new = (each.packing.size_ml if each.packing else BOTTLE_ML for each in (self._details, details))
        return old == new or self._is_in_link(f"0?{str(new).rstrip('0')}0*_?[cm]?l")

    def _is_in_link(self, pattern: str) -> bool:
        """Returns whether a word of the options in the pin's link begins like this."""
        return re.search(f"[-_]{pattern}", urlsplit(self._pinned.url).fragment) is not None

    def _as_pinned(self, variant: Variant) -> Variant:
        pinned = self._pinned
        name = pinned.name.replace(self._before.name, self._product.name, 1)
        url = pinned.url if chosen_options(variant.url) else variant.url
        restated = replace(variant, name=name, url=url, quantity=pinned.quantity)
        has_same_terms = split_terms(variant.shown_as)[0] == split_terms(pinned.shown_as)[0]
        if has_same_terms and pinned.price:  # the size that the pin has from its caption is in the variant's name
            restated = replace(restated, shown_as=without_amount(pinned.shown_as, pinned.price))
        if variant.price and variant.shown_as.startswith(MINIMUM_ORDER):
            return replace(restated, price=variant.price / read_details(self._product, variant).terms.bottles)
        return restated
