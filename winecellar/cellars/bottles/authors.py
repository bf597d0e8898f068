"""Keeps the ratings and notes in a shared cellar their authors' own."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from winecellar.cellars.models import Author, Bottle, Cellar, Consumption
from winecellar.cellars.note_fields import WINE_FIELDS


def find_other_author(cellar: Cellar, row: Bottle | Consumption) -> Author | None:
    """Returns who wrote an entry, or the rating and note of bottles, unless that is the cellar's user: up to 1 query.

    What an erased account has left behind is nobody's.
    """
    is_blank = isinstance(row, Bottle) and not _says_something(row)
    if is_blank or row.author_id is None or row.author_id == cellar.author_id:
        return None
    return Author.objects.filter(pk=row.author_id).first()


def describe_wine_of(row: Bottle | Consumption) -> dict[str, Any]:
    return {field: getattr(row, field) for field in WINE_FIELDS}


def keep_entries_of_others(cellar: Cellar, bottle: Bottle, entries: Iterable[Consumption]) -> list[int]:
    """Turns the entries on which others wrote into notes without a bottle, and returns their IDs."""
    kept = [entry.pk for entry in entries if _says_something(entry) and find_other_author(cellar, entry)]
    as_note = {"bottle": None, "quantity": 1, "how": Consumption.How.DRUNK, **describe_wine_of(bottle)}
    Consumption.objects.filter(pk__in=kept).update(**as_note)
    return kept


def keep_notes_of_others(cellar: Cellar, bottle: Bottle) -> None:
    """Call it before bottles are deleted. What others wrote on them stays, as notes without a bottle."""
    keep_entries_of_others(cellar, bottle, bottle.consumptions.all())
    if author := find_other_author(cellar, bottle):
        note = {"author": author, "rating": bottle.rating, "note": bottle.note, **describe_wine_of(bottle)}
        if not cellar.entries.filter(**note).exists():  # each part of a split row has the note
            cellar.entries.create(quantity=1, **note)


def _says_something(row: Bottle | Consumption) -> bool:
    return bool(row.rating or row.note)
