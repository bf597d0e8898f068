"""Live mode knows none of test mode's customers, cards, payments and connected accounts."""

from datetime import timedelta
from io import StringIO

import pytest
import requests
from django.core import mail
from django.core.management import call_command
from django.test import Client

from jobs.models import DeadLetter
from tests.helpers.purchases.bank import SteeredBank
from tests.helpers.purchases.cast import alarms, buy, buyer, connect, state_of, stock, work
from tests.helpers.purchases.operators import resolve
from tests.helpers.purchases.payouts import cancel, paid, reconcile
from tests.helpers.purchases.shipping import ship
from tests.helpers.purchases.webhooks import report
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.demo.stubs.scripts import PaymentScript
from winecellar.purchases.models import Card, Seller, StockItem
from winecellar.purchases.state_machine import PurchaseState

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
LATER = timedelta(days=8)


def check_orders() -> None:
    call_command("check_orders", stdout=StringIO())
    work()


def test_a_buyer_with_a_card_of_test_mode_adds_another_and_buys(provider: PaymentServer, client: Client) -> None:
    user, item = buyer(provider), stock(1)
    connect()
    provider.bank, provider.script = SteeredBank(), PaymentScript("open: reset")
    declined = buy(user, item)
    work(waits=True)
    assert (state_of(declined), alarms(LATER)) == (PurchaseState.RELEASED, {})
    client.force_login(user)
    assert "Add card" in client.get(f"/buy/{item.pk}").text
    card_page = client.post("/purchases/card", {"redirect": ""})["Location"]
    client.get(requests.post(card_page, {"card": "4242"}, allow_redirects=False, timeout=30).headers["Location"])
    purchase = buy(user, item)
    work(waits=True)
    assert (state_of(purchase), len(provider.bank.customers)) == (PurchaseState.COMPLETED, 1)


def test_a_detached_card_is_declined_and_does_not_pause_the_seller(provider: PaymentServer) -> None:
    user, item = buyer(provider), stock(1)
    connect()
    provider.bank.detach(Card.objects.get().method_id)
    purchase = buy(user, item)
    work()
    assert state_of(purchase) is PurchaseState.RELEASED
    assert (Card.objects.get().method_id, Seller.objects.get().paused_because) == ("", "")


def test_an_open_test_order_is_held_until_an_operator_ends_it(provider: PaymentServer) -> None:
    purchase = paid(provider)
    provider.bank.dispute(purchase.intent_id, "needs_response")
    report(provider)
    provider.bank = SteeredBank()
    check_orders()
    assert "order-unchecked" in alarms(LATER)
    resolve(purchase)
    assert (state_of(purchase), StockItem.objects.get().on_hand) == (PurchaseState.RESOLVED, 3)
    assert mail.outbox[-1].subject.startswith("Cancelled")
    entries = purchase.entries.count()
    reconcile()
    assert (alarms(LATER), purchase.entries.count(), DeadLetter.objects.count()) == ({}, entries, 0)


def test_an_order_that_a_wrong_key_has_held_goes_on_with_the_right_one(provider: PaymentServer) -> None:
    purchase = paid(provider)
    right, provider.bank = provider.bank, SteeredBank()
    check_orders()
    assert ship(purchase).shipped_at is None
    provider.bank = right
    reconcile()
    assert ship(purchase).shipped_at is not None


def test_the_refund_of_a_test_order_goes_to_an_operator_at_once(provider: PaymentServer) -> None:
    purchase = paid(provider)
    provider.bank = SteeredBank()
    cancel(purchase)
    assert list(alarms()) == ["purchase-needs-person"]
    resolve(purchase)
    assert (alarms(LATER), DeadLetter.objects.count()) == ({}, 0)
