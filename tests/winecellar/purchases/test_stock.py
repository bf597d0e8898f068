"""Stock from merchants' feeds: every format brings it, sales reduce it, counts correct it, and nothing is oversold."""

from datetime import datetime, timedelta
from decimal import Decimal
from typing import Any

import pytest
from django.test import Client
from django.utils import timezone

from pricing.callbacks import StockCount
from pricing.feeds import credentials
from pricing.listings.services import expect_changes
from pricing.models import Merchant
from pricing.offers.services import record_observations
from pricing.price_rules import PriceObservation
from tests.helpers import cast
from tests.helpers.catalogues import importing
from tests.helpers.feeds.client import Feed, observation
from tests.helpers.feeds.shops import SECRET, send, shopify_product, shopify_variant
from tests.helpers.purchases.cast import buy, buyer, check_books, state_of, stock, work
from winecellar.demo.stubs.payments_api import PaymentServer
from winecellar.purchases import selectors
from winecellar.purchases.models import Seller, StockItem
from winecellar.purchases.services import NotEnoughStockError
from winecellar.purchases.state_machine import PurchaseState
from winecellar.purchases.stock import count_bottles

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.fixture
def seller() -> Merchant:
    merchant = cast.merchant()
    Merchant.objects.update(currency="USD")
    cast.wine()
    Seller.objects.create(merchant=merchant, orders_to="orders@merchant.example")
    return Merchant.objects.get()


def feed(quantity: int | None, *, price: str = "154.00", at: datetime | None = None) -> None:
    """The merchant sends its price with the number of bottles."""
    now = timezone.now()
    seen = PriceObservation.of("wn_4417", Decimal(price), "USD", at or now, quantity=quantity)
    record_observations(merchant=cast.merchant(), observations=[seen], attributes={}, now=now)


def withdraw() -> None:
    seen = PriceObservation("wn_4417", None, timezone.now(), withdrawn=True)
    record_observations(merchant=cast.merchant(), observations=[seen], attributes={}, now=timezone.now())


def free() -> int:
    return selectors.get_item(StockItem.objects.get().pk).free


# --- Formats ----------------------------------------------------------------------------------------------------


def by_json(seller: Merchant, **fields: Any) -> None:
    key = credentials.create_key(merchant=seller, note="", now=timezone.now())[1]
    response = Feed(key).post(observation(**fields))
    assert (response.status_code, response.json()["ignored_fields"]) == (202, 0)


def by_shop(seller: Merchant, system: str, document: dict[str, Any]) -> None:
    credentials.create_secret(merchant=seller, note="", now=timezone.now(), text=SECRET, kind=system)
    assert send(system, document, {}).status_code == 202


def by_file(seller: Merchant, text: str, name: str = "stock.csv") -> None:
    importing.taken(seller, text.encode(), name=name, currency="USD")


VARIANT = {"inventory_quantity": 7, "inventory_policy": "deny"}
CSV = "id,title,size,vintage,price,currency"
MONTROSE = "A1,Ch. Montrose,75cl,2016,154.00,USD"
FORMATS = {
    "JSON": lambda seller: by_json(seller, quantity=7),
    "JSON, as text": lambda seller: by_json(seller, quantity="7"),
    "Shopify": lambda seller: by_shop(seller, "shopify", shopify_product(shopify_variant(**VARIANT))),
    "a price list": lambda seller: by_file(seller, f"{CSV},stock\n{MONTROSE},7\n"),
    "a price list with two columns": lambda seller: by_file(
        seller, f"{CSV},availability,quantity\n{MONTROSE},in stock,7\n"
    ),
    "Wine-Searcher": lambda seller: by_file(
        seller, "A1|Ch. Montrose||2016|75cl|154.00|7|https://shop.example/7|1|inc|retail||1012361|\n", "feed.txt"
    ),
    "Vivino": lambda seller: by_file(
        seller,
        "<vivino-product-list><product><product-name>Ch. Montrose 2016</product-name><price>154.00</price>"
        "<bottle_size>75cl</bottle_size><bottle_quantity>1</bottle_quantity><inventory-count>7</inventory-count>"
        "<extras><product-id>A1</product-id></extras></product></vivino-product-list>",
        "feed.xml",
    ),
    "Shopify’s export": lambda seller: by_file(
        seller,
        "Handle,Title,Option1 Value,Variant Inventory Tracker,Variant Inventory Qty,Variant Inventory Policy,"
        "Variant Price,Published\nmontrose,Ch. Montrose 2016 75cl,Default Title,shopify,7,deny,154.00,true\n",
    ),
}


