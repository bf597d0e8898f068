"""Compares a parsed file with a cellar: which bottles are new, have arrived, or were consumed since. Pure.

Bottles are recognised by their keys. CellarTracker's tables use different keys for the same bottles, so of each wine
and size only what exceeds the bottles from its other tables is new.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from datetime import date
from typing import NamedTuple

from winecellar.cellars import labels
from winecellar.cellars.files.parsed_rows import (
    BottleDetails,
    ConsumptionDetails,
    Lot,
    ParsedFile,
    TooManyBottlesError,
    normalize_key,
)

CONSUMED_KEY = "consumed:"  # prefix of the keys of bottles that were consumed before they were imported
NOT_FROM_FILES = (CONSUMED_KEY, "wc:")  # prefixes of keys that are not from CellarTracker's lists of bottles
WineSize = tuple[str, int]  # the wine's ID in the file, and the size


@dataclass(slots=True)
class HeldRow:
    """A row of bottles in the cellar."""

    id: int
    keys: list[str]
    quantity: int
    on_order: int
    source_wine: str
    size_ml: int

    @property
    def wine(self) -> WineSize:
        return self.source_wine, self.size_ml


class DiaryRow(NamedTuple):
    """An entry of the diary, with the wine's ID in the file."""

    id: int
    source_wine: str
    on: date
    rating: int | None
    note: str


@dataclass(slots=True)
class Changes:
    """The changes that importing a file makes.

    `new` also has lots of which nothing is left, and `existing` counts bottles that the cellar has, or has had.
    `arrived` counts bottles on order, and `consumed` lists those that have left the cellar since the last import, each
    with the ID of its row. `noted` has new ratings and notes by the ID of the diary's entry.
    """

    new: list[Lot] = field(default_factory=list)
    existing: int = 0
    arrived: dict[int, int] = field(default_factory=dict)
    consumed: list[tuple[int, ConsumptionDetails]] = field(default_factory=list)
    noted: dict[int, ConsumptionDetails] = field(default_factory=dict)


def compare_file(parsed: ParsedFile, held: Sequence[HeldRow], diary: Iterable[DiaryRow]) -> Changes:
    changes = Changes()
    known = {normalize_key(key): row for row in held for key in row.keys}
    others = _count_other_tables(parsed, held)
    for lot in (*parsed.lots, *parsed.orders):
        new, existing = _split_lot(lot, known, others)
        changes.existing += existing
        if new:
            changes.new.append(new)
    old_in_file = _count_bottles(parsed.lots)
    old_in_file.subtract(_count_bottles(changes.new))
    changes.arrived = _find_arrived(held, old_in_file)
    if parsed.consumed:
        missing = _find_missing(held, old_in_file) if parsed.has_all else defaultdict(list)
        _compare_consumed(parsed, changes, known, missing, diary)
    return changes


def _count_bottles(lots: Iterable[Lot]) -> Counter[WineSize]:
    counts: Counter[WineSize] = Counter()
    for lot in lots:
        counts[lot.details.source_wine, lot.details.size_ml] += lot.quantity
    return counts


def _count_other_tables(parsed: ParsedFile, held: Sequence[HeldRow]) -> Counter[WineSize]:
    """Counts the cellar's bottles that came from other tables of CellarTracker."""
    own = (parsed.key_prefix, CONSUMED_KEY)
    counts: Counter[WineSize] = Counter()
    for row in held:
        if row.source_wine:
            counts[row.wine] += sum(not key.startswith(own) for key in row.keys)
    return counts


def _split_lot(lot: Lot, known: dict[str, HeldRow], others: Counter[WineSize]) -> tuple[Lot | None, int]:
    """Returns the part of a lot that the cellar never had, and the number of the other bottles."""
    unknown = [key for key in lot.keys if normalize_key(key) not in known] if known else lot.keys
    total = lot.quantity + lot.on_order
    if len(lot.keys) != total or lot.entries:  # one key for all bottles
        return (lot, 0) if len(unknown) == len(lot.keys) else (None, total)
    wine = (lot.details.source_wine, lot.details.size_ml)
    same = min(others[wine], len(unknown)) if wine[0] else 0
    if same:
        others[wine] -= same
    if len(unknown) == total and not same:
        return lot, 0
    count = len(unknown) - same
    quantity, on_order = (0, count) if lot.on_order else (count, 0)
    return (Lot(lot.details, quantity, unknown[same:], on_order) if count else None), total - count


