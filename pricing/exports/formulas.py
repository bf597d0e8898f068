"""Escapes the cells of exported files that a spreadsheet would run as formulas. Pure."""

from __future__ import annotations

import re

# Cells that a spreadsheet would compute. An apostrophe in front marks them as text.
_FORMULA = re.compile(r"'*[=+\-@\t\r\n＝＋－＠]")


def escape_formula(cell: str) -> str:
    return f"'{cell}" if _FORMULA.match(cell) else cell


def unescape_formula(cell: str) -> str:
    return cell[1:] if cell.startswith("'") and _FORMULA.match(cell) else cell
