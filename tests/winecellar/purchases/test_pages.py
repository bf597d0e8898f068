"""The pages to buy wine and to see purchases."""

import json
import re
from datetime import datetime, timedelta
from decimal import Decimal
from typing import Any
from urllib.error import HTTPError
from urllib.request import HTTPRedirectHandler, build_opener, urlopen

import pytest
from django.test import Client
from django.utils import timezone

from pricing.models import AnyOffer, Merchant
from tests.helpers.cast import ADDRESS, NOW, person, wine
from tests.helpers.pages.html import Page
from tests.helpers.purchases.cast import buy, buyer, later, state_of, stock, upkeep_now, work
from tests.helpers.purchases.pages import read, signed_in
from winecellar.accounts.models import User
from winecellar.accounts.personal_data import export
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.demo.stubs.scripts import PaymentScript
from winecellar.purchases import services
from winecellar.purchases.forms import ORDER_FIELDS
from winecellar.purchases.models import Card, Purchase, Seller, StockItem
from winecellar.purchases.state_machine import Event, PurchaseState

pytestmark = pytest.mark.django_db(transaction=True)
ADDRESS_LABEL = "Alice Winter Rebstr. 7 2nd floor 10115 Berlin Germany Phone: +49 30 1234"


class NoRedirect(HTTPRedirectHandler):
    def redirect_request(self, *_: Any, **__: Any) -> None:
        return None


def at(time: datetime) -> str:
    """Returns the `datetime` attribute of the <time> on a page."""
    return f"{time:%Y-%m-%dT%H:%M:%SZ}"


def form_of(page: Page) -> dict[str, Any]:
    """Returns the form as a browser would send it."""
    hidden = {each["name"]: each.get("value") for each in page.all("input") if each.get("type") == "hidden"}
    return {**{name: hidden[name] or "" for name in ORDER_FIELDS}, "is_adult": "on"}


def test_the_wine_page_links_to_what_can_be_bought(provider: PaymentServer, settings: Any) -> None:
    item = stock(3)
    page = read(Client().get("/wines/wn_4417"))
    assert "Merchant X 3 in stock · checked just now $154.00 Buy here from Merchant X" in page.words
    assert f"/buy/{item.pk}?price=154.00&currency=USD" in [a.get("href") for a in page.all("a")]
    assert Client().get(f"/buy/{item.pk}").status_code == 302, "who is not signed in signs in first"
    settings.PAYMENTS = None
    assert "Buy" not in read(Client().get("/wines/wn_4417")).words, "without a provider nothing is sold"


@pytest.mark.slow
def test_the_price_is_confirmed_and_the_purchase_shown_until_its_end(provider: PaymentServer) -> None:
    item = stock(12)
    client = signed_in(buyer(provider))
    page = read(client.get(f"/buy/{item.pk}?quantity=3"))
    assert page.facts == {
        "3 bottles": "$462.00",
        "Shipping": "Included",
        "Total with tax": "$462.00",
        "Deliver to": f"{ADDRESS_LABEL} Change address",
        "Pay with": "Visa ending in 4242",
    }
    assert "Pay $462.00" in page.words
    answer = client.post(f"/buy/{item.pk}", form_of(page))
    purchase = Purchase.objects.get()
    assert answer.headers["Location"] == f"/purchases/{purchase.pk}"
    page = read(client.get(f"/purchases/{purchase.pk}"))
    assert "Payment in progress" in page.words
    assert "Reserved until " in page.words
    assert at(purchase.reserved_until) in [time["datetime"] for time in page.all("time")]
    work()
    page = read(client.get(f"/purchases/{purchase.pk}"))
    assert "Receipt" in page.words
    assert "Your order is paid." in page.words
    when, charged = at(purchase.created_at), purchase.money.get()
    assert page.facts == {
        "Reference": purchase.reference,
        "Ordered": when,
        "Bottles": "3",
        "Price per bottle": "$154.00",
        "Shipping": "Included",
        "Total": "$462.00",
        "Card": "Visa ending in 4242",
        "Deliver to": ADDRESS_LABEL,
    }
    assert page.table("Type") == [["Charge", at(charged.at), "$462.00"]]
    assert read(client.get("/purchases")).table("Wine") == [
        ["Ch. Montrose 2016 (75 cl) 3 bottles from Merchant X Paid", when, "$462.00"]
    ]


