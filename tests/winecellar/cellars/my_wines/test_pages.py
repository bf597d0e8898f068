"""Each wine of a household has one page, which the search and the camera lead to."""

import re
from datetime import date

import pytest
from django.db import connection
from django.test import Client
from django.test.utils import CaptureQueriesContext
from django.utils import timezone

from alerts.models import Alert
from pricing.corrections.services import merge
from pricing.search import results
from tests.helpers.cast import wine
from tests.helpers.cellars.cast import bottle, cellar
from tests.helpers.cellars.household.cast import DETAILS, browser, get, member, opens, post
from tests.helpers.cellars.my_wines.cast import MORGON, note, page_of
from tests.helpers.cellars.my_wines.facts import sold
from tests.helpers.cellars.photos.cast import indexed, listed, photograph

LABEL = "*JEAN FOILLARD|Morgon|Côte du Py|2021"


def ask_for_any_vintage(client, page):
    return post(client, page, any_vintage="yes")


@pytest.mark.slow
def test_the_page_has_all_vintages_and_each_members_notes(alice):
    older = bottle(**MORGON, vintage=2019, quantity=3, location="Garage", note="A gift")
    bottle(name="Foillard Morgon Cote du Py, Jean", vintage=2020, size_ml=1500)
    bottle(**MORGON, vintage=2012, quantity=0)
    bottle(name="Fleurie", producer="Jean Foillard", vintage=2018)
    opens(alice, older, "Cherries")
    bob = member()
    bobs = note("Too light", by="bob", vintage=2017, rating=70, in_stars=True, on=date(2024, 5, 1))
    page = get(bob, page_of(older))
    assert "In my cellar 3 bottles" in page
    assert re.search("My bottles 2019 · 75 cl 2 bottles · Garage .* 2020 · Magnum, 1.5 l .*1 bottle Drink", page)
    assert "Bobby 2017 · 3.5 stars Too light Edit" in page
    assert "Ali 2019 Cherries Add your own note" in page
    assert "Finished bottles 2012 · 75 cl" in page
    assert "A gift" in page
    assert "2018" not in page
    assert get(bob, page_of(bobs)).split(" Notes ")[1] == page.split(" Notes ")[1]


@pytest.mark.expensive
def test_a_note_finds_its_wine_when_a_shop_lists_it_later(alice):
    mine = note("Cedar", name="Montrose Saint-Estèphe", producer="", vintage=2010)
    assert "We haven’t matched this wine" in get(alice, page_of(mine))
    held = bottle(sold("2016", "154.00"), name="The good one")
    sold("2015", "120.00", vintage=2015)
    for row in (mine, held):
        page = get(alice, page_of(row))
        assert "Cedar" in page
        assert "2016 $154.00 I have 1 2015 $120.00 2010" in page
        assert ("2010 Not listed" in page) == (row is held)
    assert "2010 Cedar" in get(alice, "/wines/wn_2016")


@pytest.mark.expensive
def test_the_page_follows_a_merged_wine(alice):
    duplicate = sold("1", "99.00", name="Monrtose Grand Vin", producer="")
    held, right = bottle(duplicate), sold("2", "154.00")
    note("Cedar", name=duplicate.name, producer="")
    merge(wine_id=duplicate.pk, into_id=right.pk, now=timezone.now())
    assert "Cedar" in get(alice, page_of(held))
    assert "/wines/wn_2" in alice.get(page_of(held)).text


@pytest.mark.slow
def test_a_corrected_name_takes_along_the_notes_that_were_written_under_it(alice):
    earlier = note("At a restaurant", name="Pomard", producer="")
    held = bottle(name="Pomard", created_at=timezone.now())
    note("At home", name="Pomard", producer="")
    post(alice, f"/cellar/bottles/{held.pk}/edit", **DETAILS)
    for page in (get(alice, page_of(held)), get(alice, page_of(earlier))):
        assert "At home" in page and "At a restaurant" in page and "Pomard" not in page


@pytest.mark.expensive
def test_the_form_creates_one_alert_for_any_vintage(alice):
    held = bottle(sold("2016", "154.00"))
    ask_for_any_vintage(alice, page_of(held))
    sold("2017", "90.00", vintage=2017)
    assert "You already have this alert." in ask_for_any_vintage(alice, page_of(held))
    alert = Alert.objects.get()
    assert (alert.wine_id, alert.kind, alert.any_vintage) == ("wn_2016", "any", True)
    assert "Create another alert" in get(alice, page_of(held))
    assert "Create another alert" not in get(member(), page_of(held))


@pytest.mark.expensive
def test_the_alert_waits_for_a_wine_that_is_sold_out_or_not_listed(alice):
    (sold_out,) = indexed(wine())
    for row in (bottle(sold_out), note("Lovely", name="Morgon Côte du Py 2020")):
        ask_for_any_vintage(alice, page_of(row))
        assert "Create another alert" in get(alice, page_of(row))
    assert list(Alert.objects.order_by("pk").values_list("kind", "search")) == [
        ("any", None),
        ("any", {"text": "Jean Foillard Morgon Côte du Py"}),
    ]


