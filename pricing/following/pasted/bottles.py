"""Tells which bottle a variant on a page is: its wine, vintage, size and terms. Pure."""

from __future__ import annotations

from dataclasses import dataclass

from pricing.following.product_pages.product import PageProduct, Variant
from pricing.following.product_pages.variants.listing_details import read_details
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.names.details import Vintage
from pricing.names.matching import Description, describe_listing


@dataclass(frozen=True, slots=True)
class PageBottle:
    """What a user confirms or corrects. A `vintage` of None is not stated; `terms` is the key of the price's Terms."""

    name: str
    producer: str
    vintage: Vintage | None
    size_ml: int
    terms: str
    currency: str


def describe_variant(product: PageProduct, variant: Variant) -> Description:
    return describe_listing(read_details(product, variant), shop="", default_size_ml=BOTTLE_ML)


def read_bottle(product: PageProduct, variant: Variant) -> PageBottle:
    described, terms = describe_variant(product, variant), read_details(product, variant).terms
    name, producer = (" ".join(each.split()) for each in (described.facts.name, described.facts.producer))
    return PageBottle(name, producer, described.vintage, described.size_ml, terms.key, variant.currency)


def describe_bottle(bottle: PageBottle, *, category: str) -> Description:
    producer = "" if bottle.producer in bottle.name else bottle.producer
    return Description(bottle.name, bottle.vintage, bottle.size_ml, producer, category)
