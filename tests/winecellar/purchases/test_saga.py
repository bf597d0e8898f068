"""Purchases from reservation to end, with the Stripe adapter and a simulated provider that fails on request."""

import socket
from datetime import timedelta
from decimal import Decimal
from types import SimpleNamespace
from typing import Any

import pytest
from django.core import mail
from django.db import transaction
from django.utils import timezone

from jobs.models import DeadLetter, Delivery, LoggedMessage
from jobs.worker.process.draining import drain
from pricing.events import PRICE_CHANGED
from tests.helpers.purchases.cast import (
    at_once,
    buy,
    buyer,
    check_books,
    later,
    state_of,
    stock,
    upkeep_now,
    work,
    work_until_taken,
)
from tests.helpers.purchases.messages import as_message
from tests.helpers.time_limits import WAIT_TIMEOUT
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.demo.stubs.scripts import PaymentScript
from winecellar.purchases import scheduled_jobs, services, transitions
from winecellar.purchases.events import CHARGE_PURCHASE
from winecellar.purchases.models import Entry, Money, ProviderReport, Purchase, PurchaseMail, StockItem
from winecellar.purchases.payments import handler as payments_handler
from winecellar.purchases.payments.status import Charge
from winecellar.purchases.state_machine import Event, PurchaseState

pytestmark = pytest.mark.django_db(transaction=True)


def shorten_timeout_if_it_hangs(settings: Any, behaviour: str) -> None:
    if "hang" in behaviour:
        settings.PAYMENT_TIMEOUT = timedelta(seconds=0.5)


def kinds(provider: PaymentServer) -> list[str]:
    return [kind for kind, _ in provider.requests]


@pytest.mark.slow
def test_a_purchase_is_reserved_charged_and_emailed_in_this_order(provider: PaymentServer) -> None:
    item = stock(12)
    purchase = buy(buyer(provider), item, 2)
    item.refresh_from_db()
    assert (item.on_hand, item.reserved, state_of(purchase)) == (12, 2, PurchaseState.CHARGING)
    assert not provider.requests, "nobody is asked while somebody's request waits"
    work()
    assert state_of(purchase) is PurchaseState.COMPLETED
    assert kinds(provider) == ["open", "confirm"]
    assert {message.to[0]: message.subject for message in mail.outbox} == {
        "alice@winecellar.example": "Your order: 2 bottles of Ch. Montrose 2016 (75 cl), $308.00",
        "orders@merchant.example": "Sold: 2 bottles of Ch. Montrose 2016 (75 cl), $308.00",
    }
    (charge,) = Money.objects.all()
    assert (charge.kind, charge.amount, charge.currency) == ("charge", purchase.amount, "USD")
    assert charge.fee == Decimal("9.23"), "2.9 % and 30 cents, as the provider says"
    check_books(provider, bottles={item.pk: 12})
    command, *mails = LoggedMessage.objects.exclude(type=PRICE_CHANGED).order_by("id")
    assert [each.attributes.get("caused_by") for each in mails] == [command.event_id] * 2, "its journey goes on to them"


@pytest.mark.slow
def test_a_declined_card_releases_the_bottles_and_the_buyer_is_told_why(provider: PaymentServer) -> None:
    item = stock(1)
    purchase = buy(buyer(provider, declines="insufficient_funds"), item)
    work()
    purchase.refresh_from_db()
    assert (purchase.state, purchase.reason) == (PurchaseState.RELEASED, "Your card has insufficient funds.")
    (email,) = mail.outbox
    assert email.to == ["alice@winecellar.example"]
    assert "your card was not charged. Your card has insufficient funds." in email.body
    check_books(provider, bottles={item.pk: 1})


@pytest.mark.slow
@pytest.mark.parametrize(
    "lost", ["hang:1", "taken-hang:1", "reset", "taken-reset", "500", "taken-error", "503:1", "429:1"]
)
@pytest.mark.parametrize("request_kind", ["open", "confirm", "look"])
def test_a_payment_without_an_answer_is_looked_up_and_never_charged_twice(
    provider: PaymentServer, lost: str, request_kind: str, settings: Any
) -> None:
    shorten_timeout_if_it_hangs(settings, lost)
    item = stock(12)
    first = "confirm: taken-reset; " if request_kind == "look" else ""
    provider.script = PaymentScript(f"{first}{request_kind}: {lost}")
    purchase = buy(buyer(provider), item)
    work()
    assert state_of(purchase) in (PurchaseState.CHARGING, PurchaseState.ASKING)
    work(waits=True)
    assert state_of(purchase) is PurchaseState.COMPLETED
    assert Entry.objects.filter(purchase=purchase, kind=Entry.Kind.LOST).exists(), "the log says that no answer came"
    assert not DeadLetter.objects.exists()
    check_books(provider, bottles={item.pk: 12})


