"""Copies a member's bottles and notes to the household that they join, and their notes back when they leave.

`shared` and `own` are loaded for that member. No note is copied to a cellar that has it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable
from contextlib import suppress
from datetime import datetime
from functools import partial

from django.db import transaction
from django.db.models import QuerySet

from winecellar.cellars.bottles.authors import says_something
from winecellar.cellars.bottles.services import CellarRefusedError, get_or_create_cellar
from winecellar.cellars.household import labels
from winecellar.cellars.importing.apply.services import apply_import
from winecellar.cellars.importing.export import describe_note, export_without_others
from winecellar.cellars.importing.plan import ImportOptions
from winecellar.cellars.importing.preview.services import preview_file
from winecellar.cellars.models import Cellar, Consumption, Departure, Import
from winecellar.cellars.notes.services import add_notes
from winecellar.cellars.user_cellars import find_own_cellar


def preview_own_cellar(*, shared: Cellar, own: Cellar, now: datetime) -> Import:
    """Previews an import of a member's own cellar into the shared one. Raises UnreadableCellarFileError.

    Its bottles are additional ones, unless another member has added the same wines.
    """
    content = "".join(export_without_others(own)).encode()
    preview = partial(preview_file, cellar=shared, file_name=labels.OWN_BOTTLES_FILE, content=content, now=now)
    compared = preview()
    return compared if needs_answer(compared) else preview(options=ImportOptions(is_additional=True))


def needs_answer(import_: Import) -> bool:
    """Returns whether a copy waits for its owner to say if their bottles are those that the household has."""
    is_copy = import_.file_name == labels.OWN_BOTTLES_FILE and import_.state == Import.State.PREVIEW
    return is_copy and bool(import_.report.get("common_wines")) and not ImportOptions.of(import_).same_as


@transaction.atomic
def bring_own_cellar(*, user_id: int, now: datetime) -> Import:
    """Imports a new member's own cellar. It only adds: bottles that the household has stay as they are.

    Returns a preview if it `needs_answer`.
    Raises UnreadableCellarFileError and CellarRefusedError if there is no room.
    """
    shared, own = get_or_create_cellar(user_id=user_id, now=now), find_own_cellar(user_id)
    preview = preview_own_cellar(shared=shared, own=own, now=now)
    if needs_answer(preview):
        return preview
    import_ = apply_import(cellar=shared, import_id=preview.pk, differences=(), now=now)
    # An import leaves out the entries of bottles that the cellar has already.
    on_bottles = own.entries.filter(author=own.author_id, bottle__isnull=False)
    if departure := Departure.objects.filter(author=shared.author_id).only("left_at").first():
        on_bottles = on_bottles.filter(created_at__gt=departure.left_at)
    added = _copy_notes(on_bottles, shared, now)
    import_.notes += [{"id": note.pk, "version": note.version} for note in added]
    import_.save(update_fields=["notes"])
    return import_


def copy_notes_home(*, shared: Cellar, user_id: int, now: datetime) -> None:
    """Copies a member's notes from the shared cellar to their own, if there is room.

    A full diary does not keep a member from leaving: “Download my data” still has the notes.
    """
    with suppress(CellarRefusedError):
        _copy_notes(shared.entries.filter(author__user=user_id), find_own_cellar(user_id), now)


def _copy_notes(entries: QuerySet[Consumption], cellar: Cellar, now: datetime) -> list[Consumption]:
    """Adds entries as notes without bottles. Their keys keep a copy that was edited from being made again."""
    there = Counter(map(_identify, cellar.entries.filter(author=cellar.author_id).select_related("bottle")))
    notes = []
    for entry in entries.select_related("bottle").order_by("pk"):
        content = _identify(entry)
        if there[content]:
            there[content] -= 1
        elif says_something(entry) or not entry.bottle:
            notes.append(describe_note(entry)._replace(source_key=entry.source_key or f"entry:{entry.pk}"))
    return add_notes(cellar=cellar, notes=notes, now=now) if notes else []


def _identify(entry: Consumption) -> Hashable:
    """Returns the key by which two notes are equal. It ignores white space, which forms and files change."""
    return tuple(entry.full_name.split()), entry.on, entry.rating, tuple(entry.note.split())
