"""Writes the values of a workbook as text that can be read in only one way.

Dates are ISO 8601. Numbers have no thousands separator, and the currency that their format shows.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from datetime import datetime, time
from functools import lru_cache
from typing import NamedTuple

from pricing.money.currency_marks import currencies_of

FIRST_CUSTOM_FORMAT = 164  # Excel shows the formats before it in each reader's own currency
NOT_COMPUTED = "#UNCOMPUTED!"
_CURRENCY = re.compile(r"\[\$([^\]\-]+)(?:-[^\]]+)?\]|\"([^\"]{1,5})\"|([€£¥$])")
_LOCALE = re.compile(r"\[\$-[^\]]+\]")
_ZEROS = re.compile(r"0{2,}")
_UNIT = re.compile(r"\"\s*([cm]?l)\s*\"", re.IGNORECASE)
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


def to_text(value: object, decimal_sign: str) -> str:
    if value is None:
        return ""
    if isinstance(value, str):
        return " ".join(value.replace("\0", "").splitlines()).strip()
    if isinstance(value, bool):
        return "TRUE" if value else "FALSE"
    if isinstance(value, (int, float)):
        return _format_number(value).replace(".", decimal_sign)
    if isinstance(value, Formatted):
        before, width, after = _parse_format(value.code)
        return f"{before}{to_text(value.number, decimal_sign).zfill(width)}{after}"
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


@lru_cache(maxsize=1_000)
def _parse_format(code: str) -> tuple[str, int, str]:
    """Returns the currency that a format shows, the width to which `00000` pads with zeros, and its unit of volume."""
    first = _LOCALE.sub("", code.split(";", maxsplit=1)[0])
    found, unit = _CURRENCY.search(first), _UNIT.search(first)
    mark = next(each for each in found.groups() if each).strip() if found else ""
    width = len(first) if _ZEROS.fullmatch(first) else 0
    return f"{mark} " if currencies_of(mark) else "", width, f" {unit[1]}" if unit else ""
