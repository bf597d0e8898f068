"""After the payment: shipping, cancellation and arrival. Of a cancellation and a shipment at once, one wins."""

import re
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from threading import Barrier
from typing import Any

import pytest
from django.core import mail
from django.db import connection
from django.test import Client
from django.utils import timezone

from jobs.models import Delivery
from jobs.testing import run_job
from jobs.worker.process.draining import drain
from tests.helpers.cast import person, wine
from tests.helpers.pages.forms import find_form, make_browser, open_form
from tests.helpers.purchases.cast import alarms, buy, buyer, cancel_and_accept, check_books, state_of, stock, work
from tests.helpers.purchases.operators import operator
from tests.helpers.purchases.pages import read, shipping_page, signed_in
from tests.helpers.purchases.shipping import paid, ship
from tests.helpers.purchases.webhooks import send
from winecellar.cellars.models import Bottle
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.demo.stubs.scripts import PaymentScript
from winecellar.purchases import services
from winecellar.purchases.emails import SIGNER
from winecellar.purchases.models import Purchase, StockItem
from winecellar.purchases.state_machine import Event, PurchaseRefusedError, PurchaseState

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


def subjects_to(address: str) -> list[str]:
    return [message.subject for message in mail.outbox if message.to == [address]]


def test_the_merchant_confirms_shipping_by_the_link_in_the_email(provider: PaymentServer) -> None:
    purchase = paid(provider)
    (order,) = [message for message in mail.outbox if message.to == ["orders@merchant.example"]]
    assert "Alice Winter\nRebstr. 7\n2nd floor\n10115 Berlin\nGermany\nPhone: +49 30 1234" in str(order.body)
    (link,) = re.findall(r"https?://[^/]+(/ship/\S+)", str(order.body))
    merchant = Client()
    assert "Confirm shipping" in read(merchant.get(link)).words
    for tracking in ("1Z999", ""):  # the second one comes from a second window
        merchant.post(link, {"tracking": tracking})
    page = read(merchant.get(link)).words
    assert "Shipping confirmed today" in page and "Tracking number: 1Z999" in page
    assert "Confirm shipping" not in page
    work()
    assert subjects_to("alice@winecellar.example")[1:] == ["Shipped: 2 bottles of Ch. Montrose 2016 (75 cl)"]
    assert "1Z999" in str(mail.outbox[-1].body)
    client = signed_in(person())
    page = read(client.get(f"/purchases/{purchase.pk}")).words
    assert "Shipped" in page and "Tracking number: 1Z999" in page and "The shop shipped the order" in page
    assert "Cancel order" not in page
    client.post(f"/purchases/{purchase.pk}/cancel")
    assert "This order can’t be cancelled now." in read(client.get("/purchases")).words
    assert state_of(purchase) is PurchaseState.COMPLETED
    assert Client().get("/ship/forged").status_code == 404
    check_books(provider, bottles={purchase.item_id: 12})


def test_the_merchant_corrects_the_tracking_number_until_the_order_has_arrived(provider: PaymentServer) -> None:
    purchase = paid(provider)
    link = f"/ship/{SIGNER.sign(purchase.reference)}"
    merchant, alice = Client(), signed_in(person())
    for tracking in ("1Z998", "1Z999", "1Z999", "1Z997"):
        merchant.post(link, {"tracking": tracking})
        work()
    page = read(merchant.get(link))
    assert "Tracking number: 1Z997" in page.words
    assert [each["value"] for each in page.all("input") if each["name"] == "tracking"] == ["1Z997"]
    shown = read(alice.get(f"/purchases/{purchase.pk}")).words
    assert "Tracking number: 1Z997" in shown and "1Z998" not in shown
    assert shown.count("The shop shipped the order") == 1
    bottles = "2 bottles of Ch. Montrose 2016 (75 cl)"
    assert subjects_to("alice@winecellar.example")[1:] == [
        f"Shipped: {bottles}",
        *[f"New tracking number: {bottles}"] * 2,
    ]
    assert "1Z997" in str(mail.outbox[-1].body)
    assert len({message.extra_headers["Message-ID"] for message in mail.outbox}) == len(mail.outbox)
    alice.post(f"/purchases/{purchase.pk}/arrived")
    merchant.post(link, {"tracking": "late"})
    purchase.refresh_from_db()
    assert purchase.tracking == "1Z997"
    check_books(provider, bottles={purchase.item_id: 12})


