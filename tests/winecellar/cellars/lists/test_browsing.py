"""Finding a bottle in a cellar: what is known about it, whether it is ready, and searching, filtering and sorting."""

from typing import Any

import pytest

from pricing.models import AnyOffer, Wine
from pricing.search import index as search_index
from tests.helpers.cast import wine
from tests.helpers.cellars.cast import SLOT, bottle, cellar, offered
from winecellar.cellars.bottles.bottle_list import DrinkWindowState, HeldBottles, drink_window_state
from winecellar.cellars.bottles.browsing import list_bottles
from winecellar.cellars.bottles.labels import describe_drink_window, format_drink_window
from winecellar.cellars.lists.filters import ListFilter
from winecellar.cellars.lists.labels import describe_urgency, format_years
from winecellar.cellars.lists.stock import find_bottles
from winecellar.cellars.matching import facts
from winecellar.cellars.models import Bottle, Consumption, RowFacts

pytestmark = pytest.mark.django_db
PLAIN = HeldBottles(1, "Montrose", "", 2016, False, 750, 2, "", "", None, None, "red", "", "", "", None, None, False)


def held(**fields: Any) -> HeldBottles:
    return PLAIN._replace(**fields)


@pytest.mark.parametrize(
    ("first", "last", "expected"),
    [
        (None, None, DrinkWindowState.UNKNOWN),
        (2027, None, DrinkWindowState.EARLY),
        (2026, None, DrinkWindowState.NOW),
        (2020, 2030, DrinkWindowState.NOW),
        (None, 2027, DrinkWindowState.NOW),
        (2020, 2026, DrinkWindowState.LAST_YEAR),
        (2026, 2026, DrinkWindowState.LAST_YEAR),
        (2020, 2025, DrinkWindowState.PAST),
        (None, 2025, DrinkWindowState.PAST),
        (2027, 2030, DrinkWindowState.EARLY),
    ],
)
def test_both_ends_of_a_window_are_inside_it(first: int | None, last: int | None, expected: DrinkWindowState) -> None:
    assert drink_window_state(held(drink_from=first, drink_until=last), 2026) is expected


@pytest.mark.parametrize(
    ("fields", "words"),
    [
        ({}, ("", "")),
        ({"drink_from": 2027}, ("from 2027", "")),
        ({"drink_until": 2026}, ("by 2026", "this year")),
        ({"drink_from": 2010, "drink_until": 2020}, ("2010–2020", "overdue")),
        ({"drink_from": 2010, "drink_until": 2020, "is_suggested": True}, ("2010–2020", "drink soon")),
    ],
)
def test_a_row_has_the_years_of_its_window_and_says_when_to_hurry(fields: dict[str, Any], words: Any) -> None:
    assert (format_years(held(**fields)), describe_urgency(held(**fields), 2026)) == words


def described(row: Bottle) -> HeldBottles:
    facts.describe_cellars([row.cellar_id])
    return list_bottles(row.cellar, [row.pk])[0]


def names(**chosen: str) -> list[str]:
    facts.describe_cellars([cellar().pk])
    found = find_bottles(cellar(), ListFilter(**chosen), now=SLOT)
    return [row.name.split()[0] for row in list_bottles(cellar(), found.ids)]


@pytest.fixture
def filled() -> None:
    offered("10.00")
    bottle(wine(), name="Montrose", region="Saint-Estèphe", location="Cellar", bin="A1", drink_from=2030)
    bottle(name="Krug Champagne", non_vintage=True, own_value="99", location="cellar", note="Red apples. For Anna")
    bottle(name="Anon", country="France", size_ml=1500, location="Attic", quantity=5)
    bottle(name="Ältester Spätburgunder", vintage=1990, drink_from=2000, drink_until=2010, imported_value="5")
    heredia = bottle(name="Heredia Viura", vintage=2015, region="La Rioja", paid="20", drink_from=2040)
    Consumption.objects.create(cellar=heredia.cellar, bottle=heredia, quantity=1, on=SLOT.date(), note="At my birthday")
    bottle(name="Theirs Champagne", inside=cellar("bob"))
    search_index.rebuild()