def _find_arrived(held: Sequence[HeldRow], old_in_file: Counter[WineSize]) -> dict[int, int]:
    """Finds bottles on order that the file has in the cellar: there are more than had arrived before."""
    ordered = [row for row in held if row.on_order and row.source_wine]
    if not ordered:
        return {}
    before: Counter[WineSize] = Counter()
    for row in held:
        before[row.wine] += sum(not key.startswith(NOT_FROM_FILES) for key in row.keys) - row.on_order
    arrived = {}
    for row in ordered:
        count = min(old_in_file[row.wine] - before[row.wine], row.on_order)
        if count > 0:
            arrived[row.id] = count
            before[row.wine] += count
    return arrived


def _find_missing(held: Sequence[HeldRow], old_in_file: Counter[WineSize]) -> defaultdict[WineSize, list[HeldRow]]:
    """Returns, by wine and size, the row of each bottle in the cellar that a complete file no longer has."""
    missing: defaultdict[WineSize, list[HeldRow]] = defaultdict(list)
    for row in held:
        if row.source_wine:
            missing[row.wine] += [row] * row.quantity
    for wine, rows in missing.items():
        del rows[max(len(rows) - old_in_file[wine], 0) :]
    return missing


def _compare_consumed(
    parsed: ParsedFile,
    changes: Changes,
    known: dict[str, HeldRow],
    missing: defaultdict[WineSize, list[HeldRow]],
    diary: Iterable[DiaryRow],
) -> None:
    entries: defaultdict[tuple[str, date], list[DiaryRow]] = defaultdict(list)
    for row in diary:
        entries[row.source_wine, row.on].append(row)
    history: dict[BottleDetails, Lot] = {}
    for each in parsed.consumed:
        details, entry = each.details, each.entry
        if same_day := entries[details.source_wine, entry.on]:
            old = same_day.pop(0)
            changes.existing += 1
            if (merged := _merge(old, entry)) is not None:
                changes.noted[old.id] = merged
            continue
        bottle = known.get(normalize_key(each.bottle_key)) if each.bottle_key else None
        if bottle is None and missing[details.source_wine, details.size_ml] and not each.is_tasting:
            bottle = missing[details.source_wine, details.size_ml].pop()
        if bottle is not None and bottle.quantity >= entry.quantity:
            bottle.quantity -= entry.quantity
            changes.consumed.append((bottle.id, entry))
        elif bottle is not None or normalize_key(each.key) in known:
            changes.existing += 1  # in the diary, with another date
        else:
            lot = history.setdefault(details, Lot(details, 0, []))
            lot.keys.append(each.key)
            lot.entries.append(entry)
    changes.new += history.values()


def _merge(old: DiaryRow, new: ConsumptionDetails) -> ConsumptionDetails | None:
    """Merges a file's rating and note into a diary entry. Returns None if there is nothing new."""
    rating = old.rating or new.rating
    note = old.note if new.note in old.note else f"{old.note}\n{new.note}".strip()
    return None if (rating, note) == (old.rating, old.note) else new._replace(rating=rating, note=note)


def check_room(in_cellar: int, new: Iterable[Lot], *, max_bottles: int) -> None:
    """Raises TooManyBottlesError if the new bottles do not fit into the cellar."""
    added = sum(lot.quantity + lot.on_order for lot in new)
    if in_cellar + added > max_bottles:
        raise TooManyBottlesError(
            labels.FILE_OVERFILLS_CELLAR.format(maximum=max_bottles, count=in_cellar, added=added)
        )
