"""Adds to the names of a page's variants what their attributes say about size, vintage and the rest. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from pricing.following.product_pages.product import ATTRIBUTES, Variant
from pricing.following.product_pages.variants.attributes import Attribute, DescribedProduct, read_attributes
from pricing.following.product_pages.variants.sizes import UNCLEAR, states_volume
from pricing.following.product_pages.wording.captions import MAX_NAME_LENGTH, name_with_options, read_caption
from pricing.names.bottle_sizes import BOTTLE_ML, Packing, find_packing_words
from pricing.names.details import find_years
from pricing.names.listed import read_listing
from pricing.names.spans import fold_in_place, remove

BOTTLE = Packing(1, BOTTLE_ML)
MAX_OWN_LENGTH = MAX_NAME_LENGTH // 2  # leaves room for the size


def add_facts(variants: list[Variant], facts: Sequence[Attribute]) -> list[Variant]:
    """Adds the vintage and size in the product's facts to the names of its variants.

    Where variants name their own sizes or vintages, the facts may be about any of them, and do not count.
    """
    if not facts:
        return variants
    names, captions = list(map(name_with_options, variants)), list(map(read_caption, variants))
    has_sizes = len(variants) > 1 and any(map(states_volume, [*names, *(each.shown_as for each in variants)]))
    has_cases = len(variants) > 1 and any(read_listing(name).terms.is_case for name in names)
    has_vintages = any(each.vintage for each in captions) or (
        len(variants) > 1 and any(read_listing(name).vintage for name in names)
    )
    named = []
    for variant, name in zip(variants, names, strict=True):
        price_words = f"{variant.shown_as} per bottle" if has_cases else variant.shown_as
        described = read_attributes(name, facts=facts, price_words=price_words)
        if has_sizes or variant.range_end:
            described = replace(described, size="", words=(), is_size_in_doubt=False)
        if has_vintages:
            described = replace(described, vintage="")
        # The standard bottle is not added: a table often stays as it is when another size takes the bottle's place.
        is_standard = read_listing("", size=described.size).packing == BOTTLE
        words = [_vintage_words(described), "" if is_standard else _size_words(described)]
        has_attributes = described.size or any(words)
        named.append(replace(variant, name=_join(variant.name, words)) if has_attributes else variant)
    return named


def name_group(variant: Variant) -> Variant:
    """Marks the name of a group of products as unclear, since its price is that of the cheapest one."""
    return replace(variant, name=_join(variant.name, [f"{UNCLEAR}one of several products"]))


def name_variation(name: str, described: DescribedProduct) -> str:
    """Returns a name that always has a size. An option replaces the size or vintage in the product's name."""
    named = read_listing(name)
    listed = read_listing(
        described.full_title, size=described.size, vintage=described.vintage, is_vintage_selected=True
    )
    if named.vintage and listed.vintage != named.vintage:
        name = remove(name, [year.span() for year in find_years(fold_in_place(name))])
    if named.packing and listed.packing and listed.packing.size_ml != named.packing.size_ml:
        name = remove(name, find_packing_words(fold_in_place(name)))
    if listed.unclear and not described.is_size_in_doubt:
        described = replace(described, size=UNCLEAR + described.size, is_size_in_doubt=True)
    size = _size_words(described) or ("" if listed.packing else f"{BOTTLE_ML} ml")
    vintage = _vintage_words(described) if listed.vintage != named.vintage or not listed.vintage else ""
    return _join(name, [*described.words, vintage, size])


def name_case(variant: Variant, packing: Packing) -> str:
    """Returns the name of a case of the variant's bottles."""
    own_name, _, attributes = variant.name.partition(ATTRIBUTES)
    own_name, attributes = (remove(text, find_packing_words(fold_in_place(text))) for text in (own_name, attributes))
    vintage = "" if read_listing(variant.name).vintage else read_caption(variant).vintage
    return _join(own_name, [attributes, vintage, f"{packing.pack} x {packing.size_ml} ml"])


def _vintage_words(described: DescribedProduct) -> str:
    listed = read_listing("", vintage=described.vintage)
    return str(listed.vintage.year or "NV") if listed.vintage else listed.title.strip()  # “2019/20” is in the title


def _size_words(described: DescribedProduct) -> str:
    packing = read_listing("", size=described.size).packing
    if described.is_size_in_doubt or packing is None:
        return described.size
    return f"{packing.pack} x {packing.size_ml} ml".removeprefix("1 x ")


def _join(name: str, words: Sequence[str]) -> str:
    return name[:MAX_OWN_LENGTH] + ATTRIBUTES + " ".join(filter(None, words))
