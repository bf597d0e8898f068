"""The payment provider's webhooks: signatures, repetitions and order."""

import hashlib
import hmac
import itertools
import json
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any

import pytest
from django.db import DatabaseError, connection
from django.test import Client
from django.utils import timezone

from jobs.models import LoggedMessage
from tests.helpers.purchases.cast import buy, buyer, check_books, later, state_of, stock, upkeep_now, work
from tests.helpers.purchases.provider import SECRET
from tests.helpers.purchases.webhooks import ADDRESS, send
from winecellar.demo.stubs.payments_api import PaymentServer, sign_event
from winecellar.demo.stubs.scripts import PaymentScript
from winecellar.purchases import incident_checks, services
from winecellar.purchases.models import Money, ProviderReport
from winecellar.purchases.state_machine import Event, PurchaseState

pytestmark = pytest.mark.django_db(transaction=True)


def checks() -> int:
    return LoggedMessage.objects.filter(type="check_payment").count()


@pytest.mark.slow
def test_a_repeated_report_is_processed_once(provider: PaymentServer) -> None:
    buy(buyer(provider), stock(1))
    work()
    (event,) = provider.bank.events
    assert event["type"] == "payment_intent.succeeded"

    def once(_: int) -> int:
        try:
            return int(send(event).status_code)
        finally:
            connection.close()

    with ThreadPoolExecutor(8) as threads:
        assert set(threads.map(once, range(32))) == {200}
    assert (ProviderReport.objects.count(), checks()) == (1, 1)


def test_a_report_ends_a_charge_that_was_pending(provider: PaymentServer) -> None:
    item = stock(1)
    provider.script = PaymentScript("confirm: pending")
    purchase = buy(buyer(provider), item)
    work()
    assert state_of(purchase) is PurchaseState.ASKING
    (intent,) = provider.bank.intents
    provider.bank.succeed(intent)
    assert send(provider.bank.events[-1]).status_code == 200
    work()
    assert state_of(purchase) is PurchaseState.COMPLETED
    check_books(provider, bottles={item.pk: 1})


@pytest.mark.expensive
def test_reports_have_the_same_result_in_every_order(provider: PaymentServer) -> None:
    """The payment is looked up each time, so it does not matter what a report says or when it arrives."""
    for order in itertools.permutations(range(3)):
        item = stock(1, number=f"9{''.join(map(str, order))}")
        provider.script = PaymentScript("confirm: taken-reset")
        purchase = buy(buyer(provider, f"p{''.join(map(str, order))}"), item)
        seen = len(provider.bank.events)
        work()
        services.intervene(purchase_id=purchase.pk, event=Event.COMPENSATE, by="1", note="n", now=timezone.now())
        work(waits=True)
        assert state_of(purchase) is PurchaseState.REFUNDED
        provider.bank.end_refund(list(provider.bank.refunds)[-1], "failed")
        reports = provider.bank.events[seen:]
        assert [report["type"] for report in reports] == [
            "payment_intent.succeeded",
            "refund.created",
            "refund.failed",
        ]
        for number in order:
            assert send(reports[number]).status_code == 200
            work(waits=True)
        assert state_of(purchase) is PurchaseState.REFUND_UNCLEAR, order
        charged = {row.kind: row.amount for row in purchase.money.all()}
        assert set(charged) == {"charge", "refund", "returned"}


@pytest.mark.slow
def test_a_report_finds_a_purchase_without_a_known_intent(provider: PaymentServer) -> None:
    provider.script = PaymentScript("confirm: taken-reset; look: 503*40")
    purchase = buy(buyer(provider), stock(1))
    work()
    later(purchase, hours=25)
    upkeep_now()
    later(purchase, hours=25)
    upkeep_now()
    assert state_of(purchase) is PurchaseState.CHARGE_UNCLEAR
    purchase.refresh_from_db()
    assert purchase.intent_id == ""
    provider.script = PaymentScript()
    assert send(provider.bank.events[0]).status_code == 200
    work(waits=True)
    assert state_of(purchase) is PurchaseState.REFUNDED


