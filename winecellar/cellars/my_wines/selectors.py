"""Reads the bottles and notes of a household's wines."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from django.urls import reverse

from pricing.names.bottle_sizes import BOTTLE_ML
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.my_wines.cellar_names import MyWine
from winecellar.cellars.my_wines.own_names import BOTTLE, NOTE, Row
from winecellar.cellars.notes.selectors import NotesByRow, WineNote, find_last_rating, list_last_notes, load_notes


@dataclass(frozen=True, slots=True)
class WineRecord:
    """What a household has of a wine: bottles that are left or on order, finished ones, and notes, the latest first."""

    wine: MyWine
    bottles: list[Bottle]
    finished: list[Bottle]
    notes: list[WineNote]

    @property
    def all_bottles(self) -> list[Bottle]:
        return [*self.bottles, *self.finished]

    @property
    def main_row(self) -> Row | None:
        """Returns where the wine's page opens: at the oldest vintage in stock, or else at the latest note."""
        held = sorted(self.bottles, key=lambda bottle: (not bottle.quantity, bottle.size_ml != BOTTLE_ML))
        rows = [(BOTTLE, bottle.pk) for bottle in held]
        rows += [(BOTTLE, note.bottle_id) if note.bottle_id else (NOTE, note.entry_id or 0) for note in self.notes]
        rows += [(BOTTLE, bottle.pk) for bottle in self.finished]
        return rows[0] if rows else None

    def link(self, **query: str | int | None) -> str:
        """Returns the address of the wine's page, with those parameters that have a value."""
        stated = {name: value for name, value in query.items() if value}
        return reverse("my-wine", args=self.main_row or self.wine.anchor, query=stated)

    @property
    def quantity(self) -> int:
        return sum(bottle.quantity for bottle in self.bottles)

    @property
    def on_order(self) -> int:
        return sum(bottle.on_order for bottle in self.bottles)

    def last_rating_of(self, vintage_label: str) -> WineNote | None:
        return find_last_rating(self.notes, vintage_label)

    @property
    def last_notes(self) -> list[WineNote]:
        return list_last_notes(self.notes)


def load_records(cellar: Cellar, wines: Sequence[MyWine]) -> list[WineRecord]:
    """Returns the record of each wine: 2 queries, or none without wines."""
    if not wines:
        return []
    bottle_ids = [pk for wine in wines for pk in wine.bottle_ids]
    note_ids = [pk for wine in wines for pk in wine.note_ids]
    bottles = list(cellar.bottles.filter(pk__in=bottle_ids).order_by("vintage", "pk"))
    notes = load_notes(cellar, bottle_ids, note_ids)
    return [_make_record(wine, bottles, notes) for wine in wines]


def _make_record(wine: MyWine, all_bottles: Sequence[Bottle], notes: NotesByRow) -> WineRecord:
    bottle_ids = set(wine.bottle_ids)
    bottles = [bottle for bottle in all_bottles if bottle.pk in bottle_ids]
    held = [bottle for bottle in bottles if bottle.quantity or bottle.on_order]
    finished = [bottle for bottle in bottles if not (bottle.quantity or bottle.on_order)]
    return WineRecord(wine, held, finished, notes.list_of(bottle_ids, wine.note_ids))
