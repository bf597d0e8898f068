"""Reads the rows of a table of wines, from every visible sheet that has a name and a producer. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import BinaryIO

from pricing.catalogues.readers.building.full_names import FullNames
from pricing.catalogues.readers.building.lookalikes import Lookalikes
from pricing.catalogues.readers.cells import sections
from pricing.catalogues.readers.cells.packs import try_find_packing
from pricing.catalogues.readers.columns.drinks import Categories, find_drink_columns
from pricing.catalogues.readers.columns.kinds import KINDS, NAME_DETAILS, PRODUCER_KINDS, SEVERAL_KINDS, SIDE_FIELDS
from pricing.catalogues.readers.columns.names import find_name_columns
from pricing.catalogues.readers.columns.scanned_sheet import ScannedSheet
from pricing.catalogues.readers.options import ColumnKind
from pricing.catalogues.readers.questions.about_columns import ask_if_in_name
from pricing.catalogues.readers.rows import RawRow
from pricing.names.details import find_years
from pricing.tables.columns import Column, Evidence, Kind, normalize_name, recognize
from pricing.tables.limits import FileLimits, UnreadableFileError
from pricing.tables.sheets import Sheet, read_sheets
from pricing.text import fold

LIMITS = FileLimits(text_bytes=50_000_000, inflation=200, rows=100_000)
_NAME_FIELDS = (ColumnKind.TITLE, ColumnKind.TITLE_REST, *PRODUCER_KINDS, *NAME_DETAILS)
_FIELDS = (*_NAME_FIELDS, *SIDE_FIELDS, ColumnKind.VINTAGE, ColumnKind.SIZE, ColumnKind.GTIN, ColumnKind.LWIN)
WINE_KINDS = {str(kind.key): kind for kind in KINDS if kind.key in _FIELDS}
UNUSED = "unused"
MUST_BE_CLEAR = (ColumnKind.VINTAGE, ColumnKind.SIZE, ColumnKind.COLOUR)  # they tell wines apart
TableRow = Mapping[str, str]  # by ColumnKind. The title is the full name, and the category has all SIDE_FIELDS


@dataclass
class WineTable:
    """The rows with where they are (“Line 7”), how the sheets and columns were read, and the rows without a name."""

    rows: list[tuple[str, TableRow]] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)


def read_table(stream: BinaryIO, chosen: Mapping[str, str] | None = None) -> WineTable:
    """Reads a table of wines from each visible sheet that has names and producers.

    `chosen` has keys of WINE_KINDS, or UNUSED, by column name. Raises UnreadableFileError.
    """
    table, is_found = WineTable(), False
    chosen = {normalize_name(name): kind for name, kind in (chosen or {}).items()}
    for sheet in map(ScannedSheet, read_sheets(stream, kinds=(*KINDS, Kind("", "", tuple(chosen))), limits=LIMITS)):
        columns = _find_columns(sheet, chosen)
        kinds = {column.kind for column in columns}
        prefix = f"Sheet “{sheet.name}”: " if sheet.name else ""
        if sheet.hidden or ColumnKind.TITLE not in kinds or kinds.isdisjoint(PRODUCER_KINDS):
            reason = "it is hidden" if sheet.hidden else "it has no columns for name and producer"
            table.notes.append(f"{prefix}Not read, since {reason}.")
            continue
        is_found = True
        lookalikes = Lookalikes(columns, sheet)
        _read_rows(sheet, columns, table, lookalikes)
        if question := next(_find_questions(columns, sheet, lookalikes), ""):
            raise UnreadableFileError(prefix + question)
        table.notes += [prefix + note for note in _describe(columns)]
    if not is_found:
        raise UnreadableFileError("The first line must have the names of the columns, such as name and producer.")
    return table


def _find_columns(sheet: ScannedSheet, chosen: Mapping[str, str]) -> list[Column]:
    """Returns the sheet's columns with their kinds.

    Prices and stock get their kinds too, so that they are taken for nothing else.
    """
    columns = _name_by_parts(_apply_choices(recognize(sheet, KINDS), chosen))
    if any(column.kind == ColumnKind.TITLE for column in columns):
        columns = find_drink_columns(find_name_columns(columns, sheet), sheet)
    return _apply_choices(columns, chosen)


def _apply_choices(columns: Sequence[Column], chosen: Mapping[str, str]) -> list[Column]:
    """Gives columns their chosen kinds, which the others lose."""
    taken = set(chosen.values()) - SEVERAL_KINDS
    with_choices = []
    for column in columns:
        if kind := chosen.get(normalize_name(column.title)):
            with_choices.append(
                Column(column.place, column.name, "" if kind == UNUSED else kind, evidence=Evidence.CHOICE)
            )
        elif column.kind in taken or column.resembles in taken:
            with_choices.append(Column(column.place, column.name))
        else:
            with_choices.append(column)
    return with_choices


def _name_by_parts(columns: list[Column]) -> list[Column]:
    """Uses the appellation, the cuvée or the grape as the title if the table has no column of names."""
    for kind in (ColumnKind.TITLE, ColumnKind.APPELLATION, ColumnKind.TITLE_REST, ColumnKind.GRAPES):
        if first := next((column for column in columns if column.kind == kind), None):
            return [replace(column, kind=ColumnKind.TITLE) if column == first else column for column in columns]
    return columns


def _find_questions(columns: Sequence[Column], sheet: Sheet, lookalikes: Lookalikes) -> Iterator[str]:
    for column in columns:
        if _is_unclear(column, columns, sheet):
            yield _ask(f"Is the column “{column.title}” the {column.resembles}?", column, column.resembles, UNUSED)
        elif column.tied and column.resembles == ColumnKind.PRODUCER_ABOVE:
            question = f"Does an empty cell in “{column.title}” mean the producer above it?"
            yield _ask(question, column, ColumnKind.PRODUCER_ABOVE, ColumnKind.PRODUCER)
        elif row := lookalikes.by_place.get(column.place):
            yield _ask(ask_if_in_name(column, row), column, ColumnKind.TITLE_REST, UNUSED)


def _ask(question: str, column: Column, yes: str, no: str) -> str:
    return f"{question} Nothing was added. Add --column '{column.title}={yes}' or --column '{column.title}={no}'."


def _is_unclear(column: Column, columns: Sequence[Column], sheet: Sheet) -> bool:
    if column.kind or column.resembles not in MUST_BE_CLEAR or not (cells := sheet.values(column.place)):
        return False
    used = next((each for each in columns if each.kind == column.resembles), None)
    return used is None or (column.tied and cells != sheet.values(used.place))


def _describe(columns: Sequence[Column]) -> Iterator[str]:
    used = [f"{each.title} ({WINE_KINDS[each.kind].label})" for each in columns if each.kind in WINE_KINDS]
    yield f"Columns used: {', '.join(used)}."
    if unused := [each.title for each in columns if each.name and each.kind not in WINE_KINDS]:
        yield f"Columns not used: {', '.join(unused)}."


def _read_rows(sheet: Sheet, columns: Sequence[Column], table: WineTable, lookalikes: Lookalikes) -> None:
    used = {column.kind: column for column in columns if column.kind in WINE_KINDS}
    names = FullNames(columns, title_place=used[ColumnKind.TITLE].place)
    categories = Categories(columns)
    context = sections.read_heading(sheet.name)
    headings = sections.Sections(context)
    for row in sheet.rows:
        where = f"Sheet “{sheet.name}”, row {row.line}" if sheet.name else f"Line {row.line}"
        values = {kind: row.cells[column.place] for kind, column in used.items()}
        title = values[ColumnKind.TITLE]
        if row.heading and not (title and find_years(fold(title)) and not title.isdigit()):
            headings.add(row.heading)
            names.add_heading(row)
            table.problems.append(f"{where}: “{row.heading[:60]}” was read as a heading, not as a wine.")
            continue
        producer, name = names.read(row.cells)
        if row.error or not name:
            table.problems.append(f"{where}: {row.error or 'The name is missing.'}")
            continue
        context = headings.enter() if headings.new else context
        values[ColumnKind.PRODUCER] = producer
        category = categories.read(row.cells, colour="" if values.get(ColumnKind.COLOUR) else context.colour)
        values[ColumnKind.CATEGORY] = category
        values[ColumnKind.TITLE] = names.add_details(name, row.cells, producer=producer, category=category)
        if ColumnKind.SIZE in used:
            values[ColumnKind.SIZE] = used[ColumnKind.SIZE].size(values[ColumnKind.SIZE])
        wine = _add_section({kind: text for kind, text in values.items() if text}, context)
        table.rows.append((where, wine))
        if lookalikes.places:
            lookalikes.add(_as_listing(row.line, wine), row.cells)


def _add_section(wine: dict[str, str], context: sections.Context) -> TableRow:
    """Adds the size and the vintage of the section where the row has none."""
    title = wine[ColumnKind.TITLE]
    if context.size and not try_find_packing(title):
        wine.setdefault(ColumnKind.SIZE, context.size)
    if context.vintage and not find_years(fold(title)):
        wine.setdefault(ColumnKind.VINTAGE, context.vintage)
    return wine


def _as_listing(line: int, wine: TableRow) -> RawRow:
    """Converts a row of a wine table to a row of a price list.

    Each row gets a price of its own, since a table of wines has no reason to repeat one.
    """
    details = {name: wine.get(name, "") for name in ("title", "producer", "vintage", "size", "category", "lwin")}
    return RawRow(line, source_id="", price=str(line), **details)
