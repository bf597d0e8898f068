"""An alert for several wines whose only memory is in its own row repeats nothing that its owner knows."""

from datetime import timedelta

import pytest
from django.db.models import F
from django.utils import timezone

from alerts.models import Alert, AlertMatch
from tests.helpers.alerts.market import ask
from tests.helpers.searches.shops import bottle, emails, offer

pytestmark = [pytest.mark.usefixtures("db"), pytest.mark.slow]

OWN, SIMILAR = "Hollin Swan", "Orvane Heron"


def is_emailed(name, price):
    offer(bottle(name), price, at="US")
    return bool(emails())


def store_with_one_memory(prices):
    """Makes an alert for $160 that has emailed $154. After these prices, it watches a second wine without matches."""
    offer(bottle(OWN), 154, at="US")
    ask(160, of=bottle(OWN), currency="USD")
    assert emails()
    for name, price in prices.items():
        assert not is_emailed(name, price)
    Alert.objects.update(similar_wine_ids=[bottle(SIMILAR).pk])


@pytest.mark.cases(3)
@pytest.mark.parametrize(
    ("before", "name", "price", "is_news"),
    [
        pytest.param({}, OWN, 153, False, id="a dollar below the email"),
        pytest.param({}, OWN, 140, True, id="a further drop"),
        pytest.param({OWN: 170}, OWN, 155, False, id="back at the price soon after the email"),
        pytest.param({}, SIMILAR, 159, True, id="the other wine arrives"),
        pytest.param({SIMILAR: 160}, SIMILAR, 159, False, id="the other wine was at the price already"),
        pytest.param({SIMILAR: 161}, SIMILAR, 159, True, id="the other wine comes down to the price"),
        pytest.param({SIMILAR: 160, OWN: 170}, SIMILAR, 159, True, id="the alert was waiting for a price"),
    ],
)
def test_the_first_price_afterwards(before, name, price, is_news, settings):
    settings.ALERT_COOLDOWN = timedelta(hours=6)
    store_with_one_memory(before)
    assert is_emailed(name, price) is is_news
    assert Alert.objects.filter(matched_email_at=F("last_notified_at")).exists(), "its matches know of the last email"


def test_news_that_waits_is_not_taken_for_known():
    store_with_one_memory({SIMILAR: 160})
    match = {"state": AlertMatch.State.ARMED, "recheck_at": timezone.now()}
    AlertMatch.objects.create(alert=Alert.objects.get(), wine=bottle(SIMILAR), **match)
    assert is_emailed(SIMILAR, 159)


def test_an_alert_for_any_drop_measures_from_the_price_before():
    store_with_one_memory({SIMILAR: 200})
    Alert.objects.update(kind=Alert.Kind.ANY, target=None)
    assert [is_emailed(SIMILAR, price) for price in (198, 190)] == [False, True]
