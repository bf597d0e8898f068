"""Adds more bottles of a list's line to the row that has its others, if their price and place are the same."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from operator import attrgetter
from typing import Any

from pricing.names.listed import MatchedBy
from winecellar.cellars.bottle_fields import BottleDetails
from winecellar.cellars.importing.compare.differences import Difference, DifferenceKind
from winecellar.cellars.importing.compare.pairs import HeldRow
from winecellar.cellars.importing.parsed_rows import Lot
from winecellar.cellars.importing.plan import Plan

_pick_purchase = attrgetter("paid", "paid_currency", "purchased_on", "store", "location", "bin")


def take_restocks(plan: Plan, accepted: Iterable[Difference]) -> list[Difference]:
    """Moves restocks from the plan's new lots to its differences, and returns them."""
    rows = _index_by_line(plan.held, accepted)
    restocks = []
    new = []
    for lot in plan.changes.new:
        row = rows.get(lot.details)
        if row and not _needs_own_row(plan, lot):
            restocks.append(Difference(DifferenceKind.MORE, row, lot.quantity + lot.on_order, on_order=lot.on_order))
        else:
            new.append(lot)
    plan.changes.new = new
    plan.changes.differences += restocks
    return restocks


def _index_by_line(held: Iterable[HeldRow], accepted: Iterable[Difference]) -> dict[BottleDetails, HeldRow]:
    """Returns the rows that are one line of the file, and that will have its price and place, by its details."""
    new_values: defaultdict[HeldRow, dict[str, Any]] = defaultdict(dict)
    for difference in accepted:
        new_values[difference.row] |= difference.values

    rows: dict[BottleDetails, HeldRow] = {}
    for row in held:
        if len(row.pairs) != 1:
            continue
        (pair,) = row.pairs.values()
        details = row.details._replace(**new_values[row]) if row in new_values else row.details
        if not pair.keys and _pick_purchase(details) == _pick_purchase(pair.lot.details):
            rows.setdefault(pair.lot.details, row)
    return rows


def _needs_own_row(plan: Plan, lot: Lot) -> bool:
    """Returns whether a lot has more than a count: numbers, a diary, or a wine that the owner has just chosen."""
    match = plan.find_match(lot.details)
    return bool(lot.keys or lot.entries or (match and match.by is MatchedBy.PERSON))