@pytest.mark.slow
def test_a_double_click_and_the_back_button_buy_once(provider: PaymentServer) -> None:
    item = stock(12)
    client = signed_in(buyer(provider))
    form = form_of(read(client.get(f"/buy/{item.pk}")))
    first, second = client.post(f"/buy/{item.pk}", form), client.post(f"/buy/{item.pk}", form)
    work()
    third = client.post(f"/buy/{item.pk}", {**form, "quantity": "5"})  # after the back button
    assert first.headers["Location"] == second.headers["Location"] == third.headers["Location"]
    assert Purchase.objects.count() == 1


@pytest.mark.slow
def test_a_changed_total_is_shown_beside_the_confirmed_one(provider: PaymentServer) -> None:
    """Of a changed price, and of a changed shipping cost."""
    item = stock(12, "154.00")
    client = signed_in(buyer(provider))
    form = form_of(read(client.get(f"/buy/{item.pk}?quantity=2")))
    stock(12, "171.00")
    page = read(client.post(f"/buy/{item.pk}", form))
    assert "Old total $308.00 New total $342.00" in page.words
    Seller.objects.update(shipping_rates="DE: 12.50 USD")
    page = read(client.post(f"/buy/{item.pk}", form_of(page)))
    assert "Old total $342.00 New total $354.50" in page.words
    assert "Pay $354.50" in page.words
    assert not Purchase.objects.exists()
    again = form_of(page)
    assert (again["total"], again["token"] != form["token"]) == ("354.50", True)
    client.post(f"/buy/{item.pk}", again)
    assert Purchase.objects.values_list("amount", "shipping").get() == (Decimal("354.50"), Decimal("12.50"))


@pytest.mark.slow
def test_the_address_is_entered_before_the_first_order_and_saved_for_the_next(provider: PaymentServer) -> None:
    item, alice = stock(12), buyer(provider)
    User.objects.update(delivery_address={})
    client = signed_in(alice)
    page = read(client.get(f"/buy/{item.pk}"))
    assert "We need your address to calculate the shipping cost." in page.words
    assert "Pay" not in page.words
    there = f"/purchases/address?next=/buy/{item.pk}%3Fquantity%3D1"
    assert there in [link["href"] for link in page.all("a")]
    assert "This field is required." in read(client.post(there, {**ADDRESS, "city": " "})).words
    answer = client.post(there, {**ADDRESS, "next": f"/buy/{item.pk}"})
    assert answer.headers["Location"] == f"/buy/{item.pk}"
    page = read(client.get(f"/buy/{item.pk}"))
    assert page.facts["Deliver to"] == f"{ADDRESS_LABEL} Change address"
    form = form_of(page)
    client.post(there, {**ADDRESS, "street": "Elsewhere 1"})
    page = read(client.post(f"/buy/{item.pk}", form))
    assert "Your delivery address has changed. Nothing was bought." in page.words
    client.post(f"/buy/{item.pk}", form_of(page))
    assert "Elsewhere 1" in Purchase.objects.get().ship_to
    client.post(there, {**ADDRESS, "next": "https://elsewhere.example/"})
    assert "Elsewhere 1" in Purchase.objects.get().ship_to, "an order keeps its address"


def test_a_shop_that_does_not_ship_to_the_buyers_country_sells_nothing_there(provider: PaymentServer) -> None:
    item, alice = stock(12), buyer(provider)
    client = signed_in(alice)
    form = form_of(read(client.get(f"/buy/{item.pk}")))
    Seller.objects.update(shipping_rates="FR, BE: 9.90 USD")
    refused = read(client.post(f"/buy/{item.pk}", form)).words
    assert "Merchant X doesn’t ship to your country. Nothing was bought." in refused
    page = read(client.get(f"/buy/{item.pk}"))
    assert "Merchant X doesn’t ship to Germany" in page.words
    assert "Pay" not in page.words
    assert not Purchase.objects.exists()


@pytest.mark.slow
def test_a_buyer_confirms_their_age(provider: PaymentServer) -> None:
    item = stock(12)
    client = signed_in(buyer(provider))
    form = form_of(read(client.get(f"/buy/{item.pk}")))
    page = read(client.post(f"/buy/{item.pk}", {name: form[name] for name in ORDER_FIELDS}))
    assert "Please confirm your age. Nothing was bought." in page.words
    client.post(f"/buy/{item.pk}", form_of(page))
    assert Purchase.objects.get().entries.get().detail == "The buyer confirmed their age."


