"""Adds the bottles of a file that the cellar does not have yet, with their diary."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime
from operator import attrgetter
from typing import Any

from django.db import connection

from winecellar.cellars.bottle_fields import STORED_DETAILS
from winecellar.cellars.bottles.keys import make_keys
from winecellar.cellars.importing.parsed_rows import Lot
from winecellar.cellars.importing.plan import Plan
from winecellar.cellars.models import Bottle, Consumption, Import

HISTORY_CHUNK = 1_000
COLUMNS = (
    *("cellar_id", "imported_by_id", "added_by_id", "created_at"),
    *("keys", "quantity", "on_order", "wine_id", "linked_by", "wants_wine"),
    *STORED_DETAILS,
)
_pick_stored = attrgetter(*STORED_DETAILS)
# Many times faster than INSERT.
COPY = f"COPY cellars_bottle ({', '.join(COLUMNS)}) FROM STDIN"


def add_new_bottles(import_: Import, plan: Plan, now: datetime) -> None:
    _copy_bottles(import_, plan, [lot for lot in plan.changes.new if not lot.entries], now)
    _add_history(import_, plan, [lot for lot in plan.changes.new if lot.entries], now)


def _copy_bottles(import_: Import, plan: Plan, lots: Iterable[Lot], now: datetime) -> None:
    with connection.cursor() as cursor, cursor.copy(COPY) as rows:
        for lot in lots:
            rows.write_row(_bottle_row(import_, plan, lot, now))


def _add_history(import_: Import, plan: Plan, lots: Sequence[Lot], now: datetime) -> None:
    """Adds lots with diary entries. The entries need the bottles' IDs, which COPY does not return."""
    bottles = [Bottle(**dict(zip(COLUMNS, _bottle_row(import_, plan, lot, now), strict=True))) for lot in lots]
    Bottle.objects.bulk_create(bottles, batch_size=HISTORY_CHUNK)
    entries = [
        Consumption(cellar_id=bottle.cellar_id, bottle=bottle, created_at=now, **entry._asdict())
        for bottle, lot in zip(bottles, lots, strict=True)
        for entry in lot.entries
    ]
    Consumption.objects.bulk_create(entries, batch_size=HISTORY_CHUNK)


def _bottle_row(import_: Import, plan: Plan, lot: Lot, now: datetime) -> tuple[Any, ...]:
    """Returns a lot's values in the order of COLUMNS."""
    match = plan.find_match(lot.details)
    wine = (match.wine_id, match.by.value) if match else (None, "")
    wants_wine = True
    details = _pick_stored(lot.details)
    keys = lot.keys
    if not (lot.is_exported and keys):
        keys = keys + make_keys(lot.quantity + lot.on_order - len(keys))
    origin = (import_.cellar_id, import_.pk, import_.added_by_id, now)
    return (*origin, keys, lot.quantity, lot.on_order, *wine, wants_wine, *details)