def test_a_merchants_link_does_not_fill_the_buyers_mailbox(provider: PaymentServer, settings: Any) -> None:
    settings.ACTION_RATES = {"ship-order": "2/h/key"}
    link = f"/ship/{SIGNER.sign(paid(provider).reference)}"
    assert [Client().post(link, {"tracking": f"1Z99{n}"}).status_code for n in range(3)] == [302, 302, 429]
    assert Client().get(link).status_code == 200


def test_a_cancellation_is_refunded_when_the_merchant_says_that_nothing_was_shipped(provider: PaymentServer) -> None:
    purchase = paid(provider)
    client = signed_in(person())
    assert "Cancel order" in read(client.get(f"/purchases/{purchase.pk}")).words
    client.post(f"/purchases/{purchase.pk}/cancel")
    work(waits=True)
    page = read(client.get(f"/purchases/{purchase.pk}")).words
    assert "On hold You asked to cancel this order." in page and "Cancel order" not in page
    assert (provider.bank.refunds, StockItem.objects.get().on_hand) == ({}, 10)
    (link,) = re.findall(r"https?://[^/]+(/ship/\S+)", str(mail.outbox[-1].body))
    merchant = make_browser()
    open_form(merchant, link, "Cancel order").send(merchant)
    assert "We are refunding the full amount." in read(client.get(f"/purchases/{purchase.pk}")).words
    assert StockItem.objects.get().on_hand == 12, "the bottles are for sale again"
    work(waits=True)
    assert state_of(purchase) is PurchaseState.REFUNDED
    assert subjects_to("orders@merchant.example")[1:] == [
        "Please don’t ship, the buyer wants to cancel: 2 bottles of Ch. Montrose 2016 (75 cl)",
        "Cancelled, please don’t ship: 2 bottles of Ch. Montrose 2016 (75 cl)",
    ]
    assert subjects_to("alice@winecellar.example")[1:] == [
        "Your refund: $308.00 for 2 bottles of Ch. Montrose 2016 (75 cl)"
    ]
    page = read(client.get(f"/purchases/{purchase.pk}")).words
    assert "You cancelled this order. We refunded the full amount." in page and "You asked to cancel the order" in page
    assert "This order was cancelled. Please don’t send the bottles." in read(Client().get(link)).words
    Client().post(link, {"tracking": "1Z999"})
    purchase.refresh_from_db()
    assert purchase.shipped_at is None
    check_books(provider, bottles={purchase.item_id: 12})


def test_an_order_is_canceled_while_the_emails_about_its_sale_are_sent(provider: PaymentServer) -> None:
    """It waits for no email, and nobody is told of the sale afterwards."""
    purchase = buy(buyer(provider), stock(12), 2)
    drain(["purchase-payment"])
    assert state_of(purchase) is PurchaseState.NOTIFYING
    client, link = signed_in(person()), f"/ship/{SIGNER.sign(purchase.reference)}"
    assert "Cancel order" in read(client.get(f"/purchases/{purchase.pk}")).words
    client.post(f"/purchases/{purchase.pk}/cancel")
    assert state_of(purchase) is PurchaseState.REFUNDING
    page = read(client.get(f"/purchases/{purchase.pk}")).words
    assert "Refund in progress You cancelled this order. We are refunding the full amount." in page
    assert "Cancel order" not in page and "It arrived" not in page
    assert "Refund in progress" in read(client.get("/purchases")).words
    assert "On the way" not in read(client.get("/cellar")).words
    Client().post(link, {"tracking": "1Z999"})
    client.post(f"/purchases/{purchase.pk}/arrived")
    assert "This order was cancelled. Please don’t send the bottles." in read(Client().get(link)).words
    work(waits=True)
    purchase.refresh_from_db()
    assert (purchase.state, purchase.shipped_at, purchase.arrived_at) == (PurchaseState.REFUNDED, None, None)
    assert [subject.partition(":")[0] for subject in subjects_to("orders@merchant.example")] == [
        "Cancelled, please don’t ship"
    ]
    assert [subject.partition(":")[0] for subject in subjects_to("alice@winecellar.example")] == ["Your refund"]
    assert len(provider.bank.refunds) == 1
    check_books(provider, bottles={purchase.item_id: 12})


