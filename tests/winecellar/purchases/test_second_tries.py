"""A change of mind, an undo or a failure gives nobody a wrong order, and the buyer learns what happens next."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.core import mail
from django.db import transaction
from django.utils import timezone

from jobs.testing import published
from jobs.worker.process.draining import drain
from pricing.callbacks import StockCount
from tests.helpers.cast import person
from tests.helpers.pages.forms import make_browser, open_form
from tests.helpers.purchases.cast import buy, buyer, later, state_of, stock, upkeep_now, work
from tests.helpers.purchases.operators import operator
from tests.helpers.purchases.pages import buyers_page, read, shipping_page, signed_in
from tests.helpers.purchases.shipping import paid
from winecellar.cellars.bottles import services as bottles
from winecellar.cellars.models import Bottle
from winecellar.cellars.user_cellars import find_cellar
from winecellar.purchases import emails, labels, selectors, services
from winecellar.purchases.events import SEND_PURCHASE_EMAIL
from winecellar.purchases.models import Purchase, PurchaseMail, Seller, StockItem
from winecellar.purchases.state_machine import PurchaseState
from winecellar.purchases.stock_counts import count_stock

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


def decline(purchase):
    services.decline_order(reference=purchase.reference, now=timezone.now())


def cancel(purchase):
    return services.cancel_order(buyer=purchase.buyer, purchase_id=purchase.pk, now=timezone.now())


def count(item, quantity, since=None):
    """The merchant's feed has this number. Returns how many bottles are for sale then."""
    number = StockCount(item.wine_id, quantity, timezone.now(), Decimal(154), "USD", is_new=False, since=since)
    count_stock(merchant_id=item.merchant_id, counts={item.wine_id: number})
    return StockItem.objects.get().free


@pytest.mark.parametrize("has_several_listings", [False, True])
def test_an_undeliverable_order_ends_the_sale_until_the_merchant_has_a_new_number(provider, has_several_listings):
    item, counted_at = stock(12), timezone.now()
    Seller.objects.update(stock_from_feed=True)
    assert count(item, 24) == 24
    purchase = buy(buyer(provider), item, 2)
    work()
    decline(purchase)
    assert selectors.available_stock(item.wine_id) == {}
    assert "The buyer gets their money back." in shipping_page(purchase)

    assert count(item, 24, since=counted_at if has_several_listings else None) == 0
    assert count(item, 6, since=timezone.now() if has_several_listings else None) == 6


def test_a_payment_in_progress_is_refunded_with_the_reason_if_the_wine_is_gone(provider, settings):
    first = paid(provider)
    second = buy(buyer(provider, "bob"), first.item, 1)
    decline(first)
    work(waits=True)
    assert "We refunded the full amount. The bottles were no longer available." in buyers_page(second)
    (refund,) = [email for email in mail.outbox if email.to == [second.buyer.email]]
    assert "was cancelled. The bottles were no longer available." in refund.body

    settings.UNDONE_PURCHASES_PER_DAY = 1
    StockItem.objects.update(on_hand=12)
    for purchase in (first, second):  # the shop's failures do not count against them
        assert buy(purchase.buyer, purchase.item).state == PurchaseState.CHARGING


def test_an_order_that_the_buyer_did_not_confirm_at_the_bank_says_so(provider):
    purchase = buy(buyer(provider, declines="authentication_required"), stock(1))
    work()
    assert labels.CONFIRM_WITH_BANK in signed_in(person()).get("/purchases").text
    later(purchase, minutes=1)
    upkeep_now()
    work()
    assert labels.NOT_IN_TIME in buyers_page(purchase)
    assert labels.NOT_IN_TIME in mail.outbox[-1].body


def test_an_accepted_cancellation_is_refunded_while_the_buyers_confirmation_is_delayed(provider):
    purchase = buy(buyer(provider), stock(12), 2)
    drain(["purchase-payment"])
    purchase.mails.filter(kind=PurchaseMail.Kind.SOLD).update(state=PurchaseMail.State.SENT, settled_at=timezone.now())
    assert not cancel(purchase)
    services.accept_cancellation(reference=purchase.reference, now=timezone.now())
    drain(["purchase-payment"])
    assert (state_of(purchase), StockItem.objects.get().free) == (PurchaseState.REFUNDED, 12)
    work()
    assert [email.subject.partition(":")[0] for email in mail.outbox if email.to == [person().email]] == ["Your refund"]