@pytest.mark.parametrize("send_stock", FORMATS.values(), ids=FORMATS)
def test_a_wine_that_comes_with_a_number_of_bottles_is_for_sale(seller: Merchant, send_stock: Any) -> None:
    send_stock(seller)
    assert StockItem.objects.values_list("merchant", "wine", "on_hand", "reserved").get() == (
        *("mch_082", "wn_4417"),
        *(7, 0),
    )


@pytest.mark.parametrize("quantity", [-1, 1.5, "many", None, [], 10**9])
def test_an_unusable_number_of_bottles_is_an_ignored_field(seller: Merchant, quantity: Any) -> None:
    key = credentials.create_key(merchant=seller, note="", now=timezone.now())[1]
    answer = Feed(key).post(observation(quantity=quantity)).json()
    assert (answer["accepted"], answer["ignored_fields"]) == (1, 1)
    assert not StockItem.objects.exists()


def test_only_merchants_that_sell_here_by_their_feeds_have_stock_from_them(seller: Merchant) -> None:
    Seller.objects.update(stock_from_feed=False)
    feed(7)
    assert not StockItem.objects.exists()
    item = stock(3)
    feed(7)
    assert StockItem.objects.get().on_hand == 3, "an operator's number stays"
    Seller.objects.all().delete()
    feed(8)
    item.refresh_from_db()
    assert item.on_hand == 3


@pytest.mark.slow
def test_a_merchant_that_begins_to_sell_brings_its_unchanged_rows_once_more(seller: Merchant) -> None:
    Seller.objects.update(stock_from_feed=False)
    text = f"{CSV},stock\n{MONTROSE},7\n".encode()
    importing.taken(seller, text)
    Seller.objects.update(stock_from_feed=True)
    importing.taken(seller, text, hours=24)
    assert not StockItem.objects.exists(), "the file has not changed"
    expect_changes(seller)
    importing.taken(seller, text, hours=48)
    assert StockItem.objects.get().on_hand == 7


# --- Sales and counts -------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_a_sale_reduces_the_stock_and_the_next_feed_corrects_it(seller: Merchant, provider: PaymentServer) -> None:
    feed(10)
    alice = buyer(provider)
    buy(alice, StockItem.objects.get(), 2)
    assert free() == 8
    feed(10, price="160.00")
    assert free() == 8, "the merchant has not subtracted the reserved bottles"
    work()
    assert free() == 8
    feed(10)
    assert free() == 8, "nor does it know of the sale"
    feed(8)
    assert free() == 8, "now it does"
    feed(20)
    assert free() == 20


@pytest.mark.slow
def test_a_feed_from_before_a_sale_does_not_bring_the_bottles_back(seller: Merchant, provider: PaymentServer) -> None:
    before = timezone.now()
    feed(10, at=before - timedelta(hours=1))
    buy(buyer(provider), StockItem.objects.get(), 2)
    work()
    feed(12, at=before)
    assert free() == 10, "two more than at the last count, and two sold"
    feed(50, at=before - timedelta(minutes=1))
    assert free() == 10, "an older feed is late"


ENDINGS = {
    "is sold out": f"A1{MONTROSE[2:]},0",
    "costs more": f"A1{MONTROSE[2:]},12".replace("154.00", "190.00"),
    "is missing": "",
}


@pytest.mark.cases(4)
@pytest.mark.slow
@pytest.mark.parametrize(("left", "free_afterwards"), [("4", 1), ("", 0), ("9", 6)])
@pytest.mark.parametrize("ending", ENDINGS.values(), ids=ENDINGS)
def test_of_two_listings_of_a_wine_only_the_bottles_of_the_offered_one_are_sold(
    seller: Merchant, provider: PaymentServer, ending: str, left: str, free_afterwards: int
) -> None:
    """The cheaper one ends after a sale of 3 bottles and while 2 are reserved; both may be the same bottles."""
    other = f"B2{MONTROSE[2:]},{left}".replace("154.00", "171.00")

    def send_file(first: str) -> None:
        hours = (timezone.now() - cast.NOW) / timedelta(hours=1)
        text = "\n".join(filter(None, (f"{CSV},stock", other, first)))
        importing.taken(seller, text.encode(), currency="USD", hours=hours, absent="withdraw", smallest_share=50)

    send_file(f"{MONTROSE},12")
    item = StockItem.objects.get()
    assert free() == 12
    buy(buyer(provider), item, 3)
    work()
    waiting = buy(buyer(provider, "bob"), item, 2)
    send_file(ending)
    item = selectors.get_item(item.pk)
    assert (str(item.price), item.actual) == ("171.00", max(int(left or 0) - 3, 0))
    assert item.free == max(item.actual - 2, 0)
    work(waits=True)
    is_there = int(left or 0) >= 5
    assert state_of(waiting) is (PurchaseState.COMPLETED if is_there else PurchaseState.REFUNDED)
    assert free() == (free_afterwards - 2 if is_there else free_afterwards)