def test_tax_is_added_to_a_price_without_it(provider: PaymentServer) -> None:
    item = stock(12, "100.05")
    AnyOffer.objects.update(tax="excluded")
    Seller.objects.update(tax_percent="19")
    client = signed_in(buyer(provider))
    page = read(client.get(f"/buy/{item.pk}?quantity=2"))
    assert page.facts["Total with tax"] == "$238.12"
    client.post(f"/buy/{item.pk}", form_of(page))
    assert Purchase.objects.values_list("unit_price", "amount").get() == (Decimal("119.06"), Decimal("238.12"))


@pytest.mark.slow
def test_a_price_that_an_operator_enters_includes_tax(provider: PaymentServer) -> None:
    item = stock(12, "100.00")
    Merchant.objects.update(tax="excluded")
    AnyOffer.objects.update(tax="excluded")
    Seller.objects.update(tax_percent="19")
    client = signed_in(buyer(provider))
    for price, shown, offered in (("119.00", "$119.00", "100.00"), ("120.00", "$120.00", "120.00")):
        stock(12, price)
        assert read(client.get(f"/buy/{item.pk}")).facts["Total with tax"] == shown
        assert AnyOffer.objects.get().price_usd == Decimal(offered), "the same price with tax changes nothing"


SPOILT = [
    {"total": "0.01"},
    {"total": "NaN"},
    {"total": "1e400"},
    {"ship_to": "Somewhere else"},
    {"ship_to": ""},
    {"currency": "usd"},
    {"card": "pm_other"},
    {"token": "x"},
    {"token": ""},
    {"quantity": "0"},
    {"quantity": "-1"},
    {"quantity": "99999999999999999999"},
    {"quantity": "१"},
    {"quantity": "\x00"},
]


@pytest.mark.slow
def test_a_manipulated_form_buys_nothing(provider: PaymentServer) -> None:
    item = stock(12)
    client = signed_in(buyer(provider))
    for spoilt in SPOILT:
        form = {**form_of(read(client.get(f"/buy/{item.pk}"))), **spoilt}
        assert "Nothing was bought." in read(client.post(f"/buy/{item.pk}", form)).words, spoilt
        assert not Purchase.objects.exists(), spoilt


@pytest.mark.slow
def test_the_page_explains_why_a_buyer_cannot_buy(provider: PaymentServer) -> None:
    item = stock(1)
    slow = signed_in(buyer(provider, "bob"))
    form = form_of(read(slow.get(f"/buy/{item.pk}")))
    buy(buyer(provider), item)
    assert "This wine has just sold out." in read(slow.post(f"/buy/{item.pk}", form)).words
    stock(5)
    charlie = person("charlie")
    services.save_address(buyer=charlie, address=ADDRESS)
    assert (
        "Add card You enter your card at our payment provider." in read(signed_in(charlie).get(f"/buy/{item.pk}")).words
    )
    assert (
        "Please confirm your email address first"
        in read(signed_in(person("d", confirmed=False)).get(f"/buy/{item.pk}")).words
    )
    assert slow.get("/buy/999999").status_code == 404


def test_another_persons_purchase_is_a_404_and_visitors_must_sign_in(provider: PaymentServer) -> None:
    purchase = buy(buyer(provider), stock(1))
    assert signed_in(person("bob")).get(f"/purchases/{purchase.pk}").status_code == 404
    assert Client().get(f"/purchases/{purchase.pk}").status_code == 302
    assert signed_in(person("bob")).get("/purchases?before=x").status_code == 200


@pytest.mark.slow
def test_every_state_has_a_page_with_its_description(provider: PaymentServer) -> None:
    from winecellar.purchases.labels import DESCRIPTIONS

    user = buyer(provider)
    purchase = buy(user, stock(1))
    client = signed_in(user)
    for state in PurchaseState:
        Purchase.objects.update(state=state)
        assert DESCRIPTIONS[state].split(".")[0] in read(client.get(f"/purchases/{purchase.pk}")).words
        read(client.get("/purchases"))


@pytest.mark.slow
def test_charge_and_refund_are_both_shown_with_the_residue(provider: PaymentServer) -> None:
    provider.script = PaymentScript("confirm: taken-reset")
    user = buyer(provider)
    purchase = buy(user, stock(1))
    work()
    services.intervene(purchase_id=purchase.pk, event=Event.COMPENSATE, by="1", note="n", now=timezone.now())
    work(waits=True)
    shown = read(signed_in(user).get(f"/purchases/{purchase.pk}")).words
    assert "Refunded" in shown
    assert re.search(r"Charges and refunds .* Charge .* \$154\.00 Refund .* −\$154\.00", shown)
    assert "both the charge and the refund" in shown and "5 to 10 business days" in shown


