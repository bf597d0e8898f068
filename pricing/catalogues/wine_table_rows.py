"""Reads the rows of a table of wines, from every visible sheet that has a name and a producer. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import BinaryIO

from pricing.catalogues.readers import sections
from pricing.catalogues.readers.columns import KINDS
from pricing.catalogues.readers.options import ColumnKind
from pricing.catalogues.readers.packs import try_find_packing
from pricing.names.details import find_years
from pricing.tables.columns import Column, Kind, normalize_name, recognize
from pricing.tables.limits import FileLimits, UnreadableFileError
from pricing.tables.sheets import Sheet, read_sheets
from pricing.text import fold

LIMITS = FileLimits(text_bytes=50_000_000, inflation=200, rows=100_000)
_FIELDS = ("title", "producer", "vintage", "size", "colour", "category", "region", "country", "gtin", "lwin")
WINE_KINDS = {str(kind.key): kind for kind in KINDS if kind.key in _FIELDS}
UNUSED = "unused"
MUST_BE_CLEAR = (ColumnKind.VINTAGE, ColumnKind.SIZE, ColumnKind.COLOUR)  # they tell wines apart
TableRow = Mapping[str, str]  # by ColumnKind


@dataclass
class WineTable:
    """The rows with where they are (“Line 7”), how the sheets and columns were read, and the rows without a name."""

    rows: list[tuple[str, TableRow]] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)


def read_table(stream: BinaryIO, chosen: Mapping[str, str] | None = None) -> WineTable:
    """`chosen` has keys of WINE_KINDS, or UNUSED, by column name. Raises UnreadableFileError."""
    table, is_found = WineTable(), False
    chosen = {normalize_name(name): kind for name, kind in (chosen or {}).items()}
    for sheet in read_sheets(stream, kinds=(*KINDS, Kind("", "", tuple(chosen))), limits=LIMITS):
        columns = _find_columns(sheet, chosen)
        prefix = f"Sheet “{sheet.name}”: " if sheet.name else ""
        if sheet.hidden or not {ColumnKind.TITLE, ColumnKind.PRODUCER} <= {each.kind for each in columns}:
            reason = "it is hidden" if sheet.hidden else "it has no columns for name and producer"
            table.notes.append(f"{prefix}Not read, since {reason}.")
            continue
        is_found = True
        if unclear := next((each for each in columns if _is_unclear(each, columns, sheet)), None):
            raise UnreadableFileError(
                f"{prefix}Is the column “{unclear.title}” the {unclear.resembles}? Nothing was"
                f" added. Add --column '{unclear.title}={unclear.resembles}' or --column '{unclear.title}={UNUSED}'."
            )
        table.notes += [prefix + note for note in _describe(columns)]
        _read_rows(sheet, columns, table)
    if not is_found:
        raise UnreadableFileError("The first line must have the names of the columns, such as name and producer.")
    return table


def _find_columns(sheet: Sheet, chosen: Mapping[str, str]) -> list[Column]:
    columns = []
    for column in recognize(sheet, KINDS):  # with prices and stock, so that they are taken for nothing else
        kind = chosen.get(normalize_name(column.title))
        is_taken = column.kind in chosen.values() or column.resembles in chosen.values()
        if kind or is_taken or (column.kind or column.resembles) not in WINE_KINDS:
            columns.append(Column(column.place, column.name, kind if kind in WINE_KINDS else ""))
        else:
            columns.append(column)
    return columns


def _is_unclear(column: Column, columns: Sequence[Column], sheet: Sheet) -> bool:
    if column.kind or column.resembles not in MUST_BE_CLEAR or not (cells := sheet.values(column.place)):
        return False
    used = next((each for each in columns if each.kind == column.resembles), None)
    return used is None or (column.tied and cells != sheet.values(used.place))


def _describe(columns: Sequence[Column]) -> Iterator[str]:
    used = [f"{each.title} ({WINE_KINDS[each.kind].label})" for each in columns if each.kind]
    yield f"Columns used: {', '.join(used)}."
    if unused := [each.title for each in columns if each.name and not each.kind]:
        yield f"Columns not used: {', '.join(unused)}."


def _read_rows(sheet: Sheet, columns: Sequence[Column], table: WineTable) -> None:
    used = {each.kind: each for each in columns if each.kind}
    context = sections.read_heading(sheet.name)
    headings = sections.Sections(context)
    for row in sheet.rows:
        where = f"Sheet “{sheet.name}”, row {row.line}" if sheet.name else f"Line {row.line}"
        values = {kind: row.cells[column.place] for kind, column in used.items()}
        title = values[ColumnKind.TITLE]
        if row.heading and not (title and find_years(fold(title)) and not title.isdigit()):
            headings.add(row.heading)
            table.problems.append(f"{where}: “{row.heading[:60]}” was read as a heading, not as a wine.")
        elif row.error or not title:
            table.problems.append(f"{where}: {row.error or 'The name is missing.'}")
        else:
            context = headings.enter() if headings.new else context
            if ColumnKind.SIZE in used:
                values[ColumnKind.SIZE] = used[ColumnKind.SIZE].size(values[ColumnKind.SIZE])
            stated = {
                "colour": context.colour,
                "size": context.size and ("" if try_find_packing(title) else context.size),
                "vintage": context.vintage and ("" if find_years(fold(title)) else context.vintage),
            }
            table.rows.append((where, {kind: text for each in (stated, values) for kind, text in each.items() if text}))
