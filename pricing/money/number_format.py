"""Detects how the numbers of a column are written: the decimal sign and the thousands separator. Pure.

The decision is made for the whole column, and only if all its cells can be read in exactly one way. Otherwise
UnclearNumbersError has examples and the setting to change.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import lru_cache

from pricing.money.amount_text import split_amount

THOUSANDS = ",. '"
MAX_SHAPES = 4_096  # cached for speed
# Writes each digit as 9, since cells of the same shape are read alike. Except for 0: 0,750 cannot have thousands.
_SHAPE = str.maketrans("12345678", "99999999")


class UnclearNumbersError(Exception):
    """The prices of a file can be read in two ways, or in none. `cells` are examples."""

    def __init__(self, reason: str, *, cells: Sequence[str]) -> None:
        super().__init__(reason)
        self.reason = reason
        self.cells = tuple(cells)


@dataclass(frozen=True, slots=True)
class NumberStyle:
    """The decimal sign and the possible thousands separators. "" if the column has none."""

    decimal: str
    thousands: str

    @classmethod
    def of_setting(cls, decimal: str) -> NumberStyle:
        """Returns the style for a merchant's decimal sign. Any other usual sign may separate thousands."""
        return cls(decimal, THOUSANDS.replace(decimal, ""))


def count_decimals(number: str, style: NumberStyle) -> int | None:
    """Returns the number of decimals, or None if the number is not written in this style."""
    found = _pattern(style).fullmatch(number)
    return None if found is None else len(found["decimals"] or "")


@lru_cache(maxsize=64)
def _pattern(style: NumberStyle) -> re.Pattern[str]:
    decimals = rf"(?:{re.escape(style.decimal)}(?P<decimals>[0-9]*))?" if style.decimal else "(?P<decimals>(?!))?"
    grouped = rf"|[1-9][0-9]{{0,2}}(?P<sign>[{re.escape(style.thousands)}])[0-9]{{3}}(?:(?P=sign)[0-9]{{3}})*"
    return re.compile(f"(?:[0-9]*{grouped if style.thousands else ''}){decimals}", re.ASCII)


_ALL_STYLES = [NumberStyle(sign, between) for sign in ".," for between in ("", *THOUSANDS) if between != sign]


class NumberColumn:
    """Collects how the cells of a column can be read. Its size does not grow with the column."""

    def __init__(self) -> None:
        # The decimals of a cell in each of _ALL_STYLES, with the first cell that is read so. There are few.
        self._readings: dict[tuple[int | None, ...], str] = {}
        self._shapes: set[str] = set()

    def feed(self, texts: Iterable[str]) -> None:
        shapes = self._shapes
        for text in texts:
            shape = text.translate(_SHAPE)
            if shape not in shapes:
                self._add(shape, text)

    def _add(self, shape: str, text: str) -> None:
        if len(self._shapes) >= MAX_SHAPES:
            self._shapes.clear()
        self._shapes.add(shape)
        if cell := split_amount(text):
            reading = tuple(count_decimals(cell.number, style) for style in _ALL_STYLES)
            if any(decimals is not None for decimals in reading):  # ignore cells that are not a number in any style
                self._readings.setdefault(reading, text)

    def style(self) -> NumberStyle:
        """Returns the style of the column. Raises UnclearNumbersError."""
        possible = [
            index for index in range(len(_ALL_STYLES)) if all(reading[index] is not None for reading in self._readings)
        ]
        if not possible:
            raise UnclearNumbersError(
                "The prices have different formats. Specify the decimal separator. Prices in another format are then"
                " rejected.",
                cells=self._conflicting_cells(),
            )
        unclear = [text for reading, text in self._readings.items() if len({reading[index] for index in possible}) > 1]
        if unclear:
            raise UnclearNumbersError(
                f"Prices such as {unclear[0]} are unclear: the separator could be for decimals or for thousands."
                " Specify the decimal separator.",
                cells=unclear,
            )
        return NumberStyle(
            _common_sign(_ALL_STYLES[index].decimal for index in possible),
            _common_sign(_ALL_STYLES[index].thousands for index in possible),
        )

    def _conflicting_cells(self) -> list[str]:
        """Returns a few cells that no single style can read."""
        possible, cells = set(range(len(_ALL_STYLES))), []
        for reading, text in self._readings.items():
            remaining = {index for index in possible if reading[index] is not None}
            if remaining != possible:
                cells.append(text)
                possible = remaining
        return cells


def _common_sign(signs: Iterable[str]) -> str:
    """Returns the sign of all possible styles. They differ only in a sign that no cell has: then none is allowed."""
    different = set(signs)
    return different.pop() if len(different) == 1 else ""


def detect_numbers(texts: Iterable[str]) -> NumberStyle:
    """Returns the style of a whole column. Raises UnclearNumbersError."""
    column = NumberColumn()
    column.feed(texts)
    return column.style()
