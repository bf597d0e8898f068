"""A shop that stops sending webhooks is noticed by its own usual rhythm."""

from datetime import timedelta

import pytest

from pricing.feeds import arrivals, credentials
from pricing.freshness.missing_prices import find_missing_prices
from pricing.models import ShopRhythm
from tests.helpers.cast import NOW
from tests.helpers.feeds.shops import SECRET, send, woo_product

pytestmark = pytest.mark.django_db(transaction=True)
HOUR, DAY = timedelta(hours=1), timedelta(days=1)


@pytest.fixture
def shop(merchant):
    credentials.create_secret(merchant=merchant, note="", now=NOW, text=SECRET, kind="woocommerce")
    return merchant


def heard(merchant, *times):
    for time in times:
        arrivals.record_arrival(merchant=merchant, system="shopify", now=time)


def alarms(now):
    return [condition.summary for condition in find_missing_prices(now)]


@pytest.mark.slow
def test_a_shop_is_silent_after_twice_its_longest_pause(shop):
    heard(shop, *(NOW + n * DAY for n in (0, 1, 2, 3, 6, 7, 8)))
    assert alarms(NOW + 14 * DAY) == []
    [summary] = alarms(NOW + 14 * DAY + HOUR)
    assert "has sent nothing for 6 d 1 h. Its longest pause before was 3 d." in summary
    heard(shop, NOW + 15 * DAY)
    assert alarms(NOW + 15 * DAY + HOUR) == []


@pytest.mark.slow
def test_a_busy_shop_may_be_silent_for_a_day(shop):
    heard(shop, *(NOW + n * HOUR for n in range(24 * 8)))
    last = NOW + (24 * 8 - 1) * HOUR
    assert (alarms(last + DAY), len(alarms(last + DAY + HOUR))) == ([], 1)


@pytest.mark.slow
def test_a_shop_that_is_new_or_long_gone_is_no_alarm(shop):
    heard(shop, NOW, NOW + 6 * DAY)
    assert alarms(NOW + 90 * DAY) == []
    heard(shop, NOW + 7 * DAY)
    assert (len(alarms(NOW + 90 * DAY)), alarms(NOW + 97 * DAY)) == (1, [])


def test_a_long_pause_is_forgotten_after_two_periods(shop):
    heard(shop, NOW, NOW + 20 * DAY)
    for day in range(21, 90):
        heard(shop, NOW + day * DAY)
    assert len(alarms(NOW + 92 * DAY)) == 1


def test_each_webhook_counts(shop):
    assert send("woocommerce", woo_product(), {}).status_code == 202
    assert ShopRhythm.objects.get().merchant == shop