@pytest.mark.slow
def test_a_card_is_added_on_the_providers_page_and_can_be_removed(provider: PaymentServer, settings: Any) -> None:
    user, item = person(), stock(1)
    services.save_address(buyer=user, address=ADDRESS)
    client = signed_in(user)
    address = client.post("/purchases/card", {"next": f"/buy/{item.pk}", "redirect": ""})["Location"]
    origin = address.partition("/pay/")[0]
    assert f"form-action 'self' {origin};" in client.get(f"/buy/{item.pk}")["Content-Security-Policy"]
    assert "form-action 'self';" in client.get("/purchases")["Content-Security-Policy"]
    from_old_page = client.post("/purchases/card")
    assert (from_old_page.status_code, from_old_page["Refresh"].partition("/pay/")[0]) == (200, f"0; url={origin}")
    assert client.get("/purchases/card/back").status_code == 302, "who turns back has no card"
    assert not Card.objects.exclude(method_id="").exists()
    # Uses the provider's page as a browser does.
    assert b"A card that works" in urlopen(address).read()
    import http.client
    from urllib.parse import urlsplit

    connection = http.client.HTTPConnection(urlsplit(address).netloc)
    connection.request(
        "POST", urlsplit(address).path, "card=4242", {"Content-Type": "application/x-www-form-urlencoded"}
    )
    back = connection.getresponse().headers["Location"]
    assert back.startswith(f"{settings.SITE_URL}/purchases/card/back?session_id=")
    assert client.get(back.removeprefix(settings.SITE_URL)).headers["Location"] == f"/buy/{item.pk}"
    assert Card.objects.get(user=user).label == "Visa ending in 4242"
    # Another person cannot use the link to get this card.
    bob = signed_in(person("bob"))
    bob.post("/purchases/card")
    bob.get(back.removeprefix(settings.SITE_URL))
    assert Card.objects.get(user=person("bob")).method_id == ""
    purchase = buy(user, item)
    client.post("/purchases/card/remove")
    assert Card.objects.get(user=user).method_id == ""
    work()
    assert state_of(purchase) is PurchaseState.COMPLETED, "what is under way goes on"


@pytest.mark.slow
def test_an_unavailable_provider_is_explained(provider: PaymentServer) -> None:
    provider.script = PaymentScript("card: 503*2")
    client = signed_in(person())
    for ask in (lambda: client.post("/purchases/card"), lambda: client.get("/purchases/card/back?session_id=cs_1")):
        assert ask().status_code == 302
        assert "The payment provider is unavailable." in read(client.get("/purchases")).words
    assert client.get("/purchases/card/back?session_id=cs_1/../x").status_code == 302
    assert client.post("/purchases/card", {"next": "https://elsewhere.example/"}).status_code == 200
    assert "elsewhere" not in client.get("/purchases/card/back").headers["Location"]


@pytest.mark.slow
def test_the_pages_make_a_fixed_number_of_queries(provider: PaymentServer, django_assert_num_queries: Any) -> None:
    user = buyer(provider)
    for number in range(3):
        purchase = buy(user, stock(12, number=str(number + 1)))
        work()
    client = signed_in(user)
    item = StockItem.objects.first()
    assert item is not None
    with django_assert_num_queries(2 + 1 + 3):  # session, user; unread alerts; purchase, log, money
        client.get(f"/purchases/{purchase.pk}")
    with django_assert_num_queries(2 + 1 + 2):  # purchases, card
        client.get("/purchases")
    with django_assert_num_queries(2 + 1 + 5):  # stock item, its offer, card, open order, confirmed address
        client.get(f"/buy/{item.pk}")


@pytest.mark.slow
def test_the_export_has_purchases_with_their_log_and_no_secrets(provider: PaymentServer) -> None:
    user = buyer(provider)
    purchase = buy(user, stock(1))
    buy(buyer(provider, "bob"), stock(3))
    work()
    document = json.loads("".join(export(person=User.objects.get(pk=user.pk), now=NOW)))
    (row,) = document["purchases"]
    assert (row["reference"], row["amount"], row["state"]) == (purchase.reference, "154.00", "completed")
    assert row["ship_to"].startswith("Alice Winter\nRebstr. 7")
    assert document["person"]["delivery_address"] == ADDRESS
    assert {entry["purchase"] for entry in document["entries"]} == {purchase.pk}
    assert [money["kind"] for money in document["money"]] == ["charge"]
    assert [card["label"] for card in document["cards"]] == ["Visa ending in 4242"]


