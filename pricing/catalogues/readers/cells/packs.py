"""Reads the number of bottles that a row's price is for, and keeps it beside the size of one bottle. Pure."""

from __future__ import annotations

import re
from typing import NamedTuple

from pricing.names.bottle_sizes import Packing, UnclearSizeError, find_packing, read_packing

_BOTTLES = re.compile(r"0*([0-9]{1,3})(?:[.,]0+| ?[xX×])?", re.ASCII)  # programs may write `6.0`, and people `6x`
MAX_USUAL_PACK = 48
UNREADABLE_COUNT = "We cannot read the number of bottles in the case."


class Bottles(NamedTuple):
    """The fields `size`, `pack` and `unclear` of a RawRow."""

    size: str = ""
    pack: str = ""
    unclear: str = ""

    @property
    def is_case(self) -> bool:
        return self.pack not in ("", "1") or is_pack(self.size)


def read_count(cell: str) -> int | None:
    """Returns the number in a cell that has only a count."""
    found = _BOTTLES.fullmatch(cell)
    return int(found[1]) if found else None


def read_pack(cell: str, size: str = "") -> Bottles:
    """Reads a cell such as `6` or `OWC 6` beside a size. A pack that we cannot read never becomes a single bottle."""
    count = read_count(cell)
    if not cell or count in (0, 1):  # some shops fill in 1 for every product, also for their cases
        return Bottles(size)
    if count:
        return Bottles(size, str(count))
    if packing := try_read_packing(cell):
        return Bottles(size, str(packing.pack))
    return Bottles(size, unclear="" if is_pack(size) else UNREADABLE_COUNT)


def is_pack(size: str) -> bool:
    packing = try_read_packing(size)
    return packing is not None and packing.pack > 1


def is_pack_cell(cell: str) -> bool:
    count = read_count(cell)
    if count is not None:
        return count <= MAX_USUAL_PACK
    return is_pack(cell) or cell.startswith(("1x", "1 x"))


def names_pack(title: str) -> bool:
    packing = try_find_packing(title)
    return packing is not None and packing.pack > 1


def add_measure(bottles: Bottles, title: str, total: str) -> Bottles:
    """Counts the bottles by their `total` volume, unless we know their number: 4.5 l are six bottles of 75 cl.

    `total` is Google's unit_pricing_measure, in which some shops put the volume of one bottle.
    """
    measure = try_read_packing(total)
    if measure is None or bottles.is_case or bottles.unclear:
        return bottles
    known = try_read_packing(bottles.size) or try_find_packing(title)
    if known is None:
        return bottles._replace(size=bottles.size or total)
    count, rest = divmod(measure.size_ml, known.size_ml)
    if known.pack == 1 and count > 1 and not rest:
        return Bottles(f"{known.size_ml}ml", str(count))
    return bottles


def try_read_packing(text: str, pack: str = "") -> Packing | None:
    try:
        return read_packing(text, int(pack or 0)) if text else None
    except UnclearSizeError:
        return None


def try_find_packing(title: str) -> Packing | None:
    try:
        return find_packing(title)[0]
    except UnclearSizeError:
        return None
