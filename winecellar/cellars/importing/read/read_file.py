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
from winecellar.cellars.importing.read.sheet_cells import KeptSheet
from winecellar.cellars.importing.read.sheet_reader import CellarLimits, SheetReader
from winecellar.cellars.importing.read.whole_sheet import WholeSheet
from winecellar.cellars.importing.read.words import Use

MAX_QUESTIONS = 10  # about one sheet


class _OpenedSheet(NamedTuple):
    """`cells` is None for a sheet that is not used."""

    layout: CellarLayout
    cells: KeptSheet | None
    questions: list[str]


def read_file(file: CellarFile, formats: Formats, limits: CellarLimits) -> ParsedFile:
    """Raises UnreadableCellarFileError."""
    parsed = ParsedFile()
    with refusing(file):
        sheets = [_keep(*study_sheet(file, index, sheet)) for index, sheet in enumerate(open_sheets(file, limits))]
    if sum(sheet.cells.count_plain_bottles(limits.per_row) for sheet in sheets if sheet.cells) > limits.total:
        raise UnreadableCellarFileError(labels.TOO_MANY_BOTTLES.format(maximum=limits.total))
    for layout, (_, cells, questions) in zip(_choose_sheets([sheet.layout for sheet in sheets]), sheets, strict=True):
        columns = _list_columns(layout)
        summary = CellarSheetSummary(layout.name, layout.use, columns, lacks_quantity=layout.lacks_quantity)
        parsed.sheets.append(summary)
        if cells and layout.use is not Use.UNUSED:
            before = parsed.bottles
            for question in questions:
                parsed.ask(f"{layout.name}: {question}" if len(sheets) > 1 else question)
            SheetReader(cells, parsed, formats, limits).read()
            summary.rows, summary.bottles = len(cells.rows), parsed.bottles - before
            if layout.use is Use.NOTES and not (parsed.lots or parsed.wishes):
                summary.columns = [(title, kind if kind in note_rows.USED_KINDS else "") for title, kind in columns]
            parsed.table = parsed.table or layout.table
            parsed.has_all |= "status" in layout.kinds
            parsed.has_whole_names |= bool(layout.program.marks)
        elif cells:
            parsed.ask(labels.SHEET_WITHOUT_QUANTITY.format(sheet=layout.name))
    is_empty = not (parsed.lots or parsed.consumed or parsed.notes or parsed.wishes or parsed.rejected)
    if is_empty and any(sheet.layout.has_scans for sheet in sheets):
        raise UnreadableCellarFileError(labels.VIVINO_SCANS)
    parsed.has_all |= bool(parsed.bottles and parsed.consumed)
    if parsed.bottles > limits.mean * parsed.rows:
        raise UnreadableCellarFileError(labels.IMPLAUSIBLE_QUANTITIES.format(bottles=parsed.bottles, rows=parsed.rows))
    return parsed


def _list_columns(layout: CellarLayout) -> list[tuple[str, str]]:
    """Returns the title and the kind of each column, for the preview. A program's names are whole without a variant."""
    shown_as = {"variant": "colour"} if layout.program.marks else {}
    named = [each for each in layout.columns if each.name or each.kind or not layout.has_header]
    return [(each.title, shown_as.get(each.kind, each.kind)) for each in named]


def _keep(layout: CellarLayout, whole: WholeSheet | None) -> _OpenedSheet:
    if whole is None or layout.use is Use.UNUSED:
        return _OpenedSheet(layout, None, [])
    cells = KeptSheet(layout, whole)
    return _OpenedSheet(layout, cells, list(islice(list_questions(cells, whole), MAX_QUESTIONS)))


def _choose_sheets(layouts: list[CellarLayout]) -> list[CellarLayout]:
    """Leaves out sheets without quantities beside one that has them: they are tasting notes or lists to choose from."""
    stock = [each for each in layouts if each.use is Use.CELLAR]
    others = [each for each in stock if COUNTING.isdisjoint(each.kinds) and not each.is_chosen]
    if len(others) == len(stock):
        return layouts
    return [replace(each, use=Use.UNUSED) if each in others else each for each in layouts]
