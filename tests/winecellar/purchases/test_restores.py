"""After a restore, orders wait for the provider, and payments without an order are found."""

from datetime import timedelta
from decimal import Decimal
from typing import Any

import pytest
from django.core.management import CommandError
from django.utils import timezone

from jobs.admin.base import change_url
from tests.helpers.cast import person
from tests.helpers.purchases.cast import alarms, buy, buyer, check_books, state_of, stock, work
from tests.helpers.purchases.operators import operator, resolve
from tests.helpers.purchases.pages import buyers_page, shipping_page
from tests.helpers.purchases.payouts import cancel, order, paid, reconcile
from tests.helpers.purchases.restores import charge, compensate, lost_in_a_restore
from tests.helpers.purchases.shipping import ship
from tests.helpers.purchases.webhooks import send
from winecellar.cellars.models import Cellar, Membership
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.demo.stubs.scripts import PaymentScript
from winecellar.deployment.backups import differences
from winecellar.purchases import services
from winecellar.purchases.models import Card, LostPayment, PaymentSearch, Purchase, new_reference
from winecellar.purchases.state_machine import PurchaseRefusedError, PurchaseState

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


def test_nobody_ships_or_cancels_until_the_provider_has_answered(provider: PaymentServer) -> None:
    purchase = paid(provider)
    provider.script = PaymentScript("look: 503*40")
    with lost_in_a_restore():
        buy(purchase.buyer, purchase.item)
    work()
    assert ship(purchase).shipped_at is None
    for attempt in (cancel, compensate):
        with pytest.raises(PurchaseRefusedError, match="not confirmed"):
            attempt(purchase)
    assert "Confirm shipping" not in shipping_page(purchase) and "Cancel order" not in buyers_page(purchase)
    assert list(alarms(timedelta(minutes=16))) == ["order-unchecked"]
    provider.script = PaymentScript()
    work(waits=True)
    assert alarms(timedelta(minutes=16)) == {}
    cancel(purchase)
    assert state_of(purchase) is PurchaseState.REFUNDED


def test_an_order_that_was_shipped_stays_shipped(provider: PaymentServer) -> None:
    purchase = paid(provider)
    with lost_in_a_restore() as report:
        ship(purchase)
    assert f"  {purchase.reference} was “paid, shipped” and is now “paid”: USD 308.00, {purchase.description}" in report
    work()
    with pytest.raises(PurchaseRefusedError):
        cancel(purchase)
    assert (Purchase.objects.get().tracking, alarms()) == ("1Z", {})


def test_an_order_that_was_cancelled_but_not_refunded_waits_for_an_operator(provider: PaymentServer) -> None:
    purchase = paid(provider)
    with lost_in_a_restore():
        compensate(purchase)
    work()
    assert (ship(purchase).shipped_at, list(alarms())) == (None, ["order-in-doubt"])
    compensate(purchase)
    work(waits=True)
    assert (state_of(purchase), alarms()) == (PurchaseState.REFUNDED, {})


@pytest.mark.parametrize("is_database_gone", [True, False], ids=["gone", "no newer than the backup"])
def test_without_the_later_database_the_buyer_cannot_cancel_until_the_merchant_was_asked(
    provider: PaymentServer, is_database_gone: bool
) -> None:
    purchase = paid(provider)
    with lost_in_a_restore(is_database_gone=is_database_gone):
        pass
    with lost_in_a_restore():  # a second restore knows no more
        buy(purchase.buyer, purchase.item)
    work()
    with pytest.raises(PurchaseRefusedError):
        cancel(purchase)
    assert list(alarms()) == ["order-in-doubt"] and "don’t send them twice" in shipping_page(purchase)
    resolve(purchase)
    assert alarms() == {}
    cancel(purchase)
    assert state_of(purchase) is PurchaseState.REFUNDED


def request_cancellation(purchase: Purchase) -> None:
    assert not services.cancel_order(buyer=purchase.buyer, purchase_id=purchase.pk, now=timezone.now())


def test_a_cancellation_since_the_backup_stands_and_an_operator_asks_the_merchant(provider: PaymentServer) -> None:
    purchase = paid(provider)
    with lost_in_a_restore():
        request_cancellation(purchase)
    work()
    assert "The buyer wants to cancel this order." in shipping_page(purchase)
    assert list(alarms()) == ["order-in-doubt"]
    assert "The buyer wants to cancel it" in operator().get(change_url(Purchase, purchase.pk)).text


def test_a_cancellation_in_the_backup_goes_on_waiting_for_the_merchant(provider: PaymentServer) -> None:
    purchase = paid(provider)
    request_cancellation(purchase)
    with lost_in_a_restore(is_database_gone=True):
        pass
    work()
    assert "The buyer wants to cancel this order." in shipping_page(purchase)
    assert (alarms(), list(alarms(timedelta(days=3)))) == ({}, ["order-in-doubt"])