@pytest.mark.slow
def test_a_stored_500_is_retried_with_the_next_key(provider: PaymentServer) -> None:
    """Stripe repeats it for a day. The intent shows that nothing happened, so the next key is used."""
    item = stock(12)
    provider.script = PaymentScript("confirm: 500*1")
    purchase = buy(buyer(provider), item)
    work(waits=True)
    assert state_of(purchase) is PurchaseState.COMPLETED
    keys = [key for kind, key in provider.requests if kind == "confirm"]
    assert keys == [f"{purchase.reference}-confirm"] * 2 + [f"{purchase.reference}-confirm-2"]
    check_books(provider, bottles={item.pk: 12})


@pytest.mark.slow
@pytest.mark.parametrize("request_kind", ["open", "confirm"])
def test_purchases_recover_after_many_stored_500s(provider: PaymentServer, request_kind: str) -> None:
    """Each 500 uses up a key for a day. The next unused key is always found, in the same order."""
    item = stock(12)
    provider.script = PaymentScript(f"{request_kind}: 500*45")  # the first attempt gets one, the ninth gets nine
    purchase = buy(buyer(provider), item)
    work(waits=True)
    assert state_of(purchase) is PurchaseState.COMPLETED
    name = f"{purchase.reference}-{request_kind}"
    used = {key for kind, key in provider.requests if kind == request_kind}
    assert used == {name, *(f"{name}-{number}" for number in range(2, 11))}, "what is lost can meet itself"
    check_books(provider, bottles={item.pk: 12})


@pytest.mark.slow
def test_an_expired_reservation_gives_its_bottles_to_others(provider: PaymentServer) -> None:
    item = stock(1)
    provider.script = PaymentScript("confirm: reset")
    slow = buy(buyer(provider), item)
    work()
    later(slow, minutes=1)
    assert upkeep_now()[Event.RESERVATION_EXPIRED] == 1
    assert state_of(slow) is PurchaseState.LAPSED
    quick = buy(buyer(provider, "bob"), item)
    work(waits=True)
    assert (state_of(slow), state_of(quick)) == (PurchaseState.RELEASED, PurchaseState.COMPLETED)
    (of_slow,) = [i for i in provider.bank.intents.values() if i["metadata"]["purchase"] == slow.reference]
    assert of_slow["status"] == "canceled", "it can never be charged any more"
    check_books(provider, bottles={item.pk: 1})


