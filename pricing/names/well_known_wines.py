"""Knows the starter wines whose names are complete without a grape or a place, such as Tignanello. Pure."""

from __future__ import annotations

import csv
from collections import defaultdict
from functools import cache

from pricing.names.likeness import Likeness, compare, contradict
from pricing.names.vocabulary import DATA
from pricing.names.wine_names import WineName, Words, read_wine

STARTER_FILE = DATA / "starter_wines.csv"


def is_well_known(wine: WineName) -> bool:
    return any(compare(wine, known) >= Likeness.LIKELY for known in _find_namesakes(wine))


def find_known_producer(wine: WineName) -> str:
    """Returns the producer of a starter wine, such as Marchesi Antinori for “Solaia”, or ""."""
    producers = {producer for known, producer in _find_namesakes(wine).items() if not contradict(wine, known)}
    return producers.pop() if len(producers) == 1 else ""


def _find_namesakes(wine: WineName) -> dict[WineName, str]:
    return _load_names().get(wine.own_words or wine.words, {})


@cache
def _load_names() -> dict[Words, dict[WineName, str]]:
    """Returns the names and their producers by their words, with and without those of the producer."""
    names: dict[Words, dict[WineName, str]] = defaultdict(dict)
    with STARTER_FILE.open(encoding="utf-8", newline="") as stream:
        for row in csv.DictReader(stream):
            name = read_wine(row["name"], producer=row["producer"], category=f"{row['region']}, {row['country']}")
            if name.words and not (name.grapes or name.places or name.tiers or name.title_colours):
                for words in (name.own_words or name.words, name.words, name.words | name.producer):
                    names[words][name] = row["producer"]
    return names
