"""Reads a variant as a shop's listing, for sitemaps and pasted pages alike. Pure."""

from __future__ import annotations

from pricing.following.product_pages.product import ATTRIBUTES, PageProduct, Variant
from pricing.following.product_pages.variants.attributes import without_single_bottle
from pricing.following.product_pages.variants.sizes import UNCLEAR
from pricing.following.product_pages.wording.captions import name_with_options, read_caption, shown_packing
from pricing.names.bottle_sizes import BOTTLE_ML, UnclearSizeError
from pricing.names.listed import ListingDetails, read_listing


def read_details(product: PageProduct, variant: Variant) -> ListingDetails:
    """Returns the listing details of a variant. The variant's caption adds what its name leaves out."""
    name, is_unclear, doubt = name_with_options(variant).partition(UNCLEAR)
    name, caption = to_title(name), read_caption(variant)
    named = read_listing(name)
    size = "" if named.packing and not caption.is_case else caption.size
    return read_listing(
        name,
        size=UNCLEAR + doubt if is_unclear else size,
        vintage="" if named.vintage else caption.vintage,
        terms=caption.terms,
        gtin=variant.gtin,
        producer=product.producer,
        category=product.category,
        tags=product.tags,
    )


def to_title(name: str) -> str:
    """Returns a variant's name as the title of a listing."""
    return without_single_bottle(name.replace(ATTRIBUTES, " ").strip())


def is_price_clear(variant: Variant) -> bool:
    """Returns False if the price may be a lowest one, or for another size or number of bottles than the name says.

    Such a price is never published. A user who has pasted the page can say what it is for.
    """
    if variant.range_end or variant.quantity > 1 or UNCLEAR in variant.name:
        return False
    try:
        shown = shown_packing(variant.shown_as)
    except UnclearSizeError:
        return False
    if shown is None:
        return True
    named = read_listing(name_with_options(variant)).packing
    if named is None:
        return shown.pack == 1
    # “€40 a bottle” and “Case of 6” read as the standard size, but fit any.
    return shown.pack == named.pack and shown.size_ml in (named.size_ml, BOTTLE_ML)