def test_the_merchant_gets_a_cancellation_only_after_the_order_that_was_on_its_way(provider):
    purchase = buy(buyer(provider), stock(12), 2)
    drain(["purchase-payment"])

    def command(kind):
        mail_id = purchase.mails.get(kind=kind).pk
        return next(each for each in published(SEND_PURCHASE_EMAIL) if each.body["purchase_mail_id"] == mail_id)

    order = command(PurchaseMail.Kind.SOLD)
    assert emails.prepare([order]) != [None]
    assert cancel(purchase)
    cancellation = published()[-1]
    assert cancellation.body["purchase_mail_id"] == purchase.mails.get(kind=PurchaseMail.Kind.CANCELED).pk
    assert emails.prepare([cancellation]) == [None]
    with transaction.atomic():
        emails.record([(cancellation, None)])
        emails.record([(order, emails.SENT)])
    work()
    assert sum(email.subject.startswith("Cancelled") for email in mail.outbox) == 1


def test_a_requested_cancellation_has_a_deadline_after_which_it_needs_a_decision(provider, monkeypatch):
    purchase = paid(provider)
    page = signed_in(person()).post(f"/purchases/{purchase.pk}/cancel", follow=True)
    assert "If the shop hasn’t answered by" in read(page).words
    admin, needing_a_decision = operator("view_purchase"), "/admin/purchases/purchase/?standing=person"
    assert purchase.reference not in admin.get(needing_a_decision).text
    monkeypatch.setattr(selectors, "ANSWER_WITHIN", timedelta(0))
    assert purchase.reference in admin.get(needing_a_decision).text


def test_a_new_address_says_that_open_orders_keep_theirs(provider):
    alice = make_browser(buyer(provider))
    assert labels.OPEN_ORDERS_KEEP_ADDRESS not in alice.get("/purchases/address").text
    buy(person(), stock(12))
    assert labels.OPEN_ORDERS_KEEP_ADDRESS in alice.get("/purchases/address").text
    saved = open_form(alice, "/purchases/address", "Save address").send(alice, follow=True, name="Alice Summer")
    assert labels.OPEN_ORDERS_KEEP_ADDRESS in saved.text
    assert "Alice Winter" in Purchase.objects.get().ship_to


def drink_one(**arguments):
    bottles.consume_bottles(quantity=1, how="drunk", on=timezone.localdate(), note="", **arguments)


def make_it_eight(**arguments):
    bottles.update_bottles(quantity=8, details={}, **arguments)


@pytest.mark.parametrize(("change", "left"), [(drink_one, 1), (make_it_eight, 8)])
def test_an_arrival_cannot_be_undone_once_its_bottles_have_changed(provider, change, left):
    purchase = paid(provider)
    alice, page = make_browser(person()), f"/purchases/{purchase.pk}"
    signed_in(person()).post(f"{page}/arrived", {"is_sure": "yes"})
    undo = open_form(alice, page, "Undo")
    row = Bottle.objects.get()
    change(cellar=find_cellar(person().pk), bottle_id=row.pk, now=timezone.now())

    assert "Undo" not in read(alice.get(page)).words
    assert labels.ARRIVAL_NOT_UNDONE in undo.send(alice, follow=True).text
    signed_in(person()).post(f"{page}/arrived", {"is_sure": "yes"})
    assert Bottle.objects.get().quantity == left


def test_an_arrival_whose_bottles_were_deleted_can_be_undone(provider):
    purchase = paid(provider)
    alice, page = signed_in(person()), f"/purchases/{purchase.pk}"
    alice.post(f"{page}/arrived", {"is_sure": "yes"})
    Bottle.objects.all().delete()
    alice.post(f"{page}/not-arrived")
    assert Purchase.objects.get().is_unshipped