def test_reports_without_a_valid_signature_are_refused(provider: PaymentServer) -> None:
    buy(buyer(provider), stock(1))
    work()
    (event,) = provider.bank.events
    body, signature = sign_event(event, SECRET)
    post = lambda body, **headers: Client().post(ADDRESS, body, content_type="application/json", headers=headers)  # noqa: E731
    refused = [
        send(event, secret="whsec_another"),
        send(event, at=int(time.time()) - 301),
        post(body),
        post(body, **{"Stripe-Signature": ""}),
        post(body, **{"Stripe-Signature": "t=1,v1=é"}),
        post(body, **{"Stripe-Signature": f"t={'9' * 5000},v1=00"}),
        post(body + b" ", **{"Stripe-Signature": signature}),
        post(b"\xff", **{"Stripe-Signature": signature}),
    ]
    assert [answer.status_code for answer in refused] == [401] * len(refused)
    assert not ProviderReport.objects.exists()
    assert Client().get(ADDRESS).status_code == 405


NO_REPORTS = [
    b"",
    b"[]",
    b"{",
    b"null",
    b"{}",
    json.dumps({"id": "evt_\x00", "type": "payment_intent.succeeded", "data": {"object": {}}}).encode(),
    json.dumps({"id": "evt_1", "type": "x\n", "data": {"object": {}}}).encode(),
    json.dumps({"id": 1, "type": "x", "data": {"object": {}}}).encode(),
    json.dumps({"id": "evt_1", "type": "x", "data": {"object": [1]}}).encode(),
    b"[" * 100_000,
]


@pytest.mark.usefixtures("deep_recursion")
def test_a_signed_body_that_is_no_report_is_a_400(provider: PaymentServer) -> None:
    for body in NO_REPORTS:
        at = int(time.time())
        mac = hmac.new(SECRET.encode(), f"{at}.".encode() + body, hashlib.sha256).hexdigest()
        headers = {"Stripe-Signature": f"t={at},v1={mac}"}
        answer = Client().post(ADDRESS, body, content_type="application/json", headers=headers)
        assert answer.status_code == 400, body[:80]
    assert not ProviderReport.objects.exists()


def test_a_long_body_is_a_413_and_without_a_secret_the_address_is_a_404(provider: PaymentServer, settings: Any) -> None:
    assert Client().post(ADDRESS, b"x" * 200_001, content_type="application/json").status_code == 413
    settings.PAYMENTS_WEBHOOK_SECRET = ""
    assert send({"id": "evt_1"}).status_code == 404


def test_reports_about_other_objects_are_ignored(provider: PaymentServer) -> None:
    for thing in ({"object": "payment_intent", "id": "pi_other"}, {"object": "customer", "id": "cus_1"}, {}):
        assert send({"id": f"evt_{len(thing)}", "type": "x.y", "data": {"object": thing}}).status_code == 200
    assert checks() == 0


@pytest.mark.slow
def test_a_disputed_charge_alarms_operators_until_they_have_responded(provider: PaymentServer) -> None:
    purchase = buy(buyer(provider), stock(1))
    work()
    purchase.refresh_from_db()
    respond_by = datetime(2030, 5, 17, 12, tzinfo=UTC)
    provider.bank.dispute(purchase.intent_id, "needs_response", int(respond_by.timestamp()))
    opened = {**provider.bank.events[-1], "created": 1_000}
    provider.bank.dispute(purchase.intent_id, "under_review", None, "updated")
    answered = {**provider.bank.events[-1], "created": 2_000}
    assert send(opened).status_code == 200
    (alarm,) = incident_checks.find_conditions(timezone.now())
    assert (alarm.alarm, alarm.subject) == ("purchase-disputed", purchase.reference)
    assert alarm.summary.endswith("Respond by 2030-05-17 12:00 UTC.")
    assert send(answered).status_code == 200
    assert send({**opened, "id": "evt_late"}).status_code == 200, "an older report changes nothing"
    assert list(incident_checks.find_conditions(timezone.now())) == []


@pytest.mark.slow
def test_a_fee_reported_later_is_added_and_nothing_else_changes(provider: PaymentServer) -> None:
    purchase = buy(buyer(provider), stock(1))
    work()
    purchase.refresh_from_db()
    with connection.cursor() as cursor:  # as if Stripe had not known the fee yet
        cursor.execute("ALTER TABLE purchases_money DISABLE TRIGGER purchases_money_fee")
        cursor.execute("UPDATE purchases_money SET fee = NULL")
        cursor.execute("ALTER TABLE purchases_money ENABLE ALWAYS TRIGGER purchases_money_fee")
    before = Money.objects.values().get()
    provider.bank.report_fee(purchase.intent_id, 481)
    send(provider.bank.events[-1])
    work()
    assert Money.objects.values().get() == {**before, "fee": Decimal("4.81")}
    with pytest.raises(DatabaseError, match="append-only"):
        Money.objects.update(fee=Decimal(1))
