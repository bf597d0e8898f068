"""Combines several fields of a row into one size, such as `6 x 75cl`. Pure."""

from __future__ import annotations

import re

from pricing.names.bottle_sizes import Packing, UnclearSizeError, find_packing, read_packing

# A pack never becomes a single bottle. Texts that cannot be read stay in the size, which is then unclear.
_BOTTLES = re.compile(r"0*([0-9]{1,3})(?:[.,]0+)?", re.ASCII)  # some programs write `6.0`
MAX_USUAL_PACK = 48


def add_pack(pack: str, size: str, title: str = "") -> str:
    """Adds the number of bottles to the size. Without a size, uses that of the title."""
    found = _BOTTLES.fullmatch(pack)
    count = found[1] if found else pack
    if count in ("", "0", "1"):
        return size
    if not found and (packing := try_read_packing(pack)):
        count = str(packing.pack)
    if is_pack(size):
        return size
    return f"{count} x {size or _bottle_in(title)}"


def single_bottle(size: str) -> str:
    """Returns the size of one bottle of a pack."""
    packing = try_read_packing(size)
    return f"{packing.size_ml}ml" if packing and packing.pack > 1 else size


def is_pack(size: str) -> bool:
    packing = try_read_packing(size)
    return packing is not None and packing.pack > 1


def is_pack_cell(cell: str) -> bool:
    found = _BOTTLES.fullmatch(cell)
    return int(found[1]) <= MAX_USUAL_PACK if found else is_pack(cell) or cell.startswith(("1x", "1 x"))


def add_measure(size: str, title: str, *, pack: str, total: str) -> str:
    """Adds the number of bottles by `pack`, and by the `total` volume: 4.5 l are six bottles of 75 cl.

    `total` is Google's unit_pricing_measure, in which some shops put the volume of one bottle.
    """
    with_pack = add_pack(pack, size, title)
    measure = try_read_packing(total)
    if measure is None:
        return with_pack
    known = try_read_packing(with_pack) or try_find_packing(title)
    if known is None:
        return with_pack or total
    count, rest = divmod(measure.size_ml, known.size_ml)
    if known.pack == 1 and count > 1 and not rest:
        return f"{count} x {known.size_ml}ml"
    return with_pack or f"{known.pack} x {known.size_ml}ml"


def _bottle_in(title: str) -> str:
    packing = try_find_packing(title)
    return f"{packing.size_ml}ml" if packing else "bottle"


def try_read_packing(text: str) -> Packing | None:
    try:
        return read_packing(text) if text else None
    except UnclearSizeError:
        return None


def try_find_packing(title: str) -> Packing | None:
    try:
        return find_packing(title)[0]
    except UnclearSizeError:
        return None
