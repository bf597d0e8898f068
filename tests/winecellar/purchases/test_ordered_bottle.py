"""An order names its bottle, as it was at the purchase."""

import pytest
from django.core import mail
from django.test import Client

from pricing.models import Listing, Merchant, Wine
from tests.helpers.catalogues.price_lists import send
from tests.helpers.pages.html import Page
from tests.helpers.purchases.cast import buy, buyer, cancel_and_accept, stock, work
from tests.helpers.purchases.pages import shipping_page
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.purchases.models import Purchase, Seller, StockItem
from winecellar.purchases.selectors import get_item

pytestmark = pytest.mark.django_db(transaction=True)


def order_from_list(provider: PaymentServer, head: str, *rows: str) -> Purchase:
    """Buys the dearest wine of a merchant's price list."""
    shop = Merchant.objects.create(pk="mch_x", name="x", currency="USD", default_size_ml=750)
    Seller.objects.create(merchant=shop, orders_to="orders@merchant.example")
    send("x", *rows, head=head)
    return buy(buyer(provider), get_item(StockItem.objects.latest("price").pk))


@pytest.mark.slow
def test_everybody_sees_the_size_and_the_merchant_their_own_id_and_title(
    provider: PaymentServer, client: Client
) -> None:
    purchase = order_from_list(
        provider,
        "sku,title,size,price,stock",
        "L-75,Château Lestage 2016,75cl,40,9",
        "L-150,Château Lestage 2016 Magnum,150cl,90,9",
    )
    Listing.objects.update(title="Renamed")
    Wine.objects.update(size_ml=375)
    work()
    client.force_login(purchase.buyer)
    client.post(f"/purchases/{purchase.pk}/cancel")
    work()
    cancel_and_accept(purchase)
    work(waits=True)
    name, own = "Château Lestage 2016 (Magnum, 1.5 l)", "Your ID L-150 Your title Château Lestage 2016 Magnum"
    assert len(mail.outbox) == 5
    for email in mail.outbox:
        assert name in email.subject
        for words in (" ".join(email.body.split()), " ".join(Page(email.alternatives[0][0]).words.split())):
            assert name in words
            assert (own in words.replace(":", "")) == (email.to == ["orders@merchant.example"])
    assert own in shipping_page(purchase)
    for page in ("/purchases", f"/purchases/{purchase.pk}"):
        assert name in " ".join(client.get(page).text.split())


@pytest.mark.parametrize(
    ("lines", "product_id"),
    [
        (("sku,title,price,stock", "A,Château Lestage 2016,45,9", "B,Château Lestage 2016,40,9"), "B"),
        (("sku,title,price,stock", "A,Château Lestage 2016 In Bond,40,9", "B,Château Lestage 2016,40,9"), "B"),
        (("title,price,stock", "Château Lestage 2016,40,9"), ""),
    ],
)
@pytest.mark.slow
def test_the_id_is_the_merchants_own_of_the_listing_that_was_paid_for(
    provider: PaymentServer, lines: tuple[str, ...], product_id: str
) -> None:
    purchase = order_from_list(provider, *lines)
    assert (purchase.product_id, purchase.product_title) == (product_id, "Château Lestage 2016")


def test_the_longest_name_keeps_its_size(provider: PaymentServer) -> None:
    item = stock(1)
    Wine.objects.update(name="N" * 200, producer="P" * 100, size_ml=3_000)
    assert buy(buyer(provider), item).wine_name.endswith(" 2016 (Double magnum, 3\N{NO-BREAK SPACE}l)")


def test_an_order_without_a_size_shows_the_merchant_that_of_today(provider: PaymentServer) -> None:
    purchase = buy(buyer(provider), stock(1))
    Purchase.objects.update(size_ml=None)
    assert "75 cl, as we list this wine today" in " ".join(shipping_page(purchase).split())
