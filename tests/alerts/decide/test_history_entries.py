"""The history of an alert has the decisions that its owner would ask about, and no others."""

from datetime import timedelta

import pytest
from django.utils import timezone

from alerts.matching.rechecks import recheck_held_back_wines
from alerts.models import Alert, Decision
from tests.helpers.alerts.market import ask
from tests.helpers.searches.shops import bottle, emails, offer, watch

pytestmark = [pytest.mark.django_db, pytest.mark.slow]


def sell(name, *prices, **more):
    for price in prices:
        offer(bottle(name), price, at="US", **more)
        emails()
    return bottle(name)


def entries(alert):
    """Returns the price of each entry, the oldest first."""
    emails()
    return list(alert.decisions.order_by("pk").values_list("price", flat=True))


@pytest.mark.parametrize(
    ("kind", "price", "expected"),
    [
        pytest.param(Alert.Kind.ANY, 149, [150, 149], id="a cut that is too small"),
        pytest.param(Alert.Kind.ANY, 155, [150], id="a rise"),
        pytest.param(Alert.Kind.BACK, 149, [150], id="a cut means nothing to back in stock"),
    ],
)
def test_a_price_without_an_email_gets_an_entry_only_if_its_owner_may_miss_one(kind, price, expected):
    alert = ask(of=sell("Hollin Swan", 150), currency="USD", kind=kind)
    emails()
    sell("Hollin Swan", price)
    assert entries(alert) == expected


def test_a_search_has_entries_only_for_its_check_and_the_wines_that_it_has_reported():
    sell("Hollin Swan", 150), sell("Hollin Heron", 100)
    alert = watch("hollin", currency="USD")
    emails()
    sell("Hollin Swan", 149), sell("Hollin Heron", 90, 89)
    assert entries(alert) == [None, 90, 89]


def test_the_check_of_a_search_has_one_entry_for_all_its_wines():
    sell("Hollin Swan", 150), sell("Hollin Heron", 100)
    assert entries(watch("hollin", 160, currency="USD")) == [None]


def test_the_check_of_several_wines_has_one_entry_for_the_cheapest():
    own, similar = sell("Hollin Swan", 150), sell("Orvane Heron", 100)
    assert entries(ask(160, of=own, currency="USD", similar_wine_ids=[similar.pk])) == [100]


def test_news_of_a_search_that_has_waited_gets_an_entry_when_it_is_sent(settings):
    settings.ALERT_COOLDOWN = timedelta(hours=6)
    alert = watch("hollin", 160, currency="USD")
    sell("Hollin Swan", 150, 170, 155)
    recheck_held_back_wines(now=timezone.now() + timedelta(days=1))
    last = alert.decisions.latest("pk")
    assert (last.outcome, last.price) == (Decision.Outcome.EMAILED, 155)


def test_an_entry_has_the_terms_of_its_offer():
    alert = ask(160, of=sell("Hollin Swan", 150, terms="gift_box"), currency="USD")
    emails()
    assert alert.decisions.get().offer["terms"] == "gift_box"
