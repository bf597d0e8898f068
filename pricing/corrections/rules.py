"""Decides which wines can be merged, and which prices go along with a listing. Pure."""

from __future__ import annotations

from collections.abc import Collection
from decimal import Decimal

from pricing.corrections import labels
from pricing.names.matching import Bottling


def find_obstacle(wine: Bottling, into: Bottling) -> str | None:
    """Returns why a wine cannot be merged into another one, or None."""
    if wine.size_ml != into.size_ml:
        return labels.OTHER_SIZE
    if not has_vintage(wine):
        return None
    if not has_vintage(into):
        return labels.KEEP_STATED_VINTAGE
    return labels.OTHER_VINTAGE if wine.vintage != into.vintage else None


def has_vintage(wine: Bottling) -> bool:
    """Returns whether the wine has a year or is NV."""
    return wine.vintage is not None or not wine.vintage_unknown


def is_nearer(price: Decimal, prices: Collection[Decimal], *, than: Collection[Decimal]) -> bool:
    """Returns whether a price is nearer to one of `prices` than to all of the others, as a ratio."""

    def distance(others: Collection[Decimal]) -> Decimal:
        return min(max(price / other, other / price) for other in others)

    return distance(prices) < distance(than)
