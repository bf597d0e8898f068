"""Recognizes the columns of an ordinary price list, where the kind of one column may depend on the others. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace

from pricing.catalogues.readers.cells.availability import is_hidden, is_sold_out, is_stock
from pricing.catalogues.readers.cells.packs import is_pack, is_pack_cell, try_read_packing
from pricing.catalogues.readers.cells.sizes import have_counts_and_sizes
from pricing.catalogues.readers.cells.tax import read_tax_cell
from pricing.catalogues.readers.columns.counts import drop_counted_size, find_price_unit, sort_counts
from pricing.catalogues.readers.columns.drinks import find_drink_columns
from pricing.catalogues.readers.columns.kinds import NOT_STOCK
from pricing.catalogues.readers.columns.names import find_name_columns, use_brand_as_producer
from pricing.catalogues.readers.columns.scanned_sheet import ScannedSheet
from pricing.catalogues.readers.options import ColumnKind
from pricing.names.details import find_years
from pricing.names.stated_terms import NO_TERMS
from pricing.tables.columns import Column, Evidence, Kind, most, recognize
from pricing.tables.headers import PER_CASE, PER_LITRE, read_name
from pricing.tables.kinds import is_count, is_price
from pricing.tables.sheets import Sheet
from pricing.text import fold

STATUS_NAMES = frozenset({"status", "statut", "stato", "estado", "product status"})
WINE_SEARCHER_NAMES = frozenset({"unit-size", "unit_size", "min-order"})
REMARKS = {"description": ColumnKind.CONDITION, "min order": ColumnKind.MINIMUM}
MAX_COLOUR_LENGTH = 25  # a longer text is a tasting note
_MONEY = re.compile(r"[.,][0-9]{2}\b|[^0-9.,' ]")


def guess_columns(sheet: Sheet, kinds: Sequence[Kind]) -> list[Column]:
    assert isinstance(sheet, ScannedSheet)  # TableFormat reads an undocumented table to its end
    columns = [drop_counted_size(column, sheet) for column in recognize(sheet, kinds)]
    columns = _find_remarks(columns)
    columns = _prefer_readable_size(find_price_unit(columns, sheet), sheet)
    places = {column.kind: column.place for column in columns}
    columns = [replace(column, kind=_reconsider(column, sheet, places)) for column in columns]
    columns = sort_counts(columns, sheet)
    columns = find_name_columns(columns, sheet)
    columns = find_drink_columns(columns, sheet)
    return columns if ColumnKind.PRICE in places or ColumnKind.SALE_PRICE in places else _find_price(columns, sheet)


def recognize_with_brand(sheet: Sheet, kinds: Sequence[Kind]) -> list[Column]:
    """Recognizes the columns of a documented format, whose brand is the producer."""
    return use_brand_as_producer(recognize(sheet, kinds))


def _find_remarks(columns: list[Column]) -> list[Column]:
    """Reads two more columns of a table with Wine-Searcher's names. Elsewhere, a minimum may count cases or money."""
    if WINE_SEARCHER_NAMES.isdisjoint(column.name.lower() for column in columns):
        return columns
    for column in columns:
        if not column.kind and (kind := REMARKS.get(read_name(column.name).whole)):
            columns[column.place] = Column(column.place, column.name, kind, evidence=Evidence.NAME)
    return columns


def _prefer_readable_size(columns: list[Column], sheet: Sheet) -> list[Column]:
    """Takes the size from another column if the first one's cells cannot be read as sizes.

    Of “Unit size” above 1 and “Volume” above 0.75, the second is the size.
    """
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
        case ColumnKind.SOURCE_ID if column.evidence is Evidence.WORD and len(set(cells)) < len(set(titles)):
            return ""  # a code that several wines share
        case ColumnKind.QUANTITY if column.currency or column.unit:  # “Stock (€)”
            return ""
        case ColumnKind.QUANTITY | ColumnKind.AVAILABILITY if column.per == PER_CASE and most(cells, is_count):
            return ColumnKind.CASES
        case ColumnKind.VINTAGE if column.evidence is Evidence.CELLS and mostly_have_years(titles):
            return ""  # the titles have the vintage, so these may be other years
        case ColumnKind.WINE_ID if cells and not any(cell.startswith("wn_") for cell in cells):
            return "" if ColumnKind.SOURCE_ID in places else ColumnKind.SOURCE_ID  # the merchant's own
        case ColumnKind.EXPIRY:  # outside Google's feeds, it may end a sale, or be 1900-01-01 for “never”
            return ""
        case ColumnKind.TAX if cells and not _has_terms(column, cells):
            return ""
        case ColumnKind.COLOUR if sum(map(len, cells)) > MAX_COLOUR_LENGTH * len(cells):
            return ""
        case ColumnKind.AVAILABILITY if ColumnKind.QUANTITY in places and cells and not most(cells, is_stock):
            return ColumnKind.PUBLISHED  # such as delivery times, of which only “sold out” counts
    return column.kind or _adopt(column, cells, places)


def mostly_have_years(titles: list[str]) -> bool:
    with_year = [title for title in titles if find_years(fold(title))]
    return len(with_year) > len(titles) / 2


def _adopt(column: Column, cells: list[str], places: Mapping[str, int]) -> str:
    """Returns the kind of an unused column whose cells have only one meaning, or ""."""
    name = read_name(column.name)
    if name.terms != NO_TERMS and not name.bare and ColumnKind.TAX not in places and _has_terms(column, cells):
        return ColumnKind.TAX
    if column.evidence is Evidence.NONE and ColumnKind.PACK not in places and have_counts_and_sizes(cells):
        return ColumnKind.PACK
    if column.resembles == ColumnKind.SIZE and ColumnKind.PACK not in places and ColumnKind.SIZE in places:
        is_counted = column.evidence is Evidence.NAME and most(cells, is_pack_cell)
        return ColumnKind.PACK if is_counted or any(map(is_pack, cells)) else ""
    if name.whole in STATUS_NAMES or (any(map(is_sold_out, cells)) and not name.has_word(NOT_STOCK)):
        has_only_words = not any(is_hidden(cell) and len(cell) < len("oos") for cell in cells)  # what would 0 mean?
        return ColumnKind.PUBLISHED if has_only_words else ""
    return ""


def _has_terms(column: Column, cells: list[str]) -> bool:
    return any(read_tax_cell(cell, read_name(column.name).terms) != NO_TERMS for cell in cells)


def _find_price(columns: list[Column], sheet: Sheet) -> list[Column]:
    """Guesses the only unused column with money. Of several, any may be a cost or a margin, so they are `tied`."""
    amounts = [column for column in columns if not column.kind and _has_money(column, sheet.values(column.place))]
    for column in amounts:
        if len(amounts) == 1:
            columns[column.place] = Column(column.place, column.name, ColumnKind.PRICE, evidence=Evidence.CELLS)
        else:
            columns[column.place] = replace(column, resembles=ColumnKind.PRICE, tied=True)
    return columns


def _has_money(column: Column, cells: list[str]) -> bool:
    if column.per == PER_LITRE or read_name(column.name).is_date:
        return False
    return most(cells, is_price) and any(map(_MONEY.search, cells))
