"""Finds what a person must decide before the prices of a sheet are published. Pure.

We ask only if the answer would change an offer, and never about a column that a person has chosen.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from pricing.catalogues.readers.columns import LABELS, PRICE_KINDS
from pricing.catalogues.readers.layout import Layout
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.unused_columns import find_topic
from pricing.tables.columns import Evidence
from pricing.tables.headers import read_name
from pricing.tables.kinds import is_amount
from pricing.tables.sheets import Sheet

SOLD_TOGETHER = ("multipack", "bottle quantity", "sell unit")  # names of packs that the price is for
MUST_BE_CLEAR = (ColumnKind.SOURCE_ID, ColumnKind.TITLE, ColumnKind.VINTAGE, ColumnKind.CURRENCY)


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
        elif topic := find_topic(column, sheet, layout, settings):
            example = ", ".join(f"“{cell[:30]}”" for cell in list(dict.fromkeys(cells))[:3])
            yield f"Is the column “{column.title}” about {topic}? It has values such as {example}."
    if _is_unit_unclear(sheet, layout):
        assert layout.price is not None
        pack = layout.columns[layout.places[ColumnKind.PACK]]
        yield f"Is “{layout.price.title}” the price of one bottle, or of all bottles in “{pack.title}”?"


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
