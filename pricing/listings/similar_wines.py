"""Matches listings whose names are written differently, and adds the wines that our catalogue lacks.

This module loads and stores the wines. The rules are in new_wines.py.
"""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import asdict
from datetime import datetime

from jobs.lib.database import fetch_all, fetch_tuples
from jobs.messages import dumps
from pricing.listings.details import comparable
from pricing.listings.matching import ListingDetails, MatchedBy
from pricing.listings.new_wines import IdentifiedWine, NewWine, WineFamily, identify, search_words, strip_title
from pricing.listings.state import listing_details
from pricing.models import Listing, Merchant, Wine
from pricing.wines import describe

MAX_FAMILIES = 40  # that share the most words with a listing
# Searches a million wines by the index of their words.
FIND_FAMILIES = """
SELECT l.n, w.name, w.producer, w.colour, w.country, w.region, w.wines
FROM jsonb_to_recordset(%s::jsonb) AS l (n int, words text[])
CROSS JOIN LATERAL (
    SELECT name, producer, colour, country, region,
           jsonb_agg(jsonb_build_array(vintage, size_ml, CASE WHEN retired_at IS NULL THEN id ELSE '' END)
                     ORDER BY retired_at, id DESC) AS wines,
           max(cardinality(ARRAY(SELECT unnest(words) INTERSECT SELECT unnest(l.words)))) AS shared
    FROM pricing_wine WHERE words && l.words
    GROUP BY name, producer, colour, country, region
    ORDER BY shared DESC, name, producer LIMIT %s
) w
ORDER BY l.n, w.shared DESC, w.name, w.producer
"""


def find_unmatched(listings: Iterable[Listing]) -> list[Listing]:
    return [each for each in listings if not (each.wine_id or each.set_aside_at or each.sent_wine_id)]


def match_or_add(merchant: Merchant, listings: Iterable[Listing], now: datetime) -> None:
    """Matches the listings of a merchant that `adds_wines`, if their wines are certain, and adds the new wines.

    Sets products aside that are not wine. The caller holds the `lock`, and saves the listings.
    """
    unmatched = find_unmatched(listings)
    findings = identify_listings([(listing_details(each), merchant) for each in unmatched])
    certain = [(listing, found) for listing, found in zip(unmatched, findings, strict=True) if not found.review_reason]
    add_wines((found.wine for _, found in certain if found.wine and not found.wine_id), now)
    wine_ids = {found.wine_id or found.wine.id for _, found in certain if found.wine}
    wines = Wine.objects.defer("names", "words").in_bulk(wine_ids)
    for listing, found in certain:
        if found.wine and (wine := wines.get(found.wine_id or found.wine.id)):
            listing.wine, listing.matched_by = wine, MatchedBy.NAME.value
        elif found.unlisted:
            listing.set_aside_at = now


def lock() -> None:
    """Keeps others from adding wines until the transaction ends: two shops may list the same new wine."""
    fetch_tuples("SELECT pg_advisory_xact_lock(hashtextextended('new wines', 0))")


def add_wines(new: Iterable[NewWine], now: datetime) -> list[Wine]:
    """Adds the wines that do not exist yet, and returns them. Call it in a transaction."""
    wanted = {each.id: each for each in new}
    known = set(Wine.objects.filter(pk__any_of=wanted).values_list("pk", flat=True))
    added = [Wine(id=wine_id, **asdict(each)) for wine_id, each in wanted.items() if wine_id not in known]
    Wine.objects.bulk_create(added)
    describe(wines=added, now=now)
    return added


def identify_listing(listing: Listing) -> IdentifiedWine:
    return next(identify_listings([(listing_details(listing), listing.merchant)]))


def identify_listings(listings: Sequence[tuple[ListingDetails, Merchant]]) -> Iterator[IdentifiedWine]:
    """Yields the wine of each listing. A new wine counts as known for the following ones: 1 query."""
    families = _FamilyIndex([each for each, _ in listings])
    for n, (each, merchant) in enumerate(listings):
        found = identify(each, families.near(n), shop=merchant.name, default_size_ml=merchant.default_size_ml)
        if found.wine and not found.wine_id and not found.review_reason:
            families.add(found.wine)
        yield found


class _FamilyIndex:
    """The families that share words with some listings."""

    def __init__(self, listed: Sequence[ListingDetails]) -> None:
        self._words = [search_words(each) for each in listed]
        self._all: dict[tuple[str, str], WineFamily] = {}
        self._near: dict[int, list[WineFamily]] = defaultdict(list)
        self._new: dict[str, list[WineFamily]] = defaultdict(list)  # by word
        searches = [{"n": n, "words": sorted(words)} for n, words in enumerate(self._words) if words]
        for row in fetch_all(FIND_FAMILIES, [dumps(searches), MAX_FAMILIES]):
            family = self._family(row.name, row.producer, row.colour, row.country, row.region)
            family.wines |= {(vintage, size_ml): wine_id for vintage, size_ml, wine_id in json.loads(row.wines)}
            if family not in self._near[row.n]:
                self._near[row.n].append(family)

    def near(self, n: int) -> list[WineFamily]:
        new = [family for word in self._words[n] for family in self._new.get(word, ())]
        return list({id(family): family for family in (*self._near[n], *new)}.values())

    def add(self, new: NewWine) -> None:
        family = self._family(new.name, new.producer, new.colour, new.country, new.region)
        if not family.wines:
            for word in set(comparable(f"{new.producer} {new.name}").split()):
                self._new[word].append(family)
        family.wines[new.vintage, new.size_ml] = new.id

    def _family(self, name: str, producer: str, colour: str, country: str, region: str) -> WineFamily:
        """Returns the same family for a name with and without a size: “Krug Magnum”."""
        name = strip_title(name)
        family = WineFamily(name, producer, colour, country, region)
        return self._all.setdefault((comparable(name), comparable(producer)), family)
