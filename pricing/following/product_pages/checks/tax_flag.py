"""Tells when `valueAddedTaxIncluded: false` in a page's markup says nothing about the prices that visitors see.

Before 10.6, WooCommerce writes how the merchant has entered prices. That is “without tax” by default, also in a shop
that has turned taxes off.
"""

from __future__ import annotations

import re

from selectolax.lexbor import LexborHTMLParser

from pricing.constants import TAX_EXCLUDED
from pricing.following.product_pages.document import attribute
from pricing.following.product_pages.product import Variant
from pricing.following.product_pages.visible.product_area import ProductArea
from pricing.names.stated_terms import StatedTerms

WITHOUT_TAX = StatedTerms(tax=TAX_EXCLUDED).words  # what the flag adds to a variant's `shown_as`
FIRST_RELIABLE_VERSION = (10, 6)
_GENERATOR = re.compile(r"WooCommerce ([0-9]{1,3})\.([0-9]{1,3})")


def has_unreliable_flag(page: LexborHTMLParser, variants: list[Variant], area: ProductArea) -> bool:
    """Returns whether an older WooCommerce flags a price that it shows. `variants` are as the markup has them.

    A price that the page does not show keeps its flag, since visitors may see a higher one.
    """
    if not page.css_first("body.woocommerce") or _has_reliable_version(page):
        return False
    return any(variant.shown_as == WITHOUT_TAX and area.find(variant.price) for variant in variants)


def _has_reliable_version(page: LexborHTMLParser) -> bool:
    for tag in page.css('meta[name="generator"]'):
        if version := _GENERATOR.match(attribute(tag, "content")):
            return (int(version[1]), int(version[2])) >= FIRST_RELIABLE_VERSION
    return False
