"""Finds the rows of a price list whose price may be for one bottle or for the case that the row names. Pure.

Some merchants mean the whole case by “Talbot (OWC 6)”, and others only say what the bottle comes in.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from pricing.catalogues.readers.packs import is_pack
from pricing.catalogues.readers.prices import estimate_amount
from pricing.catalogues.readers.row_details import read_details
from pricing.catalogues.readers.rows import PER_BOTTLE, RawRow
from pricing.names.bottle_sizes import may_name_case
from pricing.names.products import is_wine
from pricing.tables.columns import Column, Evidence
from pricing.tables.headers import read_name

# So many cases are few, if the list has this many rows for each. The report then names them, and we do not ask.
MAX_FEW_CASES = 50
ROWS_PER_CASE = 20
SOLD_TOGETHER = ("multipack", "bottle quantity", "sell unit")  # names of packs that the price is for
_COUNT_TIMES_SIZE = re.compile(r"[0-9]\s*[x×*/]\s*[0-9]", re.IGNORECASE)  # “6 x 75cl” is what is sold


class CaseRows:
    """Give it each row for which no header, heading or cell says what its price is for.

    `rows` then has those that would be another offer with a price per bottle, up to one more than a few. `place` and
    `cell` say where the first of them names its case.
    """

    def __init__(self, *, title: Column, size: Column, pack: Column) -> None:
        self._title, self._size, self._pack = title, size, pack
        self.rows: list[RawRow] = []
        self.place, self.cell = 0, ""

    def add(self, row: RawRow, cells: Sequence[str]) -> None:
        if len(self.rows) > MAX_FEW_CASES:
            return
        column = self._find_doubtful_column(cells)
        if column is None or not _depends_on_unit(row):
            return
        if not self.rows:
            self.place, self.cell = column.place, cells[column.place]
        self.rows.append(row)

    def are_few(self, all_rows: int) -> bool:
        return len(self.rows) <= min(MAX_FEW_CASES, all_rows / ROWS_PER_CASE)

    def list_examples(self, all_rows: int) -> list[RawRow]:
        """Returns the rows that the report shows: all if they are few, or else the first."""
        return self.rows if self.are_few(all_rows) else self.rows[:1]

    def _find_doubtful_column(self, cells: Sequence[str]) -> Column | None:
        """Returns the column in which the row may name a case, unless its cells say that this case is what is sold."""
        title, size, pack = cells[self._title.place], cells[self._size.place], cells[self._pack.place]
        if is_pack(size):
            is_size_column = self._size.evidence is not Evidence.CELLS  # unlike “Comes in” above “OWC 12”
            return None if is_size_column or _COUNT_TIMES_SIZE.search(size) else self._size
        if pack not in ("", "1"):
            is_sold = self._pack.evidence is Evidence.CHOICE or is_sold_together(self._pack)
            return None if is_sold or _COUNT_TIMES_SIZE.search(pack) else self._pack
        if may_name_case(title):
            return None if not size and _COUNT_TIMES_SIZE.search(title) else self._title
        return None


def is_sold_together(pack: Column) -> bool:
    """Returns whether the name of a column says that the price is for all its bottles."""
    name = read_name(pack.name).whole
    return any(together in name for together in SOLD_TOGETHER)


def _depends_on_unit(row: RawRow) -> bool:
    """Returns whether a price per bottle would give the row another offer, or would give it one at last."""
    if not estimate_amount(row.price):
        return False
    as_read = read_details(row)
    if not (as_read.terms.is_case or as_read.unclear):
        return False
    as_bottle = read_details(row._replace(price_per=PER_BOTTLE))
    return not (as_bottle.terms.is_case or as_bottle.unclear) and is_wine(as_bottle) is not False