def test_a_cancellation_that_was_accepted_since_the_backup_cannot_be_shipped(provider: PaymentServer) -> None:
    purchase = paid(provider)
    request_cancellation(purchase)
    with lost_in_a_restore():
        services.accept_cancellation(reference=purchase.reference, now=timezone.now())
    work()
    assert (ship(purchase).shipped_at, list(alarms())) == (None, ["order-in-doubt"])


@pytest.mark.parametrize("is_shipped", [False, True])
def test_a_refund_since_the_backup_is_booked_and_not_repeated(provider: PaymentServer, is_shipped: bool) -> None:
    purchase = paid(provider)
    if is_shipped:
        ship(purchase)
    with lost_in_a_restore(is_database_gone=True):
        provider.bank.refund(purchase.intent_id)
    work(waits=True)
    assert (state_of(purchase), len(provider.bank.refunds), alarms()) == (PurchaseState.REFUNDED, 1, {})
    check_books(provider, bottles={purchase.item_id: 3})


@pytest.mark.parametrize("was_charged", [True, False])
def test_an_order_that_the_backup_has_as_unpaid_is_not_charged_now(provider: PaymentServer, was_charged: bool) -> None:
    purchase = buy(buyer(provider), stock(3), 2)
    with lost_in_a_restore(is_database_gone=True):
        if was_charged:
            charge(provider, purchase.reference, card=Card.objects.get())
    work(waits=True)
    assert state_of(purchase) is (PurchaseState.COMPLETED if was_charged else PurchaseState.RELEASED)
    check_books(provider, bottles={purchase.item_id: 3})


def test_the_report_names_lost_orders_and_memberships_and_the_alarm_needs_no_provider(provider: PaymentServer) -> None:
    cellar, now = Cellar.objects.create(owner=person("alice")), timezone.now()
    removed = Membership.objects.create(user=person("bob"), cellar=cellar, joined_at=now)
    with lost_in_a_restore() as report:
        removed.delete()
        Membership.objects.create(user=person("carol"), cellar=cellar, joined_at=now)
        lost = order(provider)
        Purchase.objects.update(state=PurchaseState.COMPLETED, intent_id="pi_1")
    assert report == [
        "These purchases differ:",
        f"  {lost.reference} was “paid” and is now missing: USD 308.00, {lost.description}",
        "These memberships differ:",
        "  Has access again: bob@winecellar.example in the cellar of alice@winecellar.example",
        "  Has lost access: carol@winecellar.example in the cellar of alice@winecellar.example",
    ]
    assert lost.reference in alarms()["payment-without-order"].details
    form = {"resolution": "The merchant has shipped it."}
    operator("change_lostpayment").post(change_url(LostPayment, lost.reference), form)
    assert (alarms(), provider.requests) == ({}, [])


def test_the_search_finds_our_payments_since_the_backup_and_none_of_another_site(
    provider: PaymentServer, settings: Any
) -> None:
    paid(provider)
    marked, unmarked = new_reference(), "pur_" + "0" * 20
    charge(provider, marked, days_ago=10)
    charge(provider, unmarked, card=Card.objects.get())
    site_url, settings.SITE_URL = settings.SITE_URL, "https://other.example"
    for _ in range(101):  # more than a page
        charge(provider, new_reference())
    settings.SITE_URL = site_url
    send(provider.bank.events[-1])
    differences.settle(None, saved_at=timezone.now() - timedelta(days=10), now=timezone.now())
    searched_until, provider.script = PaymentSearch.objects.get().searched_until, PaymentScript("look: 503")
    with pytest.raises(CommandError):
        reconcile()
    assert PaymentSearch.objects.get().searched_until == searched_until
    reconcile()
    assert dict(LostPayment.objects.values_list("reference", "amount")) == dict.fromkeys(
        (marked, unmarked), Decimal(308)
    )
    assert "2 orders" in alarms()["payment-without-order"].summary


def test_a_webhook_raises_the_alarm_at_once_and_only_a_full_refund_ends_it(provider: PaymentServer) -> None:
    intent_id = charge(provider, new_reference())
    send(provider.bank.events[-1])
    assert list(alarms()) == ["payment-without-order"]
    for cents, expected in ((800, ["payment-without-order"]), (30000, [])):
        refund = provider.bank.refund(intent_id, amount=cents)
        reconcile()
        assert list(alarms()) == expected
    provider.bank.end_refund(refund["id"], "failed")
    reconcile()
    assert list(alarms()) == ["payment-without-order"]
