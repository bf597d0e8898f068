"""Buyers who erase their account pay for no bottles that cannot reach them, and their data is removed."""

from __future__ import annotations

import threading
from typing import Any

import pytest
from django.contrib.admin.models import ADDITION, LogEntry
from django.contrib.auth import get_user_model
from django.core import mail
from django.core.management import call_command
from django.db import IntegrityError, connection
from django.test import Client
from django.utils import timezone

from alerts.models import PendingAlert
from jobs.scheduler.job import load_schedule
from jobs.worker.process.draining import drain
from tests.helpers.cast import person
from tests.helpers.purchases.cast import buy, buyer, check_books, later, state_of, stock, upkeep_now, work
from tests.helpers.time_limits import WAIT_TIMEOUT
from winecellar.accounts.personal_data import erase_account
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.demo.stubs.scripts import PaymentScript
from winecellar.purchases import services
from winecellar.purchases.erasure import WITHOUT_BUYER
from winecellar.purchases.models import Card, Purchase, Removal, StockItem
from winecellar.purchases.payments import cards
from winecellar.purchases.payments.status import ProviderCard
from winecellar.purchases.services import BuyRefusedError
from winecellar.purchases.state_machine import ENDED, NEEDS_OPERATOR, Event, PurchaseState

pytestmark = pytest.mark.django_db(transaction=True)
ADDRESS = "alice@winecellar.example"


def run_jobs() -> None:
    """Runs the scheduled jobs of purchases."""
    for job in ("purchase-upkeep", "payment-removals"):
        assert job in load_schedule()
        call_command("run_job", job)


def recipients() -> list[str]:
    return [address for message in mail.outbox for address in message.to]


def names_of_the_buyer(purchase: Purchase) -> list[str]:
    row = Purchase.objects.filter(pk=purchase.pk).values_list(*WITHOUT_BUYER)
    return [value for value in row.get() if value]


@pytest.mark.slow
def test_a_purchase_that_is_not_paid_is_cancelled_in_the_same_transaction(provider: PaymentServer) -> None:
    item = stock(3)
    user = buyer(provider)
    purchase = buy(user, item, 2)
    erase_account(user=user)
    assert state_of(purchase) is PurchaseState.CALLING_OFF
    assert StockItem.objects.get().reserved == 0
    work(waits=True)
    assert state_of(purchase) is PurchaseState.RELEASED
    assert provider.bank.net_charges().get(purchase.reference, 0) == 0
    assert recipients() == []
    check_books(provider, bottles={item.pk: 3})


@pytest.mark.slow
def test_a_charge_in_progress_is_refunded(provider: PaymentServer, settings: Any) -> None:
    """The provider charged the card, and its answer was lost."""
    provider.script = PaymentScript("confirm: taken-reset")
    item = stock(3)
    user = buyer(provider)
    purchase = buy(user, item)
    work()
    assert provider.bank.net_charges()[purchase.reference] == 15400
    erase_account(user=user)
    work(waits=True)
    assert state_of(purchase) is PurchaseState.REFUNDED
    assert provider.bank.net_charges()[purchase.reference] == 0
    assert recipients() == [], "who erased their account gets no email"
    check_books(provider, bottles={item.pk: 3})


@pytest.mark.slow
def test_a_paid_purchase_keeps_the_address_until_the_merchant_has_it(provider: PaymentServer) -> None:
    user = buyer(provider)
    purchase = buy(user, stock(3))
    drain(["purchase-payment"])
    assert state_of(purchase) is PurchaseState.NOTIFYING
    erase_account(user=user)
    run_jobs()
    assert Purchase.objects.get().buyer_email == ADDRESS
    assert provider.bank.customers, "a purchase still needs the customer"
    work()
    assert state_of(purchase) is PurchaseState.COMPLETED
    (message,) = mail.outbox
    assert message.to == ["orders@merchant.example"]
    assert ADDRESS in str(message.body) and "Alice Winter\nRebstr. 7" in str(message.body)
    run_jobs()
    assert names_of_the_buyer(purchase) == []
    assert provider.bank.customers == {}


@pytest.mark.slow
@pytest.mark.parametrize("state", list(PurchaseState))
def test_no_state_leaves_a_buyer_charged_without_an_address(provider: PaymentServer, state: PurchaseState) -> None:
    user = buyer(provider)
    purchase = buy(user, stock(3))
    Purchase.objects.update(state=state)
    erase_account(user=user)
    row = Purchase.objects.get()
    assert row.buyer is None
    if state in ENDED:
        assert names_of_the_buyer(purchase) == []
    else:
        assert (row.buyer_email, bool(row.customer_id)) == (ADDRESS, True)
        assert PurchaseState(row.state) in {
            PurchaseState.CALLING_OFF,
            PurchaseState.REFUNDING,
            PurchaseState.REFUND_UNCLEAR,
            PurchaseState.NOTIFYING,
        }


