"""Picks a row for each way in which a price list names a case. Pure.

Calling its price that of a bottle, or that of the case, changes the offers of all these rows. So a person has to see
each kind, whichever choice is being tried.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from pricing.catalogues.readers.building.listing_details import read_details_per_bottle, title_names_case
from pricing.catalogues.readers.cells.availability import is_unavailable
from pricing.catalogues.readers.cells.case_wording import CaseWording, classify_pack, classify_size, classify_text
from pricing.catalogues.readers.cells.prices import estimate_amount
from pricing.catalogues.readers.rows import PER_BOTTLE, RawRow
from pricing.names.bottle_sizes import may_name_case
from pricing.names.products import is_mixed_case, is_wine

MAX_COUNTED = 50  # reading a title is slow
_Kind = tuple[CaseWording | None, CaseWording | None, CaseWording | None]  # in the size, the pack and the title


class CaseExample(NamedTuple):
    """A row, and its cell that names the case. That is "" for its title, which every example shows."""

    row: RawRow
    cell: str


class CaseExamples:
    """Give it each row in turn. The places are those of the cells for the size and for the bottles in a case.

    `count` is then the number of rows that could be an example and have no price per bottle, up to MAX_COUNTED + 1.
    """

    def __init__(self, *, size_place: int, pack_place: int) -> None:
        self._size_place, self._pack_place = size_place, pack_place
        self._by_kind: dict[_Kind, CaseExample] = {}
        self.count = 0

    def add(self, row: RawRow, cells: Sequence[str]) -> None:
        size, pack = cells[self._size_place], cells[self._pack_place]
        in_size, in_pack = classify_size(size), classify_pack(pack)
        if in_size or in_pack:
            self._note((in_size, in_pack, None), CaseExample(row, size if in_size else pack))
        elif may_name_case(row.title):
            self._note((None, None, classify_text(row.title)), CaseExample(row, ""))

    def list_all(self) -> list[CaseExample]:
        return list(self._by_kind.values())

    def _note(self, kind: _Kind, example: CaseExample) -> None:
        row = example.row
        is_counted = self.count <= MAX_COUNTED and row.price_per != PER_BOTTLE
        if kind in self._by_kind and not is_counted:
            return
        if not (example.cell or title_names_case(row.title)) or not _may_be_bottle_on_sale(row):
            return
        self._by_kind.setdefault(kind, example)
        if is_counted:
            self.count += 1


def _may_be_bottle_on_sale(row: RawRow) -> bool:
    if is_unavailable(row.availability) or not estimate_amount(row.price):
        return False
    details = read_details_per_bottle(row)
    return not (details.unclear or is_mixed_case(details)) and is_wine(details) is not False
