"""Opens the sheets of a cellar file, and decides from all their rows how each is read. Pure."""

from __future__ import annotations

import io
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from itertools import chain
from typing import Any, NamedTuple

from pricing.tables.as_above import EmptyProducer
from pricing.tables.decoding import ADVICE
from pricing.tables.headers import normalize_name
from pricing.tables.limits import FileLimits, UnreadableFileError
from pricing.tables.sheets import Sheet, read_sheets
from winecellar.cellars.importing import labels
from winecellar.cellars.importing.parsed_rows import UnreadableCellarFileError
from winecellar.cellars.importing.read.column_kinds import RECOGNIZED
from winecellar.cellars.importing.read.layout import CellarLayout, find_layout
from winecellar.cellars.importing.read.money_columns import choose_money_columns
from winecellar.cellars.importing.read.namesakes import adopt_variants
from winecellar.cellars.importing.read.producers_above import ProducerCells
from winecellar.cellars.importing.read.sheet_reader import CellarLimits
from winecellar.cellars.importing.read.summaries import find_summaries
from winecellar.cellars.importing.read.whole_sheet import WholeSheet
from winecellar.cellars.importing.read.words import Use, read_status

MAX_INFLATION = 200  # of a compressed file or a workbook
STATE_HEADERS = frozenset({"state", "etat", "stato", "estado"})  # a status, a place or a condition


class CellarFile(NamedTuple):
    """An upload. `sheets` are the owner's choices by the sheet's index, as `find_layout` takes them.

    `previewed_sheets` are the names of the sheets that its preview, if it has one, has promised to import.
    """

    content: bytes
    name: str = ""
    encoding: str = ""
    sheets: Mapping[str, Mapping[str, Any]] = {}
    previewed_sheets: frozenset[str] = frozenset()
    currency: str = ""  # of prices without a sign


def open_sheets(file: CellarFile, limits: CellarLimits) -> Iterator[Sheet]:
    """Returns the file's sheets, one at a time.

    Read each sheet before you ask for the next. Use it within `refusing`.
    """
    file_limits = FileLimits(text_bytes=limits.text_bytes, inflation=MAX_INFLATION, rows=limits.total)
    stream = io.BytesIO(file.content)
    return read_sheets(
        stream, kinds=RECOGNIZED, limits=file_limits, encoding=file.encoding, currency=file.currency, has_summaries=True
    )


@contextmanager
def refusing(file: CellarFile) -> Iterator[None]:
    """Turns the errors of the table reader into UnreadableCellarFileError, with advice for a collector."""
    try:
        yield
    except UnreadableFileError as error:
        start = file.content[:500].lstrip().lower()
        if start.startswith((b"<!doctype html", b"<html")):
            raise UnreadableCellarFileError(labels.FILE_IS_HTML) from error
        raise UnreadableCellarFileError(str(error).replace(ADVICE, labels.CHOOSE_ENCODING)) from error


def study_sheet(file: CellarFile, index: int, sheet: Sheet) -> tuple[CellarLayout, WholeSheet | None]:
    """Returns how to read a sheet, and its rows unless it is unused."""
    choice = file.sheets.get(str(index))
    layout = find_layout(sheet, sheet, file.name, choice)
    if layout.use is Use.UNUSED:
        return layout, None
    whole = WholeSheet(sheet.header, chain(filter(None, [layout.first_row]), sheet.rows))
    if layout.program.marks:
        return layout, whole
    if layout.last_line:
        below = frozenset(row.line for row in whole.rows if row.line > layout.last_line)
        return replace(layout, summary=below), whole
    summaries = find_summaries(whole, layout.columns)
    whole.leave_out((*summaries.totals, *summaries.others))
    if len(whole.rows) > len(sheet.sample) or summaries.totals or summaries.others:
        layout = find_layout(sheet, whole, file.name, choice)
    layout = replace(layout, summary=frozenset(whole.rows[index].line for index in summaries.others))
    if layout.is_chosen:
        return layout, whole
    layout = _ignore_other_state(layout, whole)
    columns, questions = choose_money_columns(layout.columns, whole, summaries.totals, layout.ignored)
    columns = adopt_variants(columns, whole, layout.ignored)
    if summaries.doubtful:
        questions.append(labels.SUMMARY_ASSUMED.format(line=whole.rows[summaries.doubtful[0]].line))
    empty_producer = ProducerCells(whole, columns).judge()
    if empty_producer is EmptyProducer.UNCLEAR:
        questions.append(labels.PRODUCER_ABOVE)
    has_producers_above = empty_producer is EmptyProducer.AS_ABOVE
    return replace(layout, columns=columns, questions=questions, has_producers_above=has_producers_above), whole


def _ignore_other_state(layout: CellarLayout, whole: WholeSheet) -> CellarLayout:
    """Leaves a column “State” unused if it has only cells such as “CA”, and none such as “drunk”."""
    status = layout.find("status")
    if status is None or normalize_name(status.name) not in STATE_HEADERS:
        return layout
    if any(map(read_status, set(whole.cells_of_wines(status.place)))):
        return layout
    columns = [replace(column, kind="") if column is status else column for column in layout.columns]
    return replace(layout, columns=columns, ignored=layout.ignored | {status.place})
