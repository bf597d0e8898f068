"""Purchases and stock in the admin."""

from datetime import timedelta
from typing import Any

import pytest
from django.contrib.auth.models import Permission
from django.core.management import CommandError, call_command
from django.utils import timezone

from jobs.models.dead_letters import AuditEntry
from pricing.models import AnyOffer
from tests.helpers.pages.forms import find_form, open_form
from tests.helpers.pages.html import Page
from tests.helpers.purchases.cast import buy, buyer, cancel_and_accept, state_of, stock, work
from tests.helpers.purchases.operators import operator, unclear
from tests.helpers.purchases.shipping import paid, ship
from winecellar.accounts.models import User
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.purchases import incident_checks
from winecellar.purchases.models import Purchase, Seller, StockItem
from winecellar.purchases.state_machine import PurchaseState

__all__ = ["unclear"]
pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
HERE = "/admin/purchases/purchase/"


def test_the_list_shows_purchases_in_progress_and_the_detail_page_the_evidence(unclear: Purchase) -> None:
    client = operator()
    page = client.get(f"{HERE}?standing=person").content.decode()
    assert "charge_unclear" in page and "docs/runbooks/purchases.md" in page and unclear.reference in page
    case = client.get(f"{HERE}{unclear.pk}/change/").content.decode()
    for evidence in (
        f"{unclear.reference}-confirm",
        unclear.customer_id,
        "charge_purchase",
        "no answer",
        "patience_over",
    ):
        assert evidence in case, evidence
    assert "Cancel and refund" not in case, "who may only look is offered nothing"
    assert client.get(f"{HERE}999999/change/").status_code == 404
    assert client.get(f"{HERE}{'9' * 30}/change/").status_code == 404


def test_the_detail_page_shows_each_value_under_its_label(provider: PaymentServer) -> None:
    purchase = buy(buyer(provider), stock(9), quantity=2)
    work()
    purchase.refresh_from_db()
    page = Page(operator().get(f"{HERE}{purchase.pk}/change/").content.decode())
    expected = {
        "Buyer": "alice@winecellar.example",
        "Bought": "2 of Ch. Montrose 2016 (75 cl) from Merchant X, USD 308.00",
        "Reserved until": f"{purchase.reserved_until:%Y-%m-%d %H:%M:%S} UTC",
        "Stock now": "7 on hand, 0 reserved",
    }
    assert expected.items() <= page.facts.items()
    charge = purchase.money.get()
    at = f"{charge.at:%Y-%m-%d %H:%M:%S} UTC"
    assert page.table("Fee") == [["Charge", at, "USD 308.00", str(charge.fee), charge.provider_id]]


@pytest.mark.parametrize(
    ("act", "end"),
    [("compensate", PurchaseState.REFUNDED), ("resume", PurchaseState.COMPLETED), ("resolve", PurchaseState.RESOLVED)],
)
def test_each_action_needs_its_permission_and_a_reason_and_is_audited(
    unclear: Purchase, act: str, end: PurchaseState
) -> None:
    others = [f"{name}_purchase" for name in ("compensate", "resume", "resolve") if name != act]
    address = f"{HERE}{unclear.pk}/act/{act}/"
    client = operator(*others)
    assert client.post(address, {"note": "x"}).status_code == 403
    User.objects.get(email="charlie@winecellar.example").user_permissions.add(
        Permission.objects.get(codename=f"{act}_purchase")
    )
    assert client.get(address).status_code == 200
    assert client.post(address, {"note": "  "}).status_code == 200
    assert state_of(unclear) is PurchaseState.CHARGE_UNCLEAR
    # Entries of other tests remain in the audit log, which is append-only.
    entries = AuditEntry.objects.filter(action__startswith="purchase-", selection=f"purchase {unclear.reference}")
    assert not entries.exists()
    assert client.post(address, {"note": "The bank says so."}).status_code == 302
    (entry,) = entries
    assert entry.action == f"purchase-{act}"
    assert (entry.note, entry.details["purchase_id"], entry.dead_letter_ids) == ("The bank says so.", unclear.pk, [])
    work(waits=True)
    assert state_of(unclear) is end
    assert client.post(address, {"note": "again"}).status_code == 200, "what has ended is refused in words"
    assert entries.count() == 1


def test_a_second_decision_is_refused(unclear: Purchase) -> None:
    client = operator("compensate_purchase")
    address = f"{HERE}{unclear.pk}/act/compensate/"
    assert client.post(address, {"note": "a"}).status_code == 302
    answer = client.post(address, {"note": "a"})
    assert answer.status_code == 200
    assert "already being cancelled" in answer.content.decode()


def test_alarms_report_unclear_and_stuck_purchases(unclear: Purchase) -> None:
    now = timezone.now()
    (page,) = incident_checks.find_conditions(now)
    assert (page.alarm, page.severity) == ("purchase-needs-person", "page")
    assert page.summary.startswith("1 purchase needs a decision. It has been waiting for")
    Purchase.objects.update(state=PurchaseState.NOTIFYING, changed_at=now - timedelta(minutes=61))
    (slow,) = incident_checks.find_conditions(now)
    assert (slow.alarm, slow.subject) == ("purchase-slow", "notifying")
    Purchase.objects.update(changed_at=now - timedelta(minutes=59))
    assert list(incident_checks.find_conditions(now)) == []


def test_an_incident_about_purchases_links_to_their_page_and_runbook(unclear: Purchase) -> None:
    from jobs.incidents import monitor
    from jobs.incidents.runbooks import related_pages, runbook_path
    from jobs.models import Incident

    assert monitor.evaluate(timezone.now())
    incident = Incident.objects.get(alarm="purchase-needs-person")
    assert runbook_path(incident.alarm) == "docs/runbooks/purchases.md"
    assert related_pages(incident) == ["/admin/purchases/purchase/?standing=person"]


