"""Decides which of the names in a cellar are one wine. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property
from uuid import UUID

from pricing.names.wine_names import WineName
from pricing.search.keywords import read_terms, title_tag
from winecellar.cellars.matching.candidates import BottleLabel, SoughtBottle
from winecellar.cellars.my_wines.name_index import list_words

FamilyKey = UUID | str  # a `family_id`, or the ID of a wine that has none
BOTTLE, NOTE = "bottle", "note"  # the kinds of rows by which an address names a wine
Row = tuple[str, int]  # BOTTLE or NOTE, and the row's ID
COLOURS = {"red", "white", "rose"}  # the others are styles: a white wine may also be called sparkling


@dataclass(eq=False)
class OwnName:
    """What some bottles, or some notes without a bottle, say about their wine. With neither, the catalogue says it."""

    label: BottleLabel
    family: FamilyKey | None = None
    bottle_ids: tuple[int, ...] = ()
    note_ids: tuple[int, ...] = ()

    def has_row(self, kind: str, pk: int) -> bool:
        return pk in {BOTTLE: self.bottle_ids, NOTE: self.note_ids}.get(kind, ())

    @property
    def title(self) -> str:
        return f"{self.label.producer} {self.label.name}"

    @cached_property
    def telling_words(self) -> set[str]:
        """Returns the words that tell this wine from others, which all its names share. Without any, returns all."""
        words, parsed = set(list_words(self.title)), self.parsed
        return words & (parsed.own_words or parsed.words or parsed.producer) or words

    @cached_property
    def tag(self) -> str:
        """Returns what names share that differ only in order, spelling, vintage, size and minor words."""
        return title_tag([*read_terms(self.label.producer), *read_terms(self.label.name)])

    @cached_property
    def sought(self) -> SoughtBottle:
        return SoughtBottle(self.label)

    @property
    def parsed(self) -> WineName:
        return self.sought.description.name

    @property
    def colour(self) -> str:
        return self.label.colour if self.label.colour in COLOURS else ""


def split_families(families: Collection[FamilyKey]) -> tuple[list[UUID], list[str]]:
    """Returns the IDs of families, and those of wines without one."""
    return [key for key in families if isinstance(key, UUID)], [key for key in families if isinstance(key, str)]


def group_names(names: Iterable[OwnName]) -> dict[FamilyKey, list[OwnName]]:
    """Returns the names of each wine: by its family, or else by a text that is no family's key."""
    by_tag = defaultdict(list)
    for name in sorted(names, key=_oldest_first):
        by_tag[name.tag].append(name)
    groups = defaultdict(list)
    for namesakes in by_tag.values():
        for name in namesakes:
            groups[_identify(name, namesakes)].append(name)
    return groups


def _oldest_first(name: OwnName) -> tuple[bool, bool, int]:
    """Bottles come before notes, and those before the catalogue."""
    return not name.bottle_ids, not name.note_ids, min(name.bottle_ids or name.note_ids, default=0)


def _identify(name: OwnName, namesakes: Sequence[OwnName]) -> FamilyKey:
    if name.family and not name.note_ids:
        return name.family
    alike = [other for other in namesakes if not name.colour or other.colour in {name.colour, ""}]
    # Bottles know best, also that there is no family: their owner may have declined it.
    witnesses = [other for other in alike if other.bottle_ids] or alike
    family = next((other.family for other in witnesses if other.family), None)
    colour = next((other.colour for other in alike if other.colour), "")
    return family or f"{name.tag} {colour}"
