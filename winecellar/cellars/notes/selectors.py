"""Reads notes in their order of time, and says which is a person's last rating.

Rows of bottles can have a rating and a remark too, mostly from files. They are read as notes, but stay with their
bottles, where the next import of the file looks for them.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from datetime import date
from typing import Any, NamedTuple

from django.utils import timezone

from jobs.lib.database import fetch_tuples
from winecellar.cellars.bottle_names import vintage_label
from winecellar.cellars.bottles.authors import name_author
from winecellar.cellars.models import Cellar, Consumption
from winecellar.cellars.note_fields import format_rating, format_verdict

NOTES = """
    SELECT e.author_id, e.bottle_id, e.id AS entry_id, coalesce(b.producer || b.name, e.producer || e.name) AS name,
           coalesce(b.vintage, e.vintage) AS vintage, coalesce(b.non_vintage, e.non_vintage) AS non_vintage,
           e."on" AS day, NULL::date AS purchased_on, e.created_at AS written_at,
           e.rating, e.in_stars, e.liked, e.is_flawed, e.note AS text, e.how
    FROM cellars_consumption e LEFT JOIN cellars_bottle b ON b.id = e.bottle_id
    WHERE e.cellar_id = %(cellar)s
    UNION ALL
    SELECT author_id, id, NULL, producer || name, vintage, non_vintage,
           (rated_at AT TIME ZONE %(zone)s)::date, purchased_on, rated_at,
           rating, false, NULL, false, note, 'drunk'
    FROM cellars_bottle
    WHERE cellar_id = %(cellar)s AND (rating IS NOT NULL OR note <> '')
"""
# A rating of bottles without a time is sorted as if it was given when they were bought.
LATEST_FIRST = """coalesce(day, CASE WHEN rating IS NOT NULL THEN purchased_on END) DESC NULLS LAST,
    written_at DESC NULLS LAST, entry_id DESC NULLS LAST, bottle_id DESC"""
READ_NOTES = f"""
SELECT author.name, author_id, bottle_id, entry_id, note.name, vintage, non_vintage, day,
       rating, in_stars, liked, is_flawed, text, how
FROM ({NOTES}) note LEFT JOIN cellars_author author ON author.id = author_id
WHERE {{condition}}
ORDER BY {LATEST_FIRST}
"""  # noqa: S608  (constants)
READ_OWN_RATINGS = f"""
SELECT coalesce(bottle_id, -entry_id), rating, in_stars,
       coalesce(vintage::text, CASE WHEN non_vintage THEN 'NV' ELSE '' END),
       CASE WHEN entry_id IS NULL THEN (name, vintage, rating, text, day IS NULL)::text END
FROM ({NOTES}) note
WHERE rating > 0 AND author_id IS NOT DISTINCT FROM %(author)s AND ({{condition}})
ORDER BY {LATEST_FIRST}
"""  # noqa: S608
OF_ROWS = "bottle_id = ANY (%(bottles)s::bigint[]) OR entry_id = ANY (%(notes)s::bigint[])"
RATED_BOTTLES = "rating IS NOT NULL AND entry_id IS NULL"


class WineNote(NamedTuple):
    """An entry of the diary, or the rating and remark of a row of bottles. Only a shared cellar has authors.

    A row of bottles has no `entry_id`, and its rating may be older than `on`.
    """

    rank: int  # 0 for the latest of the notes that were read together
    author: str
    is_mine: bool
    bottle_id: int | None
    entry_id: int | None
    wine_name: str
    vintage: int | None
    non_vintage: bool
    on: date | None
    points: int | None
    in_stars: bool
    liked: bool | None
    is_flawed: bool
    text: str
    how: str

    @property
    def vintage_label(self) -> str:
        return vintage_label(self.vintage, non_vintage=self.non_vintage)

    @property
    def rating(self) -> str:
        return format_rating(self.points, in_stars=self.in_stars)

    @property
    def verdict(self) -> str:
        return format_verdict(self.points, in_stars=self.in_stars, liked=self.liked, is_flawed=self.is_flawed)

    @property
    def how_label(self) -> str:
        """Returns what happened to the bottles, unless they were drunk."""
        return "" if self.how == Consumption.How.DRUNK else Consumption.How(self.how).label

    @property
    def says_something(self) -> bool:
        return bool(self.text or self.verdict)


class OwnRating(NamedTuple):
    """A rating by the reader. `fact_id` is the ID of its bottles, or the negated ID of a note without any."""

    fact_id: int
    points: int
    in_stars: bool
    vintage_label: str
    content: str | None  # only of a row of bottles. It is equal in the rows that repeat it: see `_drop_repeats`


class NotesByRow:
    """Holds the notes of many wines, and hands out those of one."""

    def __init__(self, notes: Iterable[WineNote]) -> None:
        self._of_bottles: defaultdict[int, list[WineNote]] = defaultdict(list)
        self._without_bottles: dict[int | None, WineNote] = {}
        for note in notes:
            if note.bottle_id:
                self._of_bottles[note.bottle_id].append(note)
            else:
                self._without_bottles[note.entry_id] = note

    def list_of(self, bottle_ids: Iterable[int], note_ids: Iterable[int]) -> list[WineNote]:
        """Returns the notes on these bottles, and these notes without a bottle, the latest first."""
        notes = [note for pk in bottle_ids for note in self._of_bottles.get(pk, ())]
        notes += [self._without_bottles[pk] for pk in note_ids if pk in self._without_bottles]
        return _drop_repeats(notes)


def find_entry(cellar: Cellar, entry_id: int) -> Consumption:
    """Raises Consumption.DoesNotExist, also for other users' entries. 1 query."""
    return cellar.entries.select_related("bottle", "author").get(pk=entry_id)


