"""The page and the picture of an offer: which links are stored, and from where."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.utils import timezone

from pricing.constants import MAX_LINK_LENGTH, read_link
from pricing.feeds import credentials
from pricing.listings import recording
from pricing.models import AnyOffer, Listing
from pricing.names.listed import ListedPrice, read_listing
from tests.helpers.cast import NOW
from tests.helpers.feeds.shops import SECRET, send, shopify_product

PAGE, IMAGE = "https://shop.example/montrose?vintage=2016", "https://cdn.shop.example/montrose.jpg"


@pytest.mark.parametrize(
    ("text", "link"),
    [
        (PAGE, PAGE),
        (f"  {PAGE}\n", PAGE),
        ("http://shop.example:8080/a", "http://shop.example:8080/a"),
        ("HTTPS://shop.example/a", "HTTPS://shop.example/a"),
        ("https://shop.example/ch%C3%A2teau", "https://shop.example/ch%C3%A2teau"),
        ("https://shop.example/château", "https://shop.example/château"),
        ("//cdn.shop.example/a.jpg", "https://cdn.shop.example/a.jpg"),
        ("/products/montrose", "https://own.example/products/montrose"),
        ("montrose", "https://own.example/montrose"),
        ("montrose?from=http://other.example", "https://own.example/montrose?from=http://other.example"),
        ("", ""),
        ("javascript:alert(1)", ""),
        ("ftp://shop.example/a", ""),
        ("data:image/png;base64,AAAA", ""),
        ("https://", ""),
        ("https://shop.example:99999/a", ""),
        ("https://user:password@shop.example/a", ""),
        ("https://shop.example\\@other.example/a", ""),
        ("https://shop.example/a b", ""),
        ("https://shop.example/a\tb", ""),
        ("https://[shop.example/a", ""),
        (f"https://shop.example/{'a' * MAX_LINK_LENGTH}", ""),
    ],
)
def test_only_web_addresses_are_links(text: str, link: str) -> None:
    assert read_link(text, website="https://own.example") == link


def test_without_a_website_a_relative_link_is_none() -> None:
    assert read_link("/products/montrose") == ""


def take(merchant, price, *, hours=0, id_="v1", **links):
    at = NOW + timedelta(hours=hours)
    listed = ListedPrice(id_, read_listing("Ch. Montrose 2016 75cl"), Decimal(price), "USD", at, offer_details=links)
    recording.record_prices(merchant=merchant, prices=[listed], attributes={}, now=NOW)
    return AnyOffer.objects.get()


@pytest.mark.django_db(transaction=True)
def test_a_listing_gives_its_links_to_the_offer_and_keeps_them_until_others_come(merchant, wine):
    merchant.website = "https://own.example/"
    merchant.save()
    offer = take(merchant, "189.00", url="/products/montrose", image_url=IMAGE)
    assert (offer.url, offer.image_url) == ("https://own.example/products/montrose", IMAGE)
    assert Listing.objects.get().url == offer.url
    offer = take(merchant, "189.00", url="javascript:alert(1)")
    assert (offer.url, offer.image_url) == ("https://own.example/products/montrose", IMAGE)
    offer = take(merchant, "189.00", url=PAGE)
    assert (offer.url, offer.image_url) == (PAGE, IMAGE)


@pytest.mark.django_db(transaction=True)
def test_the_offer_links_to_the_cheapest_of_several_listings(merchant, wine):
    take(merchant, "189.00", url=f"{PAGE}&dear")
    offer = take(merchant, "150.00", hours=1, id_="v2", url=PAGE)
    assert offer.url == PAGE


@pytest.mark.django_db(transaction=True)
def test_shopify_sends_the_links_of_its_products(merchant, wine):
    product = shopify_product(handle="montrose", images=[{"id": 1, "src": IMAGE}, {"id": 2, "src": PAGE}])
    merchant.currency = "USD"
    merchant.save()
    credentials.create_secret(merchant=merchant, note="", now=timezone.now(), text=SECRET, kind="shopify")
    assert send("shopify", product, {}).status_code in (200, 202)
    linked = AnyOffer.objects.get()
    assert (linked.url, linked.image_url) == ("https://shop.example/products/montrose", IMAGE)
