"""A wine has one page, listed or not, and only a household sees its own part of it."""

import re
from datetime import date
from html import unescape

import pytest
from django.test import Client
from django.utils import timezone

from pricing.currencies.display_currency import current_reader
from tests.cast import person, wine
from tests.cellars.cast import bottle
from tests.cellars.household.cast import browser, get, member, opens, read
from tests.cellars.my_wines.cast import MORGON, note, page_of
from tests.cellars.my_wines.test_pages import sold
from winecellar.cellars.user_cellars import find_cellar
from winecellar.cellars.wine_page.subject import open_listed

pytestmark = pytest.mark.slow
MONTROSE = {"name": "Ch. Montrose", "producer": "Château Montrose"}


def action(client, path, name):
    """Returns the address behind one of the four buttons."""
    return unescape(re.search(rf'href="([^"]*)">{name}</a>', client.get(path).text)[1])


@pytest.mark.usefixtures("stopped_clock")
def test_the_addresses_of_a_wine_its_bottle_and_its_note_show_the_same_page(alice):
    sold("2015", "120.00", vintage=2015)
    held = bottle(sold("2016", "154.00"), quantity=3)
    mine = note("Cedar", **MONTROSE, vintage=2016, rating=92)
    general = note("Always good", **MONTROSE)
    page = get(alice, "/wines/wn_2016")
    assert "My last rating 92/100 In my cellar 3 bottles Alert Add Drink Note" in page
    assert "Vintages and sizes 2016 $154.00 I have 3 2015 $120.00 My bottles" in page
    assert [get(alice, page_of(row)) for row in (held, mine, general)] == [page] * 3
    assert "92/100 for the 2016 In my cellar 3 bottles none of this one" in get(alice, "/wines/wn_2015")


def test_my_partners_note_is_there_but_is_not_my_rating(alice):
    bottle(sold("2016", "154.00"))
    bob = member()
    note("Cedar", **MONTROSE, vintage=2016, rating=92, on=date(2024, 1, 1))
    note("Too dry", by="bob", **MONTROSE, vintage=2016, rating=80, on=date(2024, 2, 1))
    for client, rating in ((alice, 92), (bob, 80)):
        page = get(client, "/wines/wn_2016")
        assert f"My last rating {rating}/100" in page
        assert page.index("Too dry") < page.index("Cedar") < page.index("Offers")


def test_a_vintage_that_only_i_have_shows_another_years_price_only_beside_that_year(alice):
    wrongly_linked = bottle(sold("2016", "154.00"), vintage=1986)
    for row in (wrongly_linked, note("Cedar", **MONTROSE, vintage=1990)):
        page = get(alice, page_of(row))
        assert f"Ch. Montrose {row.vintage} " in page
        assert "No shop price" in page
        assert re.findall(r"(\S+) (?:at )?\$154", page) == ["2016", "2016"]
        assert "Offers" not in page
        assert f'href="{page_of(row)}"' in alice.get("/wines/wn_2016").text


@pytest.mark.parametrize(("name", "quantity"), [("Ch. Montrose", 3), ("La Dame de Montrose", 0)])
def test_the_private_wine_of_a_pasted_page_has_my_bottles_of_its_name(db, name, quantity):
    bottle(**MONTROSE, vintage=2016, quantity=3)
    private = wine(name=name, visibility="private")
    subject = open_listed(private, find_cellar(person().pk), shopper=current_reader(), now=timezone.now())
    assert subject.opened_quantity == quantity


def test_the_actions_begin_with_the_open_vintage(alice):
    montrose = sold("2016", "154.00")
    rows = [bottle(montrose), bottle(**MONTROSE, family_id=montrose.family_id, vintage=1986)]
    rows += [bottle(**MORGON, vintage=year) for year in (2019, 2020)]
    for row in rows:
        assert f"/{row.pk}/" in action(alice, page_of(row), "Drink")
        for name in ("Add", "Note"):
            form = alice.get(action(alice, page_of(row), name)).context["form"]
            assert str(form["vintage"].value()) == str(row.vintage), name


def test_a_bottles_page_leaves_other_vintages_and_other_notes_to_the_wines_page(alice):
    sold("2015", "120.00", vintage=2015)
    held = bottle(sold("2016", "154.00"), quantity=2, paid="99", store="Corner shop")
    opens(alice, held)
    note("Cedar", **MONTROSE, vintage=2016)
    response = alice.get(f"/cellar/bottles/{held.pk}")
    page = read(response)
    assert "Bought at Corner shop Price per bottle $99.00" in page
    assert "1 bottle · Drunk" in page
    assert "Cedar" not in page
    assert "$120.00" not in page
    assert f'href="{page_of(held)}"' in response.text


@pytest.mark.usefixtures("stopped_clock")
def test_a_household_changes_nothing_in_what_others_get(alice):
    montrose = sold("2016", "154.00")
    visitor, charlie = Client(), browser("charlie")

    def look():
        responses = [client.get("/wines/wn_2016") for client in (visitor, charlie)]
        responses.append(visitor.post("/wines/wn_2016/alert", {"target": "x"}))
        responses.append(charlie.post("/wines/wn_2016", {"target": "x"}))
        return [re.sub(r'"\w{64}"', "a CSRF token", response.text) for response in responses]

    before = look()
    held = bottle(montrose, vintage=1986, location="Garage")
    note("Cedar", **MONTROSE, vintage=2016, rating=92)
    alice.post(page_of(held), {"target": "100"})
    assert "Garage" in get(alice, "/wines/wn_2016")
    assert look() == before
    assert charlie.post(page_of(held), {"target": "x"}).status_code == 404
    assert visitor.post(page_of(held), {"target": "x"}).status_code == 302


def test_no_cache_may_keep_or_revalidate_a_households_page(alice):
    held = bottle(sold("2016", "154.00"))
    for path in ("/wines/wn_2016", page_of(held)):
        conditional = alice.get(path, headers={"If-None-Match": "*"})
        for response in (conditional, alice.head(path), alice.post(path, {"target": "x"})):
            assert (response.status_code, response["Cache-Control"]) == (200, "private, no-store")
            assert "Cookie" in response["Vary"]
            assert not response.has_header("ETag")
            assert not response.has_header("Last-Modified")
    assert "Cookie" in Client().get("/wines/wn_2016")["Vary"]
