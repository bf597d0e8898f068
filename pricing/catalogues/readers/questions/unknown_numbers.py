"""Decides whether the numbers in a column look like the stock, the vintage, a case or a lower price. Pure.

Their name says nothing that we know, so only a person can tell: a column of discounts has zeros too.
"""

from __future__ import annotations

from pricing.catalogues.readers.cells.availability import is_unavailable
from pricing.catalogues.readers.cells.packs import is_pack, names_pack, read_count
from pricing.catalogues.readers.cells.prices import estimate_amount
from pricing.catalogues.readers.cells.sizes import split_count
from pricing.catalogues.readers.columns.counts import USUAL_PACKS
from pricing.catalogues.readers.columns.guesses import mostly_have_years
from pricing.catalogues.readers.columns.kinds import (
    ABOUT_STOCK,
    FILL_LEVELS,
    NOT_STOCK,
    NOT_THE_PRICE,
    PHOTOS,
    SCORES,
    STOCK_KINDS,
)
from pricing.catalogues.readers.columns.layout import Layout
from pricing.catalogues.readers.columns.scanned_sheet import ScannedSheet
from pricing.catalogues.readers.options import ColumnKind
from pricing.tables.columns import FITTING_SHARE, Column, most
from pricing.tables.headers import read_name
from pricing.tables.kinds import OTHER_YEARS, is_count, is_price, is_vintage, split_names

MIN_SOLD_OUT_SHARE = 0.1  # of the rows, for a column of counts to look like the stock
MAX_PRICE_FACTOR = 2  # between two prices of one wine
# Words in the names of numbers that describe a wine or its trade.
MEASURES = (
    *split_names(
        """review, votes, rank, alcohol, alkohol, alcool, alc, abv, vol, sugar, zucker, acid, weight, gewicht, poids,
        peso, age, margin, marge, duty, tax, vat, mwst, tva, iva, btw, position"""
    ),
    *PHOTOS,
    *FILL_LEVELS,
    *SCORES,
)
DISCOUNTS = split_names("discount, rabatt, remise, sconto, descuento, korting, off, sale, offer, promo")


def may_count_stock(column: Column, sheet: ScannedSheet, layout: Layout) -> bool:
    """Returns whether it has counts with many zeros, in a list without a column for its stock."""
    if not layout.places.keys().isdisjoint(STOCK_KINDS) or column.resembles:
        return False
    if column.currency or column.unit or "%" in column.name:
        return False
    if read_name(column.name).has_word((*NOT_STOCK, *ABOUT_STOCK, *NOT_THE_PRICE, *MEASURES, *DISCOUNTS, *OTHER_YEARS)):
        return False
    cells = sheet.values(column.place)
    if not most(cells, is_count) or set(cells) <= {"0", "1"}:  # a flag
        return False
    zeros = sum(is_unavailable(row[column.place]) for row in sheet.product_cells())
    return MIN_SOLD_OUT_SHARE * sheet.row_count <= zeros < sheet.row_count


def may_count_case(column: Column, sheet: ScannedSheet, layout: Layout) -> bool:
    """Returns whether it has 6s and 12s, and some row has only a case price without a number of bottles."""
    places = layout.places
    if ColumnKind.CASE_PRICE not in places or ColumnKind.PACK in places or layout.context.pack:
        return False
    cells = sheet.values(column.place)
    if column.kind not in ("", *STOCK_KINDS) or not most(cells, lambda cell: read_count(cell) in USUAL_PACKS):
        return False
    if {6, 12}.isdisjoint(map(read_count, cells)):
        return False
    return any(_lacks_count(row, layout) for row in sheet.product_cells())


def _lacks_count(row: list[str], layout: Layout) -> bool:
    cells = {kind: row[place] for kind, place in layout.places.items()}
    if estimate_amount(cells.get(ColumnKind.BOTTLE_PRICE, "")) or not estimate_amount(cells[ColumnKind.CASE_PRICE]):
        return False
    size = cells.get(ColumnKind.SIZE, "")
    return not (is_pack(size) or split_count(size) or names_pack(cells.get(ColumnKind.TITLE, "")))


def may_be_vintage(column: Column, sheet: ScannedSheet, layout: Layout) -> bool:
    """Returns whether it has years, in a list whose rows have none otherwise: “Vintage code”."""
    if ColumnKind.VINTAGE in layout.places or read_name(column.name).has_word(OTHER_YEARS):
        return False
    cells = sheet.values(column.place)
    if sum(map(is_vintage, cells)) * 2 <= len(cells):
        return False
    return ColumnKind.TITLE in layout.places and not mostly_have_years(sheet.values(layout.places[ColumnKind.TITLE]))


def may_be_lower_price(column: Column, price: Column, sheet: ScannedSheet) -> bool:
    """Returns whether its amounts are a little below the price, or repeat it: “Special Offer”, “Now”."""
    name = read_name(column.name)
    if name.is_date or name.has_word((*NOT_THE_PRICE, *MEASURES)):
        return False
    if not any(map(is_price, sheet.values(column.place))):  # saves reading all rows again
        return False
    lower = equal = compared = 0
    for cells in sheet.product_cells():
        amount, regular = estimate_amount(cells[column.place]), estimate_amount(cells[price.place])
        if amount and regular:
            compared += 1
            equal += amount == regular
            lower += amount < regular <= amount * MAX_PRICE_FACTOR
    return lower > 0 and lower + equal >= FITTING_SHARE * compared
