"""Reads any table with wine names as a cellar. Pure."""

from __future__ import annotations

from dataclasses import replace
from itertools import islice
from typing import NamedTuple

from winecellar.cellars.importing import labels
from winecellar.cellars.importing.parsed_rows import CellarSheetSummary, ParsedFile, UnreadableCellarFileError
from winecellar.cellars.importing.read import note_rows
from winecellar.cellars.importing.read.bottle_details import Formats
from winecellar.cellars.importing.read.layout import COUNTING, CellarLayout
from winecellar.cellars.importing.read.open_sheets import CellarFile, open_sheets, refusing, study_sheet
from winecellar.cellars.importing.read.questions import list_questions
from winecellar.cellars.importing.read.repeated_sheets import find_repeated_sheets
from winecellar.cellars.importing.read.sheet_cells import KeptSheet
from winecellar.cellars.importing.read.sheet_reader import CellarLimits, SheetReader
from winecellar.cellars.importing.read.side_by_side import check_single_table
from winecellar.cellars.importing.read.whole_sheet import WholeSheet
from winecellar.cellars.importing.read.words import Use

MAX_QUESTIONS = 10  # about one sheet


class _OpenedSheet(NamedTuple):
    """`cells` and `whole` are None for a sheet that is not used."""

    layout: CellarLayout
    cells: KeptSheet | None
    whole: WholeSheet | None
    questions: list[str]


def read_file(file: CellarFile, formats: Formats, limits: CellarLimits) -> ParsedFile:
    """Reads the sheets that we use into one parsed file. Raises UnreadableCellarFileError."""
    parsed = ParsedFile()
    with refusing(file):
        sheets = [_keep(*study_sheet(file, index, sheet)) for index, sheet in enumerate(open_sheets(file, limits))]
    sheets = _leave_out_uncounted(sheets, parsed)
    sheets = _leave_out_views(file, sheets, parsed, formats, limits)
    for sheet in sheets:
        if sheet.whole:
            check_single_table(sheet.layout, sheet.whole)
    _check_total(sheets, limits)

    for sheet in sheets:
        for question in sheet.questions:
            parsed.ask(f"{sheet.layout.name}: {question}" if len(sheets) > 1 else question)
        _add_sheet(sheet, parsed, formats, limits)
    parsed.has_all |= bool(parsed.bottles and parsed.consumed)

    _check_result(parsed, sheets, limits)
    return parsed


def _check_total(sheets: list[_OpenedSheet], limits: CellarLimits) -> None:
    """Refuses a file that plainly has too many bottles, before its rows are parsed."""
    total = sum(sheet.cells.count_plain_bottles(limits.per_row) for sheet in sheets if sheet.cells)
    if total > limits.total:
        raise UnreadableCellarFileError(labels.TOO_MANY_BOTTLES.format(maximum=limits.total))


def _add_sheet(sheet: _OpenedSheet, parsed: ParsedFile, formats: Formats, limits: CellarLimits) -> None:
    """Adds a sheet's summary to the parsed file, and its rows if it is used."""
    layout = sheet.layout
    columns = _list_columns(layout)
    summary = CellarSheetSummary(layout.name, layout.use, columns, lacks_quantity=layout.lacks_quantity)
    parsed.sheets.append(summary)
    if not sheet.cells:
        return

    bottles_before = parsed.bottles
    SheetReader(sheet.cells, parsed, formats, limits).read()
    summary.rows = len(sheet.cells.rows)
    summary.bottles = parsed.bottles - bottles_before

    has_only_notes = layout.use is Use.NOTES and not (parsed.lots or parsed.wishes)
    if has_only_notes:
        summary.columns = [(title, kind if kind in note_rows.USED_KINDS else "") for title, kind in columns]

    parsed.table = parsed.table or layout.table
    parsed.has_all |= "status" in layout.kinds
    parsed.has_whole_names |= bool(layout.program.marks)


def _check_result(parsed: ParsedFile, sheets: list[_OpenedSheet], limits: CellarLimits) -> None:
    """Refuses a file that has only scanned labels, or too many bottles in its average row."""
    is_empty = not (parsed.lots or parsed.consumed or parsed.notes or parsed.wishes or parsed.rejected)
    if is_empty and any(sheet.layout.has_scans for sheet in sheets):
        raise UnreadableCellarFileError(labels.VIVINO_SCANS)

    if parsed.bottles > limits.mean * parsed.rows:
        raise UnreadableCellarFileError(labels.IMPLAUSIBLE_QUANTITIES.format(bottles=parsed.bottles, rows=parsed.rows))


def _list_columns(layout: CellarLayout) -> list[tuple[str, str]]:
    """Returns the title and the kind of each column, for the preview. A program's names are whole without a variant."""
    shown_as = {"variant": "colour"} if layout.program.marks else {}
    named = [each for each in layout.columns if each.name or each.kind or not layout.has_header]
    return [(each.title, shown_as.get(each.kind, each.kind)) for each in named]


def _keep(layout: CellarLayout, whole: WholeSheet | None) -> _OpenedSheet:
    if whole is None or layout.use is Use.UNUSED:
        return _as_unused(layout)
    cells = KeptSheet(layout, whole)
    return _OpenedSheet(layout, cells, whole, list(islice(list_questions(cells, whole), MAX_QUESTIONS)))


def _as_unused(layout: CellarLayout) -> _OpenedSheet:
    return _OpenedSheet(replace(layout, use=Use.UNUSED), None, None, [])


def _leave_out_uncounted(sheets: list[_OpenedSheet], parsed: ParsedFile) -> list[_OpenedSheet]:
    """Leaves out sheets without quantities beside one that has them: they are tasting notes or lists to choose from."""
    stock = [sheet.layout for sheet in sheets if sheet.layout.use is Use.CELLAR]
    others = [each for each in stock if COUNTING.isdisjoint(each.kinds) and not each.is_chosen]
    if len(others) == len(stock):
        return sheets
    for layout in others:
        parsed.ask(labels.SHEET_WITHOUT_QUANTITY.format(sheet=layout.name))
    return [_as_unused(sheet.layout) if sheet.layout in others else sheet for sheet in sheets]


def _leave_out_views(
    file: CellarFile, sheets: list[_OpenedSheet], parsed: ParsedFile, formats: Formats, limits: CellarLimits
) -> list[_OpenedSheet]:
    """Leaves out sheets that only repeat rows of others. Their question comes first, since a preview shows few."""
    used = [(sheet.cells, sheet.whole) for sheet in sheets if sheet.cells and sheet.whole]
    repeated = find_repeated_sheets(used, keep=file.previewed_sheets)
    parsed.questions = [*repeated.list_questions(), *parsed.questions]

    formats = formats._replace(decimal_sign=".")  # we need no prices, and the few of a view may be unclear
    for sheet in sheets:
        if sheet.cells and sheet.layout.name in repeated.views:
            view = ParsedFile()
            SheetReader(sheet.cells, view, formats, limits).read()
            parsed.repeated += [lot.details for lot in view.lots]

    return [_as_unused(sheet.layout) if sheet.layout.name in repeated.views else sheet for sheet in sheets]