def test_a_cancellation_of_a_completed_sale_is_carried_out(provider: PaymentServer) -> None:
    purchase = paid(provider)
    run_job("cancelled-sales")
    assert state_of(purchase) is PurchaseState.COMPLETED
    Purchase.objects.filter(pk=purchase.pk).update(canceled_at=timezone.now())
    run_job("cancelled-sales")
    work()
    assert state_of(purchase) is PurchaseState.REFUNDED
    run_job("cancelled-sales")
    check_books(provider, bottles={purchase.item_id: 12})


def request_cancellation(provider: PaymentServer) -> Purchase:
    purchase = paid(provider)
    for _ in range(2):
        signed_in(person()).post(f"/purchases/{purchase.pk}/cancel")
        work()
    assert len(subjects_to("orders@merchant.example")) == 2
    return purchase


@pytest.mark.parametrize("who", ["merchant", "operator"])
def test_an_order_that_was_shipped_before_its_cancellation_stands(provider: PaymentServer, who: str) -> None:
    purchase = request_cancellation(provider)
    link = f"/ship/{SIGNER.sign(purchase.reference)}"
    if who == "merchant":
        Client().post(link, {"tracking": "1Z999"})
    else:
        admin, action = operator("resolve_purchase"), f"/admin/purchases/purchase/{purchase.pk}/act/resolve/"
        open_form(admin, action, "Mark as shipped").send(admin, note="They phoned.")
    for act in ("cancel", "decline"):  # from a page that was still open
        Client().post(link, {"act": act})
    work(waits=True)
    assert "It was too late to cancel it." in mail.outbox[-1].body
    assert "It was too late to cancel it." in read(signed_in(person()).get(f"/purchases/{purchase.pk}")).words
    assert (provider.bank.refunds, alarms(timedelta(days=30))) == ({}, {})
    check_books(provider, bottles={purchase.item_id: 12})


def test_the_operator_is_told_if_the_merchant_stays_silent_and_can_refund(provider: PaymentServer) -> None:
    purchase = request_cancellation(provider)
    assert alarms(timedelta(days=1)) == {}
    assert alarms(timedelta(days=3))["order-in-doubt"].details == purchase.reference
    services.intervene(purchase_id=purchase.pk, event=Event.COMPENSATE, by="1", note="n", now=timezone.now())
    work(waits=True)
    assert (state_of(purchase), alarms(timedelta(days=3))) == (PurchaseState.REFUNDED, {})
    assert "You cancelled this order." in read(signed_in(person()).get(f"/purchases/{purchase.pk}")).words


def test_the_end_of_a_dispute_does_not_ask_to_ship_what_the_buyer_has_cancelled(provider: PaymentServer) -> None:
    purchase = request_cancellation(provider)
    purchase.refresh_from_db()
    for status in ("needs_response", "won"):
        provider.bank.dispute(purchase.intent_id, status)
        send(provider.bank.events[-1])
        work()
    assert not any(subject.startswith("Please ship") for subject in subjects_to("orders@merchant.example"))
    assert "order-in-doubt" in alarms(timedelta(days=3))


def test_a_merchant_accepts_no_cancellation_that_nobody_asked_for(provider: PaymentServer) -> None:
    purchase = paid(provider)
    Client().post(f"/ship/{SIGNER.sign(purchase.reference)}", {"act": "cancel"})
    assert state_of(purchase) is PurchaseState.COMPLETED


