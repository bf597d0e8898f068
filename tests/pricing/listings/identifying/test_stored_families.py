"""Stored wines find their other vintages by their names, and by a title that one shop gives them."""

from uuid import uuid4

import pytest

from pricing.listings.identifying.equal_titles import find_split_titles
from pricing.listings.identifying.families import place_in_families
from pricing.models import Wine
from tests.helpers import cast
from tests.helpers.pricing.identified import product, sell

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


def split(wine_ids):
    for wine_id in wine_ids:
        Wine.objects.filter(pk=wine_id).update(family_id=uuid4())
    return sorted(wine_ids)


@pytest.mark.parametrize(
    ("title", "is_one_wine"),
    [
        pytest.param("Hollin Swan Shiraz", True, id="a still wine"),
        pytest.param("Orvane Champagne Brut", False, id="a Champagne"),
        pytest.param("Orvane Vintage Port", True, id="a vintage port"),
    ],
)
def test_a_title_without_its_year_is_the_same_wine_unless_it_may_be_a_blend(title, is_one_wine):
    wine_ids = split(sell(product(title), product(f"{title} 2016", id_="2")))
    assert find_split_titles(wine_ids) == ([wine_ids] if is_one_wine else [])


@pytest.mark.parametrize(
    ("name", "title", "is_one_wine"),
    [
        pytest.param("Château Grand Clos", "Château Grand Clos", True, id="its very name, of common words"),
        pytest.param("Hollin Talmorenne Swan", "Hollin Talmorene Swan", True, id="its name, misspelt"),
        pytest.param("Château Lestage Cuvée Talmore", "Château Lestage", False, id="only its producer"),
    ],
)
def test_the_title_of_a_product_with_a_wine_id_counts_only_if_it_names_that_wine(name, title, is_one_wine):
    for year in (2016, 2017):
        wine = cast.wine(str(year), name=name, producer="", vintage=year, colour="", country="", region="")
        sell(product(f"{title} {year}", id_=str(year), wine_id=wine.pk))
    wine_ids = split(["wn_2016", "wn_2017"])
    assert find_split_titles(wine_ids) == ([wine_ids] if is_one_wine else [])


def test_the_title_by_which_a_wine_was_found_counts_after_an_operator_has_renamed_it():
    wine_ids = split(sell(product("Hollin Swan 2016"), product("Hollin Swan 2017", id_="2")))
    Wine.objects.update(name="Orvane Heron", producer="Orvane")
    assert find_split_titles(wine_ids) == [wine_ids]


def test_a_title_in_one_family_is_not_split():
    assert find_split_titles(sell(product("Hollin Swan 2016"), product("Hollin Swan 2017", id_="2"))) == []


def test_the_vintages_that_one_shop_sells_under_one_title_become_a_family_at_any_prices():
    old, young = product("Château Lestage 1982", 900), product("Château Lestage 2017", 30, id_="2")
    *vintages, other = sell(old, young, product("Orvane Heron 2017", id_="3"))
    Wine.objects.update(family_id=None)
    assert place_in_families([*vintages, other]) == sorted(vintages)
