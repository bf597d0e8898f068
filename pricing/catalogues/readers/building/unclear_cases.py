"""Holds back the rows of a price list whose price may be for one bottle or for the case that the row names. Pure.

Some merchants mean the whole case by “Talbot (OWC 6)” or `12/750`, and others only say what the bottle comes in.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

from pricing import labels
from pricing.catalogues.readers.building.listing_details import price_for_case, read_details, read_details_per_bottle
from pricing.catalogues.readers.cells.availability import is_unavailable
from pricing.catalogues.readers.cells.case_wording import CaseWording, classify_pack, classify_size, classify_text
from pricing.catalogues.readers.cells.packs import Bottles, is_pack, names_pack
from pricing.catalogues.readers.cells.prices import estimate_amount
from pricing.catalogues.readers.cells.sizes import split_count
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.rows import RawRow
from pricing.names.bottle_sizes import may_name_case, pick_case_words
from pricing.names.products import is_wine
from pricing.tables import kinds
from pricing.tables.columns import Column, Evidence
from pricing.tables.headers import read_name

# So many cases are few, if the list has this many rows for each. They wait without a question.
MAX_FEW_CASES = 50
ROWS_PER_CASE = 20
SOLD_TOGETHER = ("multipack", "bottle quantity", "sell unit")  # names of packs that the price is for


class CaseRows:
    """Checks the rows of one sheet.

    `waiting` then has the wines that an answer would give an offer, up to one more than a few. `column` and `cell` say
    where the first of them names its case. A format that `is_documented` has its own rule for what a price is for.
    """

    def __init__(self, *, title: Column, size: Column, pack: Column, is_answered: bool, is_documented: bool) -> None:
        self._title, self._size, self._pack = title, size, pack
        self._is_answered, self.is_documented = is_answered, is_documented
        pack_name = read_name(pack.name).whole
        self._is_pack_sold = any(together in pack_name for together in SOLD_TOGETHER)
        self._is_pack_named = kinds.PACK.rank(pack_name) is not None
        self.waiting: list[RawRow] = []
        self.column, self.cell = title, ""

    def check(self, row: RawRow, cells: Sequence[str], *, name: str, heading: str, per: str) -> RawRow:
        """Returns the row, marked as unclear if we would divide a price that may be for one bottle.

        `name` is the row's title as its merchant wrote it, and `heading` the one that names its size. `per` is ""
        unless a cell says something vague about the price, such as “Each”. No answer overrides such a cell.
        """
        if self._is_answered and not per:
            return row
        size, pack = cells[self._size.place], cells[self._pack.place]
        if heading and not size and not may_name_case(name):  # the row overrides its heading
            name = heading
        column = self._find_doubtful_column(name, size, pack)
        if column is None:
            return row

        if not row.unclear and _may_be_case(row):
            row = row._replace(unclear=labels.BOTTLE_OR_WHOLE_CASE)

        if not per and len(self.waiting) <= MAX_FEW_CASES and _waits_for_answer(row):
            if not self.waiting:
                self.column = column
                self.cell = name if column is self._title else cells[column.place]
            self.waiting.append(row)
        return row

    def are_few(self, all_rows: int) -> bool:
        return len(self.waiting) <= min(MAX_FEW_CASES, all_rows / ROWS_PER_CASE)

    def list_examples(self, all_rows: int) -> list[RawRow]:
        """Returns the rows that the report shows: all if they are few, or else the first."""
        return self.waiting if self.are_few(all_rows) else self.waiting[:1]

    def pick_example(self) -> RawRow:
        """Returns a row that waits; if possible, one that has an offer under both answers."""
        for row in self.waiting:
            if not is_unavailable(row.availability) and not read_details(price_for_case(row)).unclear:
                return row
        return self.waiting[0]

    def _find_doubtful_column(self, name: str, size: str, pack: str) -> Column | None:
        """Returns the column in which the row may name a case, unless its cells say that this case is what is sold."""
        in_size = classify_size(size)
        has_pack = pack not in ("", "1")
        if in_size is CaseWording.SOLD and not has_pack:  # “6 x 75cl”
            return None
        if has_pack and self._is_pack_sold:  # “Multipack” above 6
            return None
        if self.is_documented and not (split_count(size) or split_count(pack)):
            return None

        if in_size is CaseWording.PACKED:  # “12/750”
            return self._size
        if has_pack:
            is_sold = classify_pack(pack) is CaseWording.SOLD and not self._is_pack_named  # “Unit” above “6 x 75cl”
            return None if is_sold else self._pack
        if in_size and is_pack(size):
            is_sold = self._size.evidence is not Evidence.CELLS  # “Size” above “Case of 6”, but not “Comes in”
            return None if is_sold else self._size

        if not may_name_case(name):
            return None
        if not size and classify_text(name) is CaseWording.SOLD:  # “Talbot 6 x 75cl”, where the name has the only size
            return None
        return self._title  # “Talbot (OWC 6)”


def is_unit_chosen(price: Column, settings: FileSettings) -> bool:
    """Returns whether a person has said what the price is for."""
    if ColumnKind.PRICE in settings.columns:  # {"price": "Preis"} names the column, but not what its price is for
        return False
    return price.evidence is Evidence.CHOICE


def _may_be_case(row: RawRow) -> bool:
    """Avoids reading the row's whole name, which takes longer than all the rest. `read_details` has the last word."""
    if Bottles(row.size, row.pack).is_case or _words_name_case(pick_case_words(row.title)):
        return True
    return read_details(row).terms.is_case


@lru_cache(maxsize=5_000)
def _words_name_case(words: str) -> bool:
    return names_pack(words)


def _waits_for_answer(row: RawRow) -> bool:
    """Returns whether a row has no offer, and is a wine that a price per bottle would give one."""
    if not estimate_amount(row.price) or not read_details(row).unclear:
        return False
    as_bottle = read_details_per_bottle(row)
    return not (as_bottle.terms.is_case or as_bottle.unclear) and is_wine(as_bottle) is not False