@pytest.mark.parametrize("who", ["merchant", "operator"])
def test_bottles_that_the_merchant_cannot_deliver_are_refunded_and_not_sold_again(
    provider: PaymentServer, who: str
) -> None:
    purchase = paid(provider)
    if who == "merchant":
        merchant = make_browser()
        open_form(merchant, f"/ship/{SIGNER.sign(purchase.reference)}", "Refund the buyer").send(merchant)
    else:
        action = f"/admin/purchases/purchase/{purchase.pk}/act/compensate/"
        operator("compensate_purchase").post(action, {"note": "Broken.", "is_undeliverable": "on"})
    work(waits=True)
    (refund,) = [email for email in mail.outbox if email.subject.startswith("Your refund: $308.00")]
    assert "was cancelled, because the shop can’t deliver it. We refunded the full amount." in refund.body
    page = read(signed_in(person()).get(f"/purchases/{purchase.pk}")).words
    assert "The shop can’t deliver this order. We refunded the full amount." in page
    check_books(provider, bottles={purchase.item_id: 0})


def test_the_merchant_removes_a_wrong_tracking_number(provider: PaymentServer) -> None:
    merchant, link = make_browser(), f"/ship/{SIGNER.sign(paid(provider).reference)}"
    open_form(merchant, link, "Confirm shipping").send(merchant, tracking="wrong")
    work()
    open_form(merchant, link, "Save tracking number").send(merchant, tracking="")
    work()
    assert Purchase.objects.get().tracking == ""
    assert mail.outbox[-1].subject.startswith("Tracking number removed:")
    assert "has removed the tracking number" in mail.outbox[-1].body


def test_an_arrival_before_shipping_is_asked_about_and_can_be_undone(provider: PaymentServer) -> None:
    purchase = paid(provider)
    alice, page = make_browser(person()), f"/purchases/{purchase.pk}"
    question = open_form(alice, "/cellar", "It arrived").send(alice, follow=True)
    assert question.redirect_chain == [(f"{page}/arrived", 302)], "Back and a reload send no form"
    assert signed_in(person("bob")).get(f"{page}/arrived").status_code == 404
    assert "Merchant X hasn’t told us that it has shipped this order." in read(question).words
    assert (Purchase.objects.get().arrived_at, Bottle.objects.count()) == (None, 0)
    assert find_form(question, "Yes, I have the bottles").send(alice).url == page
    assert alice.get(f"{page}/arrived").url == page, "Back does not ask again"
    assert "If you haven’t sent the bottles" in shipping_page(Purchase.objects.get())
    assert Bottle.objects.count() == 1
    open_form(alice, page, "Undo").send(alice)
    assert (Purchase.objects.get().is_unshipped, Bottle.objects.count()) == (True, 0)
    assert "Cancel order" in read(alice.get(page)).words


def test_an_undone_arrival_asks_the_merchant_about_a_cancellation_once(provider: PaymentServer) -> None:
    purchase = paid(provider)
    order = {"buyer": purchase.buyer, "purchase_id": purchase.pk, "now": timezone.now()}
    services.cancel_order(**order)
    for _ in range(2):
        services.confirm_arrival(is_sure=True, **order)
        work()
        services.undo_arrival(**order)
        work()
    assert sum("the buyer wants to cancel" in email.subject for email in mail.outbox) == 1


def test_an_arrival_after_shipping_needs_no_question_and_stays(provider: PaymentServer) -> None:
    purchase, alice = ship(paid(provider)), signed_in(person())
    for action in ("arrived", "not-arrived"):
        assert alice.post(f"/purchases/{purchase.pk}/{action}").status_code == 302
    assert Purchase.objects.get().arrived_at and Bottle.objects.get().quantity == 2


def test_our_team_cancels_an_order_that_is_not_shipped(provider: PaymentServer) -> None:
    purchase = paid(provider)
    client = signed_in(person())
    services.intervene(purchase_id=purchase.pk, event=Event.COMPENSATE, by="1", note="n", now=timezone.now())
    work(waits=True)
    assert state_of(purchase) is PurchaseState.REFUNDED
    assert "Our team cancelled this order. We refunded the full amount." in (
        read(client.get(f"/purchases/{purchase.pk}")).words
    )


