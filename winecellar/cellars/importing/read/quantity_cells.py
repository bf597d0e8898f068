"""Reads the quantities of cellar files, which a spreadsheet may have written as `1.2E+01`. Pure."""

from __future__ import annotations

import re
from decimal import Decimal

from winecellar.cellars.bottles import cells

_SCIENTIFIC = re.compile(r"[0-9](?:[.,](?P<decimals>[0-9]{1,18}))?E\+0{0,2}(?P<exponent>[0-9])", re.IGNORECASE)


def read_quantity(cell: str, *, max_quantity: int) -> int:
    """Returns the whole number in a cell. Raises RowError."""
    return cells.parse_quantity(without_exponent(cell), max_quantity=max_quantity)


def without_exponent(cell: str) -> str:
    """Returns `12` for `1.2E+01`. A cell that is no such whole number stays as it is."""
    if not _SCIENTIFIC.fullmatch(cell):
        return cell
    number = Decimal(cell.replace(",", "."))
    return str(int(number)) if number == int(number) else cell


def may_be_rounded(cell: str) -> bool:
    """Returns whether a quantity lacks its last digits: the format that writes 1 as `1E+00` writes 12 as `1E+01`."""
    found = _SCIENTIFIC.fullmatch(cell)
    return found is not None and len(found["decimals"] or "") < int(found["exponent"])