@pytest.mark.cases(12)
@pytest.mark.usefixtures("filled")
@pytest.mark.parametrize(
    ("chosen", "expected"),
    [
        ({}, "Ältester Anon Heredia Krug Montrose"),
        ({"search": "MONTROSE estephe"}, "Montrose"),
        ({"search": "krug nv"}, "Krug"),
        ({"search": "red"}, "Ältester Montrose"),
        ({"search": "weisswein"}, "Heredia"),
        ({"search": "pinot noir"}, "Ältester"),
        ({"search": "claret"}, "Montrose"),
        ({"search": "bubbly"}, "Krug"),
        ({"search": "bordeaux 2016"}, "Montrose"),
        ({"search": "spain"}, "Heredia"),
        ({"search": "magnum"}, "Anon"),
        ({"search": "red apples"}, "Krug"),
        ({"search": "heredia birthday"}, "Heredia"),
        ({"search": "a1"}, "Montrose"),
        ({"search": "montrise"}, "Montrose"),
        ({"search": "red under $8"}, "Ältester"),
        ({"search": "wine over $15"}, "Heredia Krug"),
        ({"search": "it's 100% \\ :* & |"}, ""),
        ({"colour": "sparkling"}, "Krug"),
        ({"region": "Bordeaux"}, "Montrose"),
        ({"region": "France"}, "Anon"),
        ({"vintage": "NV"}, "Krug"),
        ({"vintage": "1990"}, "Ältester"),
        ({"vintage": "9" * 30}, ""),
        ({"size": "1500"}, "Anon"),
        ({"location": "Attic"}, "Anon"),
        ({"show": "ready"}, ""),
        ({"show": "overdue"}, "Ältester"),
        ({"show": "unvalued"}, "Anon"),
        ({"show": "by-file"}, "Ältester"),
        ({"show": "unlinked"}, "Ältester Anon Heredia Krug"),
        ({"show": "nonsense", "sort": "nonsense"}, "Ältester Anon Heredia Krug Montrose"),
        ({"sort": "value"}, "Krug Heredia Montrose Ältester Anon"),
        ({"sort": "vintage"}, "Ältester Heredia Montrose Anon Krug"),
        ({"sort": "drink"}, "Ältester Montrose Heredia Anon Krug"),
        ({"sort": "location"}, "Anon Krug Montrose Ältester Heredia"),
        ({"sort": "quantity"}, "Anon Ältester Heredia Krug Montrose"),
        ({"sort": "-name"}, "Montrose Krug Heredia Anon Ältester"),
        ({"sort": "-value"}, "Ältester Montrose Heredia Krug Anon"),
        ({"sort": "-vintage"}, "Montrose Heredia Ältester Anon Krug"),
        ({"sort": "-drink"}, "Heredia Montrose Ältester Anon Krug"),
        ({"sort": "-location"}, "Montrose Krug Anon Ältester Heredia"),
        ({"sort": "-quantity"}, "Ältester Heredia Krug Montrose Anon"),
    ],
)
def test_bottles_are_searched_filtered_and_sorted(chosen: dict[str, str], expected: str) -> None:
    assert names(**chosen) == expected.split()


@pytest.mark.parametrize(
    ("own", "of_wine", "expected"),
    [
        ({"name": "Vietti Barolo"}, None, ("red", "Barolo, Piedmont", "Nebbiolo")),
        ({"name": "Château Pontet-Canet"}, None, ("red", "Pauillac, Bordeaux", "Cabernet Sauvignon, Merlot")),
        ({"name": "Old Friend", "grapes": "Riesling"}, None, ("white", "", "Riesling")),
        ({"name": "Old Friend", "region": "Chablis"}, None, ("white", "Chablis", "Chardonnay")),
        ({"name": "Old Friend"}, None, ("", "", "")),
        ({"name": "Old Friend"}, {"country": "Italy", "region": "Barolo"}, ("red", "Barolo", "Nebbiolo")),
        ({"name": "Old Friend"}, {"colour": "white", "region": "Sauternes"}, ("sweet", "Sauternes", "Sémillon")),
        ({"colour": "rose", "region": "Home"}, {"colour": "red", "region": "Douro"}, ("rose", "Home", "")),
    ],
)
def test_facts_come_from_the_owner_then_the_wine_then_the_name(own, of_wine, expected) -> None:
    row = described(bottle(of_wine and wine(name="Nameless", **of_wine), **own))
    assert (row.colour, row.region, row.grapes) == expected


