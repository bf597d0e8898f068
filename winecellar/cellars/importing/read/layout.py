"""Decides by their headers and cells what a sheet and each of its columns are, unless the owner has chosen. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from pricing.tables.columns import Column, Evidence, Sampled, most, recognize
from pricing.tables.headers import normalize_name
from pricing.tables.sheets import Row, Sheet
from pricing.text import is_text
from winecellar.cellars.importing import labels
from winecellar.cellars.importing.parsed_rows import UnreadableCellarFileError
from winecellar.cellars.importing.read import column_kinds, wine_names, words
from winecellar.cellars.importing.read.programs import (
    TABLES_OF_NOTES,
    TABLES_WITHOUT_BOTTLES,
    VIVINO,
    ExportingProgram,
    find_program,
    plain_header,
)
from winecellar.cellars.importing.read.words import Use

NAMING = frozenset({"name", "producer", "cuvee", "appellation"})
COUNTING = frozenset({"quantity", "bought", "cases"})
ONE_BOTTLE_A_ROW = frozenset({"bottle_number", "status", "consumed_on", "tasted_on", "bin", "wished"})
DESCRIPTIONS = frozenset({"description", "beschreibung", "descripcion", "descrizione", "omschrijving"})
_IN_BOTTLES = re.compile(r"bottle|btl|bouteille|flasche|bottigli|botella|flessen|flask", re.IGNORECASE)


@dataclass(frozen=True)
class CellarLayout:
    """How to read a sheet. `first_row` is the sheet's header if that is a wine.

    `ignored` are the places of columns that we know to be of no use, and `summary` the lines that are no bottles. The
    owner may have chosen the `last_line` of bottles.
    """

    name: str
    use: Use
    columns: list[Column]
    program: ExportingProgram
    table: str
    is_chosen: bool
    first_row: Row | None
    titles: Sequence[str] = ()
    ignored: frozenset[int] = frozenset()
    summary: frozenset[int] = frozenset()
    last_line: int | None = None
    has_producers_above: bool = False
    questions: Sequence[str] = ()

    @property
    def kinds(self) -> set[str]:
        return {column.kind for column in self.columns if column.kind}

    @property
    def has_names(self) -> bool:
        return not NAMING.isdisjoint(self.kinds)

    @property
    def has_header(self) -> bool:
        return any(column.name for column in self.columns)

    @property
    def has_scans(self) -> bool:
        """Returns whether this is Vivino's list of scanned labels, of which few are in the cellar."""
        return self.program is VIVINO

    @property
    def counts_bottles(self) -> bool:
        """Returns whether quantities are bottles, even where the size is that of a case."""
        counted = self.find("quantity") or self.find("bought")
        return "cases" in self.kinds or bool(counted and _IN_BOTTLES.search(counted.name))

    @property
    def lacks_quantity(self) -> bool:
        return self.use is Use.CELLAR and self.kinds.isdisjoint(COUNTING | ONE_BOTTLE_A_ROW)

    def find(self, kind: str) -> Column | None:
        return next((column for column in self.columns if column.kind == kind), None)


def find_layout(sheet: Sheet, cells: Sampled, file_name: str, choice: Mapping[str, Any] | None) -> CellarLayout:
    """Judges by `cells`, which are the sheet's first ones or all. Raises UnreadableCellarFileError.

    `choice` has the owner's `use`, the kinds of the `columns`, and perhaps `last_line` and `has_producers_above`.
    """
    program, table = find_program(sheet.header)
    if table in TABLES_WITHOUT_BOTTLES:
        raise UnreadableCellarFileError(labels.TABLE_WITHOUT_BOTTLES.format(table=table))
    columns = recognize(cells, column_kinds.RECOGNIZED)
    ignored = frozenset(column.place for column in columns if column.kind == column_kinds.OTHERS or program.marks)
    first_row = None
    if program.columns:
        columns = _name_columns(columns, program)
    elif _is_wine(columns):
        first_row = Row(sheet.header_line, list(sheet.header))
        columns = [replace(column, name="") for column in columns]
    columns = [_correct_kind(column) for column in columns]
    table = f"{program.name} {table}".strip()
    layout = CellarLayout(sheet.name, Use.UNUSED, columns, program, table, False, first_row, sheet.titles, ignored)
    if choice and len(choice["columns"]) == len(columns):
        return _apply_choice(layout, choice)
    if not program.columns:
        layout = _correct_name(layout, cells)
    if not (layout.has_header or layout.has_names):
        layout = replace(layout, columns=_guess_name(cells, layout.columns))
    return replace(layout, use=_guess_use(sheet, layout, file_name))