@pytest.mark.slow
def test_an_operator_can_cancel_the_unshipped_order_of_an_erased_buyer(provider: PaymentServer) -> None:
    item, user = stock(3), buyer(provider)
    purchase = buy(user, item)
    work()
    erase_account(user=user)
    run_jobs()
    services.intervene(purchase_id=purchase.pk, event=Event.COMPENSATE, by="1", note="n", now=timezone.now())
    work()
    assert state_of(purchase) is PurchaseState.REFUNDED
    check_books(provider, bottles={item.pk: 3})


@pytest.mark.slow
def test_tracking_numbers_are_erased_even_if_they_come_later(provider: PaymentServer) -> None:
    user = buyer(provider)
    purchase = buy(user, stock(3))
    work()
    for tracking, erase in (("1Z998", lambda: erase_account(user=user)), ("1Z999", run_jobs)):
        services.confirm_shipping(reference=purchase.reference, tracking=tracking, now=timezone.now())
        assert purchase.entries.filter(detail=tracking).exists()
        erase()
        assert names_of_the_buyer(purchase) == []
        assert not purchase.entries.filter(detail__contains="1Z").exists()


def test_alerts_that_the_person_asked_for_as_a_visitor_are_erased_too() -> None:
    for email in (ADDRESS.title(), "bob@winecellar.example"):
        PendingAlert.objects.create(email=email, wine=stock().wine, fields={}, created_at=timezone.now())
    erase_account(user=person("alice"))
    assert PendingAlert.objects.get().email == "bob@winecellar.example"


def test_purchases_of_a_former_administrator_are_cancelled_and_anonymized_too(provider: PaymentServer) -> None:
    user = buyer(provider)
    LogEntry.objects.create(user=user, object_repr="x", action_flag=ADDITION)
    purchase = buy(user, stock(3))
    erase_account(user=user)
    assert get_user_model().objects.filter(pk=user.pk).exists()
    assert (Purchase.objects.get().buyer, state_of(purchase)) == (None, PurchaseState.CALLING_OFF)


@pytest.mark.slow
def test_buying_and_erasing_at_once_leaves_no_charge(provider: PaymentServer) -> None:
    """Covers both orders, which must not deadlock."""
    item = stock(12)
    for round_ in range(6):
        user = buyer(provider, f"buyer{round_}")
        buy(user, item)
        barrier, failures = threading.Barrier(2), []

        def at_once(what: Any, barrier: threading.Barrier = barrier, failures: list[BaseException] = failures) -> None:
            barrier.wait(WAIT_TIMEOUT)
            try:
                what()
            except (IntegrityError, BuyRefusedError):
                pass  # the buyer or their card was erased first
            except BaseException as error:
                failures.append(error)
            finally:
                connection.close()

        threads = [
            threading.Thread(target=at_once, args=[what])
            for what in (lambda user=user: buy(user, item), lambda user=user: erase_account(user=user))
        ]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join(WAIT_TIMEOUT)
        assert failures == []
    work(waits=True)
    assert not Purchase.objects.exclude(state=PurchaseState.RELEASED).exists()
    assert sum(provider.bank.net_charges().values()) == 0


@pytest.mark.slow
def test_data_of_erased_buyers_from_an_earlier_release_is_removed(provider: PaymentServer) -> None:
    user = buyer(provider)
    purchase = buy(user, stock(3))
    work()
    Purchase.objects.update(buyer=None)
    Card.objects.all().delete()
    assert names_of_the_buyer(purchase)
    run_jobs()
    assert names_of_the_buyer(purchase) == []
    assert provider.bank.customers == {}


@pytest.mark.slow
def test_a_delivery_address_that_an_earlier_release_left_is_removed(provider: PaymentServer) -> None:
    """While both releases run, the earlier one erases what it knows."""
    user = buyer(provider)
    purchase = buy(user, stock(3))
    work()
    Purchase.objects.update(buyer=None, buyer_email="", customer_id="", method_id="", card_label="")
    assert names_of_the_buyer(purchase)
    run_jobs()
    assert names_of_the_buyer(purchase) == []


def test_a_former_administrator_has_no_delivery_address(provider: PaymentServer) -> None:
    user = buyer(provider)
    LogEntry.objects.create(user=user, object_repr="x", action_flag=ADDITION)
    erase_account(user=user)
    assert get_user_model().objects.values_list("delivery_address", flat=True).get(pk=user.pk) == {}


