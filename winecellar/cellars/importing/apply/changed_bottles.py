"""Writes the accepted differences of an import to the bottles that a cellar had before."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any

from pricing.names.matching import Match
from winecellar.cellars.bottle_fields import AUTHORS_FIELDS, STORED_DETAILS, BottleDetails
from winecellar.cellars.bottles.keys import make_keys, new_key, normalize_key
from winecellar.cellars.importing.compare.differences import Changes, Difference, DifferenceKind
from winecellar.cellars.importing.compare.pairs import HeldRow, Pair, Whereabouts
from winecellar.cellars.importing.parsed_rows import ConsumptionDetails
from winecellar.cellars.models import Bottle, Consumption, Import

FindMatch = Callable[[BottleDetails], Match | None]


@dataclass(slots=True)
class _Part:
    """Bottles of a row after the import. `values` are their changed fields.

    It `is_edited` if these were typed into our export. Like an edit on the site, they then hold against an older list.
    """

    quantity: int
    on_order: int
    keys: list[str]
    values: dict[str, Any] = field(default_factory=dict)
    is_edited: bool = False


def update_bottles(
    changes: Changes,
    held: Sequence[HeldRow],
    accepted: Iterable[Difference],
    find_match: FindMatch,
    now: datetime,
    author_id: int | None,
) -> list[dict[str, Any]]:
    """Changes the rows, and returns what undo.py needs. Leaves out those that were changed meanwhile.

    In a shared cellar, the file's ratings and notes get `author_id`.
    """
    by_row: defaultdict[HeldRow, list[Difference]] = defaultdict(list)
    for difference in accepted:
        by_row[difference.row].append(difference)
    paired = {normalize_key(key) for row in held for pair in row.pairs.values() for key in pair.keys}
    planned = {}
    for row in held:
        keys = _list_keys(row, by_row[row], paired, is_listed=row in changes.listed)
        if by_row[row] or set(map(normalize_key, keys)) != set(map(normalize_key, row.keys)):
            planned[row] = _split_row(row, by_row[row], keys, find_match)
            _sign_notes(planned[row], author_id)
    bottles = Bottle.objects.select_for_update().order_by("pk").in_bulk([row.id for row in planned]) if planned else {}
    replaced = []
    for row, parts in planned.items():
        bottle = bottles.get(row.id)
        if bottle and (bottle.changed_at, bottle.quantity) == (row.changed_at, row.quantity):
            replaced.append(_write_row(bottle, parts, [each.entry for each in by_row[row] if each.entry], now))
    return replaced


def _sign_notes(parts: Iterable[_Part], author_id: int | None) -> None:
    for part in parts:
        if author_id and not part.values.keys().isdisjoint(AUTHORS_FIELDS):
            part.values["author_id"] = author_id


def _list_keys(row: HeldRow, accepted: Sequence[Difference], paired: Collection[str], *, is_listed: bool) -> list[str]:
    """Returns a row's keys after the import: one for each bottle that the file lists, or that its owner keeps."""
    pairs = row.pairs.values()
    if any(pair.lot.is_exported and pair.keys for pair in pairs):
        return row.keys
    restocked = sum(each.count for each in accepted if each.kind is DifferenceKind.MORE)
    in_file = sum(pair.counts.total() for pair in pairs) + restocked
    count = len(row.file_keys) - sum(each.count for each in accepted if each.kind is DifferenceKind.FEWER)
    # Both the file and the cellar now lack them. Numbered bottles are remembered for the diary.
    if is_listed and not row.is_numbered:
        count -= row.unpaired[Whereabouts.GONE] + sum(each.count for each in accepted if each.entry)
    keys = [key for pair in pairs for key in pair.keys]
    keys += [key for key in row.file_keys if normalize_key(key) not in paired]
    keys += make_keys(in_file - len(keys))
    return [*keys[: max(count, in_file)], *row.site_keys]


