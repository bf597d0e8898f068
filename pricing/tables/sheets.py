"""Reads a file as sheets, each with its titles, its header and rows of text cells. Pure.

A row is read completely or has an error. A file that ends within a row, or whose rows cannot be told apart, raises
UnreadableFileError after the rows before that point. Memory does not grow with the file.
"""

from __future__ import annotations

import csv
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import lru_cache, partial
from itertools import count, islice
from typing import BinaryIO, NamedTuple

from pricing.tables.columns import Kind, do_words_matter, is_known_name
from pricing.tables.csv_cells import make_reader
from pricing.tables.header_row import Header, find_header
from pricing.tables.kinds import NAME, QUANTITY, STOCK
from pricing.tables.limits import FileLimits, UnreadableFileError
from pricing.tables.text_stream import HEAD_LENGTH, Text, open_texts
from pricing.tables.workbooks.worded_numbers import NUMBER_MARK, WordsMatter, as_shown, read_marked

SAMPLE_ROWS = 200
_MARKUP = re.compile(r"\s*(?:<[a-z?!]|[\[{]\s*(?:[{\"\]]|$))", re.IGNORECASE)


class Row(NamedTuple):
    """A row that is not empty, with as many stripped cells as the header."""

    line: int  # where it begins, from 1
    cells: list[str]
    heading: str = ""  # the text of a row with only one, which may be the heading of a section
    missing: int = 0  # cells that the line lacks at its end, and that are empty here
    error: str = ""  # why it cannot be read


class Sheet:
    """A table. `sample` has its first rows, and `rows` all of them, to be read once. Raises UnreadableFileError.

    `kinds` are the columns by which its header is found. `fixed` are the names of a table that may lack them. If it
    `has_summaries`, another table below it is read as further rows, unless that has wines too.
    """

    def __init__(
        self,
        text: Text,
        kinds: Sequence[Kind],
        *,
        delimiter: str = "",
        fixed: Sequence[str] = (),
        has_summaries: bool = False,
    ) -> None:
        self.text, self.name, self.hidden = text, text.name, text.hidden
        head = text.head[:HEAD_LENGTH]
        header = find_header(as_shown(head), kinds, "," if text.name else delimiter)
        if fixed and not any(header.names):
            header = header._replace(names=list(fixed))
        if text.name:  # the rows of a workbook end with their last value, which may be in a column without a name
            width = max(map(len, islice(csv.reader(head.split("\n")[:-1]), header.ends, None)), default=0)
            header = header._replace(names=header.names + [""] * (width - len(header.names)))
        self.header, self.header_line, self.titles = header.names, header.line, header.titles
        tests = [lru_cache(partial(do_words_matter, header=name, kinds=kinds)) for name in header.names]
        read_rows = partial(_read_rows, header=header, word_tests=tests, has_summaries=has_summaries)
        self.sample: list[Row] = []
        with suppress(UnreadableFileError):  # raised again by `rows`, if it is not because the head ends
            self.sample.extend(islice(read_rows(Text(iter([head]), text.name)), SAMPLE_ROWS))
        self.rows = read_rows(text)

    def values(self, place: int) -> list[str]:
        """Returns the first cells of a column that are not empty, without headings."""
        rows = [row for row in self.sample if not (row.heading or row.error)] or self.sample
        return [row.cells[place] for row in rows if row.cells[place]]

    def lacks_line_break(self, row: Row) -> bool:
        """Returns whether the file ends without a line break after the row that `rows` has just returned."""
        return self.text.open_end


def read_sheets(
    stream: BinaryIO,
    *,
    kinds: Sequence[Kind],
    limits: FileLimits,
    encoding: str = "",
    currency: str = "",
    has_summaries: bool = False,
) -> Iterator[Sheet]:
    """Yields the sheets that have cells. Read each before you ask for the next. Raises UnreadableFileError."""
    numbers = count(1)

    def limited(rows: Iterator[Row]) -> Iterator[Row]:
        for row in rows:
            limits.check_rows(next(numbers), line=row.line)
            yield row

    for text in open_texts(stream, encoding=encoding, limits=limits, currency=currency):
        if not text.name and _MARKUP.match(text.head):
            raise UnreadableFileError("This is a web page, XML or JSON. Save the table as CSV or as a workbook.")
        sheet = Sheet(text, kinds, has_summaries=has_summaries)
        sheet.rows = limited(sheet.rows)
        yield sheet


