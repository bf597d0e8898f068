"""A full refund in the provider's dashboard ends the purchase, and everybody hears of it once."""

from datetime import timedelta

import pytest
from django.core import mail
from django.db import DatabaseError
from django.test import Client
from django.utils import timezone

from jobs.worker.process.draining import drain
from pricing.callbacks import StockCount
from tests.helpers.pages.forms import PageForm, open_form
from tests.helpers.purchases.cast import alarms, cancel_and_accept, check_books, state_of, work
from tests.helpers.purchases.operators import operator
from tests.helpers.purchases.pages import buyers_page, shipping_page
from tests.helpers.purchases.payouts import order, paid
from tests.helpers.purchases.shipping import ship
from tests.helpers.purchases.webhooks import report, send
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.purchases import services, stock_counts
from winecellar.purchases.models import Money, Purchase, StockItem
from winecellar.purchases.state_machine import Event, PurchaseState

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
CANCELLED = ["Cancelled, please don’t ship", "Your refund"]
FAILED = "Your refund didn’t go through"
PURCHASES = "/admin/purchases/purchase/"


def subjects() -> list[str]:
    """Returns the emails since the two about the sale."""
    return sorted(email.subject.partition(":")[0] for email in mail.outbox[2:])


def assert_cancelled(provider: PaymentServer, purchase: Purchase) -> None:
    assert (state_of(purchase), subjects(), alarms()) == (PurchaseState.REFUNDED, CANCELLED, {})
    assert ship(purchase).shipped_at is None
    check_books(provider, bottles={purchase.item_id: 3})


def test_before_shipping_it_is_a_cancellation_however_the_webhooks_arrive(provider: PaymentServer) -> None:
    purchase = paid(provider)
    provider.bank.refund(purchase.intent_id)
    for event in provider.bank.events[::-1] * 2:
        send(event)
    work(waits=True)
    assert_cancelled(provider, purchase)
    assert "Our team cancelled this order. We refunded the full amount." in buyers_page(purchase)


def test_a_pending_refund_stops_the_shipment_at_once(provider: PaymentServer) -> None:
    purchase = paid(provider)
    refund = provider.bank.refund(purchase.intent_id, pending=True)
    send(provider.bank.events[-1])
    work()
    assert (state_of(purchase), subjects()) == (PurchaseState.REFUNDING, CANCELLED[:1])
    provider.bank.end_refund(refund["id"], "succeeded")
    report(provider)
    assert_cancelled(provider, purchase)
    assert len(provider.bank.refunds) == 1


def test_a_buyer_who_cancels_at_the_same_time_is_refunded_once(provider: PaymentServer) -> None:
    purchase = paid(provider)
    provider.bank.refund(purchase.intent_id)
    cancel_and_accept(purchase)
    report(provider)
    assert_cancelled(provider, purchase)


def test_a_refund_before_the_emails_about_the_sale_takes_their_place(provider: PaymentServer) -> None:
    purchase = order(provider)
    drain(["purchase-payment"])
    provider.bank.refund(*provider.bank.intents)
    send(provider.bank.events[-1])
    drain(["purchase-payment"])
    assert (state_of(purchase), ship(purchase).shipped_at) == (PurchaseState.REFUNDED, None)
    work(waits=True)
    assert sorted(email.subject.partition(":")[0] for email in mail.outbox) == [
        "Cancelled, please don’t ship",
        "Your refund",
    ]
    check_books(provider, bottles={purchase.item_id: 3})


def test_a_refund_during_the_banks_inquiry_ends_the_hold_as_a_cancellation(provider: PaymentServer) -> None:
    purchase = paid(provider)
    provider.bank.dispute(purchase.intent_id, "warning_needs_response")
    report(provider)
    del mail.outbox[2:]
    provider.bank.refund(purchase.intent_id)
    report(provider)
    provider.bank.dispute(purchase.intent_id, "warning_closed")
    report(provider)
    assert_cancelled(provider, purchase)


def test_after_shipping_the_bottles_stay_sold_and_a_failed_refund_raises_an_alarm(provider: PaymentServer) -> None:
    purchase = paid(provider)
    refund = provider.bank.refund(purchase.intent_id)
    ship(purchase)  # before we hear of the refund
    work()
    report(provider)
    told = ["Refunded to the buyer", "Shipped", "Your refund"]
    assert (state_of(purchase), subjects(), alarms()) == (PurchaseState.REFUNDED, told, {})
    assert not any("cancelled" in email.body or "please don’t" in email.body for email in mail.outbox)
    assert "shipped, and then refunded" in shipping_page(purchase)
    assert "Our team refunded the full amount." in buyers_page(purchase)
    item = StockItem.objects.get()
    counted_at = purchase.created_at - timedelta(seconds=1)
    count = StockCount(item.wine_id, 12, timezone.now(), item.price, item.currency, is_new=False, since=counted_at)
    assert stock_counts._sold_since({item: count}) == {item.pk: 2}
    provider.bank.end_refund(refund["id"], "failed")
    report(provider)
    assert list(alarms()) == ["purchase-needs-person"]
    services.intervene(purchase_id=purchase.pk, event=Event.RESUME, by="1", note="n", now=timezone.now())
    work(waits=True)
    assert (state_of(purchase), subjects()) == (PurchaseState.REFUNDED, [*told, "Your refund", FAILED])
    check_books(provider, bottles={item.pk: 3})