@pytest.mark.expensive
def test_the_alert_for_a_name_is_still_the_wines_alert_after_a_shop_has_listed_it(alice):
    page = page_of(note("Lovely"))
    ask_for_any_vintage(alice, page)
    sold("2022", "44.00", **MORGON, vintage=2022, region="")
    words = get(alice, page)
    assert "$44.00" in words
    assert "Create another alert" in words


@pytest.mark.expensive
def test_the_search_finds_my_wine_first_and_no_far_off_guess(alice):
    listed("Bruno Paillard: Première Cuvée")
    assert "Paillard" in get(alice, "/wines?q=foillard")
    opens(alice, bottle(**MORGON, vintage=2020), "Do not buy again")
    bob = member()
    note("Lovely", by="bob", vintage=2019, rating=90, on=date(2024, 5, 1))
    for search in ("foillard", "foillard+morgon+2021"):
        page = get(alice, f"/wines?q={search}")
        assert "None in your cellar Ali · 2020 · Do not buy again Bobby · 2019 · 90/100 · Lovely" in page
        assert "Paillard" not in page
    (suggestion,) = bob.get("/wines/suggestions?q=foillard").json()["wines"]
    assert suggestion["about"] == "None in your cellar · Bobby · 2019 · 90/100 · Lovely"
    assert "Do not buy again" in get(bob, suggestion["url"])


@pytest.mark.slow
def test_my_wines_come_before_those_of_shops_and_the_rest_is_linked(alice, monkeypatch):
    monkeypatch.setattr(results, "OWN_RESULTS", 5)
    sold("2016", "154.00")
    for cuvee in ("Anna", "Bona", "Cara", "Dora", "Elsa", "Flora"):
        bottle(name=f"Montrose {cuvee}")
    page = get(alice, "/wines?q=montrose")
    assert page.index("More of your wines") < page.index("Montrose Elsa") < page.index("$154.00")
    assert "Flora" not in page
    assert "Elsa" not in get(alice, "/wines?q=montrose&high=200")


@pytest.mark.expensive
@pytest.mark.labels
def test_the_camera_finds_the_next_vintage_of_a_wine_that_i_drank(alice):
    listed("Domaine Lapierre: Morgon", "Claude Ramonet: Côte de Beaune", "Château Thivin: Côte de Brouilly")
    assert "No wine found" in get(alice, photograph(alice, LABEL))
    note("Do not buy again", vintage=2020, rating=40, in_stars=True)
    address = photograph(alice, LABEL)
    assert len(alice.get(f"{address}?vintage=").context["matches"]) == 1
    page = get(alice, alice.get(address)["Location"])
    assert "Jean Foillard Morgon Côte du Py 2021" in page
    assert "My last rating 2 stars for the 2020" in page
    assert "Do not buy again" in page


@pytest.mark.slow
@pytest.mark.labels
def test_the_camera_shows_a_listed_wine_once_with_my_note(alice):
    opens(alice, bottle(sold("2016", "154.00"), name="Montrose", vintage=2016), "Cedar")
    page = get(alice, f"{photograph(alice)}?vintage=2016")
    assert page.count("Cedar") == page.count("$154.00") == 1


@pytest.mark.slow
@pytest.mark.labels
def test_my_wine_does_not_come_before_one_that_fits_the_label_better(alice):
    listed("Château Belcastel: Le Petit Belcastel Tourvieille")
    note("Cedar", name="Château Belcastel", producer="")
    page = get(alice, photograph(alice, "*LE PETIT BELCASTEL|*Tourvieille|-Château Belcastel") + "?vintage=")
    assert page.index("Le Petit Belcastel Tourvieille 2016") < page.index("Cedar")


@pytest.mark.slow
@pytest.mark.labels
def test_nothing_is_seen_outside_the_household(alice):
    held, mine = bottle(**MORGON), note("Do not buy again")
    charlie = browser("charlie")
    for row in (held, mine):
        assert charlie.get(page_of(row)).status_code == 404
        assert charlie.post(page_of(row), {"any_vintage": "yes"}).status_code == 404
        assert Client().get(page_of(row)).status_code == 302
    assert charlie.post(f"{page_of(mine)}/add", DETAILS).status_code == 404
    assert "No wine found" in get(charlie, photograph(charlie, LABEL))
    for client in (charlie, Client()):
        for path in ("/wines?q=foillard", "/wines/suggestions?q=foillard"):
            assert "Morgon" not in client.get(path).text
    assert alice.get(f"/cellar/wines/other/{held.pk}").status_code == 404
    assert not cellar("charlie").bottles.exists()


@pytest.mark.expensive
def test_more_bottles_and_notes_need_no_more_queries(alice):
    montrose = sold("2016", "154.00")

    def count(rows):
        for _ in range(rows):
            held = bottle(montrose, quantity=2)
            opens(alice, held, "Cedar")
            note("Closed", name=montrose.name, producer=montrose.producer, vintage=2010)
        with CaptureQueriesContext(connection) as queries:
            get(alice, page_of(held))
            get(alice, "/wines?q=montrose")
        return len(queries)

    assert count(1) == count(4)
