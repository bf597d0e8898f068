"""Declares the filters of a cellar's lists, and applies those that the lists share."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from django.db.models import Q, QuerySet

from winecellar.cellars.bottle_fields import MAX_RATING
from winecellar.cellars.models import RowFacts

# The aspects by which a cellar is filtered and broken down, and their columns as seen from RowFacts.
ASPECTS = {"colour": "colour", "region": "main_region", "vintage": "vintage", "size": "bottle__size_ml"}
UNKNOWN = "Unknown"  # chooses the rows that lack an aspect
EXCLUDING = "not_"  # before an aspect in an address: “not_region=Bordeaux”
REVERSED = "-"  # before an order in an address: “sort=-vintage”
# The points that each choice accepts. 0 stands for no rating.
RATINGS: dict[str, Collection[int]] = {
    **{str(lowest): range(lowest, MAX_RATING + 1) for lowest in (95, 90, 85, 80)},
    "under-80": range(1, 80),
    "under-60": range(1, 60),
    "none": [0],
}


@dataclass(frozen=True, slots=True)
class ListFilter:
    """The filters and the order of a list. "" does not filter. An unknown `rating`, `show` or `sort` is ignored."""

    search: str = ""
    colour: str = ""
    region: str = ""
    vintage: str = ""
    rating: str = ""  # a key of RATINGS
    sort: str = ""
    # Only for bottles in stock.
    size: str = ""
    location: str = ""
    show: str = ""  # ready, overdue, unlinked or a key of SOURCE_GROUPS
    excluded: Mapping[str, Sequence[str]] = field(default_factory=dict)  # by aspect

    @property
    def column(self) -> str:
        """Returns what the bottles in stock are sorted by."""
        return self.sort.removeprefix(REVERSED) or "name"

    @property
    def is_reversed(self) -> bool:
        return self.sort.startswith(REVERSED)

    def filter_aspects(self, rows: QuerySet[RowFacts]) -> QuerySet[RowFacts]:
        for aspect in ASPECTS:
            if value := getattr(self, aspect):
                rows = rows.filter(_is_any_of(aspect, [value]))
        for aspect, values in self.excluded.items():
            rows = rows.exclude(_is_any_of(aspect, values))
        return rows


def read_size(text: str) -> int:
    """Returns 0, which no size is, for anything but a short number."""
    return int(text) if text.isascii() and text.isdigit() and len(text) <= 5 else 0


def _is_any_of(aspect: str, values: Sequence[str]) -> Q:
    lookup = f"{ASPECTS[aspect]}__in"
    if aspect == "size":
        return Q((lookup, list(map(read_size, values))))
    return Q((lookup, [*values, ""] if UNKNOWN in values else values))
