"""Compares each unused column of a price list with the column that got its kind, row by row. Pure."""

from __future__ import annotations

from functools import lru_cache

from pricing.catalogues.readers.cells.availability import is_available, is_stock
from pricing.catalogues.readers.cells.packs import try_read_packing
from pricing.catalogues.readers.columns.kinds import STOCK_KINDS
from pricing.catalogues.readers.columns.layout import Layout
from pricing.catalogues.readers.columns.scanned_sheet import ScannedSheet
from pricing.catalogues.readers.options import ColumnKind
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.tables.columns import Column, Evidence
from pricing.tables.headers import read_name

MUST_AGREE = (ColumnKind.SOURCE_ID, ColumnKind.TITLE, ColumnKind.VINTAGE, ColumnKind.CURRENCY)
FREE_STOCK = ("free", "net")


def find_contradicting(sheet: ScannedSheet, layout: Layout) -> set[int]:
    """Returns the places of the unused columns that would give some row another offer."""
    rivals = [(column, used) for column in layout.columns if (used := _find_used(column, sheet, layout))]
    places: set[int] = set()
    for cells in sheet.product_cells() if rivals else ():
        for rival, used in rivals:
            if rival.place not in places and _contradicts(rival, cells[rival.place], used, cells[used.place]):
                places.add(rival.place)
    return places


def _find_used(column: Column, sheet: ScannedSheet, layout: Layout) -> Column | None:
    """Returns the column that this one has lost to, if their differences matter."""
    if column.kind or column.evidence in (Evidence.CHOICE, Evidence.NONE):
        return None
    if column.resembles == ColumnKind.SIZE:
        matters = len(set(sheet.values(column.place))) > 1
    else:
        matters = column.tied and column.resembles in (*MUST_AGREE, *STOCK_KINDS)
    kinds = STOCK_KINDS if column.resembles in STOCK_KINDS else (column.resembles,)
    return next((layout.columns[layout.places[kind]] for kind in kinds if matters and kind in layout.places), None)


def _contradicts(rival: Column, cell: str, used: Column, used_cell: str) -> bool:
    if rival.resembles == ColumnKind.SIZE:
        return _is_other_size(rival.size(cell), used.size(used_cell), is_named=rival.evidence is not Evidence.CELLS)
    if rival.resembles not in STOCK_KINDS:
        return cell != used_cell
    if not (is_stock(cell) and is_stock(used_cell)) or is_available(cell) == is_available(used_cell):
        return False
    # A wine that a second branch lacks is still for sale, but not one without free stock.
    return is_available(cell) or read_name(rival.name).has_word(FREE_STOCK)


@lru_cache(maxsize=2_000)
def _is_other_size(text: str, used_text: str, *, is_named: bool) -> bool:
    """Returns whether a cell names another size than the one that we use.

    A column that only its cells suggest, such as “Packaging”, can only cast doubt on a standard bottle.
    """
    other, own = try_read_packing(text), try_read_packing(used_text)
    if other is None or other.size_ml == BOTTLE_ML:
        return False
    if own is None:
        return True
    return (is_named or own.size_ml == BOTTLE_ML) and other.size_ml not in (own.size_ml, own.size_ml * own.pack)
