"""Writes the values of a workbook as text that can be read in only one way.

Dates are ISO 8601. Numbers have no thousands separator, and the words and currency that their format shows.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime, time
from typing import NamedTuple

from pricing.tables.workbooks.number_formats import write_as_shown

FIRST_CUSTOM_FORMAT = 164  # Excel shows the formats before it in each reader's own currency
NOT_COMPUTED = "#UNCOMPUTED!"
Merges = dict[int, list[tuple[int, int]]]  # the column (from 0) and the last row of merged cells, by their first row


class SheetCells(NamedTuple):
    """A sheet. `rows` has the numbers of rows, from 1, and their values."""

    name: str
    hidden: bool
    rows: Iterator[tuple[int, Sequence[object]]]
    merges: Merges


class Formatted(NamedTuple):
    """A number with Excel's code of its format."""

    number: float
    code: str


def to_text(value: object, decimal_sign: str, own_signs: tuple[str, ...] = ()) -> str:
    if value is None:
        return ""
    if isinstance(value, str):
        return " ".join(value.replace("\0", "").splitlines()).strip()
    if isinstance(value, bool):
        return "TRUE" if value else "FALSE"
    if isinstance(value, (int, float)):
        return _format_number(value).replace(".", decimal_sign)
    if isinstance(value, Formatted):
        return write_as_shown(value.number, to_text(value.number, decimal_sign), value.code, own_signs)
    if isinstance(value, datetime):
        return value.date().isoformat() if value.time() == time() else value.isoformat(" ")
    return str(value)


def _format_number(value: float) -> str:
    """Formats a number with at most 15 digits, as Excel does, but never with 3 decimals, which could be thousands."""
    text = str(value) if isinstance(value, int) else f"{value:.15g}"
    if "e" in text:
        text = f"{value:.15f}".rstrip("0").rstrip(".")
    whole, point, decimals = text.partition(".")
    return f"{whole}.{decimals}0" if len(decimals) == 3 else f"{whole}{point}{decimals}"
