"""Keeps those of some found wines that are worth suggesting for a name: the wines of its producer."""

from __future__ import annotations

from collections.abc import Sequence

from pricing.models import Wine
from pricing.names.near_names import has_same_producer
from pricing.names.wine_names import read_wine


def keep_same_producer(wine_ids: Sequence[str], name: str, producer: str = "", category: str = "") -> list[str]:
    """Returns the IDs in their order: 1 query, or none without any. `name` may be all that somebody has typed."""
    own = read_wine(name, producer=producer, category=category)
    kept = set()
    for wine in Wine.objects.filter(pk__in=wine_ids).only("name", "producer", "country"):
        if has_same_producer(own, read_wine(wine.name, producer=wine.producer, category=wine.country)):
            kept.add(wine.pk)
    return [wine_id for wine_id in wine_ids if wine_id in kept]
