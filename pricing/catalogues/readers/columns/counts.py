"""Tells the counts of a price list apart: the stock, the bottles in a case, and what a price is for. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from pricing.catalogues.readers.cells.availability import BOTTLES_IN_EACH, read_quantity
from pricing.catalogues.readers.cells.packs import MAX_USUAL_PACK, is_pack
from pricing.catalogues.readers.cells.price_units import read_unit_cell
from pricing.catalogues.readers.options import ColumnKind
from pricing.tables import kinds
from pricing.tables.columns import Column, Evidence, most
from pricing.tables.headers import BOTTLE, PER_CASE, read_name
from pricing.tables.kinds import is_amount, is_count, split_names
from pricing.tables.sheets import Sheet

USUAL_PACKS = frozenset({1, 3, 6, 12, 24})
# Whole names. Those of bottles and cases do not say whether they count the stock or the content of a case.
BOTTLES = (*(name for name in kinds.QUANTITY.names if kinds.STOCK.rank(name) is None), "units", "btl qty", "bts")
ONE_CASE = split_names("case, cs, case qty, carton, karton, kiste, caisse, caja, cassa, cartone, doos, kasse")
CASES = (*kinds.CASES.names, *ONE_CASE, "no of cases", "kartons", "cartoni", "packs")
SEVERAL_CASES = tuple(name for name in CASES if name not in (*ONE_CASE, "dozen"))  # the others may be above prices
PRICE_PER = split_names(
    """per, pro, je, par, por, price per, priced per, preis pro, preis je, prix par, prezzo per, precio por, prijs per,
    pris per, price for, price unit, price basis, pricing unit, preiseinheit, sold as, sold per, sold by, vendu par"""
)
# With words such as “Case” below them, these say what is sold. Bare numbers may as well be the stock.
UNITS = split_names(
    """unit, uom, unit of measure, unit of sale, selling unit, sales unit, sell unit, basis, einheit, verkaufseinheit,
    unite, unite de vente, unita, unidad, unidad de venta, eenheid, enhet"""
)
_COUNTED_BOTTLES = re.compile(rf"[0-9]+ ?(?:{BOTTLE})\.?", re.IGNORECASE)


def drop_counted_size(column: Column, sheet: Sheet) -> Column:
    """Returns the column without a kind if it looked like a size only because its cells count bottles.

    “6 bottles” under an unknown name is no size: it may as well be the stock or the minimum order.
    """
    is_size_by_cells = column.evidence is Evidence.CELLS and ColumnKind.SIZE in (column.kind, column.resembles)
    if is_size_by_cells and most(sheet.values(column.place), _COUNTED_BOTTLES.fullmatch):
        return Column(column.place, column.name)
    return column


def find_price_unit(columns: list[Column], sheet: Sheet) -> list[Column]:
    """Finds the column whose cells say what each price is for: “Per” above 12 and 1, or “Bottle” and “Case”."""
    for column in columns:
        if _says_price_unit(column, columns, sheet.values(column.place)):
            columns[column.place] = Column(column.place, column.name, ColumnKind.PRICE_PER, evidence=Evidence.WORD)
            break
    return columns


def _says_price_unit(column: Column, columns: Sequence[Column], cells: list[str]) -> bool:
    """Returns whether a column says what each price is for, such as a bottle or a case.

    Only its name can tell: “6 bottles” may as well be the minimum order.
    """
    name = read_name(column.name).whole
    is_named = name in PRICE_PER
    if not is_named and name not in UNITS:
        return False
    if not most(cells, lambda cell: read_unit_cell(cell).per):
        return False
    if any(re.search(r"[0-9] ?[cm]?l\b|magnum|half", cell, re.IGNORECASE) for cell in cells):
        return False  # these are sizes
    if not is_named and (any(map(is_amount, cells)) or all(map(is_pack, cells))):
        return False
    has_cases = any(read_unit_cell(cell).per == PER_CASE for cell in cells)
    return has_cases or any(other.kind == ColumnKind.PACK for other in columns if other != column)


def sort_counts(columns: list[Column], sheet: Sheet) -> list[Column]:
    """Gives “Bottles” and “Cases” their kinds. One that may be the size of a case is stock, but `tied` with that."""
    unclear = [column for column in columns if _has_unclear_name(column, sheet.values(column.place))]
    others = [column for column in columns if column not in unclear]
    for column in unclear:
        counts = {read_quantity(cell) or 0 for cell in sheet.values(column.place)}
        if counts != {1}:
            columns[column.place] = _sort_count(column, counts, others, sheet)
    for column in others:
        if not column.kind and _counts_filled_cases(column, sheet.values(column.place)):
            is_clear = any(other.kind == ColumnKind.PRICE and other.per for other in others)
            cases = Column(column.place, column.name, ColumnKind.CASES, evidence=Evidence.NAME)
            columns[column.place] = cases if is_clear else replace(cases, resembles=ColumnKind.PACK, tied=True)
    return _keep_one_of_each(columns)


def _counts_filled_cases(column: Column, cells: list[str]) -> bool:
    """Returns True for “3 x 6” below “Cases”. The price may be for such a case."""
    counts = [BOTTLES_IN_EACH.sub("", cell) for cell in cells]
    return read_name(column.name).whole in CASES and counts != cells and most(counts, is_count)


def _has_unclear_name(column: Column, cells: list[str]) -> bool:
    name = read_name(column.name).whole
    if column.kind not in ("", ColumnKind.PACK) or name not in (*BOTTLES, *CASES) or not most(cells, is_count):
        return False
    is_price = name in ONE_CASE and any((read_quantity(cell) or 0) > MAX_USUAL_PACK for cell in cells)
    return not is_price


def _sort_count(column: Column, counts: set[int], others: Sequence[Column], sheet: Sheet) -> Column:
    name = read_name(column.name).whole
    plain = Column(column.place, column.name, evidence=Evidence.NAME)
    other_kinds = {other.kind for other in others}
    has_stock = ColumnKind.QUANTITY in other_kinds or any(_counts_available(other, sheet) for other in others)
    stock = replace(plain, kind=ColumnKind.QUANTITY if name in BOTTLES else ColumnKind.CASES)
    is_pack_known = ColumnKind.PACK in other_kinds or any(_counts_in_case(other, sheet) for other in others)
    if is_pack_known or max(counts) > MAX_USUAL_PACK or (0 in counts and name not in ONE_CASE):
        return plain if has_stock and name in BOTTLES else stock
    has_both_prices = len({other.per == PER_CASE for other in others if other.kind == ColumnKind.PRICE}) > 1
    if counts <= USUAL_PACKS and (name in ONE_CASE or has_stock or has_both_prices):
        return replace(plain, kind=ColumnKind.PACK)
    return replace(plain if has_stock else stock, resembles=ColumnKind.PACK, tied=True)


def _counts_available(column: Column, sheet: Sheet) -> bool:
    return column.kind == ColumnKind.AVAILABILITY and most(sheet.values(column.place), is_count)


def _counts_in_case(column: Column, sheet: Sheet) -> bool:
    """Returns whether the cells of another column say how many bottles a case has."""
    if column.kind == ColumnKind.PRICE_PER:
        return any(read_unit_cell(cell).pack for cell in sheet.values(column.place))
    return column.kind == ColumnKind.SIZE and any(map(is_pack, sheet.values(column.place)))


def _keep_one_of_each(columns: list[Column]) -> list[Column]:
    for kind in (ColumnKind.QUANTITY, ColumnKind.CASES, ColumnKind.PACK):
        for later in [column for column in columns if column.kind == kind][1:]:
            columns[later.place] = replace(later, kind="")
    return columns
