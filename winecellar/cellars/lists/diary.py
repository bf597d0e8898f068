"""Searches, filters and sorts the diary: its entries, the ratings that rows of bottles have, and finished bottles."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from datetime import date
from typing import Any, NamedTuple

from django.db.models import Q
from django.db.models.functions import Coalesce

from winecellar.cellars.lists.filters import ListFilter
from winecellar.cellars.models import Cellar
from winecellar.cellars.my_wines.search import CellarSearch, FoundRows
from winecellar.cellars.notes.selectors import WineNote, list_bottle_ratings, load_entries


class DiaryKey(NamedTuple):
    """What a line of the diary is sorted by. `id` is that of its facts."""

    id: int
    on: date | None
    points: int | None
    sort_name: str
    vintage: str


class DiaryLine(NamedTuple):
    """A note has no `bottle_id`. Finished bottles that nobody wrote an entry for have no `entry_id`."""

    colour: str
    country: str
    region: str
    vintage_label: str
    entry_id: int | None
    quantity: int | None
    name: str
    producer: str
    bottle_id: int | None
    left: int | None  # bottles in the cellar
    wine_id: str | None
    photo: int | None  # the ID of the bottles, if they have one
    note: WineNote | None = None


COLUMNS = (
    *("colour", "country", "region", "vintage", "entry", "entry__quantity"),
    *(Coalesce(f"bottle__{text}", f"entry__bottle__{text}", f"entry__{text}") for text in ("name", "producer")),
    *(Coalesce(f"bottle__{column}", f"entry__bottle__{column}") for column in ("id", "quantity", "wine", "photo")),
)
ORDERS: dict[str, Callable[[DiaryKey], Any]] = {
    "rating": lambda key: -(key.points or 0),
    "name": lambda key: (key.sort_name, key.vintage),
    "vintage": lambda key: (not key.vintage, key.vintage),
}


class Diary:
    """`rows` are the facts of all its lines. Creating it takes 2 queries."""

    def __init__(self, cellar: Cellar) -> None:
        self._cellar = cellar
        self._bottle_ratings = {note.bottle_id: note for note in list_bottle_ratings(cellar)}
        finished = cellar.bottles.filter(quantity=0, on_order=0, consumptions=None).values_list("pk", flat=True)
        self.rows = cellar.facts.filter(Q(entry__isnull=False) | Q(pk__in=[*self._bottle_ratings, *finished]))

    def find(self, chosen: ListFilter) -> tuple[list[int], FoundRows]:
        """Returns the IDs of the lines that match, in their order, and how we have read the search."""
        authors = list(self._cellar.authors.all()) if chosen.search and self._cellar.author_id else []
        found = CellarSearch(self._cellar, authors=authors).find(chosen.search, among=chosen.filter_aspects(self.rows))
        rows = found.rows.values_list("pk", "entry__on", "entry__rating", "sort_name", "vintage")
        keys = [self._add_bottle_rating(DiaryKey(*row)) for row in rows]
        keys = sorted((key for key in keys if chosen.accepts_rating(key.points)), key=_latest_first)
        if chosen.sort in ORDERS:
            keys.sort(key=ORDERS[chosen.sort])
        return [key.id for key in keys], found

    def list_lines(self, ids: Sequence[int]) -> list[DiaryLine]:
        """Returns these lines, in this order: 2 queries."""
        rows = self._cellar.facts.filter(pk__in=ids).values_list("pk", *COLUMNS)
        lines = {pk: DiaryLine(*columns) for pk, *columns in rows}
        entries = load_entries(self._cellar, [line.entry_id for line in lines.values() if line.entry_id])
        return [
            line._replace(note=entries.get(line.entry_id) if line.entry_id else self._bottle_ratings.get(pk))
            for pk in ids
            if (line := lines.get(pk))
        ]

    def _add_bottle_rating(self, key: DiaryKey) -> DiaryKey:
        rating = self._bottle_ratings.get(key.id)
        return key._replace(on=rating.on, points=rating.points) if rating else key


def _latest_first(key: DiaryKey) -> tuple[int, int, str, int]:
    """Within a day, entries come first, since their IDs are negated. Bottles follow by name."""
    return -(key.on or date.min).toordinal(), min(key.id, 0), key.sort_name, key.id