def test_a_bottle_without_a_wine_is_described_by_another_vintage() -> None:
    family_id = "00000000-0000-4000-8000-000000000001"
    Wine.objects.filter(pk=wine(colour="red", region="Rioja").pk).update(family_id=family_id)
    assert described(bottle(family_id=family_id)).region == "Rioja"


def test_facts_follow_every_change_of_a_bottle_or_its_diary_even_by_plain_sql() -> None:
    row = bottle(name="Old Friend")
    assert names(search="chablis") == []
    Bottle.objects.update(region="Chablis")
    assert names(search="chablis") == ["Old"]
    Consumption.objects.create(cellar=row.cellar, bottle=row, quantity=1, on=SLOT.date(), note="Wedding")
    assert names(search="wedding") == ["Old"]
    Consumption.objects.all().delete()
    assert names(search="wedding") == []
    Bottle.objects.all().delete()
    assert not RowFacts.objects.exists()


def test_each_column_that_facts_are_made_from_drops_them() -> None:
    row = bottle()
    for column in (*facts.BottleTexts._fields, "cellar_id", "wine_id", "family_id", "location", "bin", "store", "note"):
        facts.describe_cellars([row.cellar_id])
        Bottle.objects.update(**{column: getattr(row, column)})
        assert not RowFacts.objects.exists(), column


def test_facts_of_other_rules_are_worked_out_again() -> None:
    row = bottle(name="Vietti Barolo")
    described(row)
    RowFacts.objects.update(version="older", colour="white")
    assert described(row).colour == "red"


def test_a_suggested_window_ignores_the_price_and_gives_way_to_the_owners_dates() -> None:
    offered("900.00")
    row = bottle(wine(), name="Vietti Barolo")
    suggested = described(row)
    assert suggested.is_suggested
    AnyOffer.objects.update(price_usd=9)
    facts.describe_bottles([row.pk])
    assert described(row) == suggested
    Bottle.objects.update(drink_until=2027)
    assert described(row)[-3:] == (None, 2027, False)


@pytest.mark.parametrize(
    ("window", "year", "words"),
    [
        ((2020, 2030), 2026, "drink by 2030"),
        ((2020, None), 2026, "ready to drink"),
        ((2020, 2026), 2026, "drink this year"),
        ((2027, 2030), 2026, "drink from 2027"),
        ((2010, 2020), 2026, "past its drinking window"),
    ],
)
def test_a_suggested_window_is_marked(window: tuple[int, int], year: int, words: str) -> None:
    bottle = held(drink_from=window[0], drink_until=window[1])
    assert format_drink_window(bottle, year) == words
    suggested = "drink soon" if words.startswith("past") else words
    assert format_drink_window(bottle._replace(is_suggested=True), year) == f"{suggested} (suggested)"


@pytest.mark.parametrize(
    ("fields", "words"),
    [
        ({}, None),
        ({"drink_from": 2027}, ("Not ready yet", "from 2027")),
        ({"drink_until": 2026}, ("Drink this year", "until 2026")),
        ({"drink_from": 2010, "drink_until": 2020}, ("Overdue", "2010 to 2020")),
        ({"drink_from": 2010, "drink_until": 2020, "is_suggested": True}, ("Drink soon", "2010 to 2020")),
    ],
)
def test_a_bottles_page_has_the_state_and_the_years_of_its_window(fields: dict[str, Any], words: Any) -> None:
    assert describe_drink_window(held(**fields), 2026) == words
