"""Finds the unit of the bare numbers in a column of sizes. Pure.

Beside `75` and `150`, `300` is three litres. But `500` may be half a litre or five litres, so it has no unit.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable

from pricing.catalogues.readers.cells.packs import try_read_packing

UNITS = ("ml", "cl", "l")
CELLS_PER_STRAY = 10  # a second unit is a slip if it has one cell, or one in so many


class ColumnUnits:
    """The units of a column. `75` proves centilitres, but `500` and `6` prove nothing.

    A stray unit can make us doubt a number, but settles none. `written` has the units of the cells that state theirs.
    """

    def __init__(self, numbers: Iterable[str], written: Iterable[str]) -> None:
        proofs: Counter[str] = Counter()
        for number, count in Counter(numbers).items():
            usual = find_usual_unit(number)
            if list(list_bottle_sizes(number)) == [usual]:
                proofs[usual] += count
        self._cell_counts = proofs + Counter(written)
        self._of_numbers = _drop_strays(self._cell_counts).intersection(proofs)

    def find(self, number: str) -> str:
        """Returns the unit of a number, or "" if its usual unit and the column's give two bottles, or none."""
        usual = find_usual_unit(number)
        possible = list_bottle_sizes(number)
        used = Counter({unit: count for unit, count in self._cell_counts.items() if unit in possible})
        if usual in _drop_strays(used):
            return usual

        likely = {*used, usual or "l"}  # `5` alone is no size, but it looks like litres
        units = [unit for unit in possible if unit in likely]
        bottles = {try_read_packing(f"{number} {unit}") for unit in units}
        if len(bottles) != 1:
            return ""
        if usual:
            return usual
        return units[0] if units[0] in self._of_numbers else ""  # `75cl` alone does not make `300` three litres


def find_usual_unit(number: str) -> str:
    """Returns the unit that a number has if nothing else tells, or ""."""
    usual = try_read_packing(number)
    if usual is None:
        return ""
    return next((unit for unit in UNITS if try_read_packing(f"{number} {unit}") == usual), "")


def list_bottle_sizes(number: str) -> dict[str, int]:
    """Returns the millilitres for each unit in which the number is the size of a bottle that exists."""
    return {unit: bottle.size_ml for unit in UNITS if (bottle := try_read_packing(f"{number} {unit}"))}


def _drop_strays(cell_counts: Counter[str]) -> set[str]:
    """Returns the commonest unit, and each other one that is no slip."""
    highest = max(cell_counts.values(), default=0)
    max_strays = max(1, cell_counts.total() / CELLS_PER_STRAY)
    return {unit for unit, count in cell_counts.items() if count == highest or count > max_strays}
