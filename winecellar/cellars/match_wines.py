"""Finds the catalogue's wine for each bottle of an import, even if its name is written differently.

Only certain matches are linked; the owner decides about probable ones. A bottle of another size may be linked to the
wine's standard bottle; the cellar's settings decide whether its value is scaled.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import Any, NamedTuple

from django.db.models import Q

from pricing.listings.bottle_sizes import BOTTLE_ML, Packing
from pricing.listings.details import Vintage
from pricing.listings.matching import Candidates, ListingDetails, Match, MatchedBy, match, read_listing
from pricing.listings.wine_names import Likeness, WineIndex, read_wine
from pricing.models import Wine
from winecellar.cellars.files.parsed_rows import BottleDetails

CANDIDATE_COLUMNS = ("id", "name", "producer", "region", "colour", "vintage", "size_ml", "gtin", "lwin")


class BottleIdentity(NamedTuple):
    """The details that decide which wine a bottle is. Only our own files have the `wine_id`."""

    name: str
    vintage: int | None
    non_vintage: bool
    size_ml: int
    gtin: str
    wine_id: str


def identify(details: BottleDetails) -> BottleIdentity:
    return BottleIdentity(
        details.name, details.vintage, details.non_vintage, details.size_ml, details.gtin, details.wine_id
    )


def find_wines_by_id(bottles: Collection[BottleIdentity]) -> dict[BottleIdentity, Match]:
    """Finds the wines of one of our own files by their id: 1 query."""
    wine_ids = {bottle.wine_id for bottle in bottles if bottle.wine_id}
    existing = set(Wine.objects.filter(pk__in=wine_ids).values_list("pk", flat=True))
    return {bottle: Match(bottle.wine_id, MatchedBy.WINE_ID) for bottle in bottles if bottle.wine_id in existing}


@dataclass(frozen=True, slots=True)
class FoundWines:
    """The matches of an import. `guesses` are the IDs of probable wines."""

    matches: dict[BottleIdentity, Match]
    guesses: dict[BottleIdentity, str]


def find_wines(bottles: Mapping[BottleIdentity, BottleDetails]) -> FoundWines:
    """Finds the wines of bottles by barcode or name: 1 query."""
    listings = {bottle: _make_listing(bottle) for bottle in bottles}
    wines = _load_candidates(listings.values())
    candidates = Candidates(wines)
    found = FoundWines({}, {})
    others = {}
    for bottle, listing in listings.items():
        if exact := _match(listing, candidates):
            found.matches[bottle] = exact
        elif listing.vintage:
            others[bottle] = listing.vintage
    if others:
        years = {vintage.year for vintage in others.values()}
        index = WineIndex(wine for wine in wines if wine.vintage in years)
        for bottle, vintage in others.items():
            _match_name(bottles[bottle], vintage, index, bottle, found)
    return found


def _match_name(
    details: BottleDetails, vintage: Vintage, index: WineIndex, bottle: BottleIdentity, found: FoundWines
) -> None:
    """Adds the wine with an equivalent name, in this size or else as a standard bottle."""
    for size_ml in dict.fromkeys((details.size_ml, BOTTLE_ML)):
        listed = read_wine(
            details.name,
            producer=details.producer,
            region=details.region,
            colour=details.colour,
            vintage=vintage,
            size_ml=size_ml,
        )
        if wine := index.find(listed):
            wine_id, likeness = wine
            if likeness is Likeness.SAME:
                found.matches[bottle] = Match(wine_id, MatchedBy.NAME)
            else:
                found.guesses[bottle] = wine_id
            return


def _load_candidates(listings: Collection[ListingDetails]) -> list[Any]:
    """Returns rows with the CANDIDATE_COLUMNS of all wines that the listings may be."""
    years = {listing.vintage.year for listing in listings if listing.vintage}
    condition = Q(gtin__in={listing.gtin for listing in listings if listing.gtin}) | Q(vintage__in=years - {None})
    if None in years:
        condition |= Q(vintage__isnull=True)
    wines = Wine.objects.filter(condition, retired_at__isnull=True)
    return list(wines.values_list(*CANDIDATE_COLUMNS, named=True))


def _match(listing: ListingDetails, candidates: Candidates) -> Match | None:
    exact = match(listing, candidates, default_size_ml=None)
    if exact or not listing.packing or listing.packing.size_ml == BOTTLE_ML:
        return exact
    return match(replace(listing, packing=Packing(1, BOTTLE_ML), gtin=""), candidates, default_size_ml=None)


def _make_listing(bottle: BottleIdentity) -> ListingDetails:
    """Describes a bottle as a merchant's listing. Its vintage and size take precedence over those in its name."""
    listing = _read_name(bottle.name, gtin=bottle.gtin)
    vintage = Vintage(bottle.vintage) if bottle.vintage or bottle.non_vintage else listing.vintage
    return replace(listing, vintage=vintage, packing=Packing(1, bottle.size_ml), unclear="")


_read_name = lru_cache(maxsize=10_000)(read_listing)
