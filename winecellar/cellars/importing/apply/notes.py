"""Writes the notes of a file, and returns the records from which undo_notes.py takes them back.

A record in `Import.notes` has an entry's `id`, and its `version` after the import. It can also have:

- `before`: the former values of an entry that the diary had. Without them, the import has added the entry.
- `bottle`, for an edit in our own export, or `row`, for a drunk bottle's new rating or note: the ID of its bottles.
- `alone`: a note as it was before it joined the bottle's `entry`. If that note was in the diary, `id` is its former ID.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from datetime import date, datetime
from typing import Any

from winecellar.cellars.bottle_fields import MAX_NOTE_LENGTH
from winecellar.cellars.bottles.services import CellarRefusedError
from winecellar.cellars.importing.entry_changes import EntryDifference
from winecellar.cellars.importing.export import describe_note
from winecellar.cellars.importing.note_changes import EntriesByDay, NoteChanges, join_marks
from winecellar.cellars.importing.parsed_rows import ConsumptionDetails, UnreadableCellarFileError
from winecellar.cellars.models import Cellar, Consumption
from winecellar.cellars.note_fields import NoteDetails, join_texts
from winecellar.cellars.notes.services import CHUNK, add_notes

MARKS = ("liked", "is_flawed")
NOTED_FIELDS = ("rating", "note", "author_id")
JOINED_FIELDS = ("rating", "in_stars", "note", "source_key", *MARKS)
Record = dict[str, Any]


def write_diary(
    cellar: Cellar,
    *,
    noted: Mapping[int, ConsumptionDetails],
    changes: NoteChanges,
    edits: Collection[EntryDifference],
    now: datetime,
) -> list[Record]:
    """Returns the value of `Import.notes`. Call it after writing the bottles. Raises UnreadableCellarFileError."""
    records = _add_to_drunk_bottles(cellar, noted)
    records += _mark_entries(cellar, changes.marked)
    added_ids = _add_entries(cellar, edits, now)
    records += _join_earlier_notes(cellar, [each.stored.pk for each in edits if each.stored], now)
    for entry in _lock_entries(cellar, added_ids):
        records.append({"id": entry.pk, "version": entry.version, "bottle": entry.bottle_id})
    records += _join_new_notes(cellar, changes.joining, now)
    records += _add_new_notes(cellar, changes.new, now)
    records += _write_edits(cellar, edits)
    return _combine(records)


def _add_to_drunk_bottles(cellar: Cellar, noted: Mapping[int, ConsumptionDetails]) -> list[Record]:
    records = []
    entries = _lock_entries(cellar, noted)
    for entry in entries:
        before = _read_values(entry, NOTED_FIELDS)
        entry.rating = noted[entry.pk].rating
        entry.note = noted[entry.pk].note[:MAX_NOTE_LENGTH]
        entry.author_id = cellar.author_id
        records.append({"id": entry.pk, "version": entry.version, "before": before, "row": entry.bottle_id})
    Consumption.objects.bulk_update(entries, NOTED_FIELDS, batch_size=CHUNK)
    return records


def _mark_entries(cellar: Cellar, notes: Mapping[int, NoteDetails]) -> list[Record]:
    records = []
    entries = _lock_entries(cellar, notes)
    for entry in entries:
        records.append({"id": entry.pk, "version": entry.version, "before": _read_values(entry, MARKS)})
        entry.liked, entry.is_flawed = join_marks(entry, notes[entry.pk])
    Consumption.objects.bulk_update(entries, MARKS, batch_size=CHUNK)
    return records


def _join_earlier_notes(cellar: Cellar, edited_ids: Collection[int], now: datetime) -> list[Record]:
    """Moves notes of earlier files into the entries of the bottles that were just imported, unless we edit them."""
    own = cellar.entries.filter(author=cellar.author_id).order_by("pk")
    imported = list(own.filter(created_at=now, bottle__isnull=False).select_related("bottle"))
    if not imported:
        return []
    entries = EntriesByDay(imported)
    joined = {}
    records = []
    for earlier in own.filter(bottle=None).exclude(source_key="").exclude(pk__in=edited_ids).select_for_update():
        note = describe_note(earlier)
        if entry := entries.take_with_room(note):
            _join(entry, note)
            joined[earlier.pk] = entry
            alone = _dump_note(note, earlier.created_at)
            records.append({"id": earlier.pk, "version": entry.version, "entry": entry.pk, "alone": alone})
    own.filter(pk__in=joined).delete()
    Consumption.objects.bulk_update(joined.values(), JOINED_FIELDS, batch_size=CHUNK)
    return records


def _join_new_notes(cellar: Cellar, notes: Mapping[int, NoteDetails], now: datetime) -> list[Record]:
    records = []
    entries = _lock_entries(cellar, notes)
    for entry in entries:
        before = _read_values(entry, JOINED_FIELDS)
        _join(entry, notes[entry.pk])
        alone = _dump_note(notes[entry.pk], now)
        records.append({"id": entry.pk, "version": entry.version, "before": before, "entry": entry.pk, "alone": alone})
    Consumption.objects.bulk_update(entries, JOINED_FIELDS, batch_size=CHUNK)
    return records


def _add_new_notes(cellar: Cellar, notes: Iterable[NoteDetails], now: datetime) -> list[Record]:
    try:
        added = add_notes(cellar=cellar, notes=notes, now=now)
    except CellarRefusedError as error:
        raise UnreadableCellarFileError(str(error)) from error
    return [{"id": entry.pk, "version": entry.version} for entry in added]


def _add_entries(cellar: Cellar, accepted: Iterable[EntryDifference], now: datetime) -> list[int]:
    """Adds the entries of an exported diary that this one lacks, and returns their IDs."""
    entries = [
        Consumption(cellar=cellar, bottle_id=each.row.id, author_id=cellar.author_id, created_at=now, **each.values)
        for each in accepted
        if each.row and not each.stored
    ]
    return [entry.pk for entry in Consumption.objects.bulk_create(entries, batch_size=CHUNK)]


def _write_edits(cellar: Cellar, accepted: Iterable[EntryDifference]) -> list[Record]:
    """Writes the edits of an exported diary."""
    written: dict[int, Record] = {}
    for each in accepted:
        if entry := each.stored:
            record = written.setdefault(entry.pk, {"id": entry.pk, "before": {}, "bottle": entry.bottle_id})
            for name, value in each.values.items():
                former = getattr(entry, name)
                record["before"][name] = former.isoformat() if isinstance(former, date) else former
                setattr(entry, name, value)
            cellar.entries.filter(pk=entry.pk).update(**each.values)
            record["version"] = entry.version
    return list(written.values())


def _combine(records: Iterable[Record]) -> list[Record]:
    """Leaves one record for each entry, with its first values and its last version."""
    by_id: dict[int, Record] = {}
    for record in records:
        first = by_id.get(record["id"], {})
        combined = first | record
        if "before" in first:
            combined["before"] = combined["before"] | first["before"]
        by_id[record["id"]] = combined
    return list(by_id.values())


def _join(entry: Consumption, note: NoteDetails) -> None:
    entry.note, entry.source_key = join_texts(entry.note, note.note), note.source_key
    entry.liked, entry.is_flawed = join_marks(entry, note)
    if not entry.rating:
        entry.rating, entry.in_stars = note.rating, note.in_stars


def _lock_entries(cellar: Cellar, ids: Iterable[int]) -> list[Consumption]:
    return list(cellar.entries.filter(pk__in=ids).select_for_update().order_by("pk"))


def _read_values(entry: Consumption, names: Iterable[str]) -> dict[str, Any]:
    return {name: getattr(entry, name) for name in names}


def _dump_note(note: NoteDetails, created_at: datetime) -> dict[str, Any]:
    """Returns the columns of a note without a bottle, except for its day, which is that of the entry that it joins."""
    columns = note._asdict()
    del columns["on"]
    return columns | {"created_at": created_at.isoformat()}
