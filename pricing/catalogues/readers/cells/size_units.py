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
    """The units of a column, without stray ones. `75` proves centilitres, but `500` and `6` prove nothing.

    `written` has the units of the cells that state theirs.
    """

    def __init__(self, numbers: Iterable[str], written: Iterable[str]) -> None:
        proofs: Counter[str] = Counter()
        for number, count in Counter(numbers).items():
            usual = find_usual_unit(number)
            if list(list_bottle_sizes(number)) == [usual]:
                proofs[usual] += count
        cell_counts = proofs + Counter(written)
        self._all_units = set(cell_counts)
        self._units = _drop_strays(cell_counts)
        self._of_numbers = self._units.intersection(proofs)

    def find(self, number: str) -> str:
        """Returns the unit of a number, or "" if its usual unit and the column's give two bottles, or none."""
        usual = find_usual_unit(number)
        if not usual:
            return self._find_without_usual_unit(number)
        if usual in self._units:
            return usual

        likely = self._units | {usual}
        bottles = {try_read_packing(f"{number} {unit}") for unit in likely} - {None}
        return usual if len(bottles) == 1 else ""

    def _find_without_usual_unit(self, number: str) -> str:
        """Returns the unit of a number such as `300`. Only the column tells it, so a stray cell makes us doubt too."""
        likely = self._all_units | {"l"}  # `5` alone is no size, but it looks like litres
        units = [unit for unit in list_bottle_sizes(number) if unit in likely]
        is_proven = len(units) == 1 and units[0] in self._of_numbers  # `75cl` alone does not make `300` three litres
        return units[0] if is_proven else ""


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
