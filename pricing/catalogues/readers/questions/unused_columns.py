"""Decides whether the cells of an unused column could change an offer. Pure.

Shop systems export many columns whose names mention tax, cases or stock. A name alone is no reason to ask.
"""

from __future__ import annotations

import re

from pricing.catalogues.readers.cells.availability import NO, YES, is_stock
from pricing.catalogues.readers.cells.packs import is_pack, try_read_packing
from pricing.catalogues.readers.columns.kinds import STOCK_KINDS, TAX
from pricing.catalogues.readers.columns.layout import Layout
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.names.stated_terms import NO_TERMS, split_terms
from pricing.tables.columns import Column, most, normalize_name
from pricing.tables.headers import CASE, PER, read_name
from pricing.tables.kinds import SIZE, is_amount, split_names
from pricing.text import fold

CASES, TAX_STATUS = "cases", "tax"  # topics
YES_FLAGS, NO_FLAGS = YES | {"1"}, NO | {"0"}
MAX_OTHER_UNITS = 5  # a column with more different texts beside “Case” has notes, not units such as “Each”
# Words in names.
TAX_BASIS = split_names("include, inclusive, basis, mode, paid, duty status")
TAX_CLASS = split_names("tax class, tax code, tax category, vat code")
CASE_DEAL = split_names("deal, offer, promo, eligible")
# Words in cells, or whole cells.
_ADDED_OR_INCLUDED = re.compile(
    r"^\+|\b(?:in[ck]l|ex[ck]l|zzgl)|\b(?:inc|exc?|extra|plus|on top|added|unpaid|due|suspended)\b"
)
_CASE_UNIT = re.compile(rf"(?:{CASE}|owc)(?: [a-z]+)?(?: [0-9]+)?")
_PER_CASE = re.compile(rf"(?:{PER}) (?:{CASE})\b")
_CASE_WORD = re.compile(rf"(?<!gift )\b(?:{CASE}|owc|three|six|twelve)\b")
_BOTTLE_COUNT = re.compile(r"(?<![0-9.,])0?(?:[2-9]|[1-4][0-9])(?![0-9]|[.,][0-9]*[1-9]|\s*(?:%|[cm]m\b|kg\b))")
_VOLUME = re.compile(r"[0-9.,]+ ?[cm]?l\b", re.IGNORECASE)
_STRENGTH = re.compile(r"(?:[7-9]|1[0-9]|2[0-2])(?:[.,][0-9]+)? ?%?")  # of alcohol, under a name such as “Vol”
_CODE = re.compile(r"[^0-9]{1,30}|[^0-9]{0,4}[0-9]{1,3}")  # “M”, “running low”, “2” or “BT75”


def find_topic(column: Column, cells: list[str], layout: Layout, settings: FileSettings) -> str:
    """Returns what an unused column may say about the offers, or ""."""
    if _may_give_size(column, cells, layout):
        return "the bottle size"
    if _may_give_cases(column, cells, layout):
        return CASES
    if _may_give_stock(column, cells, layout):
        return "stock"
    if _may_give_colour(column, cells, layout):
        return "the colour"
    if _may_say_if_tax_is_included(column, cells, layout, settings):
        return TAX_STATUS
    return ""


def _are_differing_codes(cells: list[str]) -> bool:
    """Returns whether the cells could be a merchant's own words for something, unlike dates, links or measurements."""
    codes = [cell for cell in cells if _CODE.fullmatch(cell)]
    return len(set(cells)) > 1 and len(codes) * 2 >= len(cells)


def _may_give_size(column: Column, cells: list[str], layout: Layout) -> bool:
    if ColumnKind.SIZE in layout.places:
        return False
    sizes = [packing.size_ml for cell in cells if not is_amount(cell) and (packing := try_read_packing(cell))]
    if column.resembles == ColumnKind.SIZE and not all(map(_STRENGTH.fullmatch, cells)):
        has_volume = any(_VOLUME.search(cell) for cell in cells)
        has_other_size = len(set(cells)) > 1 and any(try_read_packing(cell) for cell in cells)
        if has_volume or has_other_size or _are_differing_codes(cells):
            return True
    if read_name(column.name).has_word(SIZE.unless):  # “Serving size”
        return False
    return len(sizes) * 2 >= len(cells) and set(sizes) != {BOTTLE_ML}


def _may_give_cases(column: Column, cells: list[str], layout: Layout) -> bool:
    if ColumnKind.BOTTLE_PRICE in layout.places or ColumnKind.PRICE_PER in layout.places:
        return False
    units = [cell for cell in cells if _CASE_UNIT.fullmatch(normalize_name(cell[:40])) or is_pack(cell[:40])]
    if units and len(set(cells)) <= len(set(units)) + MAX_OTHER_UNITS:
        return ColumnKind.PACK not in layout.places or len(units) < len(cells)
    if column.resembles == ColumnKind.PRICE:  # “Price basis”
        return any(_PER_CASE.match(normalize_name(cell[:40])) for cell in cells)
    if column.resembles != ColumnKind.PACK or ColumnKind.PACK in layout.places:
        return False
    if read_name(column.name).has_word(CASE_DEAL):
        return False
    return any(_may_mean_case(fold(cell)) for cell in cells)


def _may_mean_case(cell: str) -> bool:
    """Returns True for “yes”, “wooden case”, “C6” or “6/750”, and False for “glass” or “10% off 12”."""
    if "%" in cell or "://" in cell:
        return False
    return cell in YES or bool(_CASE_WORD.search(cell) or _BOTTLE_COUNT.search(cell))


def _may_give_stock(column: Column, cells: list[str], layout: Layout) -> bool:
    """Returns whether it may be the only column about stock."""
    if column.resembles not in STOCK_KINDS or not layout.places.keys().isdisjoint(STOCK_KINDS):
        return False
    has_stock = len(set(cells)) > 1 and any(map(is_stock, cells))
    return has_stock or _are_differing_codes(cells)


def _may_give_colour(column: Column, cells: list[str], layout: Layout) -> bool:
    """Returns whether it has the merchant's own codes for colours. Words for them are known under any name."""
    is_missing = ColumnKind.COLOUR not in layout.places
    return is_missing and column.resembles == ColumnKind.COLOUR and _are_differing_codes(cells)


def _may_say_if_tax_is_included(column: Column, cells: list[str], layout: Layout, settings: FileSettings) -> bool:
    """Returns whether an unused column may say if the prices include tax.

    A rate, a class or a code says which tax is due, but not whether the price includes it.
    """
    name = read_name(column.name)
    values = {fold(cell) for cell in cells}
    if not TAX.is_suggested(name):
        return False
    if len(values) == 1 and (settings.tax or layout.context.terms.tax):
        return False
    are_flags = values <= YES_FLAGS | NO_FLAGS
    if not are_flags and most(cells, lambda cell: is_amount(cell.rstrip("% "))):
        return False
    if any(_ADDED_OR_INCLUDED.search(value) or split_terms(value)[0] != NO_TERMS for value in values):
        return True  # “extra”, “+20%”
    has_amounts = not are_flags and any(map(is_amount, cells))
    if name.has_word(TAX_BASIS) or (are_flags and name.terms != NO_TERMS):
        return len(values) > 1 and not has_amounts  # “Tax included” above 1 and 0
    if name.whole == "duty":
        return not has_amounts and not values <= {"paid", "0"}  # its codes say whether it is paid
    if name.whole in ("tax", "vat") and not values.isdisjoint(NO):  # not included, or not taxable?
        return not any(read_name(other.name).has_word(TAX_CLASS) for other in layout.columns)
    return False