@pytest.mark.parametrize("is_reported", [True, False])
def test_a_cancellation_refunds_the_rest_of_a_partly_refunded_order(provider: PaymentServer, is_reported: bool) -> None:
    """Somebody refunded a part in the provider's dashboard, whose report may arrive late."""
    purchase = paid(provider)
    purchase.refresh_from_db()
    provider.bank.refund(purchase.intent_id, amount=5000)
    if is_reported:
        assert send(provider.bank.events[-1]).status_code == 200
        work()
        assert state_of(purchase) is PurchaseState.COMPLETED
        check_books(provider, bottles={purchase.item_id: 12})
    cancel_and_accept(purchase)
    # Our refund waits for the report. Otherwise both run at once, and chance decides which is booked first.
    Delivery.objects.update(visible_at=timezone.now() + timedelta(days=1))
    assert send({**provider.bank.events[-1], "id": "evt_again"}).status_code == 200
    work()
    work(waits=True)
    assert state_of(purchase) is PurchaseState.REFUNDED
    assert [str(row.amount) for row in purchase.money.all()] == ["308.00", "50.00", "258.00"]
    amounts = [subject.split()[2] for subject in subjects_to("alice@winecellar.example")[1:]]
    assert amounts == ["$50.00"] * is_reported + ["$258.00"]
    check_books(provider, bottles={purchase.item_id: 12})


def test_one_email_reports_our_refund_and_an_earlier_one_that_we_learn_of_with_it(provider: PaymentServer) -> None:
    purchase = paid(provider)
    purchase.refresh_from_db()
    provider.bank.refund(purchase.intent_id, amount=5000)
    cancel_and_accept(purchase)
    work(waits=True)
    assert [subject.split()[2] for subject in subjects_to("alice@winecellar.example")[1:]] == ["$308.00"]
    check_books(provider, bottles={purchase.item_id: 12})


def test_an_order_is_canceled_while_its_payment_is_pending(provider: PaymentServer) -> None:
    provider.script = PaymentScript("confirm: pending")
    purchase = buy(buyer(provider), stock(12))
    work()
    signed_in(person()).post(f"/purchases/{purchase.pk}/cancel")
    (intent_id,) = provider.bank.intents
    provider.bank.succeed(intent_id)
    work(waits=True)
    assert state_of(purchase) is PurchaseState.REFUNDED
    check_books(provider, bottles={purchase.item_id: 12})


def test_an_order_names_the_producer_and_invents_no_vintage(provider: PaymentServer) -> None:
    wine(name="Les Clos", producer="Raveneau", vintage=None, vintage_unknown=True, colour="", country="")
    purchase = paid(provider)
    assert purchase.wine_name == "Raveneau Les Clos (75\N{NO-BREAK SPACE}cl)"
    signed_in(person()).post(f"/purchases/{purchase.pk}/arrived", {"is_sure": "yes"})
    bottle = Bottle.objects.get()
    assert (bottle.vintage, bottle.non_vintage, bottle.colour) == (None, False, "")


def test_only_the_buyer_cancels_or_receives_an_order(provider: PaymentServer) -> None:
    purchase = paid(provider)
    for action in ("cancel", "arrived", "not-arrived"):
        assert signed_in(person("bob")).post(f"/purchases/{purchase.pk}/{action}").status_code == 404
        assert Client().post(f"/purchases/{purchase.pk}/{action}").status_code == 302
    purchase.refresh_from_db()
    assert (state_of(purchase), purchase.arrived_at) == (PurchaseState.COMPLETED, None)


def at_once(*calls: Any) -> None:
    together = Barrier(len(calls))

    def run(call: Any) -> None:
        together.wait(60)
        try:
            call()
        except PurchaseRefusedError:
            pass
        finally:
            connection.close()

    with ThreadPoolExecutor(len(calls)) as threads:
        for done in [threads.submit(run, call) for call in calls]:
            done.result(timeout=60)


