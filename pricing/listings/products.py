"""Decides whether a shop's product is wine. Pure."""

from __future__ import annotations

from pricing.listings.listed import ListingDetails
from pricing.listings.vocabulary import PLACES, Kind, find_terms, spell_words
from pricing.listings.wine_names import GRAPES, read_category

SPIRITS_ML = frozenset({50, 330, 350, 355, 440, 473, 568, 700})  # sizes that hardly any wine has
_NOT_WINE = frozenset({Kind.ACCESSORY, Kind.OTHER_DRINK})
_WINE_IN_TITLE = frozenset({*GRAPES, Kind.WINE, Kind.STYLE, Kind.TIER, Kind.SWEETNESS, Kind.CLASS, Kind.ESTATE})


def is_wine(listed: ListingDetails) -> bool | None:
    """Returns None if nothing tells. The category comes first; its later parts are often tags, such as “cheese”."""
    category = read_category(listed.category)
    product_type = read_category(listed.category.partition(",")[0])
    is_filed_as_wine = bool(category.kinds & {Kind.COLOUR, Kind.STYLE, *GRAPES}) or _has_region(category.places)
    if Kind.ACCESSORY in product_type.kinds or (
        Kind.OTHER_DRINK in product_type.kinds and Kind.WINE not in product_type.kinds
    ):
        return False
    terms = [term for _, _, term in find_terms(spell_words(listed.title)) if term]
    kinds = {term.kind for term in terms}
    has_year = bool(listed.vintage and listed.vintage.year)
    has_grape = not kinds.isdisjoint(GRAPES)
    has_region = _has_region(frozenset(term.value for term in terms if term.kind is Kind.PLACE))
    is_spirits_size = listed.packing is not None and listed.packing.size_ml in SPIRITS_ML
    if Kind.ACCESSORY in kinds:
        return has_year and is_filed_as_wine and Kind.PACKAGING not in kinds
    if Kind.OTHER_DRINK in kinds:
        # “The Chocolate Block 2020” and “Bourbon Barrel Cabernet”, but not “Grappa di Moscato”.
        return not is_spirits_size and (has_year + has_grape + is_filed_as_wine + (Kind.WINE in category.kinds) > 1)
    if is_filed_as_wine or Kind.WINE in category.kinds:
        return has_year or not is_spirits_size or Kind.WINE in category.kinds or has_region or has_grape
    if category.kinds & _NOT_WINE or is_spirits_size:
        return has_grape and has_year
    return True if listed.vintage or has_region or kinds & _WINE_IN_TITLE or listed.lwin else None


def _has_region(places: frozenset[str]) -> bool:
    return any(PLACES[place].kind != "country" for place in places)
