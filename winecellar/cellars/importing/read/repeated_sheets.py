"""Finds the sheets that repeat rows of other sheets, such as a filtered view of the magnums. Pure.

Two rows are the same if they agree in the columns that both sheets have, since a view may have fewer.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property, lru_cache
from itertools import compress

from pricing.tables.columns import most
from pricing.text import is_text
from winecellar.cellars.bottles.cells import parse_text, quote
from winecellar.cellars.importing import labels
from winecellar.cellars.importing.read import wine_names, words
from winecellar.cellars.importing.read.layout import COUNTING, NAMING
from winecellar.cellars.importing.read.sheet_cells import Cells, KeptRow, KeptSheet
from winecellar.cellars.importing.read.whole_sheet import WholeSheet
from winecellar.cellars.importing.read.words import Use

PRICE_KINDS = {"paid", "paid_total"}
# Only their numbers count: a view may lack a price's currency, and Google's QUERY empties “NV” or “???” among numbers.
NUMERIC_KINDS = COUNTING | PRICE_KINDS | {"vintage", "pack", "on_order", "purchased_on", "consumed_on"}
# A sheet that has one of these may list other bottles than a sheet without it.
DECISIVE_KINDS = NAMING | COUNTING | {"vintage", "size", "location", "bin", "on_order", "paid", "purchased_on"}
ID_KINDS = {"keys", "bottle_number", "purchase_number"}
COMPARED_KINDS = NUMERIC_KINDS | DECISIVE_KINDS | ID_KINDS | {"colour", "variant", "grapes", "store", "status"}
USES_WITH_BOTTLES = (Use.CELLAR, Use.ORDERED, Use.CONSUMED)
_NUMBER = re.compile(r"[0-9]+")
_WORD = re.compile(r"\w+")


@dataclass
class RepeatedSheets:
    """Names of sheets. All rows of the `views` are in the `sources`. The `overlapping` ones may have more bottles."""

    views: list[str] = field(default_factory=list)
    sources: set[str] = field(default_factory=set)
    overlapping: list[str] = field(default_factory=list)

    def list_questions(self) -> Iterator[str]:
        if self.views:
            question = labels.SHEET_REPEATS if len(self.views) == 1 else labels.SHEETS_REPEAT
            yield question.format(views=_quote_all(self.views), sources=_quote_all(sorted(self.sources)))
        if self.overlapping:
            yield labels.SHEETS_OVERLAP.format(sheets=_quote_all(self.overlapping))


def find_repeated_sheets(sheets: Sequence[tuple[KeptSheet, WholeSheet]], *, keep: Collection[str]) -> RepeatedSheets:
    """Compares each sheet with the larger ones, unless the owner has chosen what it is. None in `keep` is a view."""
    found = RepeatedSheets()
    with_bottles = [(kept, whole) for kept, whole in sheets if kept.layout.use in USES_WITH_BOTTLES]
    if len(with_bottles) < 2:
        return found

    compared = [_ComparedSheet(kept, whole) for kept, whole in with_bottles]
    compared.sort(key=lambda sheet: (sheet.row_count, len(sheet.layout.columns)), reverse=True)
    imported: list[_ComparedSheet] = []
    for sheet in compared:
        repeats = {} if sheet.layout.is_chosen else sheet.find_repeats(imported)
        sources = [source for source in repeats if not sheet.says_more_than(source)]
        repeated_rows = set[int]().union(*(repeats[source] for source in sources))
        is_view = sources and len(repeated_rows) == sheet.row_count and not sheet.has_cells_beyond(sources)
        if is_view and sheet.layout.name not in keep:
            found.views.append(sheet.layout.name)
            found.sources.update(source.layout.name for source in sources)
            continue

        imported.append(sheet)
        if repeats:
            found.overlapping.append(sheet.layout.name)
    return found


class _ComparedSheet:
    """The wines of a sheet. `columns` has their normalised cells by kind, or by the header of an unused column."""

    def __init__(self, kept: KeptSheet, whole: WholeSheet) -> None:
        self.layout = kept.layout
        are_wines = [_is_wine(row, cells) for row, cells in kept]
        self.whole = whole
        self.are_wines = are_wines
        self.row_count = sum(are_wines)
        self.columns = {
            key: _normalize(key, list(compress(cells, are_wines))) for key, cells in _list_columns(kept, whole)
        }
        self.columns["use"] = list(compress(_list_uses(kept), are_wines))
        self.group_rows = lru_cache(maxsize=1)(self._group_rows)  # most sheets of a workbook have the same columns

    def find_repeats(self, others: Iterable[_ComparedSheet]) -> dict[_ComparedSheet, list[int]]:
        """Returns the sheets that have rows of this one, each with the indexes of these rows."""
        repeats: defaultdict[_ComparedSheet, list[int]] = defaultdict(list)
        for other in others:
            shared = tuple(sorted(self.columns.keys() & other.columns.keys()))
            if NAMING.isdisjoint(shared):
                continue

            own_rows = self.group_rows(shared)
            other_rows = other.group_rows(shared)
            for cells in own_rows.keys() & other_rows.keys():
                times_in_other = len(other_rows[cells])
                repeats[other] += own_rows[cells][:times_in_other]
        return repeats

    def says_more_than(self, other: _ComparedSheet) -> bool:
        """Returns whether only this sheet has a detail such as the location."""
        return any(any(self.columns.get(kind, ())) for kind in DECISIVE_KINDS.difference(other.columns))

    def has_cells_beyond(self, sources: Sequence[_ComparedSheet]) -> bool:
        """Returns whether a column has a cell that the sources lack under the same header, such as another locker."""
        for header, cells in self.cells_by_header.items():
            in_sources = [source.cells_by_header[header] for source in sources if header in source.cells_by_header]
            if in_sources and any(cells.difference(*in_sources)):
                return True
        return False

    @cached_property
    def cells_by_header(self) -> dict[str, set[str]]:
        """Returns the different cells of each column but the prices, as their words and numbers."""
        found = {}
        for column in self.layout.columns:
            if column.name and column.kind not in PRICE_KINDS:
                cells = set(compress(self.whole.column(column.place), self.are_wines))
                found[column.name.casefold()] = {" ".join(_WORD.findall(cell.casefold())) for cell in cells}
        return found

    def _group_rows(self, keys: tuple[str, ...]) -> dict[tuple[str, ...], list[int]]:
        """Returns the indexes of the rows by their cells in these columns."""
        rows = defaultdict(list)
        for index, cells in enumerate(zip(*(self.columns[key] for key in keys), strict=True)):
            rows[cells].append(index)
        return rows


def _is_wine(row: KeptRow, cells: Cells) -> bool:
    """Returns False for totals, headings and rows without a name. In doubt a row is a wine."""
    if row.skipped or not any(getattr(cells, kind) for kind in NAMING):
        return False
    if row.heading:
        return not wine_names.is_generic(row.heading)
    return words.is_plain_vintage(cells.vintage) or not words.is_total(row.first)


def _list_uses(kept: KeptSheet) -> Iterator[Use]:
    """Yields for each row whether it is in the cellar, on order or drunk: by its cells, its heading or its sheet."""
    is_counted = not COUNTING.isdisjoint(kept.layout.kinds)
    of_section = kept.layout.use
    for row, cells in kept:
        if row.heading:
            of_section = words.find_use(row.heading) or of_section

        if cells.status and (stated := words.read_status(cells.status)):
            yield stated
        elif (cells.consumed_on or cells.tasted_on) and not is_counted:
            yield Use.CONSUMED
        else:
            yield of_section


def _list_columns(kept: KeptSheet, whole: WholeSheet) -> Iterator[tuple[str, list[str]]]:
    """Yields the columns that tell bottles apart. Unused ones with words do too, since “Room” is a location."""
    for kind in COMPARED_KINDS.intersection(column.kind for column in kept.used):
        yield kind, kept.cells_of(kind)
    for column in kept.layout.columns:
        if column.name and not column.kind and most(whole.values(column.place), is_text):
            yield f"unused {column.name.casefold()}", whole.column(column.place)


def _normalize(key: str, cells: Collection[str]) -> list[str]:
    if key in NUMERIC_KINDS:
        normalized = {cell: " ".join(_NUMBER.findall(cell)) for cell in set(cells)}
    else:
        normalized = {cell: parse_text(cell).casefold() for cell in set(cells)}
    return [normalized[cell] for cell in cells]


def _quote_all(names: Iterable[str]) -> str:
    *others, last = map(quote, names)
    return f"{', '.join(others)} and {last}" if others else last