def test_the_buyers_last_email_is_true_when_a_refund_fails_late_and_is_made_again(provider: PaymentServer) -> None:
    purchase = paid(provider)
    refund = provider.bank.refund(purchase.intent_id)
    report(provider)
    provider.bank.end_refund(refund["id"], "failed")
    report(provider)
    assert mail.outbox[-1].subject.startswith(f"{FAILED}: $308.00 for 2 bottles")
    assert "didn’t reach your card. Our team is taking care of it." in mail.outbox[-1].body
    send({**provider.bank.events[-1], "id": "evt_again"})
    work()
    assert subjects().count(FAILED) == 1
    provider.bank.refund(purchase.intent_id)
    report(provider)
    assert mail.outbox[-1].subject.startswith("Your refund: $308.00")
    assert len({email.extra_headers["Message-ID"] for email in mail.outbox}) == len(mail.outbox)


def test_a_partial_refund_that_fails_late_is_reported_and_not_counted(provider: PaymentServer) -> None:
    purchase = paid(provider)
    refund = provider.bank.refund(purchase.intent_id, amount=990)
    report(provider)
    provider.bank.end_refund(refund["id"], "failed")
    report(provider)
    assert mail.outbox[-1].subject.startswith(f"{FAILED}: $9.90 for 2 bottles")
    assert "Our team is taking care of it." in mail.outbox[-1].body
    assert "Our refund of $9.90 didn’t reach your card." in buyers_page(purchase)
    assert list(alarms()) == ["purchase-needs-person"]
    cancel_and_accept(purchase)
    work(waits=True)
    assert alarms() == {} and "didn’t reach" not in buyers_page(purchase)
    last = [email for email in mail.outbox if email.to == [purchase.buyer.email]][-1]
    assert last.subject.startswith("Your refund: $308.00") and "We refunded the full amount." in last.body


def fail_partial_refund(provider: PaymentServer, purchase: Purchase, *, is_pending: bool = False) -> None:
    refund = provider.bank.refund(purchase.intent_id, amount=990, pending=is_pending)
    report(provider)
    assert alarms() == {}
    provider.bank.end_refund(refund["id"], "failed")
    report(provider)


def mark_as_paid(charlie: Client, purchase: Purchase) -> PageForm:
    form = open_form(charlie, f"{PURCHASES}{purchase.pk}/act/resolve/", "Mark refund as paid")
    form.send(charlie, note="By bank transfer")
    return form


@pytest.mark.parametrize("is_pending", [False, True], ids=["made", "only pending"])
def test_a_failed_partial_refund_waits_for_an_operator(provider: PaymentServer, is_pending: bool) -> None:
    purchase = paid(provider)
    fail_partial_refund(provider, purchase, is_pending=is_pending)
    assert list(alarms()) == ["purchase-needs-person"]
    assert purchase.reference in operator("resolve_purchase").get(f"{PURCHASES}?standing=person").text


def test_a_failed_refund_that_is_marked_as_paid_is_no_longer_owed(provider: PaymentServer) -> None:
    purchase = paid(provider)
    fail_partial_refund(provider, purchase)
    mark_as_paid(operator("resolve_purchase"), purchase)
    assert (state_of(purchase), alarms()) == (PurchaseState.COMPLETED, {})
    assert "didn’t reach" not in buyers_page(purchase)


def test_a_refund_that_fails_after_another_was_paid_is_owed_by_itself(provider: PaymentServer) -> None:
    purchase, charlie = paid(provider), operator("resolve_purchase")
    fail_partial_refund(provider, purchase)
    mark_as_paid(charlie, purchase)
    fail_partial_refund(provider, purchase, is_pending=True)
    assert (list(alarms()), subjects().count(FAILED)) == (["purchase-needs-person"], 2)
    assert buyers_page(purchase).count("didn’t reach your card") == 1
    mark_as_paid(charlie, purchase)
    assert (state_of(purchase), alarms()) == (PurchaseState.COMPLETED, {})


def test_an_old_tab_for_a_failed_refund_does_not_mark_a_cancelled_order_as_shipped(provider: PaymentServer) -> None:
    purchase, charlie = paid(provider), operator("resolve_purchase")
    fail_partial_refund(provider, purchase)
    form = mark_as_paid(charlie, purchase)
    services.cancel_order(buyer=purchase.buyer, purchase_id=purchase.pk, now=timezone.now())
    form.send(charlie, note="In a tab that was still open")
    assert Purchase.objects.get().awaits_cancellation


def test_the_database_lets_only_a_failed_refund_be_settled_and_only_once(provider: PaymentServer) -> None:
    purchase = paid(provider)
    fail_partial_refund(provider, purchase)
    failed = purchase.money.filter(kind=Money.Kind.RETURNED)
    with pytest.raises(DatabaseError, match="append-only"):
        purchase.money.filter(kind=Money.Kind.CHARGE).update(settled_at=timezone.now())
    with pytest.raises(DatabaseError, match="append-only"):
        failed.update(settled_at=timezone.now(), amount=1)
    failed.update(settled_at=timezone.now())
    with pytest.raises(DatabaseError, match="append-only"):
        failed.update(settled_at=None)
