"""A wine learns names and facts from its listings, and keeps what is more than a guess."""

import pytest
from django.db import transaction

from jobs.models import LoggedMessage
from pricing.events import WINE_DESCRIBED
from pricing.listings.identifying.identify import MAX_ALIASES, add_wine_for, find_new_aliases
from pricing.listings.identifying.known_wines import KnownWines, load_keys
from pricing.models import Listing, Wine, WineAlias, WineKey
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.pricing.identified import BARCODE, product, sell, sell_list

pytestmark = [pytest.mark.django_db, pytest.mark.slow]

MONTHELIE, SWAN = "Orvane Monthelie 2019", "Hollin Swan 2020"


def colour_after(*products):
    for each in products:
        sell(each)
    return Wine.objects.get().colour


def monthelie(category=""):
    """Returns a wine that we take for red. Its barcode keeps it, whatever else changes."""
    return product(MONTHELIE, category=category, gtin=BARCODE)


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        pytest.param(monthelie(), monthelie("White wine"), "white", id="we had guessed"),
        pytest.param(monthelie(), monthelie("Burgundy"), "red", id="it states no colour"),
        pytest.param(monthelie("Red wine"), monthelie("White wine"), "red", id="the first colour was stated too"),
    ],
)
def test_a_stated_colour_replaces_only_a_guess(before, after, expected):
    assert colour_after(before, after) == expected


def test_the_colour_of_a_wine_that_an_operator_has_added_stays():
    cast.wine(name="Orvane Monthelie", producer="", vintage=2019, colour="red", region="")
    assert colour_after(monthelie(), monthelie("White wine")) == "red"


def test_a_colour_that_an_operator_has_corrected_stays():
    sell(monthelie())
    Wine.objects.update(colour="rose")
    assert colour_after(monthelie("White wine")) == "rose"


def test_a_sparkling_wine_that_an_operator_has_added_keeps_a_listing_that_calls_it_white():
    cast.wine(name="Orvane Brut", producer="", vintage=2019, colour="sparkling", region="")
    assert colour_after(product("Orvane Brut 2019"), product("Orvane Brut 2019", category="White wine")) == "sparkling"


@pytest.mark.parametrize(
    ("category", "expected"),
    [
        pytest.param("Red wine, Barossa", ("red", "Australia"), id="from its country"),
        pytest.param("Red wine, Rioja", ("", "Australia"), id="from another country"),
    ],
)
def test_a_later_listing_adds_missing_facts_unless_it_contradicts_the_country(category, expected):
    cast.wine(name="Hollin Swan", producer="", vintage=2020, colour="", country="Australia", region="")
    sell(product(SWAN, category=category, wine_id="wn_4417"))
    assert Wine.objects.values_list("colour", "country").get() == expected


@pytest.mark.parametrize(
    ("wine_id", "stays"),
    [pytest.param("", False, id="found by its barcode"), pytest.param("wn_4417", True, id="with a wine ID")],
)
def test_a_wine_forgets_a_listing_with_another_grape_unless_somebody_chose_it(wine_id, stays):
    cast.wine(name="Hollin Swan", producer="", vintage=2020, region="")
    sell_list(product(SWAN, gtin=BARCODE))
    assert sell(product("Hollin Swan Malbec 2020", gtin=BARCODE, wine_id=wine_id), at="b") == ["wn_4417"]
    assert sell_list(product(SWAN, cells="Merlot", gtin=BARCODE)) == ["wn_4417"]
    assert WineAlias.objects.filter(title="Hollin Swan Malbec 2020").exists() is stays


def test_a_wine_remembers_each_title_of_a_listing_once():
    for title in (SWAN, f"{SWAN} 75cl", SWAN):
        sell(product(title))
    assert sorted(WineAlias.objects.values_list("title", flat=True)) == [SWAN, f"{SWAN} 75cl"]


def test_a_wine_remembers_only_the_first_titles_of_a_listing_that_changes_daily():
    for left in range(MAX_ALIASES + 1):
        sell(product(f"{SWAN} - only {left} left", gtin=BARCODE))
    assert Wine.objects.get().aliases.count() == MAX_ALIASES


def test_a_wine_that_has_no_room_for_more_titles_still_learns_its_colour():
    for left in range(MAX_ALIASES):
        sell(product(f"{MONTHELIE} - only {left} left", gtin=BARCODE))
    assert colour_after(product("Orvane Monthelie Blanc 2019", gtin=BARCODE)) == "white"


def test_a_title_without_a_year_leads_to_the_vintage_that_its_wine_id_names():
    cast.wine()
    by_id, by_name = product("Hollin Swan", wine_id="wn_4417"), product("Hollin Swan 2016", id_="2")
    assert sell(by_id, by_name) == ["wn_4417", "wn_4417"]


def test_a_wine_that_lacks_the_title_of_its_listing_gets_it():
    [wine_id] = sell(product(SWAN))
    WineAlias.objects.all().delete()
    aliases = find_new_aliases(Listing.objects.all(), now=NOW).aliases
    assert [(wine.id, described.title) for wine, _, described in aliases] == [(wine_id, SWAN)]


def test_search_hears_of_new_tags():
    sell(product(SWAN))
    described = LoggedMessage.objects.filter(type=WINE_DESCRIBED)
    before = described.count()
    sell(product(SWAN, tags="Organic"))
    assert described.count() == before + 1


def test_search_hears_of_a_wine_that_is_added_for_a_listing():
    sell(product(SWAN))
    with transaction.atomic():
        added = add_wine_for(Listing.objects.get(), now=NOW)
    assert LoggedMessage.objects.filter(type=WINE_DESCRIBED, key=added.pk).exists()


def test_a_year_that_was_filled_in_later_is_part_of_the_name():
    known = KnownWines()
    known.load([cast.wine(vintage_unknown=True).pk])
    assert known.by_id["wn_4417"].full_name == "Ch. Montrose 2016"


def test_a_wine_has_the_same_keys_before_and_after_they_are_stored():
    wine = cast.wine()
    before = load_keys([wine.pk])
    cast.described(wine)
    assert before == load_keys([wine.pk]) == set(WineKey.objects.values_list("key", flat=True))
