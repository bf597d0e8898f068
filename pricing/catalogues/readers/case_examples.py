"""Picks a row for each way in which a price list names a case. Pure.

Calling its price that of a bottle, or that of the case, changes the offers of all these rows. So a person has to see
each kind, whichever choice is being tried.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from pricing.catalogues.readers.availability import is_unavailable
from pricing.catalogues.readers.packs import read_count, try_read_packing
from pricing.catalogues.readers.prices import estimate_amount
from pricing.catalogues.readers.row_details import read_details, title_names_case
from pricing.catalogues.readers.rows import PER_BOTTLE, RawRow
from pricing.catalogues.readers.size_cells import split_count
from pricing.names.bottle_sizes import may_name_case
from pricing.names.products import is_mixed_case, is_wine

_COUNT_TIMES = re.compile(r"[0-9]\s*[x×*/]", re.IGNORECASE)


class CaseExample(NamedTuple):
    """A row, and its cell that names the case. That is "" for its title, which every example shows."""

    row: RawRow
    cell: str


class CaseExamples:
    """Give it each row in turn. The places are those of the cells for the size and for the bottles in a case."""

    def __init__(self, *, size_place: int, pack_place: int) -> None:
        self._size_place, self._pack_place = size_place, pack_place
        self._by_kind: dict[tuple[str, str, str], CaseExample] = {}

    def add(self, row: RawRow, cells: Sequence[str]) -> None:
        size, pack = cells[self._size_place], cells[self._pack_place]
        in_size, in_pack = _classify_size(size), _classify_pack(pack)
        if in_size or in_pack:
            self._keep_first((in_size, in_pack, ""), CaseExample(row, size if in_size else pack))
        elif may_name_case(row.title):
            self._keep_first(("", "", _classify_case(row.title)), CaseExample(row, ""))

    def list_all(self) -> list[CaseExample]:
        return list(self._by_kind.values())

    def _keep_first(self, kind: tuple[str, str, str], example: CaseExample) -> None:
        if kind in self._by_kind or not (example.cell or title_names_case(example.row.title)):
            return
        if _may_be_bottle_on_sale(example.row):
            self._by_kind[kind] = example


@lru_cache(maxsize=500)
def _classify_size(cell: str) -> str:
    """Returns how a cell names a case, or "" if it names none."""
    if not cell or read_count(cell) is not None:
        return ""
    if packing := try_read_packing(cell):
        is_case = packing.pack > 1
    elif pair := split_count(cell):
        is_case = pair.pack != "1"
    else:
        is_case = may_name_case(cell)
    return _classify_case(cell) if is_case else ""


@lru_cache(maxsize=500)
def _classify_pack(cell: str) -> str:
    return "count" if (read_count(cell) or 0) > 1 else _classify_size(cell)


def _classify_case(text: str) -> str:
    """Tells “6 x 75cl”, which often is what is sold, from “OWC 6”, which often is what a bottle comes in."""
    return "count and size" if _COUNT_TIMES.search(text) else "words"


def _may_be_bottle_on_sale(row: RawRow) -> bool:
    if is_unavailable(row.availability) or not estimate_amount(row.price):
        return False
    details = read_details(row._replace(price_per=PER_BOTTLE, pack="", unclear=""))
    return not (details.unclear or is_mixed_case(details)) and is_wine(details) is not False
