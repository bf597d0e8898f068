"""Step 3, for the diary of our own export: finds the entries and notes that differ, or that the diary lacks."""

from __future__ import annotations

import hashlib
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from winecellar.cellars.importing import checksums
from winecellar.cellars.importing.checksums import FileEdit
from winecellar.cellars.importing.compare.differences import Doubt, find_doubt_about_edit, is_like_a_value
from winecellar.cellars.importing.compare.pairs import HeldRow, Pair
from winecellar.cellars.importing.export import describe_note, make_note_key
from winecellar.cellars.importing.parsed_rows import ConsumptionDetails, FileNote, Lot
from winecellar.cellars.models import Cellar, Consumption
from winecellar.cellars.note_fields import NoteDetails, is_same_text, make_content_key

Written = ConsumptionDetails | NoteDetails


@dataclass(slots=True, eq=False)
class EntryDifference:
    """New `values` for a `stored` entry, or those of a new one. `row` has its bottles, whose count stays."""

    values: dict[str, Any]
    doubt: Doubt | None
    stored: Consumption | None = None
    row: HeldRow | None = None
    number: int = 0  # tells equal new entries apart
    edit: FileEdit | None = None

    @property
    def id(self) -> str:
        """Stays the same as long as the change does."""
        stored = self.stored
        replaced = stored and (stored.pk, f"{stored.version}-{stored.quantity}-{stored.how}")
        text = repr((self.row and self.row.id, self.number, replaced, self.values, self.doubt))
        return hashlib.blake2s(text.encode(), digest_size=8).hexdigest()


@dataclass(slots=True)
class EntryChanges:
    """`other_notes` are those that note_changes.py compares. `known_notes` counts the rest.

    `of_others` counts the edits to entries that only another member can change.
    """

    differences: list[EntryDifference] = field(default_factory=list)
    other_notes: list[FileNote] = field(default_factory=list)
    known_notes: int = 0
    of_others: int = 0


def compare_entries(
    cellar: Cellar, held: Iterable[HeldRow], notes: Sequence[FileNote], imported_edits: Collection[FileEdit]
) -> EntryChanges:
    """Compares the diary with the entries of paired rows, and with exported notes: 1 query, or none without them."""
    rows_by_lot = defaultdict(list)
    for row in held:
        for lot_id, pair in row.pairs.items():
            if pair.lot.entries:
                rows_by_lot[lot_id].append(row)
    if not rows_by_lot and not any(note.checksum for note in notes):
        return EntryChanges(other_notes=list(notes))

    by_bottle = defaultdict(list)
    for entry in cellar.entries.order_by("pk"):
        by_bottle[entry.bottle_id].append(entry)

    changes = EntryChanges()
    for lot_id, rows in rows_by_lot.items():
        entries = [entry for row in rows for entry in by_bottle[row.id]]
        changes.differences += _compare_lot(rows[0], rows[0].pairs[lot_id], entries, imported_edits)
    _compare_notes(changes, notes, _index_notes(cellar, by_bottle[None]), imported_edits)

    own = [each for each in changes.differences if not each.stored or each.stored.author_id == cellar.author_id]
    changes.of_others = len(changes.differences) - len(own)
    changes.differences = own
    return changes


def _compare_lot(
    row: HeldRow, pair: Pair, entries: Sequence[Consumption], imported_edits: Collection[FileEdit]
) -> list[EntryDifference]:
    """Compares a lot's entries with those that they were exported from, or else with any that says the same."""
    lot = pair.lot
    unclaimed = {entry.pk: entry for entry in entries}
    exported_ids = _find_originals(lot)

    differences = []
    for index, entry_id in exported_ids.items():
        if stored := unclaimed.pop(entry_id, None):
            written = lot.entries[index]
            edit = FileEdit(lot.entry_checksums[index], checksums.of_entry(entry_id, written))
            in_cellar = checksums.of_entry(entry_id, _describe_entry(stored))
            for difference in _compare_edit(stored, written, edit, in_cellar, imported_edits):
                difference.row = row
                differences.append(difference)

    stored_ids = {entry.pk for entry in entries}
    unedited = {index for index in exported_ids if _is_as_exported(lot, index)}
    edited_first = sorted(range(len(lot.entries)), key=unedited.__contains__)  # as stored previews number them
    for number, index in enumerate(edited_first):
        written = lot.entries[index]
        written = written._replace(quantity=written.quantity or 1, how=written.how or Consumption.How.DRUNK.value)
        if exported_ids.get(index) not in stored_ids and not _take_equal(unclaimed, written):
            # An entry that this row has had may have been corrected or put back since.
            doubt = Doubt.BOTH_CHANGED if pair.keys and (index in exported_ids or not lot.checksum) else None
            differences.append(EntryDifference(written._asdict(), doubt, row=row, number=number))
    return differences


