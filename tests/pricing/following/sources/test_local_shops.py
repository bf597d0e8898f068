"""The shops on localhost that tests and the demo follow behave like the real systems."""

import json
import socket
import urllib.error
import urllib.request
from collections.abc import Iterator
from typing import Any

import pytest

from tests.helpers.time_limits import WAIT_TIMEOUT
from winecellar.demo.stubs.scripts import EmailScript
from winecellar.demo.stubs.shops import LocalShop, ShopBottle, demo_bottles


@pytest.fixture
def shop(request: pytest.FixtureRequest) -> Iterator[LocalShop]:
    bottles = [ShopBottle(f"Cuvée {number} 2019", "20.00") for number in range(260)]
    there = LocalShop(request.param, bottles, currency="EUR").start()
    yield there
    there.close()


def ask(shop: LocalShop, path: str, **headers: str) -> Any:
    request = urllib.request.Request(f"{shop.address}{path}", headers=headers)
    with urllib.request.urlopen(request, timeout=WAIT_TIMEOUT) as response:
        return json.load(response) if "json" in response.headers["Content-Type"] else response.read().decode()


@pytest.mark.parametrize("shop", ["shopify"], indirect=True)
def test_shopify_has_pages_and_refuses_to_go_beyond_25000(shop: LocalShop) -> None:
    sizes = [len(ask(shop, f"/products.json?limit=300&page={page}")["products"]) for page in (1, 2, 3)]
    assert sizes == [250, 10, 0]
    assert len(ask(shop, "/collections/wine/products.json")["products"]) == 30
    assert ask(shop, "/meta.json")["currency"] == "EUR"
    with pytest.raises(urllib.error.HTTPError, match="400"):
        ask(shop, "/products.json?limit=250&page=101")


@pytest.mark.parametrize("shop", ["woocommerce"], indirect=True)
def test_woocommerce_has_minor_units_and_lists_variations_apart(shop: LocalShop) -> None:
    shop.bottles = [ShopBottle("Cuvée 2019", "20.50", options={"75cl": "20.50", "Magnum": "45.00"})]
    path = "/wp-json/wc/store/v1/products"
    (product,) = ask(shop, path)
    assert (product["type"], product["prices"]["price"]) == ("variable", "2050")
    variations = ask(shop, f"{path}?type=variation&per_page=100")
    assert [each["prices"]["price"] for each in variations] == ["2050", "4500"]
    assert {each["parent"] for each in variations} == {product["id"]}
    with pytest.raises(urllib.error.HTTPError, match="400"):
        ask(shop, f"{path}?per_page=101")


@pytest.mark.parametrize("shop", ["feed"], indirect=True)
def test_an_unchanged_feed_is_not_sent_again(shop: LocalShop) -> None:
    with urllib.request.urlopen(f"{shop.address}/google.xml", timeout=WAIT_TIMEOUT) as response:
        etag = response.headers["ETag"]
    with pytest.raises(urllib.error.HTTPError, match="304"):
        ask(shop, "/google.xml", **{"If-None-Match": etag})
    shop.change("Cuvée 1 2019", price="19.00")
    assert "19.00 EUR" in ask(shop, "/google.xml", **{"If-None-Match": etag})
    shop.change("Cuvée 1 2019", category="Champagne & Sparkling")
    assert "Champagne &amp; Sparkling" in ask(shop, "/google.xml")


@pytest.mark.parametrize("shop", ["shopify"], indirect=True)
def test_a_shop_throttles_breaks_and_disappears(shop: LocalShop) -> None:
    shop.script = EmailScript("429:30, garbage")
    with pytest.raises(urllib.error.HTTPError, match="429") as refused:
        ask(shop, "/products.json")
    assert refused.value.headers["Retry-After"] == "30"
    with pytest.raises(json.JSONDecodeError):
        ask(shop, "/products.json")
    assert ask(shop, "/products.json")["products"]
    other = LocalShop("shopify").start()
    other.close()
    with pytest.raises(OSError), socket.create_connection(("127.0.0.1", other.port), timeout=5):
        pass


@pytest.mark.parametrize("shop", ["shopify", "woocommerce", "pages"], indirect=True)
def test_every_product_page_describes_its_offer(shop: LocalShop) -> None:
    page = ask(shop, shop.page_of(shop.bottles[0]).removeprefix(shop.address))
    assert "schema.org" in page
    assert "20.00" in page
    assert "EUR" in page


def test_the_demos_shop_sells_wine_and_other_things() -> None:
    titles = [bottle.title for bottle in demo_bottles()]
    assert len(titles) == len(set(titles)) > 30
    assert "Corkscrew" in titles
