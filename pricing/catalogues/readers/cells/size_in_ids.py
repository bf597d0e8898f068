"""Writes a row's size and pack as one text, for the ID that we make if the row has none. Pure.

Listings are stored under these IDs, so the same cells must always give the same text. It is never read as a size. That
is why a row keeps its listing when we learn to read it better, and its false offer ends at once.
"""

from __future__ import annotations

import re

from pricing.catalogues.readers.cells.packs import is_pack, names_pack, read_count, try_find_packing, try_read_packing
from pricing.catalogues.readers.cells.price_units import PER_ITEM, UNCLEAR
from pricing.tables.headers import PER_BOTTLE, PER_CASE

_SIZE_WITH_UNIT = re.compile(r"[0-9]\s*[cm]?l\b|magnum", re.IGNORECASE)


def write_cells(size: str, pack: str, title: str, per: str) -> str:
    """Returns the text for a row of a table. `per` is what its price is for."""
    if per == UNCLEAR:
        return f"case, {size}"
    if not size and _SIZE_WITH_UNIT.search(pack) and try_read_packing(pack):
        size, pack = pack, ""
    if per == PER_BOTTLE:
        packing = try_read_packing(size)
        return f"{packing.size_ml}ml" if packing and packing.pack > 1 else size
    if per == PER_ITEM:
        return size
    text = write_pack(size, pack, title)
    if per == PER_CASE and not (pack or is_pack(text) or re.match(r"1\s*x", text) or names_pack(title)):
        return f"case, {text}"
    return text


def write_pack(size: str, pack: str, title: str = "") -> str:
    """Returns a text such as “6 x 75cl”, or the size alone for one bottle."""
    count = read_count(pack)
    if not pack or count in (0, 1) or is_pack(size):
        return size
    if count is None and (packing := try_read_packing(pack)):
        count = packing.pack
    if not size:
        in_title = try_find_packing(title)
        size = f"{in_title.size_ml}ml" if in_title else "bottle"
    return f"{count or pack} x {size}"
