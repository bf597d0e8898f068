"""Buyers, merchants and operators hear of everything that needs them, under keys that no restore repeats."""

import re
from datetime import timedelta
from typing import Any

import pytest
from django.core import mail
from django.test import Client
from django.utils import timezone

from jobs.email import transport
from jobs.errors import RefusedError
from tests.helpers.pages.forms import open_form
from tests.helpers.purchases.cast import alarms, buy, buyer, later, stock, upkeep_now, work
from tests.helpers.purchases.operators import operator
from tests.helpers.purchases.payouts import paid
from tests.helpers.purchases.webhooks import report
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.purchases import services
from winecellar.purchases.models import Card, PurchaseMail, Removal
from winecellar.purchases.payments import cards
from winecellar.purchases.selectors import available_stock

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.mark.slow
def test_the_buyer_is_asked_once_to_confirm_and_told_if_they_did_not(provider: PaymentServer, client: Client) -> None:
    user = buyer(provider, declines="authentication_required")
    purchase = buy(user, stock(1))
    work()
    services.check_payment_now(purchase=purchase)
    work()
    (email,) = mail.outbox
    link = re.search(r"Confirm payment: (\S+)", str(email.body))[1]
    assert link.endswith(purchase.reference)
    client.force_login(buyer(provider, "bob"))
    assert client.get(link).status_code == client.get(f"{link}%00").status_code == 404
    client.force_login(user)
    assert "Confirm with your bank" in client.get(link, follow=True).text
    later(purchase, minutes=1)
    upkeep_now()
    work(waits=True)
    assert [email.subject.partition(":")[0] for email in mail.outbox[1:]] == ["Your order didn’t go through"]


@pytest.mark.slow
def test_the_buyer_hears_of_each_refund_in_the_dashboard_once(provider: PaymentServer, client: Client) -> None:
    purchase = paid(provider)
    mail.outbox.clear()
    for cents in (800, 9200, 20800):
        provider.bank.refund(purchase.intent_id, amount=cents)
        report(provider)
    emails = [email for email in mail.outbox if email.to == [purchase.buyer.email]]
    assert [email.subject.split()[2] for email in emails] == ["$8.00", "$92.00", "$208.00"]
    assert "earlier refunds" not in emails[0].body
    assert "With our earlier refunds, that makes $100.00." in emails[1].body
    assert "We had already refunded $100.00 of the $308.00 that you paid" in emails[2].body
    assert len({email.extra_headers["Message-ID"] for email in emails}) == 3
    client.force_login(purchase.buyer)
    assert "We refunded the full amount." in client.get(f"/purchases/{purchase.pk}").text


@pytest.mark.slow
def test_a_refused_order_pauses_the_seller_until_the_address_is_corrected(
    provider: PaymentServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    send = transport.send_email

    def refuse_the_merchant(email: Any, **more: Any) -> bool:
        if email.to == ["orders@merchant.example"]:
            raise RefusedError("unknown mailbox")
        return send(email, **more)

    monkeypatch.setattr(transport, "send_email", refuse_the_merchant)
    purchase = paid(provider)
    assert set(alarms()) == {"seller-paused", "order-unsent"}
    assert available_stock(purchase.item.wine_id) == {}
    admin, page = operator("change_seller"), f"/admin/purchases/seller/{purchase.item.merchant_id}/change/"
    assert purchase.reference in admin.get(page).text
    assert open_form(admin, page, "Save").send(admin, orders_to="new@merchant.example").status_code == 302
    work()
    assert (mail.outbox[-1].to, mail.outbox[-1].subject[:5]) == (["new@merchant.example"], "Sold:")
    assert (alarms(), len(available_stock(purchase.item.wine_id))) == ({}, 1)


@pytest.mark.slow
def test_an_order_that_stays_unshipped_raises_an_alarm(provider: PaymentServer) -> None:
    purchase = paid(provider)
    assert alarms(timedelta(days=6)) == {}
    assert alarms(timedelta(days=8))["order-unshipped"].details == purchase.reference
    services.confirm_shipping(reference=purchase.reference, tracking="", now=timezone.now())
    assert alarms(timedelta(days=8)) == {}


@pytest.mark.slow
def test_emails_with_the_same_row_number_have_different_keys(provider: PaymentServer) -> None:
    purchase = paid(provider)
    for tracking in ("1", "2", "3"):
        services.confirm_shipping(reference=purchase.reference, tracking=tracking, now=timezone.now())
        work()
    rows = PurchaseMail.objects.values_list("pk", flat=True)
    keys = [email.extra_headers["Message-ID"] for email in mail.outbox]
    assert len(set(keys)) == 5 and not any(f"-{pk}-" in key for key in keys for pk in rows)


def test_a_person_who_gets_an_earlier_persons_number_gets_a_customer_of_their_own(provider: PaymentServer) -> None:
    user, customers = buyer(provider), set()
    for _ in range(2):
        Card.objects.all().delete()  # as a restore does
        cards.begin_card(user=user, back_to="http://site.example/back")
        customers.add(Card.objects.get().customer_id)
    assert len(customers) == 2


def test_a_double_click_on_add_card_leads_to_the_one_saved_customer(
    provider: PaymentServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    user = buyer(provider)
    first = Card.objects.get()
    Card.objects.all().delete()
    save = cards.save_customer
    monkeypatch.setattr(cards, "save_customer", lambda **given: first.save() or save(**given))
    address = cards.begin_card(user=user, back_to="http://site.example/back")
    assert provider.bank.sessions[address.rpartition("/")[2]]["customer"] == first.customer_id
    assert Removal.objects.get().customer_id != first.customer_id
