"""Step 2: finds the catalogue's wine for each bottle of an import, even if its name is written differently.

Only certain matches are linked; the owner decides about probable ones. A bottle of another size may be linked to the
wine's standard bottle; the cellar's settings decide whether its value is scaled.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, field
from functools import lru_cache
from itertools import islice
from operator import attrgetter
from typing import Any, NamedTuple

from pricing.models import Wine
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.names.display_names import with_producer
from pricing.names.listed import MatchedBy
from pricing.names.matching import Match
from pricing.names.near_names import is_near
from pricing.names.titles import clean_title
from pricing.names.wine_names import read_wine
from pricing.search.query import Query, find
from pricing.search.syntax import without_operators
from winecellar.cellars.bottle_fields import BottleDetails
from winecellar.cellars.importing.parsed_rows import Lot
from winecellar.cellars.matching.candidates import NearWines, SoughtBottle, read_label

MAX_SEARCHES = 100  # for one preview; each takes several queries
MAX_SUGGESTIONS = 5


class BottleIdentity(NamedTuple):
    """The details that decide which wine a bottle is. Only our own files have the `wine_id`.

    Previews store these fields in this order. The name includes the producer.
    """

    name: str
    vintage: int | None
    non_vintage: bool
    size_ml: int
    gtin: str
    wine_id: str


_IDENTIFYING = attrgetter("name", "producer", *BottleIdentity._fields[1:])


def identify(details: BottleDetails) -> BottleIdentity:
    return _identify(*_IDENTIFYING(details))


@lru_cache(maxsize=20_000)
def _identify(name: str, producer: str, *others: Any) -> BottleIdentity:
    return BottleIdentity(with_producer(name, producer), *others)


def find_wines_by_id(bottles: Collection[BottleIdentity]) -> dict[BottleIdentity, Match]:
    """Finds the wines of one of our own files by their id: 1 query."""
    existing = keep_known_ids({bottle.wine_id for bottle in bottles if bottle.wine_id})
    return {bottle: Match(bottle.wine_id, MatchedBy.WINE_ID) for bottle in bottles if bottle.wine_id in existing}


def keep_known_ids(wine_ids: Collection[str]) -> set[str]:
    """Leaves out the wines of other sites, and private ones: 1 query."""
    wines = Wine.objects.filter(pk__in=wine_ids).exclude(visibility=Wine.Visibility.PRIVATE)
    return set(wines.values_list("pk", flat=True))


@dataclass(frozen=True, slots=True)
class FoundWines:
    """The matches of an import. `guesses` are the IDs of probable wines, and `suggestions` those of possible ones."""

    matches: dict[BottleIdentity, Match]
    guesses: dict[BottleIdentity, str] = field(default_factory=dict)
    suggestions: dict[BottleIdentity, list[str]] = field(default_factory=dict)


class WineFinder:
    """Finds the wines of an import's lots, each once. Given the `matches` of a preview, it looks for no others."""

    def __init__(self, matches: dict[BottleIdentity, Match] | None = None) -> None:
        self.found = FoundWines(matches or {})
        self.is_finished = matches is not None
        self.tried: set[int] = set()

    def find(self, lots: Sequence[Lot]) -> Callable[[BottleDetails], str]:
        """Returns a function for the ID of a bottle's wine, or "". Rows of our own export have that ID."""
        if not self.is_finished and (lots := [lot for lot in lots if id(lot.details) not in self.tried]):
            self.tried.update(id(lot.details) for lot in lots)
            named = find_wines([lot.details for lot in lots if not lot.is_exported])
            self.found.matches.update(named.matches)
            self.found.matches.update(find_wines_by_id({identify(lot.details) for lot in lots if lot.is_exported}))
            self.found.guesses.update(named.guesses)
        return lambda details: match.wine_id if (match := self.found.matches.get(identify(details))) else ""

    def ask_about(self, lots: Iterable[Lot]) -> FoundWines:
        """Returns all matches, and guesses or suggestions for those of these lots that have none."""
        matches, guesses = self.found.matches, self.found.guesses
        bottles = dict.fromkeys(identify(lot.details) for lot in lots if not lot.is_exported)
        unknown = (bottle for bottle in bottles if bottle not in matches and bottle not in guesses)
        asked = {bottle: guesses[bottle] for bottle in bottles if bottle in guesses}
        return FoundWines(matches, asked, suggest_wines(unknown))


def find_wines(bottles: Collection[BottleDetails]) -> FoundWines:
    """Finds the wines of bottles by barcode or name: at most 6 queries."""
    by_colour = {(identify(details), details.colour): details for details in bottles}
    # Nothing but the owner tells a red and a white wine of one name apart.
    colours = Counter(bottle for bottle, colour in by_colour if colour)
    sought = {
        bottle: SoughtBottle(read_label(details), details.gtin, details.grapes)
        for (bottle, _), details in by_colour.items()
        if colours[bottle] < 2
    }
    near = NearWines(sought.values())
    found = FoundWines({})
    for bottle, sought_bottle in sought.items():
        # Instead of remote ones, the preview offers search results.
        candidates = [candidate for candidate in near.list_candidates(sought_bottle) if not candidate.is_remote]
        best = [candidate for candidate in candidates if candidate.is_own_size] or candidates
        if certain := next((candidate for candidate in candidates if candidate.is_certain), None):
            found.matches[bottle] = Match(certain.wine_id, certain.by)
        elif len(best) == 1:
            found.guesses[bottle] = best[0].wine_id
    return found


def suggest_wines(bottles: Iterable[BottleIdentity]) -> dict[BottleIdentity, list[str]]:
    """Searches for the first bottles as their owner would, since collectors write “Lafite” or “Bin 95 Grange”."""
    found = {
        bottle: find(Query(without_operators(bottle.name), vintage=bottle.vintage)).wine_ids
        for bottle in islice(bottles, MAX_SEARCHES)
        if read_wine(bottle.name).words
    }
    wine_ids = {wine_id for wine_ids in found.values() for wine_id in wine_ids}
    wines = Wine.objects.only("name", "producer", "vintage", "size_ml").in_bulk(wine_ids) if wine_ids else {}
    suggestions = {}
    for bottle, ranked in found.items():
        name = read_wine(clean_title(bottle.name, has_vintage=True, size_ml=bottle.size_ml))
        fitting = [
            wine
            for wine in filter(None, map(wines.get, ranked))
            if wine.vintage == bottle.vintage
            and wine.size_ml in {bottle.size_ml, BOTTLE_ML}
            and is_near(name, read_wine(wine.name, producer=wine.producer))
        ]
        if fitting:
            fitting.sort(key=lambda wine: wine.size_ml != bottle.size_ml)
            suggestions[bottle] = [wine.pk for wine in fitting[:MAX_SUGGESTIONS]]
    return suggestions
