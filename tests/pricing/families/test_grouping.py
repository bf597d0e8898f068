"""The matcher puts the vintages and sizes of one wine into a family, and other wines into theirs."""

import pytest

from pricing.models import Wine
from tests.helpers.cast import described, wine
from tests.helpers.families.shops import families, sell, wine_of


@pytest.mark.parametrize(
    ("one", "other", "price"),
    [
        ("Château d'Orvanne 2016", "Orvanne 2011", 80),
        ("Château Lestage 2016", "CHATEAU LESTAGE 2018 Magnum", 230),
        ("Château Lestage 2016", "Ch. Lestage 37.5cl 2016", 55),
        ("Solenne 2020 | Rivetto", "Rivetto Solenne", 100),
        ("Aubertin Côte-Rôtie La Combe 2015", "Aubertin La Combe 1999", 280),
        ("Dom Pérignon Champagne Brut 2013", "Dom Pérignon Champagne Brut", 100),
        ("Aubertin Vintage Port 2016", "Aubertin Vintage Port", 100),
    ],
)
def test_vintages_and_sizes_of_two_shops_are_one_family(one, other, price):
    sell("a", {one: 100})
    sell("b", {other: price})
    assert Wine.objects.count() == 2
    assert len(families()) == 1


@pytest.mark.parametrize(
    ("one", "other", "price"),
    [
        ("Château Lestage 2016", "Petit Lestage 2018", 100),
        ("Château Lestage 2016 | | Red", "Château Lestage 2018 | | White", 100),
        ("Barolo Cannubi 2016 | Rivetto", "Barolo Cannubi 2018 | Gufo", 100),
        ("Aubertin Champagne Brut 2015", "Aubertin Champagne Brut NV", 70),
        ("Aubertin Champagne Brut 2015", "Aubertin Champagne Brut", 70),
        ("Château Bellerive 2016", "Château Bellerive 2018", 9),
    ],
)
def test_other_wines_are_other_families(one, other, price):
    sell("a", {one: 100})
    sell("b", {other: price})
    assert len(families()) == 2


def test_a_shops_old_vintage_joins_at_any_price_and_in_any_order():
    sell("a", {"Château Bellerive 2018": 40})
    sell("b", {"Château Bellerive 1961": 900, "Château Bellerive 2017": 45})
    assert len(families()) == 1


def test_a_shop_may_add_a_minor_word_from_one_year_to_the_next():
    sell("a", {"Rivetto Barolo Solenne 2019": 50, "Rivetto Barolo DOCG Solenne 2020": 55})
    assert len(families()) == 1


def test_other_names_in_one_shop_are_other_wines():
    sell("a", {"Rivetto Solenne Frizzante 2021": 10, "Rivetto Solenne Spumante 2022": 12})
    assert len(families()) == 2


def test_a_wine_that_its_price_has_kept_apart_does_not_join_by_another_vintage():
    sell("a", {"Château Bellerive 2016": 100, "Château Bellerive 2013": 40})
    sell("b", {"Château Bellerive 2016": 20})
    assert families() == [["Château Bellerive 2013", "Château Bellerive 2016"], ["Château Bellerive 2016"]]


def test_a_title_without_a_colour_joins_neither_the_red_nor_the_white_family():
    sell("a", {"Rivetto Solenne Rosso 2019": 20, "Rivetto Solenne Bianco 2020": 20})
    sell("b", {"Rivetto Solenne 2021": 20})
    assert len(families()) == 3


def test_a_wine_that_code_creates_joins_when_it_is_described():
    sell("a", {"Montrose 2015": 150})
    described(own := wine())
    assert own.family_id == wine_of("Montrose 2015").family_id


def test_a_new_vintage_gets_the_colour_of_its_family_but_not_the_owner_as_its_producer():
    sell("a", {"Château Brassac Lorne 2016 | Famille Corvel | Red wine": 100})
    sell("b", {"Château Brassac Lorne 2017": 100})
    new = wine_of("Château Brassac Lorne 2017")
    assert (len(families()), new.colour, new.producer) == (1, "red", "Château Brassac Lorne")


@pytest.mark.parametrize("name", ["Château Grand Clos", "Margaux"])
def test_a_shops_title_of_only_common_words_or_places_is_one_family(name):
    sell("a", {f"{name} 2018": 500, f"{name} 2019": 575})
    sell("a", {f"{name} 1990": 1500, f"{name} Magnum 2018": 1100})
    assert len(families()) == 1


@pytest.mark.slow
def test_namesakes_are_found_however_many_other_wines_begin_with_the_same_letters():
    sell("a", {f"Château Zorvignac {year}": 60 for year in range(1910, 2020)})
    sell("a", {"Château Zorvalande 2018": 25, "Château Zorvalande 2019": 25})
    sell("b", {"Zorvalande 2020": 25})
    sell("c", {"Château Zorvalande 2021 | Famille Corvel": 25})
    assert sorted(map(len, families())) == [4, 110]
