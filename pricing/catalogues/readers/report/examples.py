"""Picks the rows of a sheet that show best whether it was read rightly. Pure.

A wrong column or a wrongly divided price shows first in the cheapest and the dearest bottle.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import suppress
from decimal import Decimal
from functools import lru_cache
from typing import NamedTuple

from pricing.catalogues.readers.building.case_examples import CaseExample
from pricing.catalogues.readers.building.listing_details import count_bottles, read_details
from pricing.catalogues.readers.cells.availability import is_unavailable
from pricing.catalogues.readers.cells.prices import InvalidPriceError, read_price
from pricing.catalogues.readers.rows import RawRow, Rows
from pricing.money.amount_text import split_amount
from pricing.money.number_format import NumberColumn, NumberStyle, UnclearNumbersError
from pricing.names.products import is_mixed_case, is_wine

FIRST_ROWS = 3
ROWS_AT_ONCE = 5_000


class PickedRow(NamedTuple):
    row: RawRow
    is_cheapest: bool
    is_dearest: bool
    case_cell: str = ""  # in which it names a case


class ExampleRows:
    """Watches the rows of one sheet. Memory does not grow with their number.

    `decimal_sign` is the merchant's setting, or "".
    """

    def __init__(self, decimal_sign: str) -> None:
        self._decimal_sign = decimal_sign
        self._numbers = NumberColumn()
        self._currencies: set[str] = set()
        self._first: list[RawRow] = []
        self._batch: list[RawRow] = []
        self._extremes: list[RawRow] = []  # the cheapest and the dearest offer before the batch

    def watch(self, rows: Rows) -> Rows:
        for row in rows:
            if isinstance(row, RawRow):
                self._add(row)
            yield row

    def pick(self, also: Iterable[RawRow], cases: Sequence[CaseExample]) -> list[PickedRow]:
        """Returns the first rows, the cheapest and the dearest offer, `also` and the `cases`, in the file's order."""
        self._find_extremes()
        cheapest = dearest = None
        if self._extremes and len(self._currencies) <= 1:  # without rates, we only know the lowest and highest number
            cheapest, dearest = self._extremes
        case_cells = {case.row.line: case.cell for case in cases}
        by_line = {row.line: row for row in (*also, *(case.row for case in cases), *self._first, *self._extremes)}
        rows = [by_line[line] for line in sorted(by_line)]
        return [PickedRow(row, row == cheapest, row == dearest, case_cells.get(row.line, "")) for row in rows]

    def _add(self, row: RawRow) -> None:
        if len(self._first) < FIRST_ROWS:
            self._first.append(row)
        if not is_unavailable(row.availability):
            self._batch.append(row)
        if len(self._batch) >= ROWS_AT_ONCE:
            self._find_extremes()

    def _find_extremes(self) -> None:
        """Ranks the batch with the extremes so far. Reading a title is slow, so it reads only those at both ends."""
        self._numbers.feed(row.price for row in self._batch)
        style = self._find_style()
        priced = [row for row in (*self._extremes, *self._batch) if _read_amount(row.price, style)]
        self._currencies.update(filter(None, (row.currency or _read_signs(row.price) for row in priced)))
        self._batch = []

        clear = [row for row in priced if not row.unclear]
        ranked = sorted(clear, key=lambda row: _read_amount(row.price, style) / count_bottles(row))
        for is_shown in (_is_surely_offer, _may_be_offer):
            if cheapest := next(filter(is_shown, ranked), None):
                self._extremes = [cheapest, next(filter(is_shown, reversed(ranked)))]
                return

    def _find_style(self) -> NumberStyle:
        if not self._decimal_sign:
            with suppress(UnclearNumbersError):
                return self._numbers.style()
        return NumberStyle.of_setting(self._decimal_sign or ".")


@lru_cache(maxsize=4 * ROWS_AT_ONCE)
def _read_amount(text: str, style: NumberStyle) -> Decimal:
    """Returns the amount in any currency with cents, or 0."""
    with suppress(InvalidPriceError):
        return read_price(text, style, currency="EUR") or Decimal(0)
    return Decimal(0)


@lru_cache(maxsize=4 * ROWS_AT_ONCE)
def _read_signs(text: str) -> str:
    amount = split_amount(text)
    return "".join(amount.signs) if amount else ""


def _is_surely_offer(row: RawRow) -> bool:
    """Returns False for a row without a sign of wine, since the import may set it aside."""
    return bool(is_wine(read_details(row))) and _may_be_offer(row)


def _may_be_offer(row: RawRow) -> bool:
    details = read_details(row)
    if details.unclear or (details.terms.is_case and is_mixed_case(details)):
        return False
    return is_wine(details) is not False
