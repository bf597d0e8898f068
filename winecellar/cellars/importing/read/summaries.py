"""Finds the totals of a cellar's table, and the summaries below it, such as its bottles by colour. Pure.

A summary is a block of rows of which none is certainly a wine. An empty line alone ends nothing: people leave one
between regions too.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from enum import Enum, auto
from functools import cached_property
from typing import NamedTuple

from pricing.tables.columns import Column, is_known_name
from pricing.tables.kinds import QUANTITY, is_colour
from winecellar.cellars.importing.read import wine_names, words
from winecellar.cellars.importing.read.quantity_cells import without_exponent
from winecellar.cellars.importing.read.whole_sheet import RowOutline, WholeSheet

GROUPING = ("colour", "country", "region", "appellation", "grapes", "location", "bin", "store", "size", "status")
MAX_GROUP_CELLS = 3  # such as a region, its bottles and their value
_LETTER = re.compile(r"[^\W\d_]")


class _Role(Enum):
    WINE = auto()  # a name with details
    NAME = auto()  # a name with a number: “Krug, 2”, but also “Kitchen, 2”
    GROUP = auto()  # what bottles are counted by: “Bordeaux, 5”
    FIGURE = auto()  # what no wine is called: “Red, 10”, “Average price, 45”, “5”
    TOTAL = auto()
    TITLE = auto()  # “Summary”, or a header such as “Region, Bottles”
    HEADING = auto()


class Summaries(NamedTuple):
    """The indexes of rows. `doubtful` are those of `others` that could as well be wines."""

    totals: list[int]
    others: list[int]
    doubtful: list[int]


def find_summaries(sheet: WholeSheet, columns: Sequence[Column]) -> Summaries:
    table = _Table(sheet, columns)
    totals = [index for index, role in enumerate(table.roles) if role is _Role.TOTAL]
    summaries = Summaries(totals, [], [])
    bottles, is_in_summary = 0, False
    for block in table.split():
        rows = [index for index in block if table.roles[index] is not _Role.TOTAL]
        if bottles and table.is_summary(block, bottles, follows_summary=is_in_summary):
            is_in_summary = True
            summaries.others.extend(rows)
        elif bottles and table.may_be_summary(block, bottles):
            summaries.others.extend(rows)
            summaries.doubtful.extend(rows)
        elif rows:
            is_in_summary = False
            bottles += sum(map(table.count_bottles, rows))
    return summaries


class _Table:
    """Judges the rows of a sheet, and blocks of them."""

    def __init__(self, sheet: WholeSheet, columns: Sequence[Column]) -> None:
        self.sheet, self.columns, self.rows = sheet, columns, sheet.rows
        self.quantities = list(map(without_exponent, self._cells("quantity", "bought")))
        self.names = self._cells("name", "producer", "cuvee", "appellation")
        vintages = self._cells("vintage")
        self.roles = list(map(self._find_role, self.rows, self.names, vintages, self.quantities))
        wines = [index for index, role in enumerate(self.roles) if role is _Role.WINE]
        self.last_wine = wines[-1] if wines else 0
        self.has_details = len(wines) > self.roles[: self.last_wine].count(_Role.NAME)

    def _cells(self, *kinds: str) -> list[str]:
        """Returns for each row its cell of the first of these kinds that it has."""
        cells = [""] * len(self.rows)
        for kind in kinds:
            for column in self.columns:
                if column.kind == kind:
                    others = self.sheet.column(column.place)
                    cells = [cell or other for cell, other in zip(cells, others, strict=True)]
        return cells

    @cached_property
    def _groups(self) -> set[str]:
        """Returns the cells that bottles may be counted by."""
        places = [column.place for column in self.columns if column.kind in GROUPING]
        return {cell.casefold() for place in places for cell in set(self.sheet.column(place))}

    def _find_role(self, row: RowOutline, name: str, vintage: str, quantity: str) -> _Role:
        has_vintage = words.is_plain_vintage(vintage)
        if row.error or (has_vintage and name and row.filled > MAX_GROUP_CELLS):
            return _Role.WINE
        if words.is_summary(row.first) or _is_header(row, quantity):
            return _Role.TITLE
        if has_vintage and name:
            return _Role.FIGURE if words.is_statistic(name) else _Role.WINE
        if words.is_total(row.first) or words.is_total(name):
            return _Role.TOTAL
        if not (name or vintage or _LETTER.search(row.first)):  # sums without a label
            return _Role.TOTAL
        if row.heading and not name:
            return _Role.HEADING
        if not name:
            return _Role.GROUP if row.filled <= MAX_GROUP_CELLS else _Role.WINE
        return self._judge_name(row, name)

    def _judge_name(self, row: RowOutline, name: str) -> _Role:
        """Judges a row without a cell for the vintage."""
        if words.is_statistic(name) or not _LETTER.search(name):
            return _Role.FIGURE
        if wine_names.split_vintage(name)[1]:
            return _Role.WINE
        if row.heading:
            return _Role.HEADING
        if is_colour(name) and wine_names.is_generic(name):
            return _Role.FIGURE
        if name.casefold() in self._groups or wine_names.is_generic(name):
            return _Role.GROUP
        return _Role.NAME if row.filled <= MAX_GROUP_CELLS else _Role.WINE

    def split(self) -> Iterator[range]:
        """Yields the blocks of rows. Wines end at a gap, a total, a title, or the first row that cannot be one."""
        start = 0
        for index in range(1, len(self.rows)):
            before, role = self.roles[index - 1], self.roles[index]
            is_after_wine = role is _Role.FIGURE and before in (_Role.WINE, _Role.NAME)
            if self._is_set_apart(index) or role is _Role.TITLE or is_after_wine:
                yield range(start, index)
                start = index
        yield range(start, len(self.rows))

    def _is_set_apart(self, index: int) -> bool:
        before = self.roles[index - 1]
        # People fill a column down through the empty lines.
        follows_filler = before is _Role.HEADING and not self.names[index - 1]
        return self.rows[index].follows_gap or before is _Role.TOTAL or follows_filler

    def count_bottles(self, index: int) -> int:
        cell = self.quantities[index].removesuffix(".0")
        return int(cell) if cell.isdecimal() and len(cell) < 9 else 1

    def is_summary(self, block: range, bottles: int, *, follows_summary: bool) -> bool:
        """Returns whether a block of rows sums up the cellar instead of listing wines.

        `bottles` are those above the block.
        """
        roles = Counter(self.roles[block.start : block.stop])
        if roles[_Role.WINE]:
            return False
        if roles[_Role.TITLE] or (follows_summary and self.has_details and block.start > self.last_wine):
            return True
        labels = roles[_Role.FIGURE] + roles[_Role.GROUP]
        if not labels or labels < roles[_Role.NAME]:
            return False
        if roles[_Role.FIGURE] > 1 or any(words.is_statistic(self.names[index]) for index in block):
            return True
        return follows_summary or (labels > 1 and self._adds_up_to(block, bottles))

    def _adds_up_to(self, block: range, bottles: int) -> bool:
        counted = [index for index in block if self.roles[index] not in (_Role.TOTAL, _Role.HEADING)]
        return len(counted) > 1 and sum(map(self.count_bottles, counted)) == bottles

    def may_be_summary(self, block: range, bottles: int) -> bool:
        """Returns whether the block is below all wines with details, and stands apart from them."""
        if not (self.has_details and block.start > self.last_wine and self._is_set_apart(block.start)):
            return False
        roles = Counter(self.roles[block.start : block.stop])
        labels = roles[_Role.FIGURE] + roles[_Role.GROUP]
        follows_total = self.roles[block.start - 1] is _Role.TOTAL
        if labels > roles[_Role.NAME] or (follows_total and roles[_Role.NAME]):
            return True
        return self._adds_up_to(block, bottles) or self._is_footnote(block)

    def _is_footnote(self, block: range) -> bool:
        """Returns whether the block has nothing but texts, other than headings such as “Dessert wines”."""
        rows = [index for index in block if self.roles[index] is not _Role.TOTAL]
        if not any(self.quantities) or any(self.roles[index] is not _Role.HEADING for index in rows):
            return False
        return not all(wine_names.is_generic(self.names[index]) for index in rows)


def _is_header(row: RowOutline, quantity: str) -> bool:
    """Returns whether a row is a header. The table reader leaves no cells in a header that it knows."""
    return not row.filled or (quantity.isalpha() and is_known_name(quantity, [QUANTITY]))
