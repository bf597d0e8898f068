"""Opens a catalogue file and returns its rows. Pure.

Rows come in the file's order, each ID once. If the file cannot be read to its end, UnreadableFileError follows the
rows before that point. Memory grows only with the IDs, by about twenty bytes each.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from datetime import datetime
from itertools import chain
from typing import BinaryIO

from pricing.catalogues.readers.csv_rows import RowBuilder, TableFormat
from pricing.catalogues.readers.detect_format import detect_format, reject_unsupported
from pricing.catalogues.readers.duplicates import Duplicates
from pricing.catalogues.readers.guesses import guess_columns
from pricing.catalogues.readers.options import JSON_FORMATS, FileSettings, Format
from pricing.catalogues.readers.product_lists import google, vivino, wine_searcher
from pricing.catalogues.readers.questions import find_questions
from pricing.catalogues.readers.rows import Rows
from pricing.catalogues.readers.sheet_reports import SheetReport, describe_sheet
from pricing.tables.limits import FileLimits, UnreadableFileError
from pricing.tables.sheets import Sheet
from pricing.tables.text_stream import Text, open_texts

# Shop systems add their formats to both tables, in following/shops/registry.py.
TABLES = {
    Format.DELIMITED: TableFormat(is_documented=False, recognize=guess_columns),
    Format.GOOGLE_TEXT: TableFormat(),  # Google's columns have the usual names
    Format.WINE_SEARCHER_TEXT: wine_searcher.TABLE,
}
READERS: dict[Format, Callable[[Text, FileSettings, datetime], Rows]] = {
    Format.GOOGLE_XML: google.read_google,
    Format.WINE_SEARCHER_XML: wine_searcher.read_wine_searcher_xml,
    Format.VIVINO_XML: vivino.read_vivino,
}


class Catalogue:
    """An open file. Its `rows` can be read once, and `sheets` describes the tables that were read so far."""

    def __init__(
        self, texts: Iterator[Text], name: str, settings: FileSettings, limits: FileLimits, now: datetime
    ) -> None:
        self.text = next(texts)
        self.sheets: list[SheetReport] = []
        self._name, self._settings, self._now = name, settings, now
        self._duplicates = Duplicates(limits)
        self._last_line = 0
        if settings.format not in JSON_FORMATS and not self.text.name:
            reject_unsupported(self.text.head)
        self.format = detect_format(name, self.text, settings)
        if self.format in READERS:
            self.rows = self._duplicates.resolve(READERS[self.format](self.text, settings, now))
        else:
            self.rows = self._read_sheets(chain((self.text,), texts))

    def _read_sheets(self, texts: Iterator[Text]) -> Rows:
        for text in texts:
            found = detect_format(self._name, text, self._settings)
            table = TABLES[found]
            sheet, layout = table.open(text, self._settings)
            report = describe_sheet(sheet, layout, found)
            report.skipped = self._reason_to_skip(sheet) or layout.problem
            self.sheets.append(report)
            if not report.skipped:
                if not table.is_documented:
                    report.questions += find_questions(sheet, layout, self._settings)
                yield from self._read_sheet(table.builder(sheet, layout, self._settings, self._now), report)
            elif report.skipped == layout.problem and layout.is_price_list:
                report.questions.append(layout.problem)
        if all(each.skipped for each in self.sheets):
            likeliest = max(self.sheets, key=lambda each: sum(bool(column.used_as) for column in each.columns))
            where = f"Sheet “{likeliest.name}”: " if len(self.sheets) > 1 else ""
            raise UnreadableFileError(where + likeliest.skipped, line=None if where else likeliest.header_line)

    def _reason_to_skip(self, sheet: Sheet) -> str:
        choice = self._settings.chosen_columns.get(sheet.name, {})
        return (
            "It is left out by your choice."
            if choice is None
            else "It is hidden."
            if sheet.hidden and not choice
            else ""
        )

    def _read_sheet(self, builder: RowBuilder, report: SheetReport) -> Rows:
        duplicates = self._duplicates
        rows_before, repeated_before = duplicates.rows, duplicates.repeated
        rows = duplicates.resolve(builder.rows())
        report.lines_before = self._last_line
        try:
            yield from self._number_on(rows, report) if report.name else rows
        finally:
            report.rows, report.headings = duplicates.rows - rows_before, builder.headings
        if report.name in self._settings.chosen_columns:
            return
        if rows_before and (duplicates.repeated - repeated_before) * 2 > report.rows:
            report.questions.append("Should this sheet be imported? Most of its products are on an earlier sheet too.")
        if footer := builder.unapplied_footer():
            report.questions.append(f"Does “{footer}” apply to all rows? If so, move it above the table.")

    def _number_on(self, rows: Rows, report: SheetReport) -> Rows:
        """Numbers the rows of a sheet after those of the sheets before it."""
        try:
            for row in rows:
                self._last_line = max(self._last_line, report.lines_before + row.line)
                yield row._replace(line=report.lines_before + row.line) if report.lines_before else row
        except UnreadableFileError as error:
            if error.line is None:
                raise
            raise UnreadableFileError(f"Sheet “{report.name}”, row {error.line}: {error.reason}") from error


def open_catalogue(
    stream: BinaryIO, *, name: str, settings: FileSettings, limits: FileLimits, now: datetime
) -> Catalogue:
    """Opens a file. Raises UnreadableFileError, as may its rows.

    `name` is the file name, or "". `now` is the time of its prices, which decides whether a sale price counts.
    """
    texts = open_texts(stream, encoding=settings.encoding, limits=limits, decimal_sign=settings.decimal_sign)
    return Catalogue(texts, name, settings, limits, now)
