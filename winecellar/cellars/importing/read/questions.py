"""Lists what the owner should check about a sheet's columns, if another choice would change the bottles. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from pricing.tables.columns import Column, most
from pricing.tables.kinds import is_count, is_price
from winecellar.cellars.bottles.cells import quote
from winecellar.cellars.importing import labels
from winecellar.cellars.importing.read import column_kinds
from winecellar.cellars.importing.read.date_cells import is_date
from winecellar.cellars.importing.read.layout import COUNTING, CellarLayout
from winecellar.cellars.importing.read.money_columns import may_name_price
from winecellar.cellars.importing.read.namesakes import ask_about_namesakes
from winecellar.cellars.importing.read.quantity_cells import may_be_rounded
from winecellar.cellars.importing.read.sheet_cells import KeptSheet
from winecellar.cellars.importing.read.whole_sheet import WholeSheet

# An unused column that looks like one of these would change the bottles.
IMPORTANT = COUNTING | {"name", "vintage", "size", "colour", "paid", "pack"}
FITS = {kind.key: kind.fits or bool for kind in column_kinds.CHOICES}


def list_questions(kept: KeptSheet, whole: WholeSheet) -> Iterator[str]:
    """Yields the questions about a sheet's quantities, and about its columns unless the owner has chosen these."""
    layout = kept.layout
    if rounded := next(filter(may_be_rounded, kept.distinct(*COUNTING, "pack", "on_order", "consumed")), None):
        yield labels.QUANTITY_ROUNDED.format(cell=quote(rounded))
    if layout.is_chosen:
        return
    if not layout.has_header:
        yield labels.NO_HEADER
    yield from layout.questions
    unused = [column for column in layout.columns if not column.kind and column.place not in layout.ignored]
    yield from filter(None, (_ask_about_column(column, layout, whole) for column in unused))
    yield from ask_about_namesakes(kept, whole, unused)
    counted = layout.find("quantity")
    if counted and not layout.counts_bottles and set(kept.distinct("pack")) - {"1"}:
        yield labels.QUANTITY_IN_CASES.format(column=counted.name)
    if layout.lacks_quantity and any(most(whole.values(column.place), is_count) for column in unused):
        yield labels.NO_QUANTITY_COLUMN


def _ask_about_column(column: Column, layout: CellarLayout, sheet: WholeSheet) -> str:
    """Returns the question about an unused column, or ""."""
    if may_name_price(column) and (cell := _find_unreadable_price(sheet.values(column.place))):
        return labels.PRICES_UNREADABLE.format(column=column.title, cell=quote(cell))
    if column.resembles not in FITS or not any(map(FITS[column.resembles], sheet.values(column.place))):
        return ""
    meaning, used = column_kinds.LABELS[column.resembles], layout.find(column.resembles)
    if used and column.tied and sheet.cells_of_wines(column.place) != sheet.cells_of_wines(used.place):
        return labels.COLUMNS_TIED.format(used=used.title, other=column.title, meaning=meaning)
    if not used and column.resembles in IMPORTANT:
        return labels.COLUMN_RESEMBLES.format(column=column.title, meaning=meaning)
    return ""


def _find_unreadable_price(cells: list[str]) -> str:
    """Returns an example if the cells have numbers with words that we do not know, or else ""."""
    unreadable = [cell for cell in cells if any(map(str.isdigit, cell)) and not (is_price(cell) or is_date(cell))]
    return unreadable[0] if len(unreadable) * 2 > len(cells) else ""
