"""Tests the guarantees before and after the queue: publishing, the feed's response, the order of prices, and emails."""

from __future__ import annotations

import json
from datetime import timedelta

from django.db import OperationalError, connection, transaction
from django.test import Client
from django.utils import timezone

from alerts.deliver.email import compose
from alerts.models import Notification
from jobs.messages import NewMessage
from jobs.outbox import publish
from pricing.feeds.credentials import create_key
from pricing.models import AnyOffer, FeedAnswer, HeldPrice
from pricing.offers import services
from tests.helpers import cast
from tests.helpers.jobs.queue import rows
from tests.helpers.jobs.sessions import Open, elsewhere
from tests.helpers.pricing.observed import seen
from tests.jobs.model.stage import check_promise, database_time, dies_at


def a_delay_counts_from_when_it_was_published() -> None:
    with transaction.atomic():
        rows("SELECT pg_sleep(0.05)")
        began = database_time()
        publish([NewMessage("do_loosely", "a", {})], delay=timedelta(seconds=5))
    ((waits,),) = rows("SELECT extract(epoch FROM visible_at - %s) FROM jobs_delivery", began)
    check_promise(waits >= 5, "I7: a delayed message comes too soon")


def a_change_and_its_message_exist_together() -> None:
    """Kills the publishing process before and after each of its statements and its COMMIT."""

    def change_and_publish() -> None:
        with transaction.atomic():
            with connection.cursor() as cursor:
                cursor.execute("INSERT INTO test_effect (event_id) VALUES ('the change')")
            publish([NewMessage("do_loosely", "a", {})])

    for when in ("before", "after"):
        number, died = 0, True
        while died:
            number += 1
            _forget()
            died = dies_at(number, when, change_and_publish)
            (counts,) = rows("SELECT (SELECT count(*) FROM test_effect), (SELECT count(*) FROM jobs_delivery)")
            check_promise(
                counts in {(0, 0), (1, 1)}, f"I2: one without the other, after a death {when} statement {number}"
            )
        check_promise(number >= 3, "the scenario itself: it has statements to die at")


def only_committed_prices_are_accepted() -> None:
    """Lets the COMMIT fail: a deferred trigger reports a full disk."""
    _forget()
    cast.wine("1")
    cast.wine("2")
    key = create_key(merchant=cast.merchant(), note="", now=timezone.now())[1]
    one, other = (
        {"wine_id": wine, "price": "154.00", "currency": "USD", "occurred_at": "2026-03-14T09:12:04Z"}
        for wine in ("wn_1", "wn_2")
    )
    bodies = {"one": one, "two": {"observations": [one, other]}}
    with connection.cursor() as cursor:
        cursor.execute(
            "CREATE OR REPLACE FUNCTION test_disk_full() RETURNS trigger LANGUAGE plpgsql AS"
            " $$ BEGIN RAISE EXCEPTION 'no space left' USING ERRCODE = '53100'; END $$"
        )
        cursor.execute(
            "CREATE CONSTRAINT TRIGGER test_disk_full AFTER INSERT ON pricing_offer DEFERRABLE INITIALLY DEFERRED"
            " FOR EACH ROW EXECUTE FUNCTION test_disk_full()"
        )
    try:
        answers = [
            Client().post(
                "/feeds/v1/price-changes",
                data=json.dumps(body),
                content_type="application/json",
                headers={"Authorization": f"Bearer {key}", "Idempotency-Key": name},
            )
            for name, body in bodies.items()
        ]
    finally:
        with connection.cursor() as cursor:
            cursor.execute("DROP TRIGGER test_disk_full ON pricing_offer")
            cursor.execute("DROP FUNCTION test_disk_full")
    check_promise(not AnyOffer.objects.exists(), "the scenario itself: nothing was committed")
    check_promise(all(answer.status_code != 202 for answer in answers), "I1: acknowledged, and not there")


def prices_of_one_wine_draw_their_ids_one_after_another() -> None:
    _forget()
    cast.wine("1")
    at = seen("189.00").occurred_at

    def record(number: str, name: str) -> None:
        services.record_observations(
            merchant=cast.merchant(number, name),
            observations=[seen("189.00", at, "wn_1")],
            attributes={},
            now=at + timedelta(days=1),
        )

    cast.merchant("082", "Merchant X"), cast.merchant("083", "Merchant Y")
    with elsewhere() as other:
        first = Open(other, lambda: record("082", "Merchant X"))
        try:
            with transaction.atomic(), connection.cursor() as cursor:
                cursor.execute("SET LOCAL lock_timeout = '250ms'")
                record("083", "Merchant Y")
            waited = False
        except OperationalError:
            waited = True
        finally:
            first.end()
    check_promise(waited, "I5: a wine's second price has its id while the first may still commit")


def of_two_prices_with_one_time_the_first_stays() -> None:
    _forget()
    cast.wine("1")
    at = seen("189.00").occurred_at
    for amount in ("189.00", "150.00", "189.00", "150.00"):
        services.record_observations(
            merchant=cast.merchant(), observations=[seen(amount, at, "wn_1")], attributes={}, now=at + timedelta(days=1)
        )
    applied = rows("SELECT body->>'new_price_usd' FROM jobs_message WHERE type = 'wine.price_changed' ORDER BY id")
    check_promise(applied == [("189.00",)], "I5: the price flips with every repetition")


def each_try_of_a_mail_has_the_same_message_id() -> None:
    notification = Notification(alert_id=7, event_id="evt_1")
    check_promise(
        compose.message_id(notification) == compose.message_id(notification),
        "I3: a repeated mail is a second mail",
    )


def _forget() -> None:
    for model in (HeldPrice, AnyOffer, FeedAnswer):
        model.objects.all().delete()
    with connection.cursor() as cursor:
        for table in ("jobs_message", "jobs_delivery", "test_effect"):
            cursor.execute(f"DELETE FROM {table}")
