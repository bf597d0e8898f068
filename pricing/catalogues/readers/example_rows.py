"""Picks the rows of a sheet that show best whether it was read rightly. Pure.

A wrong column or a wrongly divided price shows first in the cheapest and the dearest bottle.
"""

from __future__ import annotations

from collections.abc import Iterable
from decimal import Decimal
from typing import NamedTuple

from pricing.catalogues.readers.availability import is_unavailable
from pricing.catalogues.readers.prices import estimate_amount
from pricing.catalogues.readers.row_details import count_bottles, read_details
from pricing.catalogues.readers.rows import RawRow, Rows
from pricing.names.products import is_mixed_case, is_wine

FIRST_ROWS = 3
ROWS_AT_ONCE = 5_000
MAX_TRIED = 250  # rows at each end of a batch. Reading a title is slow, and a list may have mostly other goods


class PickedRow(NamedTuple):
    row: RawRow
    is_cheapest: bool
    is_dearest: bool


class ExampleRows:
    """Watches the rows of one sheet. Memory does not grow with their number."""

    def __init__(self) -> None:
        self._first: list[RawRow] = []
        self._batch: list[RawRow] = []
        self._extremes: list[RawRow] = []  # the cheapest and the dearest offer before the batch

    def watch(self, rows: Rows) -> Rows:
        for row in rows:
            if isinstance(row, RawRow):
                self._add(row)
            yield row

    def pick(self, also: Iterable[RawRow]) -> list[PickedRow]:
        """Returns the first rows, the cheapest and the dearest offer, and the rows `also`, in the order of the file."""
        self._find_extremes()
        cheapest, dearest = self._extremes or (None, None)
        by_line = {row.line: row for row in (*also, *self._first, *self._extremes)}
        return [PickedRow(row, row == cheapest, row == dearest) for _, row in sorted(by_line.items())]

    def _add(self, row: RawRow) -> None:
        if len(self._first) < FIRST_ROWS:
            self._first.append(row)
        if estimate_amount(row.price) and not is_unavailable(row.availability):
            self._batch.append(row)
        if len(self._batch) >= ROWS_AT_ONCE:
            self._find_extremes()

    def _find_extremes(self) -> None:
        ranked = sorted(self._batch, key=_estimate_bottle_price)
        offers = list(self._extremes)
        for end in (ranked[:MAX_TRIED], reversed(ranked[-MAX_TRIED:])):
            if offer := next(filter(_may_be_offer, end), None):
                offers.append(offer)
        if offers:
            self._extremes = [min(offers, key=_estimate_bottle_price), max(offers, key=_estimate_bottle_price)]
        self._batch = []


def _estimate_bottle_price(row: RawRow) -> Decimal:
    return estimate_amount(row.price) / count_bottles(row)


def _may_be_offer(row: RawRow) -> bool:
    details = read_details(row)
    if details.unclear or (details.terms.is_case and is_mixed_case(details)):
        return False
    return is_wine(details) is not False
