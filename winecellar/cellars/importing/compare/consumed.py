"""Compares a file's consumed bottles with the diary and the cellar, after its other bottles have been paired. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from datetime import date
from typing import NamedTuple

from winecellar.cellars.bottle_fields import BottleDetails
from winecellar.cellars.bottles.keys import new_key, normalize_key
from winecellar.cellars.importing.compare.pairs import HeldRow, Identify, Whereabouts, index_by_key, name_of, source_of
from winecellar.cellars.importing.parsed_rows import Consumed, ConsumptionDetails, Lot, ParsedFile
from winecellar.cellars.note_fields import join_texts


class DiaryRow(NamedTuple):
    """An entry of the diary. It `is_own` if the user who imports the file made it."""

    id: int
    bottle_id: int
    on: date
    rating: int | None
    note: str
    is_own: bool


@dataclass(slots=True)
class ConsumedChanges:
    """What becomes of a file's consumed bottles.

    `existing` counts the entries that the diary has, and `noted` has their new ratings and notes by the entry's ID.
    `leaving` are bottles that leave a row of the cellar now. `history` are lots without bottles for the other entries.
    """

    existing: int = 0
    noted: dict[int, ConsumptionDetails] = field(default_factory=dict)
    leaving: list[tuple[HeldRow, ConsumptionDetails]] = field(default_factory=list)
    history: list[Lot] = field(default_factory=list)


def compare_consumed(
    parsed: ParsedFile, held: Sequence[HeldRow], all_rows: Sequence[HeldRow], diary: Iterable[DiaryRow]
) -> ConsumedChanges:
    """Sorts the file's consumed bottles into those that the diary has, that leave the cellar now, and older ones.

    Takes those that leave out of `unpaired` of their rows.
    """
    records = _CellarRecords(parsed, held, all_rows, diary)
    changes = ConsumedChanges()
    history = []

    for consumed in parsed.consumed:
        entry = consumed.entry

        # The diary has this wine on this day.
        if stored := records.take_entry(consumed):
            merged = _merge(stored, entry)
            if merged and _has_others_words(stored):  # each member keeps their own words
                history.append(consumed)
                continue
            changes.existing += 1
            if merged:
                changes.noted[stored.id] = merged

        # It is in the diary, where the owner has changed its date.
        elif records.was_imported(consumed):
            changes.existing += 1

        # An earlier file listed the bottle as in the cellar.
        elif row := records.find_numbered(consumed) or records.take_missing(consumed):
            if row.unpaired[Whereabouts.CELLAR] >= entry.quantity:
                row.unpaired[Whereabouts.CELLAR] -= entry.quantity
                changes.leaving.append((row, entry))
            else:
                changes.existing += 1  # opened here, on another day

        # We know nothing of it, as of a bottle that was drunk before the first import.
        else:
            history.append(consumed)

    changes.history = _make_history(history, used_keys=index_by_key(all_rows))
    return changes


class _CellarRecords:
    """Finds consumed bottles in the diary and the cellar. Each entry and each missing bottle can be taken once."""

    def __init__(
        self, parsed: ParsedFile, held: Sequence[HeldRow], all_rows: Sequence[HeldRow], diary: Iterable[DiaryRow]
    ) -> None:
        self._parsed = parsed
        self._identify = source_of if "source_wine" in parsed.fields else name_of
        self._by_key = index_by_key(held)
        self._entries = _index_diary(diary, held, all_rows, self._identify)
        self._missing = _index_missing(held, self._identify) if parsed.has_all else {}

    def take_entry(self, consumed: Consumed) -> DiaryRow | None:
        """Returns an entry of the same wine and day, also under a name that an earlier import may have given it."""
        names = [consumed.details]
        if self._parsed.has_whole_names:
            names += self._parsed.list_other_names(consumed.details)

        for name in names:
            if same_day := self._entries.get((self._identify(name), consumed.entry.on)):
                return same_day.pop(0)
        return None

    def was_imported(self, consumed: Consumed) -> bool:
        return consumed.key in self._by_key

    def find_numbered(self, consumed: Consumed) -> HeldRow | None:
        """Returns the row that has the bottle's barcode."""
        return self._by_key.get(normalize_key(consumed.bottle_key))

    def take_missing(self, consumed: Consumed) -> HeldRow | None:
        """Returns a row of the same wine and size with bottles that the file no longer has in the cellar."""
        bottles = self._missing.get((self._identify(consumed.details), consumed.details.size_ml))
        if not bottles or consumed.is_tasting:
            return None

        row = bottles[-1]
        count = consumed.entry.quantity
        if row.unpaired[Whereabouts.CELLAR] < count:
            return None

        del bottles[-count:]
        return row


def _index_diary(
    diary: Iterable[DiaryRow], held: Sequence[HeldRow], all_rows: Sequence[HeldRow], identify: Identify
) -> dict[tuple[Hashable, date], list[DiaryRow]]:
    """Returns the user's own entries and then the others of the compared rows, by their wine and day."""
    by_id = {row.id: row for row in all_rows}
    compared = set(held)
    entries = defaultdict(list)
    for entry in sorted(diary, key=lambda entry: not entry.is_own):
        row = by_id.get(entry.bottle_id)
        if row and (entry.is_own or row in compared):
            entries[identify(row.listed_as), entry.on].append(entry)
    return entries


def _index_missing(held: Sequence[HeldRow], identify: Identify) -> dict[Hashable, list[HeldRow]]:
    """Returns the user's rows by wine and size, once for each bottle that a file has listed and this one lacks."""
    missing: defaultdict[Hashable, list[HeldRow]] = defaultdict(list)
    for row in held:
        if row.is_own:
            count = row.unpaired[Whereabouts.CELLAR] - row.never_listed
            missing[identify(row.listed_as), row.listed_as.size_ml] += [row] * count
    return missing


def _merge(old: DiaryRow, new: ConsumptionDetails) -> ConsumptionDetails | None:
    """Merges a file's rating and note into a diary entry. Returns None if there is nothing new."""
    rating = old.rating or new.rating
    note = join_texts(old.note, new.note)
    return None if (rating, note) == (old.rating, old.note) else new._replace(rating=rating, note=note)


def _has_others_words(stored: DiaryRow) -> bool:
    return not stored.is_own and bool(stored.rating or stored.note)


def _make_history(consumed: Iterable[Consumed], *, used_keys: Collection[str]) -> list[Lot]:
    """Returns lots without bottles for the entries. Another member's entry of that wine and day has the same key."""
    lots: dict[BottleDetails, Lot] = {}
    for each in consumed:
        lot = lots.setdefault(each.details, Lot(each.details, 0, []))
        lot.keys.append(new_key() if each.key in used_keys else each.key)
        lot.entries.append(each.entry)
    return list(lots.values())
