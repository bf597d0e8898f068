"""Asks the matcher which wines of the catalogue a bottle is or may be, for imports and for stored bottles."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial
from itertools import product
from typing import NamedTuple
from uuid import UUID

from pricing.listings.identifying.known_wines import KnownWines, stored_keys
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.names.details import Vintage
from pricing.names.families import find_family, has_title
from pricing.names.likeness import Likeness, compare, contradict
from pricing.names.listed import MatchedBy, read_listing
from pricing.names.matching import (
    Description,
    FoundWine,
    KnownWine,
    SoughtWine,
    choose_wine,
    find_wine,
    is_same_bottling,
)
from pricing.names.name_details import NameDetail, add_detail
from pricing.names.wine_names import WineName, read_wine

# Between the names of one producer: “La Spinetta (Rivetti)”, “G. Roumier / Christophe Roumier”.
_BETWEEN_NAMES = re.compile(r" \(|\)| / ")


class BottleLabel(NamedTuple):
    """What an owner has said about the wine in a bottle."""

    name: str
    producer: str
    vintage: int | None
    non_vintage: bool
    size_ml: int
    colour: str
    country: str
    region: str

    @property
    def category(self) -> str:
        return f"{self.colour}, {self.region}, {self.country}"


def read_label(bottle: object) -> BottleLabel:
    """Reads a Bottle, or the BottleDetails of a file."""
    return BottleLabel(*(getattr(bottle, field) for field in BottleLabel._fields))


class Candidate(NamedTuple):
    """A wine of the bottle's vintage. It has the bottle's size, or else is the standard bottle.

    A remote one fits only if the bottle's name is read with a word more or less.
    """

    wine_id: str
    is_own_size: bool
    is_certain: bool = False
    is_remote: bool = False
    by: MatchedBy = MatchedBy.NAME


@dataclass(frozen=True)
class SoughtBottle:
    """A bottle whose wine is looked for. Only files have barcodes."""

    label: BottleLabel
    gtin: str = ""
    grapes: str = ""

    @cached_property
    def completions(self) -> list[SoughtBottle]:
        """Returns it under the names that price lists with its appellation or grape give it, the fullest first."""
        label = self.label
        add = partial(add_detail, producer=label.producer, category=label.category)
        with_place = add(label.name, NameDetail.APPELLATION, label.region.partition(",")[0])
        with_both = add(with_place, NameDetail.GRAPES, self.grapes)
        with_grape = add(label.name, NameDetail.GRAPES, self.grapes)
        names = dict.fromkeys((with_both, with_grape, with_place))
        return [replace(self, label=label._replace(name=name)) for name in names if name != label.name]

    def has_other_grapes(self, wine: KnownWine) -> bool:
        """Returns whether the wine is named after grapes that are neither in the bottle's name nor among its grapes."""
        stated = read_wine(self.grapes).grapes
        if not stated:
            return False
        named = wine.descriptions[0].name.grapes
        return bool(named) and named.isdisjoint(stated | self.description.name.grapes)

    @cached_property
    def description(self) -> Description:
        label = self.label
        listed = read_listing(label.name, gtin=self.gtin)
        vintage = Vintage(label.vintage) if label.vintage or label.non_vintage else listed.vintage
        return Description(listed.title, vintage, label.size_ml, label.producer, label.category, listed.gtin)

    @cached_property
    def readings(self) -> list[list[Description]]:
        """Returns its descriptions in its own size, and then as a standard bottle. The first of each is the owner's."""
        own = self.description
        sizes = [own]
        if own.size_ml != BOTTLE_ML:
            sizes.append(replace(own, title=own.clean_title, size_ml=BOTTLE_ML, gtin=""))
        return [[described, *_name_producer_singly(described)] for described in sizes]

    @property
    def descriptions(self) -> list[Description]:
        named = (self, *self.completions)
        return [described for bottle in named for of_size in bottle.readings for described in of_size]

    @property
    def keys(self) -> list[int]:
        """Returns the keys of all wines that could become its candidate or its family."""
        return sorted({key for described in self.descriptions for key in described.keys.sought})


