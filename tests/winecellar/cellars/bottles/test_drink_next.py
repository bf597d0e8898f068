"""What we advise to drink: a varied choice within its window, the overdue bottles apart, and no spirits."""

from datetime import date, timedelta
from typing import Any

import pytest
from django.test import Client
from django.utils import timezone

from tests.helpers.cast import person
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import accept, browser, download, upload
from tests.helpers.pages.html import Page
from winecellar.cellars.bottles.browsing import list_overdue_bottles, list_ready_bottles
from winecellar.cellars.matching.fact_rules import BottleTexts, WineTexts, read_facts
from winecellar.cellars.matching.facts import describe_cellars

pytestmark = pytest.mark.django_db
MONDAY = date(2026, 3, 9)
PLAIN = BottleTexts("", "", 1995, False, 750, "", "France", "Burgundy", "Pinot Noir", None, None, None)


def advised(limit: int = 5) -> list[str]:
    describe_cellars([cellar().pk])
    return [row.name for row in list_ready_bottles(cellar(), year=2026, limit=limit)]


def test_bottles_within_their_window_are_advised_and_overdue_ones_listed_apart() -> None:
    windows = [(2020, 2040), (2027, 2030), (2010, 2025), (None, None), (2020, 2026), (2024, None), (None, 2030)]
    for number, (first, last) in enumerate(windows, 1):
        bottle(name=str(number), drink_from=first, drink_until=last)
    bottle(name="Gone", drink_until=2026, quantity=0)
    bottle(name="Theirs", drink_until=2026, inside=cellar("bob"))
    describe_cellars([cellar("bob").pk])
    assert advised(limit=9) == list("5716")
    assert [row.name for row in list_overdue_bottles(cellar(), year=2026, limit=9)] == ["3"]


def test_a_wine_is_advised_once_in_the_vintage_whose_window_ends_first() -> None:
    for vintage in (2012, 2010, 2010, 2015):
        bottle(name="Talbot", vintage=vintage, drink_until=vintage + 20)
    describe_cellars([cellar().pk])
    assert [row.vintage for row in list_ready_bottles(cellar(), year=2026, limit=5)] == [2010]


def test_the_choice_mixes_colours_and_regions() -> None:
    for number in range(10):
        bottle(name=f"Claret {number}", colour="red", region="Pauillac, Bordeaux", drink_until=2026)
    bottle(name="Rioja", colour="red", region="Rioja", drink_until=2040)
    bottle(name="Chablis", colour="white", region="Chablis", drink_until=2030)
    assert [name.split()[0] for name in advised(limit=3)] == ["Claret", "Chablis", "Rioja"]


@pytest.mark.slow
def test_the_choice_changes_on_mondays_but_keeps_a_wine_whose_window_ends_soon(monkeypatch: pytest.MonkeyPatch) -> None:
    def advised_after(days: int) -> list[str]:
        monkeypatch.setattr(timezone, "localdate", lambda: MONDAY + timedelta(days=days))
        return advised()

    for number in range(30):
        bottle(name=f"Keeper {number}", drink_until=2040)
    bottle(name="Fading", drink_until=2027)
    assert advised_after(0) == advised_after(6) != advised_after(7)
    assert {advised_after(days)[0] for days in (0, 7, 14, 21)} == {"Fading"}


@pytest.mark.expensive
def test_the_page_shows_place_and_value_and_links_to_both_whole_lists(client: Client) -> None:
    def words(path: str) -> str:
        return Page(client.get(path).content.decode()).words

    year = timezone.localdate().year
    bottle(name="Ripe", location="Attic", bin="B2", drink_until=year + 1, paid="20")
    bottle(name="Faded", drink_until=year - 1, own_value="5")
    client.force_login(person())
    ready, overdue = (rows[1:] for rows in Page(client.get("/cellar/drink-next").text).tables)
    assert ready == [["Ripe", "1 bottle", "Attic, B2", f"by {year + 1}", "$20.00", "Drink a bottle of Ripe"]]
    assert overdue == [["Faded", "1 bottle", f"by {year - 1} overdue", "$5.00", "Drink a bottle of Faded"]]
    for show, listed, other in (("ready", "Ripe", "Faded"), ("overdue", "Faded", "Ripe")):
        assert listed in words(f"/cellar?show={show}")
        assert other not in words(f"/cellar?show={show}")


@pytest.mark.parametrize(
    "details",
    [
        {"name": "Domaine Morel Fine de Bourgogne"},
        {"name": "Domaine Morel Marc de Bourgogne"},
        {"name": "Rivetto Grappa di Barolo", "region": "Piedmont", "grapes": "Nebbiolo"},
        {"name": "Rivetto Grappa di Moscato", "region": "Piedmont", "size_ml": 700},
        {"name": "Glen Morel Single Malt, Sauternes Cask", "region": "", "grapes": ""},
        {"name": "Morel Hors d'Age", "region": "Bas-Armagnac", "grapes": "Ugni Blanc"},
        {"name": "Don Morel Reposado", "region": "Tequila, Jalisco", "drink_from": 2024, "drink_until": 2043},
    ],
    ids=lambda details: details["name"],
)
def test_spirits_get_no_colour_and_no_window(details: dict[str, Any]) -> None:
    facts = read_facts(PLAIN._replace(**details), WineTexts())
    assert (facts.colour, facts.drink_from, facts.drink_until) == ("", None, None)


@pytest.mark.expensive
def test_a_bottle_that_only_its_file_calls_a_spirit_is_never_advised_also_after_an_export() -> None:
    content = "Wine,Vintage,Type,Varietal,Region\nMorel Vieille,1979,Spirits,Pinot Noir,Burgundy\n"
    content += "Morel Volnay,1979,Red,Pinot Noir,Burgundy\n"
    for name in ("alice", "bob"):
        client = browser(name)
        accept(client, upload(client, content))
        describe_cellars([cellar(name).pk])
        assert [row.name for row in list_overdue_bottles(cellar(name), year=2026, limit=9)] == ["Morel Volnay"]
        content = download(client, "/cellar/export")


@pytest.mark.parametrize(
    "details",
    [
        {"name": "Marc Morel Volnay"},
        {"name": "Morel Bourbon Barrel Pinot Noir"},
        {"name": "Ron Morel Pinot Noir"},
        {"name": "Morel Honey Creek"},
        {"name": "Whisky Creek", "colour": "red"},
        {"name": "Morel Volnay", "colour": "red", "is_spirit": True},
    ],
    ids=lambda details: details["name"],
)
def test_wines_that_are_named_like_spirits_keep_their_window(details: dict[str, Any]) -> None:
    facts = read_facts(PLAIN._replace(**details), WineTexts())
    assert (facts.colour, facts.is_suggested) == ("red", True)
