"""Splits a cellar's value by colour, region, vintage and size. Each part has the address of its bottles."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from django.urls import reverse

from winecellar.cellars.lists import labels
from winecellar.cellars.lists.filters import ASPECTS, EXCLUDING, UNKNOWN
from winecellar.cellars.lists.stock import in_stock
from winecellar.cellars.models import Cellar
from winecellar.cellars.valuation.value_changes import ValuationLine
from winecellar.cellars.valuation.worth import BottleGroup, group_bottles

MAX_PARTS = 8


class BreakdownPart(NamedTuple):
    label: str
    url: str
    group: BottleGroup


def break_down(cellar: Cellar, lines: Sequence[ValuationLine]) -> dict[str, list[BreakdownPart]]:
    """Returns the parts of each aspect: 1 query."""
    rows = list(in_stock(cellar).values("pk", *ASPECTS.values()))
    parts = {}
    for aspect, column in ASPECTS.items():
        keys = {row["pk"]: str(row[column] or UNKNOWN) for row in rows}
        groups = group_bottles(lines, keys, max_groups=MAX_PARTS)
        parts[aspect] = [_describe(aspect, group, groups) for group in groups]
    return parts


def _describe(aspect: str, group: BottleGroup, groups: Sequence[BottleGroup]) -> BreakdownPart:
    if group.key:
        return BreakdownPart(labels.name_value(aspect, group.key), reverse("cellar", query={aspect: group.key}), group)
    named = [other.key for other in groups if other.key]
    return BreakdownPart(labels.OTHER, reverse("cellar", query={EXCLUDING + aspect: named}), group)