class NearWines:
    """The wines that share a key with some bottles, and those with `wine_ids`. Loading them takes at most 6 queries."""

    def __init__(self, bottles: Collection[SoughtBottle], *, wine_ids: Collection[str] = ()) -> None:
        self._known = KnownWines()
        if bottles:
            descriptions = [described for bottle in bottles for described in bottle.descriptions]
            self._known.load_near(descriptions, wine_ids=wine_ids)

    @classmethod
    def of_one(cls, wine: KnownWine) -> NearWines:
        """Returns a catalogue that has only this wine. No queries."""
        near = cls(())
        near._known.index(wine, stored_keys(wine))
        return near

    def list_candidates(self, bottle: SoughtBottle) -> list[Candidate]:
        """Returns those of its own size first, and of each size the most likely first."""
        by_name = [self._list_by_name(named) for named in (*bottle.completions, bottle)]
        return max(by_name, key=_rate_candidates)

    def has_other_name(self, bottle: SoughtBottle, wine_id: str) -> bool:
        """Returns whether none of a wine's names would match the bottle. False for a wine outside the catalogue."""
        wine = self._known.by_id.get(wine_id)
        if wine is None:
            return False
        pairs = product(bottle.descriptions, wine.descriptions)
        return all(compare(ours.name, theirs.name) < Likeness.LIKELY for ours, theirs in pairs)

    def _list_by_name(self, bottle: SoughtBottle) -> list[Candidate]:
        candidates: list[Candidate] = []
        for described, *other_readings in bottle.readings:
            is_own_size = described.size_ml == bottle.label.size_ml
            finding = find_wine(SoughtWine(described), self._list_near(bottle, described))
            if finding.wine:
                return [*candidates, Candidate(finding.wine.id, is_own_size, is_certain=True, by=finding.by)]
            doubts = self._find_doubtful(bottle, described)
            guesses = _list_guesses(described, doubts) or self._guess_by(bottle, other_readings)
            candidates += [Candidate(wine.id, is_own_size, is_remote=not doubts.doubtful) for wine in guesses]
        return candidates

    def find_family(self, bottle: SoughtBottle) -> UUID | None:
        """Returns the ID of the bottle's wine family, or None.

        If the name fits several colours, looks among the wines that have this very name.
        """
        for named in (*bottle.completions, bottle):
            described = named.description
            sought, wines = SoughtWine(described), self._list_near(bottle, described)
            if family := find_family(sought, wines) or find_family(sought, _list_namesakes(described, wines)):
                return family.id
        return None

    def _list_near(self, bottle: SoughtBottle, described: Description) -> list[KnownWine]:
        return [wine for wine in self._known.near(described) if not (wine.is_retired or bottle.has_other_grapes(wine))]

    def _find_doubtful(self, bottle: SoughtBottle, described: Description) -> FoundWine:
        """Returns what to ask about. Unlike a shop, an owner can tell us the colour, or whose “Margaux” it is."""
        wines = [wine for wine in self._list_near(bottle, described) if is_same_bottling(described, wine)]
        finding = choose_wine(SoughtWine(described), wines)
        fitting = [finding.wine] if finding.wine else finding.doubtful
        doubtful = dict.fromkeys([*_list_namesakes(described, wines), *fitting])
        return FoundWine(doubtful=tuple(doubtful), related=finding.related)

    def _guess_by(self, bottle: SoughtBottle, readings: Sequence[Description]) -> Sequence[KnownWine]:
        """Returns the guesses for the first reading of the bottle's name that has any.

        None of these is certain: brackets may also tell two estates apart, as in “Beauséjour (Duffau)”.
        """
        for described in readings:
            if guesses := _list_guesses(described, self._find_doubtful(bottle, described)):
                return guesses
        return ()


def _rate_candidates(candidates: Sequence[Candidate]) -> tuple[bool, ...]:
    return max(((each.is_certain, not each.is_remote, each.is_own_size) for each in candidates), default=())


def _list_namesakes(described: Description, wines: Sequence[KnownWine]) -> list[KnownWine]:
    """Returns the wines with the bottle's very name, unless its colour, origin or producer speaks against them."""
    name_alone = replace(described, producer="", category="").name

    def is_ruled_out(other: WineName) -> bool:
        # What we read into a name may be wrong: a “White Label Pinot Noir” is red.
        return contradict(described.name, other) and not contradict(name_alone, other)

    return [wine for wine in wines if has_title(wine, described) and not is_ruled_out(wine.descriptions[0].name)]


def _name_producer_singly(described: Description) -> Iterator[Description]:
    """Yields the description with each of its producer's names, if there are two.

    CellarTracker gives some producers two names at once, of which shops use one.
    """
    names = [name.strip() for name in _BETWEEN_NAMES.split(described.producer) if _names_somebody(name)]
    if len(names) > 1:
        for name in names[:2]:
            yield replace(described, title=described.title.replace(described.producer, name), producer=name)


def _names_somebody(text: str) -> bool:
    """Returns False for the “Ch.” of “Kirwan (Ch.)”."""
    name = read_wine(text)
    return bool(name.words or name.places)


def _list_guesses(described: Description, finding: FoundWine) -> Sequence[KnownWine]:
    """Returns the doubtful matches, or else the only related wine if its name is just longer or shorter.

    Collectors write a word more or less than shops: “Flaccianello della Pieve”, or “Solaia” without Antinori.
    """
    if finding.doubtful or len(finding.related) != 1:
        return finding.doubtful
    name, other = described.name, finding.related[0].descriptions[0].name
    # A wine that shares only the producer's name is one of its other wines.
    shares_cuvee = bool((name.own_words - name.common) & other.words)
    # So is one that adds a word and lacks another: “Lytton Springs” beside “Syrah Lytton Estate”.
    ours, theirs = _list_words(name), _list_words(other)
    is_shorter_or_longer = ours <= theirs or theirs <= ours
    return finding.related if shares_cuvee and is_shorter_or_longer else ()


def _list_words(name: WineName) -> frozenset[str]:
    return name.words | name.producer | name.grapes
