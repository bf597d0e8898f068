"""Step 3, for the diary of our own export: finds the entries and notes that were edited or added in the file."""

from __future__ import annotations

import hashlib
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from winecellar.cellars.importing import checksums
from winecellar.cellars.importing.compare.differences import Doubt, is_like_a_value
from winecellar.cellars.importing.compare.pairs import HeldRow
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

    @property
    def id(self) -> str:
        """Stays the same as long as the change does."""
        replaced = self.stored and (self.stored.pk, self.stored.edit_version)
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


def compare_entries(cellar: Cellar, held: Iterable[HeldRow], notes: Sequence[FileNote]) -> EntryChanges:
    """Compares the diary with the entries of paired rows, and with exported notes: 1 query, or none without them."""
    lots = [(row, pair.lot) for row in held for pair in row.pairs.values() if pair.lot.entries]
    if not lots and not any(note.checksum for note in notes):
        return EntryChanges(other_notes=list(notes))

    by_bottle = defaultdict(list)
    for entry in cellar.entries.order_by("pk"):
        by_bottle[entry.bottle_id].append(entry)

    changes = EntryChanges()
    for row, lot in lots:
        changes.differences += _compare_lot(row, lot, by_bottle[row.id])
    _compare_notes(changes, notes, by_bottle[None])

    own = [each for each in changes.differences if not each.stored or each.stored.author_id == cellar.author_id]
    changes.of_others = len(changes.differences) - len(own)
    changes.differences = own
    return changes


def _compare_lot(row: HeldRow, lot: Lot, entries: Sequence[Consumption]) -> list[EntryDifference]:
    """Compares a lot's entries. Of rows with one checksum, the original is the unedited one, or else the first."""
    unclaimed = {entry.pk: entry for entry in entries}
    claimed_ids = set()

    edited = []
    for index, written in enumerate(lot.entries):
        checksum = lot.entry_checksums.get(index, "")
        entry_id = checksums.read_entry_id(checksum)
        if entry_id and entry_id not in claimed_ids and checksum == checksums.of_entry(entry_id, written):
            claimed_ids.add(entry_id)
            unclaimed.pop(entry_id, None)
        else:
            edited.append((written, checksum, entry_id))

    differences = []
    for number, (written, checksum, entry_id) in enumerate(edited):
        is_original = entry_id is not None and entry_id not in claimed_ids
        if entry_id and is_original:
            claimed_ids.add(entry_id)
        if entry_id and (stored := unclaimed.pop(entry_id, None)):
            is_unchanged = checksum == checksums.of_entry(entry_id, _describe_entry(stored))
            for difference in _compare_edit(stored, written, checksums.ENTRY_FIELDS, is_unchanged=is_unchanged):
                difference.row = row
                differences.append(difference)
        elif not _take_equal(unclaimed, written):
            # Its entry may have been corrected or put back since.
            doubt = Doubt.BOTH_CHANGED if is_original or not lot.checksum else None
            differences.append(EntryDifference(written._asdict(), doubt, row=row, number=number))
    return differences


def _take_equal(entries: dict[int, Consumption], written: ConsumptionDetails) -> bool:
    """Removes an entry that says the same, as after an earlier import of the file. Returns whether there was one."""
    for entry in entries.values():
        if not _find_new_values(entry, written, checksums.ENTRY_FIELDS):
            del entries[entry.pk]
            return True
    return False


def _compare_notes(changes: EntryChanges, notes: Sequence[FileNote], entries: Iterable[Consumption]) -> None:
    """Compares the notes without bottles that were exported from this diary. A copied row is a new note."""
    by_key: Mapping[str, Consumption] = {make_note_key(entry): entry for entry in entries}
    exported = defaultdict(list)
    for note in notes:
        if note.checksum and note.alias in by_key:
            exported[note.alias].append(note)
        else:
            changes.other_notes.append(note)

    for key, rows in exported.items():
        original, *copies = sorted(rows, key=_is_edited)
        changes.known_notes += 1
        for copy in copies:
            details = copy.details._replace(source_key=make_content_key(copy.details))
            changes.other_notes.append(FileNote(details, alias=""))
        if _is_edited(original):
            stored = by_key[key]
            is_unchanged = original.checksum == checksums.of_note(describe_note(stored))
            changes.differences += _compare_edit(
                stored, original.details, checksums.NOTE_FIELDS, is_unchanged=is_unchanged
            )


def _is_edited(note: FileNote) -> bool:
    return note.checksum != checksums.of_note(note.details)


def _describe_entry(entry: Consumption) -> ConsumptionDetails:
    return ConsumptionDetails._make(getattr(entry, name) for name in ConsumptionDetails._fields)


def _compare_edit(
    stored: Consumption, written: Written, names: Iterable[str], *, is_unchanged: bool
) -> list[EntryDifference]:
    """Returns the differences of an edited row. `is_unchanged` says that the diary still has what was exported."""
    values = _find_new_values(stored, written, names)
    differences = []
    if "note" in values and is_like_a_value(stored.note):
        differences.append(EntryDifference({"note": values.pop("note")}, Doubt.REFORMATTED, stored))
    if values:
        differences.append(EntryDifference(values, None if is_unchanged else Doubt.BOTH_CHANGED, stored))
    return differences


def _find_new_values(stored: Consumption, written: Written, names: Iterable[str]) -> dict[str, Any]:
    """Returns the fields that differ. An empty cell changes nothing, and neither does the spacing of a text."""
    values = {}
    for name in names:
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
