"""Recognizes the columns of an ordinary price list, where the kind of one column may depend on the others. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace

from pricing.catalogues.readers.availability import is_hidden, is_sold_out, is_stock
from pricing.catalogues.readers.columns import IDENTIFYING, NOT_STOCK
from pricing.catalogues.readers.options import ColumnKind
from pricing.catalogues.readers.packs import is_pack, is_pack_cell, try_read_packing
from pricing.catalogues.readers.tax_cells import read_tax_cell
from pricing.names.details import find_years
from pricing.names.stated_terms import NO_TERMS
from pricing.tables.columns import Column, Evidence, Kind, most, recognize
from pricing.tables.headers import PER_LITRE, read_name
from pricing.tables.kinds import APPELLATION, is_amount, is_text
from pricing.tables.sheets import Sheet
from pricing.text import fold

STATUS_NAMES = frozenset({"status", "statut", "stato", "estado", "product status"})
MAX_COLOUR_LENGTH = 25  # a longer text is a tasting note
_MONEY = re.compile(r"[.,][0-9]{2}\b|[^0-9.,' ]")


def guess_columns(sheet: Sheet, kinds: Sequence[Kind]) -> list[Column]:
    columns = _prefer_readable_size(recognize(sheet, kinds), sheet)
    places = {each.kind: each.place for each in columns}
    columns = [replace(each, kind=_reconsider(each, sheet, places)) for each in columns]
    if places.keys().isdisjoint(IDENTIFYING):
        columns = _find_name(columns, sheet)
    return columns if ColumnKind.PRICE in places or ColumnKind.SALE_PRICE in places else _find_price(columns, sheet)


def _prefer_readable_size(columns: list[Column], sheet: Sheet) -> list[Column]:
    """Of “Unit size” above 1 and “Volume” above 0.75, the second is the size."""
    sizes = sorted(
        (each for each in columns if ColumnKind.SIZE in (each.kind, each.resembles)), key=lambda c: not c.kind
    )
    readable = [each for each in sizes if most([each.size(c) for c in sheet.values(each.place)], try_read_packing)]
    if readable and sizes[0].kind and sizes[0] != readable[0]:
        columns[sizes[0].place] = replace(sizes[0], kind="", resembles=ColumnKind.SIZE)
        columns[readable[0].place] = replace(readable[0], kind=ColumnKind.SIZE, resembles="", tied=False)
    return columns


def _reconsider(column: Column, sheet: Sheet, places: Mapping[str, int]) -> str:
    """Returns the kind of a column, now that the others are known."""
    cells = sheet.values(column.place)
    titles = sheet.values(places[ColumnKind.TITLE]) if ColumnKind.TITLE in places else []
    match column.kind:
        case ColumnKind.SOURCE_ID if column.evidence is Evidence.WORD and len(set(cells)) < len(titles):
            return ""
        case ColumnKind.VINTAGE if column.evidence is Evidence.CELLS:
            return "" if sum(bool(find_years(fold(title))) for title in titles) * 2 > len(titles) else column.kind
        case ColumnKind.WINE_ID if cells and not any(cell.startswith("wn_") for cell in cells):
            return "" if ColumnKind.SOURCE_ID in places else ColumnKind.SOURCE_ID  # the merchant's own
        case ColumnKind.TAX if cells and not _has_terms(column, cells):
            return ""
        case ColumnKind.COLOUR if sum(map(len, cells)) > MAX_COLOUR_LENGTH * len(cells):
            return ""
        case ColumnKind.AVAILABILITY if ColumnKind.QUANTITY in places and cells and not most(cells, is_stock):
            return ColumnKind.PUBLISHED  # such as delivery times, of which only “sold out” counts
    return column.kind or _adopt(column, cells, places)


def _adopt(column: Column, cells: list[str], places: Mapping[str, int]) -> str:
    """Returns the kind of an unused column whose cells have only one meaning, or ""."""
    name = read_name(column.name)
    if name.terms != NO_TERMS and not name.bare and ColumnKind.TAX not in places and _has_terms(column, cells):
        return ColumnKind.TAX
    if column.resembles == ColumnKind.SIZE and ColumnKind.PACK not in places and ColumnKind.SIZE in places:
        is_counted = column.evidence is Evidence.NAME and most(cells, is_pack_cell)
        return ColumnKind.PACK if is_counted or any(map(is_pack, cells)) else ""
    if name.whole in STATUS_NAMES or (any(map(is_sold_out, cells)) and not name.has_word(NOT_STOCK)):
        has_only_words = not any(is_hidden(cell) and len(cell) < len("oos") for cell in cells)  # what would 0 mean?
        return ColumnKind.PUBLISHED if has_only_words else ""
    return ""


def _has_terms(column: Column, cells: list[str]) -> bool:
    return any(read_tax_cell(cell, read_name(column.name).terms) != NO_TERMS for cell in cells)


def _find_name(columns: list[Column], sheet: Sheet) -> list[Column]:
    """Makes the name from producer, appellation and cuvée. Else guesses the column with the most different texts."""
    parts = [each for each in columns if each.kind == ColumnKind.PRODUCER]
    if parts:
        parts += [each for each in columns if APPELLATION.rank(read_name(each.name).whole) is not None]
    parts += [each for each in columns if each.kind == ColumnKind.TITLE_REST]
    for number, part in enumerate(parts):
        columns[part.place] = replace(part, kind=ColumnKind.TITLE_REST if number else ColumnKind.TITLE)
    texts = {each.place: set(sheet.values(each.place)) for each in columns if not each.kind}
    names = [place for place, cells in texts.items() if most(list(cells), lambda c: is_text(c) and " " in c[:40])]
    if names and not parts:
        place = max(names, key=lambda place: (len(texts[place]), -place))
        columns[place] = Column(place, columns[place].name, ColumnKind.TITLE, evidence=Evidence.CELLS)
    return columns


def _find_price(columns: list[Column], sheet: Sheet) -> list[Column]:
    """Guesses the last unused column with money."""
    for column in reversed(columns):
        cells = sheet.values(column.place)
        if not column.kind and column.per != PER_LITRE and most(cells, is_amount) and any(map(_MONEY.search, cells)):
            columns[column.place] = Column(column.place, column.name, ColumnKind.PRICE, evidence=Evidence.CELLS)
            break
    return columns
