"""The owner of a pasted page for a wine that other shops sell sees one alert, and her price on the wine's page."""

import pytest
from django.test import Client
from django.urls import reverse
from selectolax.lexbor import LexborHTMLParser

from alerts.models import Alert
from tests.helpers import cast
from tests.helpers.pasted.markup import offer, show
from tests.helpers.pasted.sharing import MONTROSE, readers
from tests.helpers.pasted.user import follow_page, next_day, signed_in, text_of

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


@pytest.fixture
def alice(site):
    cast.price("189.00")
    client = signed_in()
    follow_page(client, show(site, offer("154"), name=MONTROSE), target="140")
    return client


def cards(client):
    return [" ".join(card.text().split()) for card in LexborHTMLParser(client.get("/alerts").content).css("tbody tr")]


def for_all_shops():
    return Alert.objects.get(wine="wn_4417")


@pytest.mark.expensive
def test_she_sees_one_alert_with_the_lower_price_whichever_is_met(alice, site):
    [card] = cards(alice)
    assert "$154.00" in card
    show(site, offer("130"), name=MONTROSE)
    assert readers(next_day()) == ["alice"]
    [card] = cards(alice)
    assert "$130.00" in card
    assert "At your price" in card
    cast.price("120.00", minutes=5)
    next_day()
    [card] = cards(alice)
    assert "$120.00" in card
    assert len(alice.get("/").context["home"].met_alerts) == 1


def test_the_pages_of_both_her_alerts_have_the_best_price_of_either(alice):
    paths = [reverse("alert", args=[alert.pk]) for alert in Alert.objects.all()]
    assert ["Best price now $154.00" in text_of(alice.get(path)) for path in paths] == [True, True]
    cast.price("150.00", minutes=5)
    assert ["Best price now $150.00" in text_of(alice.get(path)) for path in paths] == [True, True]


def test_only_she_sees_her_price_on_the_wines_page(alice):
    assert "has this wine for $154.00" in text_of(alice.get("/wines/wn_4417"))
    for other in (signed_in("bob"), Client()):
        assert "$154" not in text_of(other.get("/wines/wn_4417"))


@pytest.mark.expensive
def test_a_change_is_for_the_page_too(alice):
    alice.post(reverse("alert-edit", args=[for_all_shops().pk]), {"kind": "threshold", "target": "160"})
    assert (len(cards(alice)), readers(next_day())) == (1, ["alice"])


@pytest.mark.expensive
@pytest.mark.parametrize(("act", "undo"), [("alert-pause", "alert-resume"), ("alert-delete", "alert-restore")])
def test_pausing_and_deleting_are_for_the_page_too(alice, site, act, undo):
    alice.post(reverse(act, args=[for_all_shops().pk]))
    show(site, offer("130"), name=MONTROSE)
    assert next_day() == []
    alice.post(reverse(undo, args=[for_all_shops().pk]))
    assert (readers(next_day()), len(cards(alice))) == (["alice"], 1)


@pytest.mark.expensive
def test_an_alert_with_another_target_stays_apart(alice):
    other = cast.alert("100")
    alice.post(reverse("alert-delete", args=[other.pk]))
    assert Alert.live.count() == 2


@pytest.mark.expensive
def test_the_wines_page_shows_her_alert_once_also_if_it_is_only_for_the_page(alice):
    assert text_of(alice.get("/wines/wn_4417")).count("$140.00 or less") == 1
    for_all_shops().delete()
    assert "For the page that you added" in text_of(alice.get("/wines/wn_4417"))


@pytest.mark.expensive
def test_without_a_price_she_has_one_alert_for_drops_on_the_page_and_elsewhere(site):
    cast.price("189.00")
    client = signed_in()
    follow_page(client, show(site, offer("154"), name=MONTROSE))
    assert list(Alert.objects.values_list("kind", flat=True)) == ["any", "any"]
    assert (len(cards(client)), next_day()) == (1, [])
    show(site, offer("130"), name=MONTROSE)
    assert readers(next_day()) == ["alice"]
    cast.price("120.00", minutes=5)
    assert readers(next_day()) == ["alice"]