# --- At the payment provider ------------------------------------------------------------------------------------


def attached(provider: PaymentServer) -> list[str]:
    return [card["id"] for card in provider.bank.cards.values() if card["customer"]]


@pytest.mark.slow
def test_erasing_deletes_the_customer_at_the_provider(provider: PaymentServer) -> None:
    user = buyer(provider)
    erase_account(user=user)
    assert not Card.objects.exists()
    run_jobs()
    assert (provider.bank.customers, attached(provider)) == ({}, [])
    assert not Removal.objects.exists()


@pytest.mark.slow
def test_a_removed_card_is_detached_once_no_purchase_needs_it(provider: PaymentServer) -> None:
    user = buyer(provider)
    purchase = buy(user, stock(3))
    client = Client()
    client.force_login(user)
    page = client.post("/purchases/card/remove", follow=True)
    assert "Your card was removed. Orders in progress are still charged to it." in page.content.decode()
    run_jobs()
    assert len(attached(provider)) == 1
    work()
    assert state_of(purchase) is PurchaseState.COMPLETED
    run_jobs()
    assert attached(provider) == []
    assert len(provider.bank.customers) == 1, "the person stays, and can add another card"


def test_a_first_card_keeps_the_customer_at_the_provider(provider: PaymentServer) -> None:
    user, customer_id = person(), provider.bank.add_customer({})["id"]
    cards.save_customer(user=user, customer_id=customer_id, now=timezone.now())
    first = provider.bank.add_card(customer_id)["id"]
    assert cards.save_card(user=user, card=ProviderCard(customer_id, first, "Visa"), now=timezone.now())
    run_jobs()
    assert attached(provider) == [first]


@pytest.mark.slow
def test_a_card_that_replaces_another_detaches_it(provider: PaymentServer) -> None:
    user = buyer(provider)
    kept = Card.objects.get()
    new = provider.bank.add_card(kept.customer_id)["id"]
    assert cards.save_card(user=user, card=ProviderCard(kept.customer_id, new, "Visa"), now=timezone.now())
    assert cards.save_card(user=user, card=ProviderCard(kept.customer_id, new, "Visa"), now=timezone.now())
    run_jobs()
    assert attached(provider) == [new]


@pytest.mark.cases(2)
@pytest.mark.slow
@pytest.mark.parametrize("trouble", ["taken-reset", "taken-error", "503:0", "reset", "500"])
def test_a_deletion_is_retried_until_the_provider_has_done_it(provider: PaymentServer, trouble: str) -> None:
    provider.script = PaymentScript(f"forget: {trouble}")
    user = buyer(provider)
    cards.remove_card(user=user, now=timezone.now())
    run_jobs()
    assert Removal.objects.count() == 1
    run_jobs()
    assert (attached(provider), Removal.objects.count()) == ([], 0)
    provider.script = PaymentScript(f"forget: {trouble}")
    erase_account(user=user)
    run_jobs()
    run_jobs()
    assert (provider.bank.customers, Removal.objects.count()) == ({}, 0)


def test_a_refused_deletion_does_not_delay_others(provider: PaymentServer) -> None:
    for name in ("alice", "bob"):
        cards.remove_card(user=buyer(provider, name), now=timezone.now())
    provider.script = PaymentScript("forget: 400")
    run_jobs()
    assert (len(attached(provider)), Removal.objects.count()) == (1, 1)
    assert Removal.objects.get().ask_at > timezone.now()


@pytest.mark.slow
def test_a_customer_created_during_the_erasure_is_deleted(provider: PaymentServer) -> None:
    user = buyer(provider)
    erase_account(user=user)
    late = provider.bank.add_customer({})["id"]
    with pytest.raises(IntegrityError):
        cards.save_customer(user=user, customer_id=late, now=timezone.now())
    run_jobs()
    assert provider.bank.customers == {}


@pytest.mark.slow
def test_an_unclear_purchase_keeps_the_erased_buyers_address_for_operators(provider: PaymentServer) -> None:
    """Operators still need to contact the buyer."""
    user = buyer(provider)
    purchase = buy(user, stock(3))
    Purchase.objects.update(state=PurchaseState.REFUND_UNCLEAR)
    erase_account(user=user)
    later(purchase, minutes=1)
    upkeep_now()
    assert state_of(purchase) in NEEDS_OPERATOR
    run_jobs()
    assert Purchase.objects.get().buyer_email == ADDRESS
