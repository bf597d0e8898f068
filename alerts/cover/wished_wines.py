"""Chooses the wines of wishes among those that the search index has found for them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cache
from typing import TypeVar

from alerts.wishes import Wish
from pricing.listings.identifying.known_wines import KnownWines

Key = TypeVar("Key")


def keep_wished(found: Mapping[Key, Sequence[str]], wishes: Mapping[Key, Wish]) -> dict[Key, list[str]]:
    """Returns the IDs of the found wines without those that do not meet their wish: 3 queries, or none."""
    known = KnownWines()
    known.load({wine_id for key in wishes for wine_id in found[key]})

    @cache  # many people wish for the same wines
    def meets(wine_id: str, wish: Wish) -> bool:
        return wine_id in known.by_id and wish.is_met_by(known.by_id[wine_id])

    kept = {key: list(wine_ids) for key, wine_ids in found.items()}
    for key, wish in wishes.items():
        kept[key] = [wine_id for wine_id in found[key] if meets(wine_id, wish)]
    return kept
