"""Keeps the ratings and notes in a shared cellar their authors' own."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from django.utils import timezone

from winecellar.cellars.bottles.labels import FORMER_MEMBER
from winecellar.cellars.models import Bottle, Cellar, Consumption
from winecellar.cellars.note_fields import WINE_FIELDS


def name_author(cellar: Cellar, name: str | None) -> str:
    """Returns the name beside a note, or "" if the cellar was never shared. An erased account leaves no `name`."""
    return name or (FORMER_MEMBER if cellar.author_id else "")


def find_other_author(cellar: Cellar, row: Bottle | Consumption) -> str:
    """Returns who wrote an entry, or the rating and remark of bottles; "" for the cellar's user. Up to 1 query."""
    is_blank = isinstance(row, Bottle) and not says_something(row)
    if is_blank or row.author_id == cellar.author_id:
        return ""
    names = dict(cellar.authors.values_list("pk", "name"))
    return name_author(cellar, names.get(row.author_id) if row.author_id else None)


def describe_wine_of(row: Bottle | Consumption) -> dict[str, Any]:
    return {field: getattr(row, field) for field in WINE_FIELDS}


def keep_entries_of_others(cellar: Cellar, bottle: Bottle, entries: Iterable[Consumption]) -> None:
    """Turns the entries on which others wrote into notes without a bottle."""
    kept = [entry.pk for entry in entries if says_something(entry) and find_other_author(cellar, entry)]
    keep_as_notes(bottle, kept)


def keep_as_notes(bottle: Bottle, entry_ids: Iterable[int]) -> None:
    """Turns entries of these bottles into notes without a bottle."""
    as_note = {"bottle": None, "quantity": 1, "how": Consumption.How.DRUNK, **describe_wine_of(bottle)}
    Consumption.objects.filter(pk__in=entry_ids).update(**as_note)


def keep_notes_of_others(cellar: Cellar, bottle: Bottle) -> None:
    """Keeps what other members wrote on these bottles, as notes without a bottle.

    Call it before the bottles are deleted.
    """
    keep_entries_of_others(cellar, bottle, bottle.consumptions.all())
    if find_other_author(cellar, bottle):
        note = {"author_id": bottle.author_id, "rating": bottle.rating, "note": bottle.note, **describe_wine_of(bottle)}
        if not cellar.entries.filter(**note).exists():  # each part of a split row has the note
            on = timezone.localdate(bottle.rated_at) if bottle.rated_at else None
            cellar.entries.create(quantity=1, on=on, **note)


def says_something(row: Bottle | Consumption) -> bool:
    verdict = row.verdict if isinstance(row, Consumption) else row.rating
    return bool(verdict or row.note)
