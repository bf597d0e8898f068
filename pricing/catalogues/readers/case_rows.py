"""Finds the rows of a price list whose price may be for one bottle or for the case that the row names. Pure.

Some merchants mean the whole case by “Talbot (OWC 6)”, and others only say what the bottle comes in.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.packs import is_pack
from pricing.catalogues.readers.prices import estimate_amount
from pricing.catalogues.readers.row_details import read_details
from pricing.catalogues.readers.rows import PER_BOTTLE, RawRow
from pricing.catalogues.readers.size_cells import split_count
from pricing.names.bottle_sizes import BOTTLE_OR_CASE, may_name_case
from pricing.names.products import is_wine
from pricing.tables.columns import Column, Evidence
from pricing.tables.headers import read_name

# So many cases are few, if the list has this many rows for each. The report then names them, and we do not ask.
MAX_FEW_CASES = 50
ROWS_PER_CASE = 20
SOLD_TOGETHER = ("multipack", "bottle quantity", "sell unit")  # names of packs that the price is for
_COUNT_AND_SIZE = re.compile(r"[0-9]\s*[x×*/]\s*[0-9]", re.IGNORECASE)
# “6 x 75cl” says what is sold. Wholesalers write “12/750ml” or “12 x 0.75” for how the bottles are packed.
_COUNT_TIMES_SIZE = re.compile(r"[0-9]\s*[x×*]\s*[0-9][0-9.,]*\s*[a-z]", re.IGNORECASE)


class CaseRows:
    """Give it each row for which no header, heading or cell says what its price is for.

    `rows` then has those that would be another offer with a price per bottle, up to one more than a few. `place` and
    `cell` say where the first of them names its case. `has_held_rows`: some rows get no offer until we know.
    """

    def __init__(self, *, title: Column, size: Column, pack: Column) -> None:
        self._title, self._size, self._pack = title, size, pack
        self.rows: list[RawRow] = []
        self.place, self.cell = 0, ""
        self.has_held_rows = False

    def add(self, row: RawRow, cells: Sequence[str]) -> None:
        if row.unclear == BOTTLE_OR_CASE:
            self._add_held(row, cells)
            return
        if len(self.rows) > MAX_FEW_CASES:
            return
        column = self._find_doubtful_column(cells)
        if column is None or not _depends_on_unit(row):
            return
        if not self.cell:
            self.place, self.cell = column.place, cells[column.place]
        self.rows.append(row)

    def are_few(self, all_rows: int) -> bool:
        return len(self.rows) <= min(MAX_FEW_CASES, all_rows / ROWS_PER_CASE)

    def list_examples(self, all_rows: int) -> list[RawRow]:
        """Returns the rows that the report shows: all if they are few, or else the first."""
        return self.rows if self.are_few(all_rows) else self.rows[:1]

    def _add_held(self, row: RawRow, cells: Sequence[str]) -> None:
        if self.has_held_rows or not _depends_on_unit(row):
            return
        column = next((each for each in (self._size, self._pack) if split_count(cells[each.place])), self._title)
        self.place, self.cell = column.place, cells[column.place]
        self.has_held_rows = True

    def _find_doubtful_column(self, cells: Sequence[str]) -> Column | None:
        """Returns the column in which the row may name a case, unless its cells say that this case is what is sold."""
        title, size, pack = cells[self._title.place], cells[self._size.place], cells[self._pack.place]
        if _COUNT_TIMES_SIZE.search(size):  # “6 x 75cl”
            return None
        if is_pack(size):
            if _COUNT_AND_SIZE.search(size):  # “12/750ml”
                return self._size
            if self._size.evidence is Evidence.CELLS:  # “Comes in” above “OWC 12”
                return self._size
            return None  # “Size” above “Case of 6”

        if pack not in ("", "1"):
            if self._pack.evidence is Evidence.CHOICE or is_sold_together(self._pack):  # “Multipack” above 6
                return None
            if _COUNT_TIMES_SIZE.search(pack):  # “Unit” above “6 x 75cl”
                return None
            return self._pack  # “Comes in” above “OWC 12”, beside a size

        if not may_name_case(title):
            return None
        if not size and _COUNT_TIMES_SIZE.search(title):  # “Talbot 6 x 75cl”, where the name has the only size
            return None
        return self._title  # “Talbot (OWC 6)”


def is_sold_together(pack: Column) -> bool:
    """Returns whether the name of a column says that the price is for all its bottles."""
    name = read_name(pack.name).whole
    return any(together in name for together in SOLD_TOGETHER)


def is_unit_chosen(price: Column, settings: FileSettings) -> bool:
    """Returns whether a person has said what the price is for."""
    if ColumnKind.PRICE in settings.columns:  # {"price": "Preis"} names the column, but not what its price is for
        return False
    return price.evidence is Evidence.CHOICE


def _depends_on_unit(row: RawRow) -> bool:
    """Returns whether a price per bottle would give the row another offer, or would give it one at last."""
    if not estimate_amount(row.price):
        return False
    as_read = read_details(row)
    if not (as_read.terms.is_case or as_read.unclear):
        return False
    as_bottle = read_details(row._replace(price_per=PER_BOTTLE, pack="", unclear=""))
    return not (as_bottle.terms.is_case or as_bottle.unclear) and is_wine(as_bottle) is not False
