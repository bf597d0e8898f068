"""A wine has one page, listed or not, and only a household sees its own part of it."""

import re
from datetime import date

import pytest
from django.test import Client
from django.utils import timezone

from pricing.currencies.display_currency import current_reader
from tests.helpers.cast import person, wine
from tests.helpers.cellars.cast import bottle
from tests.helpers.cellars.household.cast import browser, get, member
from tests.helpers.cellars.my_wines.cast import MORGON, note, page_of
from tests.helpers.cellars.my_wines.facts import sold
from tests.helpers.cellars.pages import action
from winecellar.cellars.models import Bottle
from winecellar.cellars.user_cellars import find_cellar
from winecellar.cellars.wine_page.subject import WineRequest, open_listed

pytestmark = pytest.mark.slow
MONTROSE = {"name": "Ch. Montrose", "producer": "Château Montrose"}


@pytest.mark.expensive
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


def test_a_vintages_page_counts_its_own_bottles_beside_all(alice):
    bottle(sold("2015", "120.00", vintage=2015), quantity=1)
    bottle(sold("2016", "154.00"), quantity=39)
    assert "In my cellar 40 bottles 1 of this one" in get(alice, "/wines/wn_2015")


def test_a_wine_that_i_have_only_tasted_has_no_bottles(alice):
    assert "In my cellar No bottles" in get(alice, page_of(note("Cedar", **MONTROSE, rating=92)))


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
    subject = open_listed(private, WineRequest(find_cellar(person().pk), current_reader(), timezone.now()))
    assert subject.opened_quantity == quantity


@pytest.mark.expensive
def test_the_actions_begin_with_the_open_vintage(alice):
    montrose = sold("2016", "154.00")
    rows = [bottle(montrose), bottle(**MONTROSE, family_id=montrose.family_id, vintage=1986)]
    rows += [bottle(**MORGON, vintage=year) for year in (2019, 2020)]
    for row in rows:
        assert f"/{row.pk}/" in action(alice, page_of(row), "Drink")
        for name in ("Add", "Note"):
            form = alice.get(action(alice, page_of(row), name)).context["form"]
            assert str(form["vintage"].value()) == str(row.vintage), name


@pytest.mark.expensive
def test_a_purchase_is_a_line_and_its_actions_lead_to_the_wine(alice):
    held = bottle(sold("2016", "154.00"), quantity=2, on_order=1, paid="99", store="Corner shop", location="Hall")
    address = f"/cellar/bottles/{held.pk}"
    assert "2 bottles · Hall and 1 on the way Paid $99.00 each at Corner shop It arrived" in get(alice, page_of(held))
    fields = {"quantity": "1", "location": "Attic", "currency": "USD", "wine": "wn_2016", "answer": "no"}
    for name in ("receive", "move", "estimate", "wine", "guess", "delete-photo"):
        assert alice.post(f"{address}/{name}", fields)["Location"] == page_of(held), name
    moved = Bottle.objects.get(location="Attic")
    assert alice.post(f"{address}/remove")["Location"] == page_of(moved)
    assert alice.post(f"/cellar/bottles/{moved.pk}/remove")["Location"] == "/cellar"


def test_a_value_from_another_size_says_so(alice):
    page = get(alice, page_of(bottle(sold("2016", "154.00"), size_ml=1500)))
    assert "Worth $308.00 per bottle We adjusted this from the price of 75 cl (lowest shop price). No shop" in page


@pytest.mark.expensive
def test_an_address_can_ask_for_a_bottling_that_nobody_has(alice):
    sold("2016", "154.00")
    address = "/wines/wn_2016?vintage=2009"
    page = get(alice, address)
    assert "Ch. Montrose 2009" in page
    assert "No shop price For sale instead: 2016 at $154.00" in page
    assert action(alice, address, "Add") == "/cellar/add/wn_2016?vintage=2009&size=750"
    assert 'action="/wines/wn_2016?vintage=2009&amp;size=750#watch"' in alice.get(address).text
    for client, query in ((Client(), "vintage=2009"), (alice, "vintage=9&size=1&photo=x"), (alice, "vintage=²")):
        assert "Ch. Montrose 2016" in get(client, f"/wines/wn_2016?{query}")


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
