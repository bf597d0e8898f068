"""What becomes of the offers of a followed shop that fails, or leaves a listing out."""

from datetime import timedelta

import pytest
from django.core import mail
from django.db.models import F
from django.utils import timezone

from alerts.models import Alert
from jobs.testing import run_job
from jobs.worker.process.draining import drain
from pricing.feeds.arrivals import record_arrival
from pricing.models import AnyOffer, CatalogueFile, PriceSource
from pricing.stockists import list_all_stockists
from tests.helpers.cast import person
from tests.helpers.sources.following import check, follow, quoted
from winecellar.demo.stubs.scripts import EmailScript

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
MONTH = timedelta(days=30)


def count_lapsed():
    return AnyOffer.objects.filter(withdrawn_at=F("lapsed_at")).count()


@pytest.mark.expensive
@pytest.mark.parametrize(("script", "minutes"), [("reset*9", 2), ("500*9", 60)])
def test_only_a_failed_connection_is_retried_within_minutes(open_shop, script, minutes):
    shop = open_shop(count=1)
    source = follow(shop)
    shop.script = EmailScript(script)
    source = check(source)
    assert 1 <= (source.due_at - source.checked_at) / timedelta(minutes=minutes) <= 1.2


def test_a_shop_that_keeps_failing_loses_its_offers_unless_it_sends_its_changes(open_shop):
    source = follow(open_shop(count=1))
    AnyOffer.objects.update(seen_at=F("seen_at") - MONTH, occurred_at=F("occurred_at") - MONTH)
    PriceSource.objects.update(succeeded_at=F("succeeded_at") - MONTH, failures=30)
    record_arrival(merchant=source.merchant, system="shopify", now=timezone.now())
    run_job("unconfirmed-offers")
    assert count_lapsed() == 0

    source.merchant.shoprhythm_set.all().delete()
    run_job("unconfirmed-offers")
    assert (count_lapsed(), quoted()) == (1, {})

    check(source)
    assert (count_lapsed(), list(quoted().values())) == (0, ["20.00 USD"])


def test_a_missing_listing_stops_counting_at_once_and_has_sold_out_the_second_time(open_shop):
    shop = open_shop(count=5)
    source = follow(shop)
    shop.bottles.pop()
    check(source)
    assert (len(quoted()), count_lapsed()) == (4, 1)
    check(source)
    assert (len(quoted()), count_lapsed()) == (4, 0)


def test_a_shorter_list_is_accepted_if_it_is_unchanged_on_the_next_day(open_shop):
    shop = open_shop(count=10)
    source = follow(shop)
    del shop.bottles[6:]
    assert (check(source).failures, len(quoted()), count_lapsed()) == (1, 6, 4)
    assert [stockist.trouble for stockist in list_all_stockists()] == [None]
    CatalogueFile.objects.update(as_of=F("as_of") - timedelta(days=1))
    assert (check(source).failures, len(quoted()), count_lapsed()) == (0, 6, 0)
    assert shop.unchanged, "it has answered with 304"


def test_a_list_that_stays_empty_ends_nothing(open_shop):
    shop = open_shop(count=3)
    source = follow(shop)
    shop.bottles.clear()
    check(source)
    CatalogueFile.objects.update(as_of=F("as_of") - timedelta(days=1))
    assert (check(source).failures, len(quoted())) == (2, 3)


def test_a_new_alert_sends_no_email_for_a_listing_that_was_missing_once(open_shop, client):
    shop = open_shop(count=5)
    source = follow(shop)
    shop.bottles.pop()
    check(source)
    client.force_login(person())
    missing, listed = AnyOffer.objects.exclude(withdrawn_at=None).get(), AnyOffer.objects.filter(withdrawn_at=None)[0]
    for offer, emails in ((missing, 0), (listed, 1)):
        client.post(f"/wines/{offer.wine_id}", {"kind": "threshold", "target": "900", "currency": "USD"})
        drain()
        assert (Alert.objects.filter(wine=offer.wine_id).count(), len(mail.outbox)) == (1, emails)