def load_notes(cellar: Cellar, bottle_ids: Collection[int], note_ids: Collection[int]) -> NotesByRow:
    """Loads the notes on these bottles, and these notes without a bottle: 1 query."""
    return NotesByRow(_read_notes(cellar, OF_ROWS, bottles=list(bottle_ids), notes=list(note_ids)))


def load_entries(cellar: Cellar, entry_ids: Collection[int]) -> dict[int | None, WineNote]:
    """Returns these entries of the diary by ID: 1 query."""
    return {note.entry_id: note for note in _read_notes(cellar, OF_ROWS, bottles=[], notes=list(entry_ids))}


def list_bottle_ratings(cellar: Cellar) -> list[WineNote]:
    """Returns the ratings that rows of bottles have, the latest first: 1 query."""
    return _drop_repeats(_read_notes(cellar, RATED_BOTTLES))


def list_own_ratings(cellar: Cellar, fact_ids: Collection[int] | None) -> list[OwnRating]:
    """Returns the reader's ratings of these rows, or of all, the oldest first: 1 query."""
    values = {
        "cellar": cellar.pk,
        "author": cellar.author_id,
        "zone": timezone.get_current_timezone_name(),
        "bottles": [pk for pk in fact_ids or () if pk > 0],
        "notes": [-pk for pk in fact_ids or () if pk < 0],
    }
    rows = fetch_tuples(READ_OWN_RATINGS.format(condition="true" if fact_ids is None else OF_ROWS), values)
    return list(map(OwnRating._make, reversed(rows)))


def find_last_rating(notes: Sequence[WineNote], vintage_label: str | None = None) -> WineNote | None:
    """Returns the reader's latest note with a rating: on this vintage, or else on any."""
    rated = [note for note in notes if note.is_mine and note.points]
    of_vintage = [note for note in rated if note.vintage_label == vintage_label]
    return next(iter(of_vintage or rated), None)


def list_last_notes(notes: Sequence[WineNote]) -> list[WineNote]:
    """Returns each person's last rating, or else like, and a later remark. The reader's come first."""
    by_author = defaultdict(list)
    for note in sorted(notes, key=lambda note: not note.is_mine):
        if note.says_something:
            by_author[note.author].append(note)
    last_notes = []
    for written in by_author.values():
        latest = written[0]
        with_like = next((note for note in written if note.liked is not None), latest)
        rated = next((note for note in written if note.points), with_like)
        last_notes += [rated] if rated is latest else [rated, latest]
    return last_notes


def _read_notes(cellar: Cellar, condition: str, **values: Any) -> list[WineNote]:
    values |= {"cellar": cellar.pk, "zone": timezone.get_current_timezone_name()}
    rows = fetch_tuples(READ_NOTES.format(condition=condition), values)
    return [
        WineNote(rank, name_author(cellar, author), author_id == cellar.author_id, *details)
        for rank, (author, author_id, *details) in enumerate(rows)
    ]


def _drop_repeats(notes: Iterable[WineNote]) -> list[WineNote]:
    """Sorts notes. Files, and rows that were split, repeat a rating in several rows: only the earliest stays."""
    earliest = {}
    for note in sorted(notes):
        content = (note.author, note.wine_name, note.vintage, note.points, note.text, note.on is None)
        earliest[note.entry_id or content] = note
    return sorted(earliest.values())