def _read_rows(text: Text, *, header: Header, word_tests: Sequence[WordsMatter], has_summaries: bool) -> Iterator[Row]:
    names, width = header.names, len(header.names)
    reader = make_reader(islice(text.lines(), header.ends, None), header.delimiter, width)
    named = [place for place, name in enumerate(names) if name] or [0]
    are_quantities = [is_known_name(name, (QUANTITY, STOCK)) for name in names]
    first, middle, last = named[0], named[len(named) // 2], named[-1]  # enough to notice a repeated header
    before, strip, new = 0, str.strip, tuple.__new__
    while not text.ended:
        try:
            for found in reader:
                line, before = before + 1 + header.ends, reader.line_num
                cells = list(map(strip, found))
                if text.name and NUMBER_MARK in "".join(cells):
                    cells[:width] = map(read_marked, cells, word_tests, are_quantities)
                filled = len(cells) - cells.count("")
                if not filled:
                    continue
                if len(cells) != width or filled == 1:
                    row = _fit(line, cells, width, text)
                    cells = row.cells
                else:
                    row = new(Row, (line, cells, "", 0, ""))  # half the time of Row()
                if cells[first] != names[first] and cells[middle] != names[middle] and cells[last] != names[last]:
                    yield row
                else:
                    yield from _unless_header(row, names, has_summaries)
        except csv.Error as error:
            line, before = before + 1 + header.ends, reader.line_num
            yield Row(line, [""] * width, error=_describe_quotes(text, line, before + header.ends, error))


def _fit(line: int, cells: list[str], width: int, text: Text) -> Row:
    """Makes a row as wide as the header. Spreadsheets drop empty cells at the end of a row, or add some."""
    missing = max(width - len(cells), 0)
    if missing and text.open_end:
        raise UnreadableFileError("The file is incomplete: it ends within this row. Send it again.", line=line)
    if any(cells[width:]) and not text.name:
        return Row(line, cells[:width], error=describe_width(len(cells), width))
    cells = cells[:width] + [""] * missing
    texts = list(filter(None, cells))
    return Row(line, cells, texts[0] if len(texts) == 1 < width else "", 0 if text.name else missing)


def describe_width(found: int, width: int) -> str:
    return f"This row has {found} cells, but the first line has {width}."


def _unless_header(row: Row, names: Sequence[str], has_summaries: bool) -> Iterator[Row]:
    """Leaves out a repeated header. One that begins with another text is a heading: “White wines, Year, Price”."""
    bare_cells, bare_names = _remove_spaces(row.cells), _remove_spaces(names)
    others = [place for place, cell in enumerate(bare_cells) if cell and cell.lower() != bare_names[place].lower()]
    if len(set(filter(None, bare_cells)).intersection(bare_names)) < min(2, len(names)) or row.error:
        yield row
    elif others in ([0], [1]) and others[0] < len(names) - 1:
        cells = [cell if place in others else "" for place, cell in enumerate(row.cells)]
        yield Row(row.line, cells, cells[others[0]])
    elif others and has_summaries and not any(is_known_name(cell, [NAME]) for cell in row.cells if cell):
        first = next(filter(None, row.cells))
        yield Row(row.line, [""] * len(names), first)
    elif others:
        reason = "Another table with other columns begins here. Put it on a sheet or in a file of its own."
        raise UnreadableFileError(reason, line=row.line)


def _remove_spaces(cells: Sequence[str]) -> list[str]:
    """Returns the cells without white space, since a header that is typed again may have “Pack /size”."""
    return ["".join(cell.split()) for cell in cells]


def _describe_quotes(text: Text, first: int, last: int, error: csv.Error) -> str:
    """Describes a row with wrong quotes. If it has several lines, it may hide other rows, so reading ends."""
    if text.open_end or text.ended:
        reason = "The file ends within a quoted cell of this row. Check its quotation marks, or send it again."
        raise UnreadableFileError(reason, line=first) from error
    if last != first:
        reason = f"A quoted cell of this row does not end correctly in line {last}. Check its quotation marks."
        raise UnreadableFileError(reason, line=first) from error
    return "The quotation marks are wrong. Within a quoted cell, write them twice."
