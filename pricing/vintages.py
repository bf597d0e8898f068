"""Finds the other vintages of wines."""

from __future__ import annotations

from collections.abc import Collection

from django.db.models import F

from pricing.models import IN_CATALOGUE, Wine
from pricing.names.details import comparable
from pricing.names.display_names import with_producer


def vintage_name(wine: Wine) -> str:
    """Returns the text that all vintages of a wine have among their `names`."""
    return comparable(wine.name)


def find_other_vintages(wines: Collection[Wine]) -> dict[str, list[Wine]]:
    """Returns each wine's other vintages in the same size and no other colour, newest first: 1 query, or none."""
    if not wines:
        return {}
    named = Wine.objects.filter(IN_CATALOGUE, names__overlap=sorted({vintage_name(wine) for wine in wines}))
    named = named.filter(size_ml__in={wine.size_ml for wine in wines})
    named = named.only("name", "producer", "vintage", "vintage_unknown", "size_ml", "colour", "names")
    by_name: dict[str, list[Wine]] = {}
    for other in named.order_by(F("vintage").desc(nulls_last=True), "vintage_unknown", "pk"):
        for name in other.names:
            by_name.setdefault(name, []).append(other)
    return {
        wine.pk: [other for other in by_name.get(vintage_name(wine), ()) if _is_other_vintage(wine, other)]
        for wine in wines
    }


def _is_other_vintage(wine: Wine, other: Wine) -> bool:
    return (
        other.vintage_label != wine.vintage_label
        and other.size_ml == wine.size_ml
        and (not wine.colour or other.colour in (wine.colour, ""))
        and _have_one_producer(wine, other)
    )


def _have_one_producer(wine: Wine, other: Wine) -> bool:
    """Compares the producers of two wines of one name. One that is only in the name counts too."""
    first, second = (comparable(with_producer(each.name, each.producer)) for each in (wine, other))
    return wine.producer == other.producer or first == second