def _split_row(row: HeldRow, accepted: Sequence[Difference], keys: list[str], find_match: FindMatch) -> list[_Part]:
    """Returns the row after the import, and a new part for each change that affects only some of its bottles."""
    rest = _Part(row.quantity, row.on_order, keys)
    changed: defaultdict[Pair, dict[str, Any]] = defaultdict(dict)
    arrived: defaultdict[Pair | None, int] = defaultdict(int)
    for each in accepted:
        if each.kind is DifferenceKind.CHANGED and each.pair:
            changed[each.pair] |= each.values | (_link(each.pair.lot.details, find_match) if each.is_other_wine else {})
        elif each.kind is DifferenceKind.ARRIVED:
            arrived[each.pair] = each.count
            rest.quantity, rest.on_order = rest.quantity + each.count, rest.on_order - each.count
        else:
            sign = 1 if each.kind in (DifferenceKind.MORE, DifferenceKind.BOUGHT_AGAIN) else -1
            rest.quantity += sign * (each.count - each.on_order)
            rest.on_order += sign * each.on_order
    parts = [rest]
    for pair, values in changed.items():
        if len(row.pairs) == 1 or pair.bottles >= rest.quantity + rest.on_order:
            rest.values, rest.is_edited = values, bool(pair.lot.checksum)
            continue
        on_order = pair.counts[Whereabouts.ORDERED] - arrived[pair]
        moved = pair.keys or [key for key in rest.keys if key not in row.site_keys][: pair.counts.total()]
        parts.append(_Part(pair.bottles - on_order, on_order, moved, values))
        rest.quantity, rest.on_order = rest.quantity - parts[-1].quantity, rest.on_order - on_order
        rest.keys = sorted(set(rest.keys).difference(moved))
    return [part if part.keys else replace(part, keys=[new_key()]) for part in parts]


def _link(details: BottleDetails, find_match: FindMatch) -> dict[str, Any]:
    match = find_match(details)
    wine_id, linked_by = (match.wine_id, match.by.value) if match else (None, "")
    return {"wine_id": wine_id, "linked_by": linked_by, "relative_id": None, "source_wine": details.source_wine}


def _write_row(
    bottle: Bottle, parts: Sequence[_Part], entries: Iterable[ConsumptionDetails], now: datetime
) -> dict[str, Any]:
    rest, *others = parts
    values = _columns(bottle, rest, now)
    before = {name: getattr(bottle, name) for name in values}
    before["changed_at"] = bottle.changed_at and bottle.changed_at.isoformat()  # the encoder would cut it off
    copied = {each.attname: getattr(bottle, each.attname) for each in Bottle._meta.fields if not each.primary_key}
    added = [Bottle.objects.create(**copied | _columns(bottle, part, now)).pk for part in others]
    Bottle.objects.filter(pk=bottle.pk).update(**values)
    diary = [
        Consumption.objects.create(cellar_id=bottle.cellar_id, bottle=bottle, created_at=now, **entry._asdict()).pk
        for entry in entries
    ]
    return {"id": bottle.pk, "before": before, "added": added, "entries": diary}


def _columns(bottle: Bottle, part: _Part, now: datetime) -> dict[str, Any]:
    counts = {"quantity": part.quantity, "on_order": part.on_order, "keys": part.keys}
    columns = {**part.values, **counts, "file_values": _keep_file_values(bottle, part), "changed_at": now}
    if "rating" in part.values:
        columns["rated_at"] = now
    if bottle.wants_wine is False and bottle.wine_id is None:
        columns |= {"wine_id": None, "linked_by": ""}
    return columns


def _keep_file_values(bottle: Bottle, part: _Part) -> dict[str, Any] | None:
    """Returns what a list has said in the fields that the owner has changed since."""
    edited = bottle.file_values if bottle.changed_at else {}
    if edited is None:
        return None
    if part.is_edited:
        return {name: getattr(bottle, name) for name in part.values if name in STORED_DETAILS} | dict(edited)
    return {name: value for name, value in edited.items() if name not in part.values}


def list_changed_rows(import_: Import) -> list[int]:
    """Returns the IDs of the rows that `update_bottles` has changed or split off."""
    return [pk for replaced in import_.replaced for pk in (replaced["id"], *replaced["added"])]