def test_of_a_cancellation_and_a_shipment_at_once_exactly_one_wins(provider: PaymentServer, settings) -> None:
    alice = buyer(provider)
    rounds = settings.UNDONE_PURCHASES_PER_DAY = 8  # the cancellation can win every time
    for _ in range(rounds):
        purchase = buy(alice, stock(12))
        work()
        now = timezone.now()
        at_once(
            lambda purchase=purchase: cancel_and_accept(purchase),
            lambda name=purchase.reference, now=now: services.confirm_shipping(reference=name, tracking="", now=now),
        )
        purchase.refresh_from_db()
        assert (purchase.state, purchase.shipped_at is None) in [
            (PurchaseState.REFUNDING, True),
            (PurchaseState.COMPLETED, False),
        ]
        work(waits=True)


def test_what_arrived_is_added_to_the_cellar_once_with_price_and_date(provider: PaymentServer) -> None:
    purchase = paid(provider)
    client = signed_in(person())
    cellar = read(client.get("/cellar")).words
    name = "Ch. Montrose 2016 (75 cl)"
    assert f"On the way {name} It arrived: {name} 2 bottles from Merchant X · Paid" in cellar
    at_once(*[lambda: signed_in(person()).post(f"/purchases/{purchase.pk}/arrived", {"is_sure": "yes"})] * 3)
    bottle = Bottle.objects.get()
    assert (bottle.quantity, str(bottle.paid), bottle.paid_currency, bottle.store, bottle.wine_id) == (
        *(2, "154.00", "USD"),
        *("Merchant X", "wn_4417"),
    )
    assert bottle.purchased_on == timezone.localdate(purchase.created_at)
    assert "On the way" not in read(client.get("/cellar")).words
    page = read(client.get(f"/purchases/{purchase.pk}")).words
    assert "Delivered" in page and "The order arrived" in page and "Cancel order" not in page
    with pytest.raises(PurchaseRefusedError):
        services.cancel_order(buyer=person(), purchase_id=purchase.pk, now=timezone.now())


def test_a_full_cellar_keeps_the_order_on_the_way(provider: PaymentServer, settings: Any) -> None:
    settings.CELLAR_MAX_BOTTLES = 1
    purchase = ship(paid(provider))
    client = signed_in(person())
    client.post(f"/purchases/{purchase.pk}/arrived")
    assert "Your cellar can hold 1 bottles" in read(client.get(f"/purchases/{purchase.pk}")).words
    purchase.refresh_from_db()
    assert purchase.arrived_at is None


def test_a_purchase_of_an_earlier_release_ends_as_it_began(provider: PaymentServer) -> None:
    """Its merchant was asked to write to the buyer, and has no link to confirm shipping."""
    alice = buyer(provider)
    purchase = buy(alice, stock(12))
    Purchase.objects.update(ship_to="")
    work()
    (order,) = [message for message in mail.outbox if message.to == ["orders@merchant.example"]]
    assert "Please email the buyer to ask for the delivery address" in str(order.body)
    client = signed_in(alice)
    page = read(client.get(f"/purchases/{purchase.pk}")).words
    assert "The shop will email you to arrange the delivery." in page
    assert "Cancel order" not in page, "it may have arrived long ago"
    assert "On the way" not in read(client.get("/cellar")).words
    with pytest.raises(PurchaseRefusedError):
        services.intervene(purchase_id=purchase.pk, event=Event.COMPENSATE, by="1", note="n", now=timezone.now())
    client.post(f"/purchases/{purchase.pk}/arrived")
    assert Bottle.objects.get().quantity == 1


def test_an_operator_can_cancel_a_paid_order_that_is_not_shipped(provider: PaymentServer) -> None:
    purchase = paid(provider)
    services.intervene(purchase_id=purchase.pk, event=Event.COMPENSATE, by="1", note="n", now=timezone.now())
    work(waits=True)
    assert state_of(purchase) is PurchaseState.REFUNDED
    assert "Our team cancelled the purchase" in read(signed_in(person()).get(f"/purchases/{purchase.pk}")).words
    check_books(provider, bottles={purchase.item_id: 12})
