"""Knows which places go together, and their usual grapes and colours beyond names/data/places.txt. Pure.

The facts are model-labelled. In each table, the smallest place that is listed counts.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from typing import TypeVar

from pricing.names.vocabulary import PLACES, Place

T = TypeVar("T")

ACROSS_REGIONS = frozenset({"Cava", "Corpinnat", "Prosecco", "Lugana", "Columbia Valley", "Gredos", "delle Venezie"})
# The colour of wines that name neither a colour nor a grape.
USUAL_COLOURS = {
    **dict.fromkeys(("Bordeaux", "Côte de Nuits", "Hautes-Côtes de Nuits", "Irancy", "Passetoutgrain", "Rhône"), "red"),
    **dict.fromkeys(("Tuscany", "Douro", "Alentejo", "Napa Valley", "Paso Robles", "Mendoza", "Barossa"), "red"),
    **dict.fromkeys(("Alsace", "Mâconnais", "Saint-Bris", "Collio"), "white"),
}
GRAPES_BY_COLOUR: dict[str, dict[str, tuple[str, ...]]] = {
    "red": {
        **dict.fromkeys(("Burgundy", "Sancerre", "Menetou-Salon", "Reuilly", "Alsace", "Ahr"), ("Pinot Noir",)),
        **dict.fromkeys(("Coteaux Champenois", "Willamette Valley", "Central Otago"), ("Pinot Noir",)),
        **dict.fromkeys(("Beaujolais", "Mâconnais"), ("Gamay",)),
        **dict.fromkeys(("Passetoutgrain", "Coteaux Bourguignons"), ("Gamay", "Pinot Noir")),
        **dict.fromkeys(("Saumur", "Anjou"), ("Cabernet Franc",)),
        "Bordeaux": ("Merlot",),
        "Graves": ("Cabernet Sauvignon", "Merlot"),
        "Roero": ("Nebbiolo",),
        "Montalcino": ("Sangiovese",),
        "Etna": ("Nerello Mascalese",),
        "Ribeira Sacra": ("Mencía",),
        "Naoussa": ("Xinomavro",),
        "Nemea": ("Agiorgitiko",),
    },
    "white": {
        "Burgundy": ("Chardonnay",),
        "Bouzeron": ("Aligoté",),
        **dict.fromkeys(("Saint-Bris", "Touraine", "Cheverny"), ("Sauvignon Blanc",)),
        **dict.fromkeys(("Saumur", "Anjou", "Chinon"), ("Chenin Blanc",)),
        "Bordeaux": ("Sauvignon Blanc", "Sémillon"),
        "Northern Rhône": ("Marsanne", "Roussanne"),
        "Picpoul de Pinet": ("Picpoul",),
        "Roero": ("Arneis",),
        "Etna": ("Carricante",),
        "Rioja": ("Viura",),
        "Valdeorras": ("Godello",),
    },
    "rose": dict.fromkeys(("Sancerre", "Marsannay", "Rosé des Riceys"), ("Pinot Noir",)),
}
CHAMPAGNE_GRAPES = {"blanc de blancs": "Chardonnay", "blanc de noirs": "Pinot Noir"}
# A wine without any of these grapes is from elsewhere, whatever its producer is called.
POSSIBLE_GRAPES = {
    "Champagne": {"Chardonnay", "Pinot Noir", "Pinot Meunier", "Pinot Blanc"},
    "Burgundy": {"Chardonnay", "Pinot Noir", "Gamay", "Aligoté", "Pinot Blanc"},
    "Bordeaux": {"Cabernet Sauvignon", "Cabernet Franc", "Merlot", "Petit Verdot", "Sauvignon Blanc", "Sémillon"},
    "Rhône": {"Syrah", "Grenache", "Mourvèdre", "GSM", "Viognier", "Marsanne", "Roussanne", "Grenache Blanc", "Muscat"},
    "Rioja": {"Tempranillo", "Grenache", "Graciano", "Carignan", "Viura", "Grenache Blanc", "Malvasia"},
    "Ribera del Duero": {"Tempranillo"},
    "Barolo": {"Nebbiolo"},
    "Barbaresco": {"Nebbiolo"},
    "Prosecco": {"Glera"},
    "Porto": {"Touriga Nacional", "Touriga Franca", "Tempranillo", "Malvasia"},
    "Jerez": {"Palomino", "Pedro Ximénez", "Muscat"},
}


def lineage(place: Place) -> tuple[str, ...]:
    """Returns the names of a place and of the larger ones, up to its country."""
    return (place.name, *place.within)


def go_together(place: Place, other: Place) -> bool:
    """Returns whether one wine may have both places: they overlap, or share a main region, as Médoc and Pauillac do."""
    if place.country != other.country:
        return False
    if place.overlaps(other) or lineage(place)[-2] == lineage(other)[-2]:
        return True
    return not ACROSS_REGIONS.isdisjoint(lineage(place) + lineage(other))


def find_shared(places: Collection[Place]) -> Place | None:
    """Returns the smallest place that contains all of these."""
    lineages = list(map(lineage, places))
    shared = (name for names in lineages[:1] for name in names if all(name in other for other in lineages))
    return PLACES.get(next(shared, ""))


def list_smallest(places: Collection[Place]) -> list[Place]:
    larger = {name for place in places for name in place.within}
    return [place for place in places if place.name not in larger]


def guess_colour(place: Place) -> str:
    return place.colour or ("" if place.style else _look_up(place, USUAL_COLOURS) or "")


def usual_grapes(place: Place, colour: str) -> tuple[str, ...]:
    """Returns the grapes that places.txt has for a place, unless the wine has another colour than most."""
    return place.grapes if not colour or place.colour in ("", colour) else ()


def guess_grapes(place: Place, colour: str) -> tuple[str, ...]:
    return usual_grapes(place, colour) or _look_up(place, GRAPES_BY_COLOUR.get(colour, {})) or ()


def grows_any(place: Place, grapes: Iterable[str]) -> bool:
    possible = _look_up(place, POSSIBLE_GRAPES)
    return possible is None or not possible.isdisjoint(grapes)


def _look_up(place: Place, table: Mapping[str, T]) -> T | None:
    return next((table[name] for name in lineage(place) if name in table), None)
