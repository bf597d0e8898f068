"""Tests the drinking windows that we suggest."""

from __future__ import annotations

from itertools import product
from typing import Any

import pytest

from pricing.names.vocabulary import PLACES, read_terms, spell
from winecellar.cellars.matching.drink_windows import DATED, KNOWN_ESTATE, NON_VINTAGE, RULES, find_rule, suggest_window


def suggest(name: str, **facts: Any) -> tuple[int, int] | None:
    unknown = {"colour": "", "grapes": (), "region": "", "vintage": None, "non_vintage": False, "bought_in": None}
    return suggest_window(name=name, **(unknown | facts))


@pytest.mark.parametrize(
    ("name", "facts", "window"),
    [
        ("Château Montrose", {}, (2028, 2048)),
        ("Château Montrose", {"region": "Saint-Estèphe, Bordeaux", "grapes": ["Merlot"]}, (2028, 2048)),
        ("Domaine Montrose", {"region": "Languedoc", "colour": "rose"}, (2020, 2022)),
        ("Château Inconnu", {"region": "Pauillac, Bordeaux"}, (2026, 2040)),
        ("Château Inconnu", {"region": "Bordeaux", "colour": "red"}, (2022, 2030)),
        ("Château d'Yquem", {"colour": "white"}, (2026, 2055)),
        ("Muga Rioja Crianza", {}, (2022, 2029)),
        ("Muga Prado Enea Gran Reserva", {"region": "Rioja"}, (2027, 2048)),
        ("Vega Sicilia Único", {"region": "Ribera del Duero, Castilla y León"}, (2030, 2060)),
        ("Lafarge Volnay", {}, (2024, 2034)),
        ("Lafarge Clos des Chênes", {"region": "Volnay 1er Cru, Burgundy"}, (2027, 2041)),
        ("Rousseau Chambertin", {}, (2030, 2050)),
        ("Ramonet Chassagne-Montrachet", {}, (2023, 2030)),
        ("Ramonet Chassagne-Montrachet", {"colour": "red"}, (2023, 2030)),
        ("Duboeuf Beaujolais Nouveau", {}, (2020, 2021)),
        ("Prüm Wehlener Sonnenuhr Riesling Kabinett", {}, (2022, 2032)),
        ("Prüm Wehlener Sonnenuhr Riesling Auslese", {}, (2025, 2048)),
        ("Taylor's Vintage Port", {"colour": "red"}, (2032, 2065)),
        ("Taylor's Late Bottled Vintage Port", {}, (2024, 2035)),
        ("Bollinger La Grande Année", {"region": "Champagne", "colour": "white"}, (2026, 2042)),
        ("Whispering Angel Rosé", {}, (2020, 2022)),
        ("Sauvignon Blanc", {}, (2020, 2023)),
        ("Hilltop", {"grapes": ["Cabernet Sauvignon"], "region": "Napa Valley, California"}, (2024, 2038)),
        ("Hilltop", {"grapes": ["Pinot Noir"], "colour": "rose"}, (2020, 2022)),
    ],
)
def test_a_window_follows_from_style_appellation_and_grape(
    name: str, facts: dict[str, Any], window: tuple[int, int]
) -> None:
    assert suggest(name, vintage=2020, **facts) == window


@pytest.mark.parametrize(
    "facts",
    [
        {},
        {"colour": "red"},
        {"colour": "white", "region": "France"},
        {"colour": "sweet"},
        {"colour": "red", "grapes": ["Red Bordeaux Blend"]},
    ],
)
def test_a_wine_of_which_we_know_too_little_has_no_window(facts: dict[str, Any]) -> None:
    assert suggest("Hilltop", vintage=2020, **facts) is None


@pytest.mark.parametrize(
    ("name", "non_vintage", "window"),
    [
        ("Pol Roger Champagne Brut", True, (2024, 2028)),
        ("Pol Roger Champagne Brut", False, (2024, 2028)),
        ("Tio Pepe Fino", False, (2024, 2025)),
        ("Taylor's 20 Year Old Tawny Port", True, (2024, 2029)),
        ("Hilltop Merlot", True, (2024, 2030)),
        # These have a vintage, which the owner has left out.
        ("Hilltop Merlot", False, None),
        ("Dom Pérignon Champagne", False, None),
        ("Taylor's Vintage Port", False, None),
    ],
)
def test_a_non_vintage_wine_counts_from_its_purchase(
    name: str, non_vintage: bool, window: tuple[int, int] | None
) -> None:
    assert suggest(name, non_vintage=non_vintage, bought_in=2024) == window
    assert suggest(name, non_vintage=non_vintage) is None


def test_the_rules_use_the_first_spellings_of_the_vocabulary() -> None:
    terms = {term.value for _, term in read_terms()} | {NON_VINTAGE, DATED, KNOWN_ESTATE}
    spellings = {spell(written) for written, _ in read_terms()}
    words = {word for rule in RULES for choice in rule.conditions for word in choice}
    assert {word for word in words - terms if word != spell(word) or word in spellings} == set()


def test_no_rule_is_hidden_by_a_more_general_one_above_it() -> None:
    hidden = []
    for rule in RULES:
        assert rule.first <= rule.last
        for words in product(*rule.conditions):
            larger_places = {place for word in words if word in PLACES for place in PLACES[word].within}
            if find_rule({*words, *larger_places}) is not rule:
                hidden.append(words)
    assert hidden == []
