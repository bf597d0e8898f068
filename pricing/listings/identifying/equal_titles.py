"""Finds the wines that one shop sells under one title, and that are in several families."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator
from typing import NamedTuple
from uuid import UUID

from jobs.lib.database import fetch_by_index
from pricing.listings.state import DETAIL_COLUMNS, listing_details
from pricing.models import IN_CATALOGUE, Listing, Wine
from pricing.names.families import BLENDED_STYLES, names_single_harvest, read_shop_title
from pricing.names.keys import make_title_key
from pricing.names.likeness import Likeness, compare
from pricing.names.listed import MatchedBy
from pricing.names.matching import describe_facts, describe_listing
from pricing.names.new_wines import WineProfile
from pricing.names.wine_names import WineName

# Without `|| ''`, Postgres may read all listings of the merchant.
FIND_IN_OTHER_FAMILIES = """
SELECT DISTINCT wine.id
FROM unnest(%(keys)s::bigint[], %(merchants)s::text[], %(families)s::uuid[]) AS sought (key, merchant_id, family_id)
JOIN pricing_winekey USING (key)
JOIN pricing_wine wine ON wine.id = pricing_winekey.wine_id AND wine.family_id <> sought.family_id
WHERE EXISTS (SELECT FROM pricing_listing WHERE wine_id = wine.id AND merchant_id || '' = sought.merchant_id)
"""
LISTING_COLUMNS = (
    *(*DETAIL_COLUMNS, "terms", "tags", "tax"),  # for `listing_details`
    *("wine_id", "matched_by", "merchant_id", "merchant__name", "merchant__default_size_ml"),
)


class SoldWine(NamedTuple):
    """The columns of a wine with which its titles are compared."""

    id: str
    family_id: UUID | None
    name: str
    producer: str
    vintage: int | None
    vintage_unknown: bool
    size_ml: int
    colour: str
    country: str
    region: str


class ShopTitle(NamedTuple):
    """`is_blend`: a house's Champagne or port without a year often has the title of its vintage wine."""

    merchant_id: str
    name: WineName
    is_blend: bool


def find_split_titles(wine_ids: Collection[str]) -> list[list[str]]:
    """Returns the IDs of wines in several families, for each title under which a shop sells one of these: 5 queries."""
    own = list(_load_titles(wine_ids))
    sought = {(make_title_key(title.name), title.merchant_id, wine.family_id) for title, wine in own}
    by_title: dict[ShopTitle, list[SoldWine]] = defaultdict(list)
    for title, wine in (*own, *_load_titles(_find_in_other_families(sought))):
        by_title[title].append(wine)
    split = (wines for wines in by_title.values() if len({wine.family_id for wine in wines}) > 1)
    return [sorted({wine.id for wine in wines}) for wines in split]


def _find_in_other_families(sought: Collection[tuple[int, str, UUID | None]]) -> list[str]:
    if not sought:
        return []
    keys, merchants, families = map(list, zip(*sought, strict=True))
    rows = fetch_by_index(FIND_IN_OTHER_FAMILIES, {"keys": keys, "merchants": merchants, "families": families})
    return [wine_id for (wine_id,) in rows]


def _load_titles(wine_ids: Collection[str]) -> Iterator[tuple[ShopTitle, SoldWine]]:
    """Reads plain rows, since whole listings, merchants and wines would take as long as their titles."""
    in_families = Wine.objects.filter(IN_CATALOGUE, pk__any_of=wine_ids, family_id__isnull=False)
    wines = {wine.id: wine for wine in map(SoldWine._make, in_families.order_by().values_list(*SoldWine._fields))}
    listings = Listing.objects.filter(wine__pk__any_of=wines).order_by("pk")
    for row in listings.values_list(*LISTING_COLUMNS, named=True):
        shop, default_size_ml = row.merchant__name, row.merchant__default_size_ml
        described = describe_listing(listing_details(row), shop=shop, default_size_ml=default_size_ml)
        wine, name = wines[row.wine_id], read_shop_title(described.name)
        if name and (row.matched_by == MatchedBy.NAME or _is_name_of(wine, name)):
            yield ShopTitle(row.merchant_id, name, _is_blend(wine, name)), wine


def _is_name_of(wine: SoldWine, name: WineName) -> bool:
    """Returns whether the name is at least likely to be the wine's own.

    A code or a person can tell wines apart that the shop lists by their producer alone.
    """
    own = describe_facts(WineProfile(wine.name, wine.producer, wine.colour, wine.country, wine.region), wine).name
    return name.spellings == own.spellings or compare(name._replace(has_year=own.has_year), own) >= Likeness.LIKELY


def _is_blend(wine: SoldWine, name: WineName) -> bool:
    return not (wine.vintage or BLENDED_STYLES.isdisjoint({name.style, wine.colour}) or names_single_harvest(name))
