"""An alert that covers nothing suggests wines of the same producer, and takes one with a click."""

import pytest

from alerts.models import Alert
from tests.helpers.alerts.market import ask, set_rates
from tests.helpers.cellars.cast import bottle as own_bottle
from tests.helpers.cellars.household.cast import browser, get, post
from tests.helpers.cellars.my_wines.cast import page_of
from tests.helpers.searches.shops import bottle, emails, offer

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


@pytest.fixture
def bussia():
    set_rates()
    offer(bottle("Zwirbel Barolo Gullfeather"), 60)
    wine = offer(bottle("Hollin Barolo Bussia"), 60)
    emails()
    return wine


def wish(client, name, **fields):
    post(client, page_of(own_bottle(name=name, vintage=2019)), target="50", currency="GBP", **fields)
    emails()
    return f"/alerts/{Alert.objects.latest('pk').pk}"


@pytest.mark.expensive
def test_only_wines_of_the_same_producer_are_suggested(bussia):
    alice = browser("alice")
    found = get(alice, "/cellar/add?wine=hollin+barolo+gullfeather")
    for page in (found, get(alice, wish(alice, "Hollin Barolo Gullfeather"))):
        assert "Hollin Barolo Bussia" in page
        assert "Zwirbel" not in page
    assert "similar names" not in get(alice, wish(alice, "Quillfeather Barolo Bussia"))


@pytest.mark.expensive
def test_an_accepted_name_is_watched_at_the_same_price_and_vintage(bussia):
    alice = browser("alice")
    alert = wish(alice, "Hollin Barolo Gullfeather", any_vintage="no")
    assert "Watch this wine" in get(alice, alert)
    assert browser("bob").post(f"{alert}/accept", {"wine": bussia.pk}).status_code == 404
    assert alice.post(f"{alert}/accept", {"wine": "wn_none"}).status_code == 404
    assert "Alert saved." in post(alice, f"{alert}/accept", wine=bussia.pk)
    offer(bottle("Hollin Barolo Bussia", 2020), 45)
    assert not emails()
    offer(bussia, 49)
    assert len(emails()) == 1


@pytest.mark.expensive
def test_an_alert_for_a_wine_that_no_shop_lists_counts_the_accepted_one_too(bussia):
    alice = browser("alice")
    alert = f"/alerts/{ask(50, of=bottle('Hollin Barolo'), currency='GBP').pk}"
    assert "These similar wines count too: Hollin Barolo Bussia" in post(alice, f"{alert}/accept", wine=bussia.pk)
    offer(bussia, 49)
    assert len(emails()) == 1
