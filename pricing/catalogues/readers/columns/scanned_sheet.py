"""Reads a sheet to its end before its columns are judged, so that the order of its rows decides nothing. Pure.

The rows wait in a temporary file, and memory does not grow with their number.
"""

from __future__ import annotations

import marshal
import weakref
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from itertools import islice
from tempfile import SpooledTemporaryFile
from zlib import crc32

from pricing.catalogues.readers.cells.availability import SOLD_OUT_WORDS
from pricing.tables.as_above import DittoMarks, is_ditto
from pricing.tables.limits import UnreadableFileError
from pricing.tables.sheets import Row, Sheet

ROWS_AT_ONCE = 1_000
BYTES_IN_MEMORY = 1 << 20
MAX_DIFFERENT_CELLS = 200  # that are kept of a column
MAX_VALUES = 1_000  # with their repetitions
KeepAlive = Callable[[], None]


def do_nothing() -> None:
    pass


class ScannedSheet(Sheet):
    """A sheet whose `values` stand for all its rows, and whose rows can be read again. Ditto marks are filled in.

    It calls `keep_alive` for each batch of rows that it reads.
    """

    def __init__(self, sheet: Sheet, keep_alive: KeepAlive = do_nothing) -> None:
        self._keep_alive = keep_alive
        self.text, self.name, self.hidden, self.sample = sheet.text, sheet.name, sheet.hidden, sheet.sample
        self.header, self.header_line, self.titles = sheet.header, sheet.header_line, sheet.titles
        self.row_count = 0  # without headings and unreadable rows
        self._cells = [_CellCounts() for _ in sheet.header]
        self._last_cells = [""] * len(sheet.header)
        self._line_without_break = 0
        self._error: UnreadableFileError | None = None
        self._file = SpooledTemporaryFile(BYTES_IN_MEMORY)  # noqa: SIM115  (closed with the sheet)
        self._batch_sizes: list[int] = []
        weakref.finalize(self, self._file.close)
        rows = self._read_until_error(sheet)
        while batch := list(islice(rows, ROWS_AT_ONCE)):
            keep_alive()
            self._count([row.cells for row in batch if not (row.heading or row.error)])
            self._batch_sizes.append(self._file.write(marshal.dumps(list(map(tuple, batch)))))
        self.rows = self._rows_then_error()

    def values(self, place: int) -> list[str]:
        """Returns the cells of a column that are not empty; of a long one, fewer in about the same proportions."""
        return self._cells[place].values() if self.row_count else super().values(place)

    def lacks_line_break(self, row: Row) -> bool:
        return row.line == self._line_without_break

    def read_again(self) -> Iterator[Row]:
        position = 0
        for size in self._batch_sizes:
            self._keep_alive()
            self._file.seek(position)
            position += size
            yield from map(Row._make, marshal.loads(self._file.read(size)))  # noqa: S302  (we wrote it)

    def product_cells(self) -> Iterator[list[str]]:
        """Yields the cells of each row that is neither a heading nor unreadable."""
        return (row.cells for row in self.read_again() if not (row.heading or row.error))

    def _read_until_error(self, sheet: Sheet) -> Iterator[Row]:
        try:
            for row in sheet.rows:
                if sheet.lacks_line_break(row):
                    self._line_without_break = row.line
                yield row
        except UnreadableFileError as error:
            self._error = error

    def _rows_then_error(self) -> Iterator[Row]:
        yield from self.read_again()
        if self._error:
            raise self._error

    def _count(self, rows: Sequence[list[str]]) -> None:
        for place, column in enumerate(zip(*rows, strict=True)):
            counts = Counter(column)
            if any(map(is_ditto, counts)):
                self._fill_dittos(rows, place)
                counts = Counter(cells[place] for cells in rows)
            self._cells[place].add(counts)
        self.row_count += len(rows)
        if rows:
            self._last_cells = rows[-1]

    def _fill_dittos(self, rows: Sequence[list[str]], place: int) -> None:
        marks = DittoMarks([place])
        for cells in (self._last_cells, *rows):
            marks.fill(cells)


class _CellCounts:
    """Counts the cells of a column. Of very many different ones it keeps the same few, in whatever order they come."""

    def __init__(self) -> None:
        self._counts: Counter[str] = Counter()
        self._is_complete = True

    def add(self, counts: Counter[str]) -> None:
        del counts[""]
        self._counts.update(counts)
        if len(self._counts) > MAX_DIFFERENT_CELLS:
            self._counts = Counter(sorted(self._counts, key=_rank)[:MAX_DIFFERENT_CELLS])
            self._is_complete = False

    def values(self) -> list[str]:
        if not self._is_complete:
            return list(self._counts)
        share = min(MAX_VALUES / max(self._counts.total(), 1), 1)
        return [cell for cell, count in self._counts.items() for _ in range(max(round(count * share), 1))]


def _rank(cell: str) -> int:
    """Returns the sort key that decides which cells stay in the sample.

    A single “Sold out” among thousands of notes matters, so it comes first.
    """
    return -1 if cell.lower() in SOLD_OUT_WORDS else crc32(cell.encode())
