"""Reads a merchant's own words for its stock as a person has explained them, and counts their rows. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from pricing.catalogues.readers.cells.availability import is_stock, reduce_band
from pricing.catalogues.readers.columns.kinds import STOCK_KINDS
from pricing.catalogues.readers.columns.layout import Layout
from pricing.catalogues.readers.rows import RawRow
from pricing.tables.columns import Column
from pricing.tables.kinds import count_magnums

MAX_COUNTED = 1_000  # different words, so that memory does not grow with a column of notes
MAX_LENGTH = 80  # a longer text is a note
AVAILABILITY_OF_ANSWER = {"in": "in stock", "out": "out of stock"}
_COUNT = re.compile(r"^[1-9][0-9]*(?= ?[^\W0-9]| &)")


@dataclass
class StockWord:
    """`key` stands for all cells that differ from `example` only in their count. `answer` is "in", "out" or ""."""

    key: str
    example: str
    answer: str
    rows: int = 0


class StockWords:
    """Give it each row in turn. `found` then has the words by their keys, and `column` is that of the first."""

    def __init__(self, layout: Layout) -> None:
        self._answers: Mapping[str, str] = layout.stock_words
        self._columns = [column for column in layout.columns if column.kind in STOCK_KINDS]
        self.found: dict[str, StockWord] = {}
        self.column: Column | None = None

    def read(self, row: RawRow, cells: Sequence[str]) -> RawRow:
        """Returns the row with the availability that its word stands for. Without an answer, the word stays."""
        text = row.availability
        if is_stock(text) or len(text) > MAX_LENGTH or count_magnums(text):  # magnums are not the row's bottles
            return row

        key = _COUNT.sub("#", " ".join(reduce_band(text).casefold().split()))
        answer = self._answers.get(key, "")
        if key in self.found or len(self.found) < MAX_COUNTED:
            self.found.setdefault(key, StockWord(key, text, answer)).rows += 1
        if self.column is None:
            self.column = next((column for column in self._columns if cells[column.place] == text), None)
        return row._replace(availability=AVAILABILITY_OF_ANSWER[answer]) if answer else row
