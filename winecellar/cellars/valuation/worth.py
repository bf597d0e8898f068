"""Describes what bottles are worth together, and splits that value into groups. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal

from pricing.money.conversion import Converted
from pricing.text import fold
from winecellar.cellars.valuation.value_changes import ZERO, ValuationLine
from winecellar.cellars.value_sources import Source


@dataclass(frozen=True, slots=True)
class Worth:
    """The value of bottles, with their number by its source.

    `compared` bottles have both a price paid and a value of another source. `paid` and `gain` are theirs.
    """

    value: Decimal
    by_source: Mapping[Source, int]
    compared: int
    paid: Decimal
    gain: Decimal

    @property
    def bottles(self) -> int:
        return sum(self.by_source.values())

    @property
    def without_value(self) -> int:
        return self.by_source.get(Source.NONE, 0)

    @property
    def compared_value(self) -> Decimal:
        return self.paid + self.gain

    @property
    def percent(self) -> Decimal:
        return self.gain / self.paid * 100 if self.paid else ZERO


@dataclass(frozen=True, slots=True)
class BottleGroup:
    """The bottles of one colour, region, vintage or size. `percent` is their share of the cellar's value."""

    key: str  # "" for the rest
    bottles: int
    value: Decimal
    percent: Decimal


def group_bottles(lines: Sequence[ValuationLine], keys: Mapping[int, str], *, max_groups: int) -> list[BottleGroup]:
    """Groups bottles by their keys. Returns the largest by value, then by bottles. The smallest become one."""
    total = _sum_values(lines)
    by_key = defaultdict(list)
    for line in lines:
        by_key[keys.get(line.bottle_id, "")].append(line)
    groups = [_summarize(key, members, total) for key, members in by_key.items()]
    groups.sort(key=lambda group: (-group.value, -group.bottles, fold(group.key)))
    if len(groups) > max_groups:
        rest = [line for group in groups[max_groups - 1 :] for line in by_key[group.key]]
        groups[max_groups - 1 :] = [_summarize("", rest, total)]
    return groups


def _summarize(key: str, lines: Sequence[ValuationLine], total: Decimal) -> BottleGroup:
    value = _sum_values(lines)
    if any(isinstance(line.unit_value, Converted) for line in lines):
        value = Converted(value)
    percent = value / total * 100 if total else ZERO
    return BottleGroup(key, sum(line.quantity for line in lines), value, percent)


def _sum_values(lines: Iterable[ValuationLine]) -> Decimal:
    return sum((line.value for line in lines), ZERO)
