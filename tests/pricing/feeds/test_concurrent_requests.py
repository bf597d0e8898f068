"""Requests that wait for a wine see what was committed meanwhile, and are announced in the order of commits."""

import threading
from datetime import timedelta
from decimal import Decimal

import pytest
from django.db import connection, transaction
from django.utils import timezone

from jobs.lib.database import run
from pricing.feeds import credentials
from pricing.models import AnyOffer, FeedAnswer, RawBody, Wine
from pricing.offers.services import record_observations
from tests.helpers import cast
from tests.helpers.cast import NOW
from tests.helpers.feeds.client import Feed, accepted, nothing_written, observation, refusal
from tests.helpers.pricing.observed import published, seen
from tests.helpers.pricing.writers import Writer, until, waiting_for_a_lock

pytestmark = pytest.mark.django_db(transaction=True)


def at(hours):
    return (NOW + timedelta(hours=hours)).isoformat()


def record(merchant, *observations):
    record_observations(merchant=merchant, observations=observations, attributes={}, now=timezone.now())


class Request(threading.Thread):
    """Posts in a thread of its own."""

    def __init__(self, key, body, id_):
        super().__init__(daemon=True)
        self.post = lambda: Feed(key).post(body, Idempotency_Key=id_)
        self.start()

    def run(self):
        try:
            self.response = self.post()
        finally:
            connection.close()

    def finish(self):
        self.join(30)
        return accepted(self.response)


def test_a_wine_that_was_retired_while_it_waited_is_refused_and_nothing_is_written(key, wine):
    with transaction.atomic():
        Wine.objects.update(retired_at=timezone.now())
        request = Request(key, observation(), "d-1")
        until(lambda: run("SELECT pg_stat_clear_snapshot()", []) and waiting_for_a_lock() == 1, "the request to wait")
    request.join(30)
    assert refusal(request.response) == (422, "unknown_wine", "wine_id")
    assert nothing_written()


def test_what_was_committed_while_it_waited_for_the_wine_counts(key, merchant, wine):
    record(merchant, seen("120.00", NOW - timedelta(hours=1)))
    first = Writer(merchant, seen("150.00"))
    assert first.recorded.wait(30)
    request = Request(key, observation("154.00", occurred_at=at(1)), "d-1")
    until(lambda: waiting_for_a_lock() == 1, "the request to wait for the wine")
    first.finish()
    request.finish()
    assert [m["body"]["old_price_usd"] for m in published()][1:] == [Decimal("120.00"), Decimal("150.00")]
    assert AnyOffer.objects.get().price_usd == Decimal("154.00")


def test_it_waits_for_another_merchants_price_of_the_wine_and_is_announced_after_it(key, wine):
    first = Writer(cast.merchant("083", "Merchant Y"), seen("150.00"))
    assert first.recorded.wait(30)
    request = Request(key, observation(), "d-1")
    until(lambda: waiting_for_a_lock() == 1, "the request to wait for the wine")
    first.finish()
    request.finish()
    assert [message["body"]["merchant_id"] for message in published()] == ["mch_083", "mch_082"]


def test_a_wine_that_was_renamed_while_it_waited_is_announced_by_its_new_name(key, wine):
    with transaction.atomic():
        Wine.objects.update(name="Château Montrose")
        request = Request(key, observation(), "d-1")
        until(lambda: run("SELECT pg_stat_clear_snapshot()", []) and waiting_for_a_lock() == 1, "the request to wait")
    request.finish()
    assert [message["body"]["wine_name"] for message in published()] == ["Château Montrose 2016"]


@pytest.mark.slow
def test_prices_of_one_wine_sent_at_once_are_announced_in_the_order_of_their_commits(key, wine):
    """Each names as the price before it the one that was committed before it: none was judged by an older one."""
    others = [cast.merchant(f"09{n}", f"Merchant {n}") for n in range(3)]
    theirs = [credentials.create_key(merchant=other, note="", now=timezone.now())[1] for other in others]
    for turn in range(4):
        requests = [
            Request(sender, observation(f"{100 + 10 * turn + n}.00", occurred_at=at(turn)), f"{turn}-{n}")
            for n, sender in enumerate([key, key, *theirs])
        ]
        for request in requests:
            request.finish()
    prices = {}
    for message in published():
        body = message["body"]
        if message["type"] == "wine.price_changed":
            assert body["old_price_usd"] == prices.get(body["merchant_id"]), body
            prices[body["merchant_id"]] = body["new_price_usd"]
    assert prices == {offer.merchant_id: offer.price_usd for offer in AnyOffer.objects.all()}
    assert FeedAnswer.objects.count() == RawBody.objects.count() == 4 * 5