def test_the_scheduled_job_ends_expired_reservations_in_batches_and_deletes_old_reports(
    provider: PaymentServer, settings: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(scheduled_jobs, "BATCH", 1)
    item = stock(12)
    for _ in range(3):
        later(buy(buyer(provider), item), minutes=1)
    for days in (-1, 1):
        at = timezone.now() - settings.PAYMENT_REPORT_RETENTION + timedelta(days=days)
        ProviderReport.objects.create(event_id=f"evt_{days}", kind="k", received_at=at)
    scheduled_jobs.run(SimpleNamespace(fenced=transaction.atomic))  # type: ignore[arg-type]
    assert set(Purchase.objects.values_list("state", flat=True)) == {PurchaseState.LAPSED.value}
    assert StockItem.objects.get().reserved == 0
    assert [report.event_id for report in ProviderReport.objects.all()] == ["evt_1"]


@pytest.mark.slow
def test_a_paused_worker_does_not_charge_a_canceled_purchase(provider: PaymentServer) -> None:
    """It was paused before its first request, and meanwhile the reservation expired."""
    item = stock(1)
    purchase = buy(buyer(provider), item)
    (paused,) = payments_handler.prepare([as_message(purchase, CHARGE_PURCHASE)])
    assert paused is not None
    later(purchase, minutes=1)
    upkeep_now()
    work(waits=True)
    assert state_of(purchase) is PurchaseState.RELEASED
    status = payments_handler.perform(paused)
    assert status is not None
    assert (status.charge, status.taken) == (Charge.CANCELLED, 0)
    check_books(provider, bottles={item.pk: 1})


@pytest.mark.slow
def test_a_pending_charge_that_is_declined_releases_the_bottles(provider: PaymentServer) -> None:
    item = stock(1)
    provider.script = PaymentScript("confirm: pending")
    purchase = buy(buyer(provider), item)
    work()
    assert state_of(purchase) is PurchaseState.ASKING
    (intent_id,) = provider.bank.intents
    provider.bank.fail(intent_id, "insufficient_funds")
    work(waits=True)
    purchase.refresh_from_db()
    assert (purchase.state, purchase.reason) == (PurchaseState.RELEASED, "Your card has insufficient funds.")
    check_books(provider, bottles={item.pk: 1})


@pytest.mark.slow
@pytest.mark.parametrize("still_there", [True, False])
def test_a_late_charge_is_sold_if_bottles_are_left_and_refunded_otherwise(
    provider: PaymentServer, still_there: bool
) -> None:
    item = stock(2)
    provider.script = PaymentScript("confirm: taken-reset")
    purchase = buy(buyer(provider), item, 2)
    work_until_taken(provider, purchase)
    later(purchase, minutes=1)
    upkeep_now()
    assert StockItem.objects.get().reserved == 0
    if not still_there:
        buy(buyer(provider, "bob"), item, 1)
    work(waits=True)
    assert state_of(purchase) is (PurchaseState.COMPLETED if still_there else PurchaseState.REFUNDED)
    if not still_there:
        (refunded,) = [message for message in mail.outbox if message.to == ["alice@winecellar.example"]]
        assert refunded.subject == "Your refund: $308.00 for 2 bottles of Ch. Montrose 2016 (75 cl)"
        assert "5 to 10 business days" in refunded.body
    check_books(provider, bottles={item.pk: 2})


@pytest.mark.cases(3)
@pytest.mark.slow
@pytest.mark.parametrize("lost", ["hang:1", "taken-hang:1", "reset", "taken-reset", "500", "taken-error", "pending"])
def test_a_refund_is_made_once_even_if_answers_are_lost(provider: PaymentServer, lost: str, settings: Any) -> None:
    shorten_timeout_if_it_hangs(settings, lost)
    item = stock(1)
    provider.script = PaymentScript(f"confirm: taken-reset; refund: {lost}")
    purchase = buy(buyer(provider), item)
    work_until_taken(provider, purchase)
    services.intervene(
        purchase_id=purchase.pk, event=Event.COMPENSATE, by="1", note="the buyer asked", now=timezone.now()
    )
    if lost == "pending":
        for _ in range(3):
            at_once()
            work()
        (refund,) = provider.bank.refunds.values()
        assert state_of(purchase) is PurchaseState.REFUNDING
        provider.bank.end_refund(refund["id"], "succeeded")
    work(waits=True)
    assert state_of(purchase) is PurchaseState.REFUNDED
    assert len(provider.bank.refunds) == 1
    check_books(provider, bottles={item.pk: 1})


@pytest.mark.slow
@pytest.mark.parametrize("then", ["ok", "reset", "taken-reset", "500", "taken-error"])
def test_a_refund_that_fails_at_the_bank_can_be_retried_by_an_operator(provider: PaymentServer, then: str) -> None:
    """Even if the second refund's answer is lost, the first one's result is not mistaken for it."""
    item = stock(1)
    provider.script = PaymentScript(f"confirm: taken-reset; refund: refund-fails, {then}")
    purchase = buy(buyer(provider), item)
    work_until_taken(provider, purchase)
    services.intervene(purchase_id=purchase.pk, event=Event.COMPENSATE, by="1", note="n", now=timezone.now())
    work(waits=True)
    assert state_of(purchase) is PurchaseState.REFUND_UNCLEAR
    services.intervene(purchase_id=purchase.pk, event=Event.RESUME, by="1", note="the bank said so", now=timezone.now())
    work(waits=True)
    assert state_of(purchase) is PurchaseState.REFUNDED
    assert [refund["status"] for refund in provider.bank.refunds.values()] == ["failed", "succeeded"]
    check_books(provider, bottles={item.pk: 1})


@pytest.mark.parametrize("was_sent", [False, True])
def test_a_refund_that_came_back_and_was_repeated_is_reported_again(provider: PaymentServer, was_sent: bool) -> None:
    """If the money comes back while the first email waits, that email is dropped as untrue."""
    purchase = buy(buyer(provider), stock(1))

    def happen(*events: Event, then_send: bool = True) -> list[str]:
        with transaction.atomic():
            transitions.apply([transitions.StepResult(purchase.pk, event) for event in events], now=timezone.now())
        if then_send:
            drain(["purchase-mail"])
        return [email.subject.partition(":")[0] for email in mail.outbox]

    happen(Event.REFUND_MADE, then_send=was_sent)
    assert happen(Event.REFUND_FAILED) == ["Your refund"] * was_sent
    assert happen(Event.RESUME, Event.REFUND_MADE) == ["Your refund"] * (1 + was_sent)


@pytest.mark.slow
def test_a_payment_that_is_unclear_for_a_day_waits_for_an_operator(provider: PaymentServer) -> None:
    item = stock(1)
    provider.script = PaymentScript("confirm: taken-reset; look: 503*60")
    purchase = buy(buyer(provider), item)
    work()
    later(purchase, minutes=1)
    upkeep_now()
    at_once()
    work()
    assert state_of(purchase) is PurchaseState.LAPSED
    assert not upkeep_now()[Event.ESCALATED], "not before its time"
    later(purchase, hours=25)
    assert upkeep_now()[Event.ESCALATED] == 1
    assert state_of(purchase) is PurchaseState.CHARGE_UNCLEAR
    at_once()
    work(waits=True)
    assert state_of(purchase) is PurchaseState.CHARGE_UNCLEAR, "a command that is left over decides nothing"
    provider.script = PaymentScript()
    services.intervene(purchase_id=purchase.pk, event=Event.COMPENSATE, by="1", note="n", now=timezone.now())
    work(waits=True)
    assert state_of(purchase) is PurchaseState.REFUNDED
    check_books(provider, bottles={item.pk: 1})


@pytest.mark.expensive
def test_the_circuit_breaker_spares_an_unavailable_provider_and_no_purchase_is_lost(
    provider: PaymentServer, settings: Any
) -> None:
    """A few of many purchases are tried. All are completed once the provider is back."""
    settings.BREAKER_FIRST_WAIT = settings.BREAKER_LONGEST_WAIT  # no probe during the test, even on a slow machine
    item = stock(40)
    provider.script = PaymentScript("open: 503*1000")
    purchases = [buy(buyer(provider, f"p{n}"), item) for n in range(40)]
    work()
    work()
    # The requests in progress when the breaker opened, and the failures before.
    assert len(provider.requests) <= settings.PAYMENT_AT_ONCE + settings.BREAKER_FAILURES - 1, (
        "it is not asked for each"
    )
    assert max(Delivery.objects.values_list("receive_count", flat=True)) <= 2
    provider.script = PaymentScript()
    work(waits=True)
    assert {state_of(purchase) for purchase in purchases} == {PurchaseState.COMPLETED}
    check_books(provider, bottles={item.pk: 40})


def test_no_lock_and_no_transaction_is_held_while_the_provider_is_asked(
    provider: PaymentServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    from django.db import connections

    from winecellar.demo.stubs.payments_bank import Bank

    item = stock(12)
    purchase = buy(buyer(provider), item)
    status: list[list[Any]] = []
    confirm = Bank.confirm

    def asks(bank: Bank, *given: Any, **more: Any) -> Any:
        other = connections["default"].copy()
        try:
            with other.cursor() as cursor:
                cursor.execute("SET lock_timeout = '200ms'")
                cursor.execute("SELECT id FROM purchases_purchase WHERE id = %s FOR UPDATE", [purchase.pk])
                cursor.execute("SELECT id FROM purchases_stockitem WHERE id = %s FOR UPDATE", [item.pk])
                cursor.execute(
                    "SELECT state FROM pg_stat_activity WHERE datname = current_database()"
                    " AND pid <> pg_backend_pid() AND state LIKE 'idle in transaction%%'"
                )
                status.append(cursor.fetchall())
        finally:
            other.close()
        return confirm(bank, *given, **more)

    monkeypatch.setattr(Bank, "confirm", asks)
    work()
    assert status == [[]]
    assert state_of(purchase) is PurchaseState.COMPLETED


def test_a_missing_recipient_does_not_undo_the_purchase(provider: PaymentServer, settings: Any) -> None:
    item = stock(1)
    purchase = buy(buyer(provider), item)
    merchant = item.merchant
    merchant.seller.delete()
    work()
    assert state_of(purchase) is PurchaseState.COMPLETED
    assert dict(PurchaseMail.objects.values_list("kind", "state")) == {"bought": "sent", "sold": "unwanted"}


def test_the_log_and_the_money_are_append_only(provider: PaymentServer) -> None:
    from django.db import DatabaseError, transaction

    buy(buyer(provider), stock(1))
    work()
    for change in (
        lambda: Entry.objects.update(detail="x"),
        lambda: Money.objects.all().delete(),
        lambda: Money.objects.update(amount=1),
    ):
        with pytest.raises(DatabaseError, match="append-only"), transaction.atomic():
            change()


def test_the_simulated_provider_ignores_incomplete_requests(provider: PaymentServer) -> None:
    """If an incomplete request used up its idempotency key, the complete one would always be refused."""
    item = stock(1)
    purchase = buy(buyer(provider), item)
    head = f"POST /v1/payment_intents HTTP/1.1\r\nHost: x\r\nIdempotency-Key: {purchase.reference}-open\r\n"
    with socket.create_connection(("127.0.0.1", provider.port), timeout=WAIT_TIMEOUT) as dying:
        dying.sendall(f"{head}Authorization: Bearer sk_x\r\nContent-Length: 400\r\n\r\namount=154".encode())
        dying.shutdown(socket.SHUT_WR)
        assert dying.recv(1) == b""
    work()
    assert state_of(purchase) is PurchaseState.COMPLETED
