"""Helpers to create catalogue files and read their rows."""

from __future__ import annotations

import io
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

import openpyxl

from pricing.catalogues.readers.open_catalogue import open_catalogue
from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.readers.questions.last_reading import StoredSheets
from pricing.catalogues.readers.report.sheets import SheetReport
from pricing.catalogues.readers.rows import RawRow, RejectedRow
from pricing.tables.limits import FileLimits, UnreadableFileError

NOW = datetime(2030, 5, 17, 9, 30, tzinfo=UTC)
LIMITS = FileLimits(text_bytes=50_000_000, inflation=200, rows=100_000)


@dataclass
class Taken:
    """The rows of a file, and the error that ended it."""

    format: str = ""
    rows: list[RawRow | RejectedRow] = field(default_factory=list)
    sheets: list[SheetReport] = field(default_factory=list)
    fault: UnreadableFileError | None = None

    @property
    def questions(self) -> list[str]:
        return [question for sheet in self.sheets for question in sheet.questions]

    @property
    def raw(self) -> list[RawRow]:
        return [row for row in self.rows if isinstance(row, RawRow)]

    @property
    def rejected(self) -> list[RejectedRow]:
        return [row for row in self.rows if isinstance(row, RejectedRow)]


class Trickle(io.RawIOBase):
    """A stream that returns a limited number of bytes at a time, like a socket."""

    def __init__(self, data: bytes, at_most: int) -> None:
        self.data, self.at_most = io.BytesIO(data), at_most

    def read(self, size: int = -1) -> bytes:
        return self.data.read(min(size, self.at_most) if size >= 0 else self.at_most)


def take(
    data: bytes | str,
    *,
    name: str = "",
    limits: FileLimits = LIMITS,
    at_most: int = 1 << 20,
    last_sheets: StoredSheets = (),
    **settings,
) -> Taken:
    """Reads a file to its end or to an error."""
    taken = Taken()
    data = data.encode() if isinstance(data, str) else data
    try:
        catalogue = open_catalogue(
            Trickle(data, at_most),
            name=name,
            settings=FileSettings(**settings),
            limits=limits,
            now=NOW,
            last_sheets=last_sheets,
        )
        taken.format, taken.sheets = catalogue.format, catalogue.sheets
        for row in catalogue.rows:
            taken.rows.append(row)
    except UnreadableFileError as fault:
        taken.fault = fault
    return taken


def whole(data: bytes | str, **settings) -> list[RawRow]:
    """Returns the rows of a file without errors."""
    taken = take(data, **settings)
    assert taken.fault is None, taken.fault
    assert taken.rejected == []
    return taken.raw


def workbook(*sheets: Sequence[Sequence[Any]], formats: dict[str, str] | None = None, hidden: int = 0) -> bytes:
    """Returns an .xlsx file. `formats` are those of the last sheet's cells; `hidden` is how many sheets are hidden."""
    book = openpyxl.Workbook()
    book.remove(book.active)
    for number, rows in enumerate(sheets):
        sheet = book.create_sheet(f"Sheet {number}")
        for row in rows:
            sheet.append(row)
        if number < hidden:
            sheet.sheet_state = "hidden"
    for place, code in (formats or {}).items():
        sheet[place].number_format = code
    out = io.BytesIO()
    book.save(out)
    return out.getvalue()