def test_stock_is_set_in_the_admin_and_by_command_and_never_below_what_is_reserved(provider: PaymentServer) -> None:
    item = stock(5)
    buy(buyer(provider), item, 3)
    client = operator("change_stockitem", "view_stockitem", "add_stockitem")
    page = f"/admin/purchases/stockitem/{item.pk}/change/"
    AnyOffer.objects.update(price_usd="160.00")
    assert 'value="160.00"' in client.get(page).content.decode(), "the price in the merchant's feed"
    form: dict[str, Any] = {"on_hand": 2, "price": "150.00", "currency": "USD"}
    assert client.post(page, form).status_code == 200
    assert client.post(page, {**form, "on_hand": 4, "currency": "XXX"}).status_code == 200
    assert "Enter the price in USD" in client.post(page, {**form, "on_hand": 4, "price": "A$150"}).text
    assert "in two ways" in client.post(page, {**form, "on_hand": 4, "price": "150.000"}).text
    assert client.post(page, {**form, "on_hand": 4, "price": "US$150"}).status_code == 302
    assert client.post(page, {**form, "on_hand": 4}).status_code == 302
    item.refresh_from_db()
    assert (item.on_hand, item.reserved, str(item.price)) == (4, 3, "150.00")
    call_command("set_stock", "mch_082", "wn_4417", "9", "149.00", verbosity=0)
    assert StockItem.objects.get().on_hand == 9
    for wrong, why in (
        (["mch_x", "wn_4417", "9", "1"], "no merchant"),
        (["mch_082", "wn_4417", "2", "1"], "reserved"),
        (["mch_082", "wn_4417", "9", "x"], "'x' is not a price"),
        (["mch_082", "wn_4417", "9", "120 kr"], "not a price in USD"),
        (["mch_082", "wn_4417", "9", "10.50", "--currency", "JPY"], "JPY"),
    ):
        with pytest.raises(CommandError, match=why):
            call_command("set_stock", *wrong)


def test_the_command_counts_a_single_bottle_in_the_singular(capsys: pytest.CaptureFixture[str]) -> None:
    item = stock(2)
    call_command("set_stock", item.merchant_id, item.wine_id, "1", "154.00")
    assert ": 1 bottle at USD 154.00" in capsys.readouterr().out


def test_shipping_costs_can_be_typed_with_a_sign_that_is_clear() -> None:
    item = stock(1)
    client = operator("change_seller")
    page = f"/admin/purchases/seller/{item.merchant_id}/change/"
    form = {"merchant": item.merchant_id, "orders_to": "a@merchant.example", "tax_percent": 0, "commission_percent": 0}
    assert "is not a shipping rate" in client.post(page, {**form, "shipping_rates": "SE: 99 kr"}).text
    assert client.post(page, {**form, "shipping_rates": "PL: 19,90 zł"}).status_code == 302
    assert "PL: 19.90 PLN" in client.get(page).text


def test_saving_a_price_keeps_the_bottles_that_were_sold_meanwhile(provider: PaymentServer) -> None:
    item, client = stock(2), operator("change_stockitem")
    form = open_form(client, f"/admin/purchases/stockitem/{item.pk}/change/", "Save")
    buy(buyer(provider), item, 2)
    work()
    StockItem.objects.update(counted=2)
    refused = form.send(client, price="no price")
    assert find_form(refused, "Save").send(client, price="160.00").status_code == 302
    assert StockItem.objects.values_list("on_hand", "counted", "price").get() == (0, 2, 160)


def test_saving_a_count_keeps_the_price_that_a_feed_sent_meanwhile() -> None:
    item, client = stock(2), operator("change_stockitem")
    form = open_form(client, f"/admin/purchases/stockitem/{item.pk}/change/", "Save")
    AnyOffer.objects.update(price_usd="160.00")
    form.send(client, on_hand="5")
    assert (StockItem.objects.get().on_hand, AnyOffer.objects.get().price_usd) == (5, 160)


def test_saving_a_seller_keeps_a_pause_that_its_page_did_not_show() -> None:
    item, client = stock(2), operator("change_seller")
    form = open_form(client, f"/admin/purchases/seller/{item.merchant_id}/change/", "Save")
    Seller.objects.update(paused_because="Stripe refused a payment.")
    assert "stays paused" in form.send(client, tax_percent="19", follow=True).text
    assert Seller.objects.values_list("paused_because", "tax_percent").get() == ("Stripe refused a payment.", 19)


def test_an_order_shows_its_delivery_and_only_the_actions_that_it_allows(provider: PaymentServer) -> None:
    client = operator("resume_purchase", "compensate_purchase", "resolve_purchase")

    def open_page(purchase: Purchase) -> tuple[dict[str, str], list[str]]:
        page = Page(client.get(f"{HERE}{purchase.pk}/change/").text)
        return page.facts, [a["href"].split("/")[-2] for a in page.all("a") if "/act/" in a["href"]]

    cancelled = paid(provider)
    assert open_page(cancelled)[1] == ["compensate"]
    cancel_and_accept(cancelled)
    work(waits=True)
    facts, actions = open_page(cancelled)
    assert (facts["Cancelled by"], actions) == ("the buyer", []) and facts["State"].startswith("Refunded (")
    delivered = ship(paid(provider))
    Purchase.objects.filter(pk=delivered.pk).update(arrived_at=timezone.now())
    facts, actions = open_page(delivered)
    assert (facts["Tracking number"], actions) == ("1Z", []) and facts["State"].startswith("Delivered (")
    assert facts["Shipped"] == f"{delivered.shipped_at:%Y-%m-%d %H:%M:%S} UTC"
    assert "Delivered" in client.get(HERE).text
