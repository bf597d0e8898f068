"""Finds what a person must decide before the prices of a sheet are published. Pure.

We ask only if the answer would change an offer, and never about a column that a person has chosen.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from pricing.catalogues.readers.availability import is_available, is_stock
from pricing.catalogues.readers.columns import LABELS, PRICE_KINDS
from pricing.catalogues.readers.layout import Layout
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.packs import is_pack, try_read_packing
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.tables.columns import Column, Evidence, most, normalize_name
from pricing.tables.headers import CASE, read_name
from pricing.tables.kinds import COLOUR_WORD, is_amount, is_colour
from pricing.tables.sheets import Sheet

STOCK_KINDS = (ColumnKind.AVAILABILITY, ColumnKind.QUANTITY)
SOLD_TOGETHER = ("multipack", "bottle quantity", "sell unit")  # names of packs that the price is for
MUST_BE_CLEAR = (ColumnKind.SOURCE_ID, ColumnKind.TITLE, ColumnKind.VINTAGE, ColumnKind.CURRENCY)
_VOLUME = re.compile(r"[0-9.,]+ ?[cm]?l\b", re.IGNORECASE)
_CASE_CELL = re.compile(rf"(?:{CASE}|owc)(?: [a-z]+)?(?: [0-9]+)?")


def find_questions(sheet: Sheet, layout: Layout, settings: FileSettings) -> Iterator[str]:
    for column in layout.columns:
        cells = sheet.values(column.place)
        if column.evidence is Evidence.CELLS and column.kind in (ColumnKind.TITLE, *PRICE_KINDS):
            yield f"Is “{column.title}” the {'wine name' if column.kind == ColumnKind.TITLE else 'price'}?"
        if column.kind or column.evidence is Evidence.CHOICE or not cells:
            continue
        if column.tied and column.resembles in MUST_BE_CLEAR and column.resembles in layout.places:
            other = layout.columns[layout.places[column.resembles]]
            if cells != sheet.values(other.place):
                yield f"Which column is the {LABELS[column.resembles].lower()}: “{other.title}” or “{column.title}”?"
        elif topic := _topic(column, cells, sheet, layout, settings):
            example = ", ".join(f"“{cell[:30]}”" for cell in list(dict.fromkeys(cells))[:3])
            yield f"Is the column “{column.title}” about {topic}? It has values such as {example}."
    if _is_unit_unclear(sheet, layout):
        assert layout.price is not None
        pack = layout.columns[layout.places[ColumnKind.PACK]]
        yield f"Is “{layout.price.title}” the price of one bottle, or of all bottles in “{pack.title}”?"


def _topic(column: Column, cells: list[str], sheet: Sheet, layout: Layout, settings: FileSettings) -> str:
    """Returns what an unused column seems to be about, or ""."""
    if _is_about_size(column, cells, sheet, layout):
        return "the bottle size"
    if _is_about_cases(column, cells, layout):
        return "cases"
    if column.resembles in STOCK_KINDS and _has_other_stock(column, sheet, layout):
        return "stock"
    if ColumnKind.COLOUR not in layout.places and _is_about_colour(column, cells):
        return "the colour"
    is_tax = column.resembles == ColumnKind.TAX or normalize_name(column.name) in ("tax", "vat", "duty", "tax status")
    if is_tax and not most(cells, lambda cell: is_amount(cell.rstrip("% "))):  # a rate does not say if it is included
        return "tax" if len(set(cells)) > 1 or not (settings.tax or layout.context.terms.tax) else ""
    return ""


def _is_about_size(column: Column, cells: list[str], sheet: Sheet, layout: Layout) -> bool:
    if ColumnKind.SIZE not in layout.places:
        sizes = [packing.size_ml for cell in cells if not is_amount(cell) and (packing := try_read_packing(cell))]
        is_named = column.resembles == ColumnKind.SIZE and (len(set(cells)) > 1 or bool(_VOLUME.match(cells[0])))
        return is_named or (len(sizes) * 2 >= len(cells) and set(sizes) != {BOTTLE_ML})
    if column.resembles != ColumnKind.SIZE or column.evidence is Evidence.NONE or len(set(cells)) == 1:
        return False
    used = layout.columns[layout.places[ColumnKind.SIZE]]
    for row in sheet.sample:
        own, other = (try_read_packing(each.size(row.cells[each.place])) for each in (used, column))
        is_total = own and other and other.size_ml == own.size_ml * own.pack
        if other and other.size_ml not in (own and own.size_ml, BOTTLE_ML) and not is_total:
            return True
    return False


def _is_about_cases(column: Column, cells: list[str], layout: Layout) -> bool:
    if ColumnKind.BOTTLE_PRICE in layout.places:
        return False
    named = [cell for cell in cells if _CASE_CELL.fullmatch(normalize_name(cell[:40])) or is_pack(cell[:40])]
    if named and len(set(cells)) <= len(set(named)) + 5:  # a unit such as “Case” or “Each”, not a note
        return ColumnKind.PACK not in layout.places or len(named) < len(cells)
    return column.resembles == ColumnKind.PACK and ColumnKind.PACK not in layout.places and set(cells) != {"1"}


def _has_other_stock(column: Column, sheet: Sheet, layout: Layout) -> bool:
    """Returns whether it is the only column about stock, or a rival that would sell other wines."""
    used = [layout.places[kind] for kind in STOCK_KINDS if kind in layout.places]
    if not used:
        return len(set(sheet.values(column.place))) > 1
    pairs = ((row.cells[used[0]], row.cells[column.place]) for row in sheet.sample)
    return column.tied and any(is_stock(a) and is_stock(b) and is_available(a) != is_available(b) for a, b in pairs)


def _is_about_colour(column: Column, cells: list[str]) -> bool:
    colours = {cell for cell in cells if is_colour(cell) and COLOUR_WORD.search(normalize_name(cell))}
    is_named = column.resembles == ColumnKind.COLOUR and len(set(cells)) > 1
    return is_named or (len(colours) > 1 and sum(cell in colours for cell in cells) * 2 >= len(cells))


def _is_unit_unclear(sheet: Sheet, layout: Layout) -> bool:
    """A list may name the case of each wine and still price one bottle, unless many rows are single bottles."""
    price = layout.price
    if price is None or price.kind != ColumnKind.PRICE or ColumnKind.PACK not in layout.places:
        return False
    pack = layout.columns[layout.places[ColumnKind.PACK]]
    if pack.evidence is Evidence.CHOICE or any(name in read_name(pack.name).whole for name in SOLD_TOGETHER):
        return False
    rows = [row.cells[pack.place] for row in sheet.sample if not row.heading]
    cases = sum(is_amount(cell) and not re.fullmatch(r"[01](?:[.,]0+)?", cell) for cell in rows)
    return cases * 3 > len(rows) * 2
