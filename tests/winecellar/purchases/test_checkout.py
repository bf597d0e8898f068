"""The checkout buys nothing that its buyer has not seen, and has a way on from each refusal."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest
from django.db import connection

from pricing.models import AnyOffer
from tests.helpers.cast import ADDRESS
from tests.helpers.pages.forms import make_browser, open_form
from tests.helpers.purchases.cast import buy, buyer, cancel_and_accept, stock, work
from tests.helpers.purchases.pages import read
from winecellar.accounts.models import User
from winecellar.purchases.forms import DeliveryAddressForm
from winecellar.purchases.models import Purchase, Seller
from winecellar.purchases.services import BuyRefusedError

pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]


def link(page, words):
    (address,) = [each["href"] for each in page.all("a") if words in each["href"]]
    return address


def test_a_second_tab_and_a_later_visit_show_the_order_and_ask_before_another(provider):
    item, alice = stock(12), make_browser(buyer(provider))
    address = f"/buy/{item.pk}?quantity=2"
    first, second = (open_form(alice, address, "Pay") for _ in range(2))
    first.send(alice, is_adult="on")
    work()
    assert "You have already ordered this wine" in read(second.send(alice, is_adult="on")).words
    page = read(alice.get(address))
    assert "2 bottles from Merchant X · $308.00 · Paid" in page.words and "Pay $" not in page.words
    assert Purchase.objects.count() == 1
    again = link(page, "after=")
    open_form(alice, again, "Pay").send(alice, is_adult="on")
    assert [purchase.quantity for purchase in Purchase.objects.all()] == [2, 2]
    assert "Pay $" not in read(alice.get(again)).words, "Back asks again"


def test_of_two_tabs_that_pay_at_once_one_buys(provider):
    item, alice = stock(12), buyer(provider)

    def pay(_):
        with suppress(BuyRefusedError):
            buy(alice, item, after="")
        connection.close()

    with ThreadPoolExecutor(4) as threads:
        list(threads.map(pay, range(4)))
    assert Purchase.objects.count() == 1


def test_other_wines_other_people_and_cancelled_orders_bring_no_question(provider):
    item, alice = stock(12), buyer(provider)
    buy(buyer(provider, "bob"), item)
    buy(alice, stock(12, number="1"))
    purchase = buy(alice, item, after="")
    cancel_and_accept(purchase)
    assert buy(alice, item, after="") != purchase


def test_a_card_that_was_replaced_in_another_tab_is_not_charged(provider):
    item, alice = stock(12), make_browser(buyer(provider))
    form = open_form(alice, f"/buy/{item.pk}", "Pay")
    buyer(provider)  # another card with the same last digits
    assert "Your card has changed. Nothing was bought." in read(form.send(alice, is_adult="on")).words
    assert not Purchase.objects.exists()


def test_a_buyer_who_holds_the_last_bottles_is_led_to_their_order(provider):
    item, alice = stock(1), buyer(provider, declines="authentication_required")
    purchase = buy(alice, item)
    work()
    page = read(make_browser(alice).get(f"/buy/{item.pk}"))
    assert link(page, f"/purchases/{purchase.pk}") and "Place another order" not in page.words


def test_after_a_decline_the_buyer_keeps_the_quantity_and_can_change_the_card(provider):
    item, user = stock(12), buyer(provider, declines="expired_card")
    purchase, alice = buy(user, item, 2), make_browser(user)
    work()
    page = read(alice.get(f"/purchases/{purchase.pk}"))
    assert "After 5 failed or cancelled orders in 24 hours" in page.words
    again = link(page, "/buy/")
    assert open_form(alice, again, "Use another card").values["next"] == [f"/buy/{item.pk}?quantity=2"]
    address_form = open_form(alice, link(read(alice.get(again)), "/address"), "Save address")
    assert address_form.send(alice).url == f"/buy/{item.pk}?quantity=2"


def test_the_checkout_says_why_its_price_is_not_that_of_the_wines_page(provider):
    item, alice = stock(12, "80.00"), make_browser(buyer(provider))
    address = next(a["href"] for a in read(alice.get("/wines/wn_4417")).all("a") if "/buy/" in a["href"])
    assert "has changed" not in read(alice.get(address)).words
    stock(12, "95.00")
    assert "The price has changed from $80.00 to $95.00" in read(alice.get(address)).words
    AnyOffer.objects.update(tax="excluded")
    Seller.objects.update(tax_percent="20")
    words = read(alice.get(f"/buy/{item.pk}?price=95.00&currency=USD")).words
    assert "$114.00 per bottle" in words and "the shop’s price of $95.00 plus tax" in words
    assert "has changed" not in words


@pytest.mark.parametrize(("country", "needed"), [("US", {"postcode", "region"}), ("DE", {"postcode"}), ("IE", set())])
def test_an_address_has_the_parts_that_its_country_needs(country, needed):
    form = DeliveryAddressForm({**ADDRESS, "country": country, "postcode": " ", "region": ""})
    assert form.errors.keys() == needed


def test_nothing_is_charged_for_a_saved_address_that_is_incomplete(provider):
    item, user = stock(12), buyer(provider)
    User.objects.update(delivery_address={**ADDRESS, "country": "US", "region": ""})
    assert "Complete address" in read(make_browser(user).get(f"/buy/{item.pk}")).words
    with pytest.raises(BuyRefusedError, match="Add a delivery address"):
        buy(user, item)
