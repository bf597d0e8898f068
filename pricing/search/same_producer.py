"""Keeps those of some found wines that are worth suggesting for a name: the wines of its producer."""

from __future__ import annotations

from collections.abc import Sequence

from pricing.models import Wine
from pricing.names.near_names import has_same_producer
from pricing.names.wine_names import read_wine


def keep_same_producer(wine_ids: Sequence[str], name: str, producer: str = "") -> list[str]:
    """Returns the IDs in their order: 1 query, or none without any. `name` may be all that somebody has typed."""
    own = read_wine(name, producer=producer)
    wines = Wine.objects.filter(pk__in=wine_ids).values_list("pk", "name", "producer")
    kept = {pk for pk, title, maker in wines if has_same_producer(own, read_wine(title, producer=maker))}
    return [wine_id for wine_id in wine_ids if wine_id in kept]
