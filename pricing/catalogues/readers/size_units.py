"""Finds the unit of the bare numbers in a column of sizes: beside `75` and `150`, `1500` is 15 litres. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable

from pricing.catalogues.readers.packs import try_read_packing

UNITS = ("ml", "cl", "l")
STRAY_SHARE = 0.1  # of the cells in a number's possible units. A unit with fewer is a slip, not a second unit


class ColumnUnits:
    """The units that a column's numbers prove: `75` can only be centilitres, but `500` and `6` prove nothing.

    `written` has the units of its other cells. They show that a column mixes units, but change no number's unit.
    """

    def __init__(self, numbers: Iterable[str], written: Iterable[str]) -> None:
        proofs: Counter[str] = Counter()
        for number, count in Counter(numbers).items():
            possible = _list_possible_units(number)
            if possible == [find_usual_unit(number)]:
                proofs[possible[0]] += count
        self._proven = set(proofs)
        self._cell_counts = proofs + Counter(written)

    def find(self, number: str) -> str:
        """Returns the unit of one of the column's numbers, or "" if it is unclear."""
        usual = find_usual_unit(number)
        used = [unit for unit in _list_possible_units(number) if unit in self._cell_counts]
        others = [unit for unit in used if unit in self._proven and unit != usual]
        if not others:
            return usual
        if usual in self._cell_counts:  # the column mixes units
            is_stray = self._cell_counts[usual] < STRAY_SHARE * sum(self._cell_counts[unit] for unit in used)
            return "" if is_stray else usual
        if others == ["l"] and usual == "cl":  # 25 beside 0.75 is far more often a small bottle than 25 litres
            return ""
        return used[0] if len(used) == 1 else ""


def find_usual_unit(number: str) -> str:
    """Returns the unit that a number has if nothing else tells, or ""."""
    usual = try_read_packing(number)
    if usual is None:
        return ""
    return next((unit for unit in UNITS if try_read_packing(f"{number} {unit}") == usual), "")


def _list_possible_units(number: str) -> list[str]:
    """Returns the units in which the number is the size of a bottle that exists."""
    return [unit for unit in UNITS if try_read_packing(f"{number} {unit}")]
