"""Reads the prices of Shopify shops."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import zip_longest

from pricing.following.product_pages.variants.attributes import Attribute

ONLY_VARIANT = "Default Title"  # Shopify's name for the single variant of a product without variants
OPTIONS = ("option1", "option2", "option3")
MAX_HANDLE_LENGTH = 500  # so that an index can hold it


def name_options(names: Sequence[str], values: Sequence[str]) -> list[Attribute]:
    """Returns the options of a variant. Their names are the product's, in the same order."""
    pairs = zip_longest(names, values, fillvalue="")
    return [Attribute(name, (value,)) for name, value in pairs if value not in ("", ONLY_VARIANT)]


def variant_handle(handle: str, options: Sequence[Attribute]) -> str:
    """Returns a product's handle with a variant's options. Only these name a variant in exports, lists and webhooks."""
    if not handle:
        return ""
    return "/".join([handle, *(option.values[0] for option in options)])[:MAX_HANDLE_LENGTH]
