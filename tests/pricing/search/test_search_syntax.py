"""Searches can have “or”, a minus, ranges of years and adjectives of places. Names keep their hyphens and “or”."""

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from pricing.names.vocabulary import PLACES
from pricing.search.adjectives import PLACE_ADJECTIVES
from pricing.search.explanation import explain
from pricing.search.keywords import read_search
from pricing.search.syntax import parse_search, without_operators


@pytest.mark.parametrize(
    ("typed", "understood"),
    [
        ("barolo or barbaresco", "Barolo or Barbaresco"),
        ("gufo barolo OR barbaresco 2015 or 2016", "“gufo” + Barolo or Barbaresco + vintages 2015 or 2016"),
        ("pauillac, saint-julien or margaux", "Pauillac or Saint-Julien or Margaux"),
        ("red or white burgundy", "red or white + Burgundy"),
        ("rioja reserva or gran reserva", "Rioja + “reserva” or “gran reserva”"),
        ("dom perignon or krug", "“dom perignon”, or for “krug”"),
        ("lafite or latour 2010", "“lafite” + 2010, or for “latour” + 2010"),
        ("barolo 2016 or rioja 2015", "Barolo + 2016, or for Rioja + 2015"),
        ("oregon pinot noir or californian merlot", "Oregon + Pinot Noir, or for California + Merlot"),
        ("champagne -rosé", "Champagne, without rosé"),
        ("champagne –rosé magnum", "Champagne + magnum, without rosé"),
        ("champagne -louis roederer -half bottle", "Champagne, without “louis roederer” or half bottle"),
        ("champagne -demi-sec", "Champagne, without “demi sec”"),
        ("-carruades lafite", "“lafite”, without “carruades”"),
        ('bordeaux -"pavillon rouge"', "Bordeaux, without “pavillon” + rouge"),
        ("-sweet", "all wines, without sweet"),
        ("bordeaux 2015-2016", "Bordeaux + vintages 2015 to 2016"),
        ("bordeaux 2016 – 2009 -2013", "Bordeaux + vintages 2009 to 2016, without 2013"),
        ("bordeaux 1998-02", "Bordeaux + vintages 1998 to 2002"),
        ("rioja between 2001 and 2005", "Rioja + vintages 2001 to 2005"),
        ("argentinian malbec", "Argentina + Malbec"),
    ],
)
def test_a_search_says_how_it_was_understood(typed, understood):
    assert explain(parse_search(typed)) == f"Searching for {understood}."


@pytest.mark.parametrize(
    "name",
    [
        "Lynch-Bages",
        "MERLE - PAUILLAC - 2016",
        "Riesling -Alte Reben- 2018",
        "Carte d'Or Brut",
        "Beaune, cote d or rouge",
        "Or Blanc",
        "Pinot Noir, Dundee Hills, OR",
        "Merle 2023 - 12 bottles",
        "Merle 2015-75 cl",
        '"love or money"',
        "barolo -",
    ],
)
def test_a_name_has_no_operators(name):
    assert parse_search(name).alternatives == [read_search(name)]
    assert explain(parse_search(name)) == ""


@given(st.lists(st.sampled_from(["or", " or ", "-", " -", '"', ", ", " ", "red", "merle", "2015", "16", " to "])))
@example(["20152015", " -", "2015"])  # without the minus, the numbers look like one barcode
def test_any_text_can_be_searched_by_its_plain_words(parts):
    text = "".join(parts)
    plain = parse_search(without_operators(text))
    assert not plain.has_operators
    assert plain.terms == read_search(text)


def test_each_adjective_names_a_place():
    assert set(PLACE_ADJECTIVES.values()) <= PLACES.keys()