@pytest.mark.slow
def test_bottles_that_the_merchant_sold_before_the_payment_are_refunded(
    seller: Merchant, provider: PaymentServer
) -> None:
    """The feed arrives between the reservations and the payments."""
    feed(3)
    item = StockItem.objects.get()
    purchases = [buy(buyer(provider, name), item) for name in ("alice", "bob", "charlie")]
    feed(1)
    item.refresh_from_db()
    assert (item.actual, item.reserved, item.free) == (1, 3, 0)
    with pytest.raises(NotEnoughStockError):
        buy(buyer(provider, "dora"), item)
    work(waits=True)
    assert sorted(state_of(purchase) for purchase in purchases) == [
        PurchaseState.COMPLETED,
        PurchaseState.REFUNDED,
        PurchaseState.REFUNDED,
    ]
    item.refresh_from_db()
    assert (item.on_hand, item.reserved, item.missing) == (0, 0, 0)
    check_books(provider, bottles={item.pk: 1})


@pytest.mark.slow
def test_a_declined_card_leaves_the_last_bottle_to_the_other_buyer(seller: Merchant, provider: PaymentServer) -> None:
    feed(2)
    item = StockItem.objects.get()
    declined, paid = buy(buyer(provider, declines="insufficient_funds"), item), buy(buyer(provider, "bob"), item)
    feed(1)
    work(waits=True)
    assert (state_of(declined), state_of(paid)) == (PurchaseState.RELEASED, PurchaseState.COMPLETED)
    item.refresh_from_db()
    assert (item.on_hand, item.reserved, item.missing) == (0, 0, 0)


@pytest.mark.slow
def test_what_the_feed_no_longer_offers_cannot_be_bought(seller: Merchant, provider: PaymentServer) -> None:
    feed(3)
    item = StockItem.objects.get()
    alice = buyer(provider)
    withdraw()
    client = Client()
    client.force_login(alice)
    assert "Sold out" in client.get(f"/buy/{item.pk}").content.decode()
    with pytest.raises(NotEnoughStockError):
        buy(alice, item)
    feed(3)
    assert free() == 3


@pytest.mark.parametrize(
    ("actual", "counted", "quantity", "minutes", "is_new", "expected"),
    [
        (8, None, 5, 1, False, 5),  # the first count
        (8, 10, 10, 1, False, 8),  # repeated
        (8, 10, 9, 1, False, 9),  # news
        (8, 10, 13, -1, False, 11),  # counted before our last sale
        (1, 10, 5, -1, False, 0),  # never less than none
        (0, 1, 1, 1, True, 1),  # back in stock
        (8, 10, 3, -9, False, 8),  # older than the last count
    ],
)
def test_a_count_replaces_ours_only_if_it_is_news(
    actual: int, counted: int | None, quantity: int, minutes: int, is_new: bool, expected: int
) -> None:
    """The last count was five minutes before our last sale."""
    sold_at = cast.NOW
    item = StockItem(on_hand=actual, counted=counted, changed_at=sold_at)
    item.counted_at = None if counted is None else sold_at - timedelta(minutes=5)
    at = sold_at + timedelta(minutes=minutes)
    count_bottles(item, StockCount("wn_4417", quantity, at, Decimal(1), "USD", is_new=is_new))
    assert item.actual == expected


def test_a_first_count_that_is_older_than_the_operators_number_changes_nothing() -> None:
    item = StockItem(on_hand=3, changed_at=cast.NOW)
    count = StockCount("wn_4417", 9, cast.NOW - timedelta(minutes=1), Decimal(1), "USD", is_new=False)
    count_bottles(item, count)
    assert (item.on_hand, item.counted) == (3, None)


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["", MONTROSE.replace("154.00", "#N/A") + ",12\n"])
def test_bottles_that_we_have_sold_stay_sold_when_a_lapsed_row_returns(
    seller: Merchant, provider: PaymentServer, fault: str
) -> None:
    def send_file(rows: str) -> None:
        hours = (timezone.now() - cast.NOW) / timedelta(hours=1)
        other = "B2" + MONTROSE[2:].replace("Montrose", "Talbot")
        importing.taken(seller, f"{CSV},stock\n{rows}{other},1\n".encode(), hours=hours)

    send_file(f"{MONTROSE},12\n")
    item = StockItem.objects.get(wine="wn_4417")
    buy(buyer(provider), item, 3)
    work()
    send_file(fault)
    assert selectors.get_item(item.pk).free == 0
    send_file(f"{MONTROSE},12\n")
    assert selectors.get_item(item.pk).free == 9
