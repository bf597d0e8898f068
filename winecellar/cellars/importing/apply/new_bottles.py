"""Adds the bottles of a file that the cellar does not have yet, with their diary."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from datetime import datetime
from operator import attrgetter
from typing import Any

from django.db import connection

from pricing.names.listed import MatchedBy
from winecellar.cellars.bottle_fields import NO_WINE, STORED_DETAILS
from winecellar.cellars.bottles.keys import make_keys
from winecellar.cellars.importing.match import keep_known_ids
from winecellar.cellars.importing.parsed_rows import Lot
from winecellar.cellars.importing.plan import Plan
from winecellar.cellars.models import Bottle, Consumption, Import

HISTORY_CHUNK = 1_000
COLUMNS = (
    *("cellar_id", "imported_by_id", "added_by_id", "created_at"),
    *("keys", "quantity", "on_order", "wine_id", "linked_by", "relative_id", "wants_wine"),
    *STORED_DETAILS,
)
_pick_stored = attrgetter(*STORED_DETAILS)
# Many times faster than INSERT.
COPY = f"COPY cellars_bottle ({', '.join(COLUMNS)}) FROM STDIN"
Row = tuple[Any, ...]  # values in the order of COLUMNS


def add_new_bottles(import_: Import, plan: Plan, now: datetime) -> None:
    lots = plan.changes.new
    known_ids = keep_known_ids({lot.chosen_wine for lot in lots} - {"", NO_WINE})

    def make_row(lot: Lot) -> Row:
        return _bottle_row(import_, lot, _link(plan, lot, known_ids), now)

    _copy_bottles(make_row(lot) for lot in lots if not lot.entries)
    with_entries = [lot for lot in lots if lot.entries]
    _add_history(with_entries, map(make_row, with_entries), now)


def _copy_bottles(rows: Iterable[Row]) -> None:
    with connection.cursor() as cursor, cursor.copy(COPY) as copy:
        for row in rows:
            copy.write_row(row)


def _add_history(lots: Sequence[Lot], rows: Iterable[Row], now: datetime) -> None:
    """Adds lots with diary entries. The entries need the bottles' IDs, which COPY does not return."""
    bottles = [Bottle(**dict(zip(COLUMNS, row, strict=True))) for row in rows]
    Bottle.objects.bulk_create(bottles, batch_size=HISTORY_CHUNK)
    entries = [
        Consumption(cellar_id=bottle.cellar_id, bottle=bottle, created_at=now, **entry._asdict())
        for bottle, lot in zip(bottles, lots, strict=True)
        for entry in lot.entries
    ]
    Consumption.objects.bulk_create(entries, batch_size=HISTORY_CHUNK)


def _link(plan: Plan, lot: Lot, known_ids: Collection[str]) -> Row:
    """Returns `wine_id`, `linked_by`, `relative_id` and `wants_wine`."""
    match = plan.find_match(lot.details)
    if lot.chosen_wine in known_ids:  # matching looks for the bottles in its family, now and when shops list more
        wine = (match.wine_id, MatchedBy.NAME.value) if match else (None, "")
        return (*wine, lot.chosen_wine, True)
    if match:
        return match.wine_id, match.by.value, None, True
    return None, "", None, lot.chosen_wine != NO_WINE


def _bottle_row(import_: Import, lot: Lot, link: Row, now: datetime) -> Row:
    details = _pick_stored(lot.details)
    keys = lot.keys
    if not (lot.is_exported and keys):
        keys = keys + make_keys(lot.quantity + lot.on_order - len(keys))
    origin = (import_.cellar_id, import_.pk, import_.added_by_id, now)
    return (*origin, keys, lot.quantity, lot.on_order, *link, *details)
