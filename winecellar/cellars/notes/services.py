"""Adds, changes and deletes notes. Each function is one transaction.

`cellar` is loaded for a user (user_cellars.py), who is the author.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Any

from django.db import transaction
from django.db.models import Q

from winecellar.cellars.bottles.services import CellarRefusedError, rewrite_entry
from winecellar.cellars.models import Cellar, Consumption
from winecellar.cellars.note_fields import NoteDetails
from winecellar.cellars.notes import labels

MAX_ENTRIES = 100_000
CHUNK = 1_000


def add_note(*, cellar: Cellar, details: NoteDetails, now: datetime) -> Consumption | None:
    """Adds a note without a bottle. Returns None if its author has one with its `source_key`.

    Raises CellarRefusedError if the diary is full.
    """
    added = add_notes(cellar=cellar, notes=[details], now=now)
    return added[0] if added else None


def add_notes(*, cellar: Cellar, notes: Iterable[NoteDetails], now: datetime) -> list[Consumption]:
    """Adds the notes that `keep_new_notes` keeps, and returns them. Their texts must fit their columns.

    Raises CellarRefusedError if the diary is full.
    """
    with transaction.atomic():
        Cellar.objects.select_for_update(no_key=True).get(pk=cellar.pk)
        entries = [
            Consumption(cellar=cellar, quantity=1, author_id=cellar.author_id, created_at=now, **note._asdict())
            for note in keep_new_notes(cellar, notes)
        ]
        _check_room(cellar, len(entries))
        return Consumption.objects.bulk_create(entries, batch_size=CHUNK)


def keep_new_notes(cellar: Cellar, notes: Iterable[NoteDetails]) -> list[NoteDetails]:
    """Leaves out the notes whose `source_key` their author has already, or that repeat one: 1 query."""
    own = cellar.entries.filter(author=cellar.author_id).exclude(source_key="")
    known = set(own.order_by().values_list("source_key", flat=True))
    new = []
    for note in notes:
        if note.source_key not in known:
            new.append(note)
        if note.source_key:
            known.add(note.source_key)
    return new


def update_note(*, cellar: Cellar, note_id: int, fields: Mapping[str, Any], seen_version: str | None = None) -> None:
    """Changes fields of a note without a bottle. `seen_version` is its `edit_version` when the edit began.

    Raises Consumption.DoesNotExist, CellarRefusedError if it is another member's, and EditConflictError.
    """
    with transaction.atomic():
        rewrite_entry(cellar, _lock(cellar, note_id), fields, seen_version)


def delete_note(*, cellar: Cellar, note_id: int) -> None:
    """Deletes a note without a bottle. Raises Consumption.DoesNotExist, and CellarRefusedError unless `may_delete`."""
    with transaction.atomic():
        note = _lock(cellar, note_id)
        if not may_delete(cellar, note):
            raise CellarRefusedError(labels.ONLY_AUTHOR_DELETES.format(name=note.author))
        note.delete()


def may_delete(cellar: Cellar, note: Consumption) -> bool:
    """Returns whether a note is the user's own, or that of somebody who has left the household."""
    if note.author_id is None or note.author_id == cellar.author_id:
        return True
    is_in_household = Q(user=cellar.owner_id) | Q(user__in=cellar.memberships.values("user"))
    return not cellar.authors.filter(is_in_household, pk=note.author_id).exists()


def _lock(cellar: Cellar, note_id: int) -> Consumption:
    return cellar.entries.select_for_update().get(pk=note_id, bottle=None)


def _check_room(cellar: Cellar, added: int) -> None:
    count = cellar.entries.count()
    if added and count + added > MAX_ENTRIES:
        raise CellarRefusedError(labels.TOO_MANY_NOTES.format(maximum=MAX_ENTRIES, count=count))
