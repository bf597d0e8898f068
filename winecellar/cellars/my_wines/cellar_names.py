"""Finds the wines that some of a cellar's names belong to."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property

from django.db.models import Q
from django.urls import reverse

from pricing.models import IN_CATALOGUE, Wine
from pricing.names.display_names import with_producer
from pricing.names.likeness import Likeness, compare
from winecellar.cellars.matching.candidates import BottleLabel, NearWines
from winecellar.cellars.my_wines import own_rows
from winecellar.cellars.my_wines.name_index import NameIndex
from winecellar.cellars.my_wines.own_names import BOTTLE, NOTE, FamilyKey, OwnName, Row, group_names, split_families


@dataclass(frozen=True, eq=False)
class MyWine:
    """A wine that a household owns or drank. `listed` are its vintages and sizes in the catalogue."""

    key: FamilyKey
    names: Sequence[OwnName]
    listed: Sequence[Wine]

    @property
    def bottle_ids(self) -> list[int]:
        return [pk for name in self.names for pk in name.bottle_ids]

    @property
    def note_ids(self) -> list[int]:
        """Returns the notes without a bottle."""
        return [pk for name in self.names for pk in name.note_ids]

    @property
    def anchor(self) -> Row:
        """Returns the row that stands for the wine: its first bottle, or else its first note."""
        return (BOTTLE, min(self.bottle_ids)) if self.bottle_ids else (NOTE, min(self.note_ids))

    @property
    def label(self) -> BottleLabel:
        """Returns what the anchor says about the wine."""
        kind, pk = self.anchor
        return next(name.label for name in self.names if name.has_row(kind, pk))

    @property
    def title(self) -> str:
        return with_producer(self.label.name, self.label.producer)

    @property
    def url(self) -> str:
        return reverse("my-wine", args=self.anchor)


class CellarNames:
    """Finds wines in a cellar. It reads all titles once, and the rows of only those that may be a wanted wine.

    That takes about 4 queries, and 7 more if a note needs the matcher.
    """

    def __init__(self, cellar_id: int) -> None:
        self._cellar_id = cellar_id
        self._names: dict[tuple[tuple[int, ...], tuple[int, ...]], OwnName] = {}  # by their rows
        self._loaded_titles: set[str] = set()
        self._listed: dict[FamilyKey, list[Wine]] = {}  # of the families whose bottles are loaded

    @cached_property
    def index(self) -> NameIndex:
        return NameIndex(own_rows.list_titles(self._cellar_id))

    def find_by_rows(self, rows: Collection[Row]) -> dict[Row, MyWine]:
        """Returns the wines of those bottles, and notes without a bottle, that the cellar has."""
        if not rows:
            return {}
        self._load(titles=own_rows.list_titles_of_rows(self._cellar_id, rows))
        wines = self._find_wines([name for name in self._names.values() if any(name.has_row(*row) for row in rows)])
        return {row: wine for wine in wines for row in rows if any(name.has_row(*row) for name in wine.names)}

    def find_by_titles(self, titles: Sequence[str]) -> list[MyWine]:
        """Returns the wines that have these titles of the index, in their order."""
        self._load(titles=titles)
        return self._find_wines([name for title in titles for name in self._names.values() if name.title == title])

    def find_listed(self, wines: Iterable[Wine]) -> list[MyWine]:
        """Returns the household's wines that these wines of the catalogue are vintages or sizes of."""
        return self._find_wines([_describe_listed(wine) for wine in wines])

    def _find_wines(self, names: Sequence[OwnName]) -> list[MyWine]:
        wine_of: dict[OwnName, MyWine] = {}
        for key, group in group_names(self._gather(names)).items():
            if own := [name for name in group if name.bottle_ids or name.note_ids]:
                wine_of |= dict.fromkeys(group, MyWine(key, own, self._listed.get(key, ())))
        return list(dict.fromkeys(wine_of[name] for name in names if name in wine_of))

    def _gather(self, names: Iterable[OwnName]) -> set[OwnName]:
        """Returns these names and all that may be the same wines, with the families of notes filled in."""
        gathered: set[OwnName] = set()
        seen_families: set[FamilyKey] = set()
        new = set(names)
        while new:
            _match_notes([name for name in new if name.note_ids and not name.family])
            families = {name.family for name in new if name.family} - seen_families
            seen_families |= families
            near_titles = {name: set(self.index.find_by_rarest(name.telling_words)) for name in new}
            self._load(titles=set().union(*near_titles.values()), families=families)
            similar = [other for name in new for other in self._list_similar(name, near_titles[name])]
            gathered |= new
            new = {*similar, *self._list_names_of(families)} - gathered
        return gathered

    def _list_similar(self, name: OwnName, titles: Collection[str]) -> list[OwnName]:
        """Returns the equal names, and those of notes that the matcher may find in this name's family."""
        near = [other for other in self._names.values() if other.title in titles or other.title == name.title]
        return [other for other in near if other.tag == name.tag or _may_join(other, name)]

    def _list_names_of(self, families: Collection[FamilyKey]) -> list[OwnName]:
        """Returns what the catalogue and the cellar call the wines of these families."""
        listed = {(family, wine.name, wine.producer): wine for family in families for wine in self._listed[family]}
        own = [name for name in self._names.values() if name.family in families]
        return [*map(_describe_listed, listed.values()), *own]

    def _load(self, *, titles: Collection[str], families: Collection[FamilyKey] = ()) -> None:
        new_titles, new_families = set(titles) - self._loaded_titles, set(families) - self._listed.keys()
        if new_titles or new_families:
            for name in own_rows.load_names(self._cellar_id, titles=new_titles, families=new_families):
                self._names.setdefault((name.bottle_ids, name.note_ids), name)
            self._loaded_titles |= new_titles
            self._listed |= _load_listed(new_families)


def _may_join(other: OwnName, name: OwnName) -> bool:
    return bool(name.family and other.note_ids) and compare(name.parsed, other.parsed) >= Likeness.LIKELY


def _describe_listed(wine: Wine) -> OwnName:
    non_vintage = not (wine.vintage or wine.vintage_unknown)
    origin = wine.country, wine.region
    label = BottleLabel(wine.name, wine.producer, wine.vintage, non_vintage, wine.size_ml, wine.colour, *origin)
    return OwnName(label, family_key(wine))


def family_key(wine: Wine) -> FamilyKey:
    return wine.family_id or wine.pk


def _load_listed(families: Collection[FamilyKey]) -> dict[FamilyKey, list[Wine]]:
    """Returns the wines of each family, the newest vintage first."""
    family_ids, wine_ids = split_families(families)
    wines = Wine.objects.filter(IN_CATALOGUE, Q(family_id__in=family_ids) | Q(pk__in=wine_ids, family_id=None))
    listed: dict[FamilyKey, list[Wine]] = {family: [] for family in families}
    for wine in sorted(wines, key=lambda wine: (-(wine.vintage or 0), wine.size_ml, wine.pk)):
        listed[family_key(wine)].append(wine)
    return listed


def _match_notes(names: Sequence[OwnName]) -> None:
    """Gives notes the family that a bottle with their label would get."""
    near = NearWines([name.sought for name in names])
    certain = {
        name: candidate.wine_id
        for name in names
        for candidate in near.list_candidates(name.sought)
        if candidate.is_certain
    }
    wines = Wine.objects.in_bulk(certain.values())
    for name in names:
        name.family = family_key(wines[certain[name]]) if name in certain else near.find_family(name.sought)