def _find_originals(lot: Lot) -> dict[int, int]:
    """Returns the IDs of exported entries by their index. Of copied rows, that is the unedited one, or the first."""
    by_id: dict[int, int] = {}
    for index in sorted(lot.entry_checksums, key=lambda index: not _is_as_exported(lot, index)):
        if entry_id := checksums.read_entry_id(lot.entry_checksums[index]):
            by_id.setdefault(entry_id, index)
    return {index: entry_id for entry_id, index in by_id.items()}


def _is_as_exported(lot: Lot, index: int) -> bool:
    return checksums.fits(lot.entry_checksums[index], lot.entries[index])


def _take_equal(entries: dict[int, Consumption], written: ConsumptionDetails) -> bool:
    """Removes an entry that says the same, as after an earlier import of the file. Returns whether there was one."""
    for entry in sorted(entries.values(), key=lambda entry: len(entry.note)):  # an empty cell fits any note
        if not _find_new_values(entry, written):
            del entries[entry.pk]
            return True
    return False


def _index_notes(cellar: Cellar, notes: Sequence[Consumption]) -> dict[str, Consumption]:
    """Returns notes by the key that they have in our export, and in the export of the cellar that they came from."""
    imported = {note.source_key: note for note in notes if note.source_key and note.author_id == cellar.author_id}
    return imported | {make_note_key(note): note for note in notes}


def _compare_notes(
    changes: EntryChanges,
    notes: Sequence[FileNote],
    by_key: Mapping[str, Consumption],
    imported_edits: Collection[FileEdit],
) -> None:
    """Compares the exported notes without bottles that this diary has. A copied row is a new note."""
    exported = defaultdict(list)
    for note in notes:
        stored = by_key.get(note.alias) or by_key.get(note.details.source_key)
        if note.checksum and stored:
            exported[stored].append(note)
        else:
            changes.other_notes.append(note)

    for stored, rows in exported.items():
        original, *copies = sorted(rows, key=lambda note: not checksums.fits(note.checksum, note.details))
        changes.known_notes += 1
        for copy in copies:
            details = copy.details._replace(source_key=make_content_key(copy.details))
            changes.other_notes.append(FileNote(details, alias=""))
        edit = FileEdit(original.checksum, checksums.of_note(original.details))
        in_cellar = checksums.of_note(describe_note(stored))
        changes.differences += _compare_edit(stored, original.details, edit, in_cellar, imported_edits)


def _describe_entry(entry: Consumption) -> ConsumptionDetails:
    return ConsumptionDetails._make(getattr(entry, name) for name in ConsumptionDetails._fields)


def _compare_edit(
    stored: Consumption, written: Written, edit: FileEdit, in_cellar: str, imported_edits: Collection[FileEdit]
) -> list[EntryDifference]:
    """Returns the differences of an exported row. `in_cellar` is the checksum of the `stored` entry."""
    doubt = find_doubt_about_edit(edit, in_cellar, imported_edits)
    values = _find_new_values(stored, written)
    differences = []
    if "note" in values and doubt is not Doubt.OLDER and is_like_a_value(stored.note):
        differences.append(EntryDifference({"note": values.pop("note")}, Doubt.REFORMATTED, stored, edit=edit))
    if values:
        differences.append(EntryDifference(values, doubt, stored, edit=edit))
    return differences


def _find_new_values(stored: Consumption, written: Written) -> dict[str, Any]:
    """Returns the fields that differ. An empty cell changes nothing, and neither does the spacing of a text."""
    values = {}
    for name in checksums.NOTE_FIELDS if isinstance(written, NoteDetails) else checksums.ENTRY_FIELDS:
        old, new = getattr(stored, name), getattr(written, name)
        is_given = bool(new) or (name == "liked" and new is not None)
        is_same = is_same_text(old, new) if isinstance(new, str) else old == new
        if is_given and not is_same:
            values[name] = new

    if isinstance(written, NoteDetails) and not values.keys().isdisjoint(("vintage", "non_vintage")):
        values |= {"vintage": written.vintage, "non_vintage": written.non_vintage}
    if "rating" in values:
        values["in_stars"] = written.in_stars
    return values