def _apply_choice(layout: CellarLayout, choice: Mapping[str, Any]) -> CellarLayout:
    return replace(
        layout,
        use=Use(choice["use"]),
        columns=[replace(column, kind=kind) for column, kind in zip(layout.columns, choice["columns"], strict=True)],
        last_line=choice.get("last_line"),
        has_producers_above=choice.get("has_producers_above", False),
        is_chosen=True,
    )


def _name_columns(columns: list[Column], program: ExportingProgram) -> list[Column]:
    places = {plain_header(column.name): column.place for column in reversed(columns)}
    kinds: dict[int, str] = {}
    for kind, headers in program.columns.items():
        found = [place for name in headers if (place := places.get(plain_header(name))) is not None]
        free = [place for place in found if place not in kinds]
        kinds |= dict.fromkeys(free if kind in column_kinds.SEVERAL else free[:1], kind)
    if not program.marks:
        kinds = {column.place: column.kind for column in columns if column.kind not in program.columns} | kinds
    return [replace(column, kind=kinds.get(column.place, ""), resembles="", tied=False) for column in columns]


def _is_wine(columns: list[Column]) -> bool:
    """Returns whether what looks like a header is the first wine of a list without one."""
    if any(column.evidence is Evidence.NAME for column in columns):
        return False
    names = [column.name for column in columns if column.name]
    return len(names) == 1 or any(re.search("(?:19|20)[0-9]{2}", name) for name in names)


def _correct_kind(column: Column) -> Column:
    """Leaves other people's prices and scores unused, and keeps a description beside a name as a note."""
    if column.kind == column_kinds.OTHERS:
        return replace(column, kind="")
    if not column.kind and normalize_name(column.name) in DESCRIPTIONS:
        return replace(column, kind="note")
    return column


def _correct_name(layout: CellarLayout, sheet: Sampled) -> CellarLayout:
    """Takes a “label” above “rouge” and “blanc” for the colour. If it was the name, another column replaces it."""
    candidates = [column for column in layout.columns if (column.kind or column.resembles) == "name"]
    colours = [column for column in candidates if most(sheet.values(column.place), wine_names.is_only_colour)]
    names = [column for column in candidates if column not in colours]
    is_name_a_colour = layout.find("name") in colours
    if is_name_a_colour and layout.kinds & {"producer", "cuvee"}:  # “Musar” and “Red” make a name together
        return layout

    columns = list(layout.columns)
    for column in colours:
        columns[column.place] = replace(column, kind="" if "colour" in layout.kinds else "colour")
    if names and is_name_a_colour:
        columns[names[0].place] = replace(names[0], kind="name")
    return replace(layout, columns=columns)


def _guess_name(sheet: Sampled, columns: list[Column]) -> list[Column]:
    """Takes the unused column with the most words for the name."""
    texts = [column for column in columns if not column.kind and most(sheet.values(column.place), is_text)]
    name = max(texts, key=lambda column: sum(map(len, sheet.values(column.place))), default=None)
    return [replace(each, kind="name") if each is name else each for each in columns]


def _guess_use(sheet: Sheet, layout: CellarLayout, file_name: str) -> Use:
    if sheet.hidden or not layout.has_names:
        return Use.UNUSED
    if layout.table in TABLES_OF_NOTES:
        return Use.NOTES
    if layout.program.marks:
        return Use.CELLAR
    named = next(filter(None, map(words.find_use, (sheet.name, *sheet.titles[:1], file_name))), None)
    if "target" in layout.kinds and (named is None or COUNTING.isdisjoint(layout.kinds)):
        return Use.WISHES
    return named or Use.CELLAR
