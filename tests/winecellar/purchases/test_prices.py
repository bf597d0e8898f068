"""A wine has one price at a shop: that of the offer, on the wine's page, on the page to buy and on the receipt."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.core.exceptions import ValidationError
from django.test import Client
from django.utils import timezone

from pricing.models import AnyOffer
from tests.helpers.cast import merchant, wine
from tests.helpers.pages.html import Page
from tests.helpers.pricing.observed import load_rates
from tests.helpers.purchases.cast import buy, buyer, stock
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.purchases import selectors
from winecellar.purchases.models import Purchase, StockItem
from winecellar.purchases.services import NotEnoughStockError, TotalChangedError

pytestmark = pytest.mark.django_db(transaction=True)


def test_stock_of_a_wine_makes_an_offer_at_its_price(provider: PaymentServer) -> None:
    stock(price="154.00")
    assert AnyOffer.objects.get().price_usd == Decimal("154.00")
    stock(price="149.00")
    assert AnyOffer.objects.get().price_usd == Decimal("149.00")
    seen = Page(Client().get("/wines/wn_4417").content.decode())
    assert seen.words.count("$149.00") >= 2  # the best price, and the offer
    assert "$154.00" not in seen.words.partition("Price history")[0]


def test_a_new_price_of_the_offer_is_the_price_to_buy_at(provider: PaymentServer) -> None:
    item, alice = stock(price="154.00"), buyer(provider)
    AnyOffer.objects.update(price_usd="140.00")
    assert selectors.get_item(item.pk).price == Decimal("140.00")
    with pytest.raises(TotalChangedError):
        buy(alice, item)  # at the price that the page showed before
    bought = buy(alice, item, 2, total=Decimal("280.00"))
    assert (bought.unit_price, bought.amount, bought.currency) == (Decimal("140.00"), Decimal("280.00"), "USD")
    client = Client()
    client.force_login(alice)
    assert "$140.00" in client.get(f"/buy/{item.pk}").content.decode()


def test_an_offer_in_another_currency_is_charged_in_it(provider: PaymentServer) -> None:
    load_rates((timezone.now().date() - timedelta(days=1)).isoformat(), USD="1.1")
    item = stock(price="100.00", currency="EUR")
    assert AnyOffer.objects.get().price_usd == Decimal("110.00")
    found = selectors.get_item(item.pk)
    assert (found.price, found.currency) == (Decimal("100.00"), "EUR")
    buy(buyer(provider), found)
    assert Purchase.objects.values_list("amount", "currency").get() == (Decimal("100.00"), "EUR")


def test_stock_without_an_offer_has_a_price_of_its_own(provider: PaymentServer) -> None:
    item = stock(price="154.00")
    AnyOffer.objects.all().delete()
    assert selectors.get_item(item.pk).price == Decimal("154.00")
    assert buy(buyer(provider), item).unit_price == Decimal("154.00")


def test_an_operators_stock_is_not_sold_while_the_merchants_offer_has_ended(provider: PaymentServer) -> None:
    item = stock(price="154.00")
    AnyOffer.objects.update(withdrawn_at=timezone.now())
    assert selectors.get_item(item.pk).on_hand == 0
    with pytest.raises(NotEnoughStockError):
        buy(buyer(provider), item)
    assert not Purchase.objects.exists()


@pytest.mark.parametrize(("price", "currency"), [("0", "USD"), ("-1", "USD"), ("5", "XXX")])
def test_an_invalid_price_changes_neither_the_stock_nor_the_offer(
    provider: PaymentServer, price: str, currency: str
) -> None:
    stock(price="154.00")
    with pytest.raises(ValidationError):
        stock(price=price, currency=currency)
    assert StockItem.objects.get().price == AnyOffer.objects.get().price_usd == Decimal("154.00")


def test_a_wine_that_is_no_longer_listed_gets_no_stock(provider: PaymentServer) -> None:
    wine(retired_at=timezone.now())
    with pytest.raises(ValidationError, match="no longer listed"):
        stock()
    assert not StockItem.objects.exists()


@pytest.mark.slow
def test_the_wines_page_says_which_offers_can_be_bought_here(provider: PaymentServer) -> None:
    item = stock(3)
    other = merchant("083", "La Cave du Pont")
    AnyOffer.objects.create(
        merchant=other, wine=wine(), price_usd="160.00", occurred_at=timezone.now(), seen_at=timezone.now(),
        event_id="evt_1", url="https://cave.example/montrose",
    )  # fmt: skip
    AnyOffer.objects.exclude(merchant=other).update(url="https://x.example/montrose")
    page = Page(Client().get("/wines/wn_4417").content.decode())
    here, there = page.table("Shop")
    assert here[0].startswith("Merchant X x.example 3 in stock · checked")
    assert here[2] == "Buy here from Merchant X"
    assert there[2] == "Go to shop : La Cave du Pont"
    assert [link["href"] for link in page.all("a")].count(f"/buy/{item.pk}?price=154.00&currency=USD") == 2