@pytest.mark.slow
def test_purchases_of_an_erased_buyer_stay_without_a_name(provider: PaymentServer) -> None:
    from winecellar.accounts.personal_data import erase_account

    user = buyer(provider)
    purchase = buy(user, stock(1))
    work()
    erase_account(user=user)
    purchase.refresh_from_db()
    assert (purchase.buyer, purchase.state) == (None, PurchaseState.COMPLETED)
    assert not Card.objects.exists()
    assert wine().pk == purchase.item.wine_id


@pytest.mark.slow
def test_a_payment_that_takes_too_long_is_explained(provider: PaymentServer, settings: Any) -> None:
    settings.PAYMENT_TIMEOUT = timedelta(seconds=0.3)
    provider.script = PaymentScript("confirm: hang:0.6")
    user = buyer(provider)
    purchase = buy(user, stock(1))
    work()
    later(purchase, minutes=1)
    upkeep_now()
    shown = read(signed_in(user).get(f"/purchases/{purchase.pk}")).words
    assert "Checking the payment" in shown
    assert "If your card was charged, you get the bottles, or a full refund" in shown


@pytest.mark.slow
def test_a_total_below_the_card_minimum_reserves_nothing(provider: PaymentServer) -> None:
    item = stock(3, "100.00", currency="HUF")
    client = signed_in(buyer(provider))
    refused = read(client.post(f"/buy/{item.pk}", form_of(read(client.get(f"/buy/{item.pk}")))))
    assert "Card payments must be at least 175.00 HUF. Nothing was bought." in refused.words
    assert not Purchase.objects.exists()
    two = read(client.get(f"/buy/{item.pk}?quantity=2"))
    assert client.post(f"/buy/{item.pk}", form_of(two)).status_code == 302


@pytest.mark.slow
@pytest.mark.parametrize(("answer", "state"), [("yes", PurchaseState.COMPLETED), ("no", PurchaseState.RELEASED)])
def test_a_buyer_confirms_the_payment_with_their_bank(
    provider: PaymentServer, settings: Any, answer: str, state: PurchaseState
) -> None:
    settings.SITE_URL = "http://testserver"
    client = signed_in(buyer(provider, declines="authentication_required"))
    purchase = buy(User.objects.get(), stock(1))
    work()
    page = Page(client.get(f"/purchases/{purchase.pk}").content.decode())
    assert "Your bank asks you to confirm this payment." in page.words
    (link,) = [a["href"] for a in page.all("a") if "/bank/" in str(a["href"])]
    assert "Confirm the payment" in urlopen(link).read().decode()
    with pytest.raises(HTTPError) as redirected:  # there is no server at the test client's address
        build_opener(NoRedirect).open(link, data=f"answer={answer}".encode())
    back = str(redirected.value.headers["Location"])
    assert back.startswith(f"http://testserver/purchases?order={purchase.reference}&payment_intent=")
    assert client.get(back).url == f"/purchases/{purchase.pk}", "the address no longer names the payment"
    work()
    assert state_of(purchase) is state
    text = read(client.get(f"/purchases/{purchase.pk}")).words
    assert ("Your bank did not confirm the payment." in text) is (answer == "no")
    assert "Confirm with your bank" not in text


@pytest.mark.slow
def test_an_unconfirmed_payment_is_canceled_when_the_reservation_ends(provider: PaymentServer) -> None:
    purchase = buy(buyer(provider, declines="authentication_required"), stock(1))
    work()
    later(purchase, minutes=1)
    upkeep_now()
    work()
    assert state_of(purchase) is PurchaseState.RELEASED
    assert provider.bank.net_charges() == {purchase.reference: 0}


def test_without_payments_the_account_leads_only_former_buyers_to_purchases(
    provider: PaymentServer, settings: Any
) -> None:
    alice = buyer(provider)
    buy(alice, stock())
    customer, other = signed_in(alice), signed_in(person("noor"))
    assert "My purchases" in other.get("/account").text
    settings.PAYMENTS = None
    assert "My purchases" in customer.get("/account").text
    assert "My purchases" not in other.get("/account").text
