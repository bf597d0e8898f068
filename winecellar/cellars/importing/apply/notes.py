"""Writes the notes of a file, and takes them back when its import is undone."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from datetime import date, datetime
from typing import Any

from winecellar.cellars.bottles.services import CellarRefusedError
from winecellar.cellars.importing.entry_changes import EntryDifference
from winecellar.cellars.importing.export import describe_note
from winecellar.cellars.importing.note_changes import EntriesByDay, NoteChanges, join_marks
from winecellar.cellars.importing.parsed_rows import UnreadableCellarFileError
from winecellar.cellars.models import Bottle, Cellar, Consumption, Import
from winecellar.cellars.note_fields import NoteDetails, join_texts
from winecellar.cellars.notes.services import CHUNK, add_notes

MARKS = ("liked", "is_flawed")
JOINED_FIELDS = ("rating", "in_stars", "note", "source_key", *MARKS)


def write_notes(cellar: Cellar, changes: NoteChanges, now: datetime) -> list[dict[str, Any]]:
    """Returns the value of `Import.notes`. Call it after writing the bottles. Raises UnreadableCellarFileError."""
    _mark_entries(cellar, changes.marked)
    _join_earlier_notes(cellar, now)
    written = []
    joined = list(cellar.entries.filter(pk__in=changes.joining).select_for_update().order_by("pk"))
    for entry in joined:
        before = {name: getattr(entry, name) for name in JOINED_FIELDS}
        _join(entry, changes.joining[entry.pk])
        written.append({"id": entry.pk, "version": entry.version, "before": before})
    Consumption.objects.bulk_update(joined, JOINED_FIELDS, batch_size=CHUNK)
    try:
        added = add_notes(cellar=cellar, notes=changes.new, now=now)
    except CellarRefusedError as error:
        raise UnreadableCellarFileError(str(error)) from error
    return written + [{"id": entry.pk, "version": entry.version} for entry in added]


def write_entries(cellar: Cellar, accepted: Iterable[EntryDifference], now: datetime) -> list[dict[str, Any]]:
    """Writes the edits of an exported diary, and returns more for `Import.notes`."""
    written: dict[int, dict[str, Any]] = {}
    for each in accepted:
        bottle_id = each.row.id if each.row else None
        if entry := each.stored:
            before = written.setdefault(entry.pk, {"before": {}})["before"]
            for name, value in each.values.items():
                former = getattr(entry, name)
                before[name] = former.isoformat() if isinstance(former, date) else former
                setattr(entry, name, value)
            cellar.entries.filter(pk=entry.pk).update(**each.values)
        else:
            entry = cellar.entries.create(
                bottle_id=bottle_id, author_id=cellar.author_id, created_at=now, **each.values
            )
        written.setdefault(entry.pk, {}).update(id=entry.pk, version=entry.version, bottle=bottle_id)
    return list(written.values())


def _mark_entries(cellar: Cellar, notes: Mapping[int, NoteDetails]) -> None:
    entries = list(cellar.entries.filter(pk__in=notes).select_for_update().order_by("pk"))
    for entry in entries:
        entry.liked, entry.is_flawed = join_marks(entry, notes[entry.pk])
    Consumption.objects.bulk_update(entries, MARKS, batch_size=CHUNK)


def _join_earlier_notes(cellar: Cellar, now: datetime) -> None:
    """Moves notes of earlier files into the entries of the bottles that were just imported."""
    own = cellar.entries.filter(author=cellar.author_id).order_by("pk")
    imported = list(own.filter(created_at=now, bottle__isnull=False).select_related("bottle"))
    if not imported:
        return
    entries, joined = EntriesByDay(imported), {}
    for earlier in own.filter(bottle=None).exclude(source_key="").select_for_update():
        note = describe_note(earlier)
        if entry := entries.take_with_room(note):
            _join(entry, note)
            joined[earlier.pk] = entry
    own.filter(pk__in=joined).delete()
    Consumption.objects.bulk_update(joined.values(), JOINED_FIELDS, batch_size=CHUNK)


def _join(entry: Consumption, note: NoteDetails) -> None:
    entry.note, entry.source_key = join_texts(entry.note, note.note), note.source_key
    entry.liked, entry.is_flawed = join_marks(entry, note)
    if not entry.rating:
        entry.rating, entry.in_stars = note.rating, note.in_stars


def undo_notes(import_: Import) -> int:
    """Undoes `write_notes` and `write_entries`, except for entries that were changed since. Returns their number.

    Call it before the bottles are restored. The edit of an entry stays if its bottles keep their count.
    """
    written = {each["id"]: each for each in import_.notes}
    entries = Consumption.objects.filter(cellar=import_.cellar_id, pk__in=written).select_for_update().order_by("pk")
    changed_since = Bottle.objects.filter(cellar=import_.cellar_id, changed_at__gt=import_.applied_at)
    kept_bottles = set(changed_since.values_list("pk", flat=True))
    unchanged = [
        entry
        for entry in entries
        if entry.version == written[entry.pk]["version"] and written[entry.pk].get("bottle") not in kept_bottles
    ]
    restored = [entry for entry in unchanged if "before" in written[entry.pk]]
    fields = set()
    for entry in restored:
        for name, value in written[entry.pk]["before"].items():
            setattr(entry, name, value)
            fields.add(name)
    if restored:
        Consumption.objects.bulk_update(restored, sorted(fields), batch_size=CHUNK)
    Consumption.objects.filter(pk__in=[entry.pk for entry in unchanged if "before" not in written[entry.pk]]).delete()
    return len(entries) - len(unchanged)


@contextmanager
def keeping_notes(cellar: Cellar) -> Iterator[None]:
    """Keeps imported notes whose diary entries are deleted within the block, as notes without a bottle."""
    with_notes = cellar.entries.filter(bottle__isnull=False).exclude(source_key="")
    before = list(with_notes.select_related("bottle").select_for_update(of=("self",)).order_by("pk"))
    yield
    remaining = set(with_notes.values_list("pk", flat=True))
    notes = [
        Consumption(
            pk=entry.pk,
            cellar=cellar,
            quantity=1,
            author_id=entry.author_id,
            created_at=entry.created_at,
            **describe_note(entry)._asdict(),
        )
        for entry in before
        if entry.pk not in remaining
    ]
    Consumption.objects.bulk_create(notes, batch_size=CHUNK)
