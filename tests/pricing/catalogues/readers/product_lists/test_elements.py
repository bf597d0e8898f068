"""Each field of an XML feed may come from several elements, and each limit admits a file that just reaches it."""

import pytest

from pricing.catalogues.readers.product_lists import xml_products
from pricing.catalogues.readers.product_lists.google import GOOGLE_NAMESPACE
from tests.helpers.catalogues.reading import take
from tests.helpers.catalogues.small_lists import read, read_offers

EAN = "4006381333931"


def google(elements, title="<title>Barolo 2019</title>"):
    return f'<rss xmlns:g="{GOOGLE_NAMESPACE}"><item>{title}<g:price>70 EUR</g:price>{elements}</item></rss>'


def vivino(elements, name="Barolo 2019"):
    product = f"<product><product-name>{name}</product-name><price>70</price>{elements}</product>"
    return f"<vivino-product-list>{product}</vivino-product-list>"


def wine_searcher(elements, name="Barolo 2019"):
    return f"<wine-searcher-datafeed><row><name>{name}</name><price>70</price>{elements}</row></wine-searcher-datafeed>"


FIELDS = {
    "an ID of RSS": (google("<id>A1</id>"), "source_id", "A1"),
    "a bar code without a title": (google(f"<g:gtin>{EAN}</g:gtin>", title=""), "title", ""),
    "a link of Google": (google("<link>/feed</link><g:link>/barolo</g:link>"), "url", "/barolo"),
    "a picture of Google": (google("<g:image_link>/barolo.png</g:image_link>"), "image_url", "/barolo.png"),
    "a picture without the prefix": (google("<image_link>/barolo.png</image_link>"), "image_url", "/barolo.png"),
    "the shop's own type": (
        google("<g:product_type>Red</g:product_type><g:google_product_category>Wine</g:google_product_category>"),
        "category",
        "Red",
    ),
    "the category of Google": (
        google("<g:google_product_category>Wine</g:google_product_category>"),
        "category",
        "Wine",
    ),
    "only further types are tags": (
        google("<g:product_type>Red</g:product_type><g:product_type>Organic</g:product_type>"),
        "tags",
        "Organic",
    ),
    "a second brand is no tag": (google("<g:brand>Hollin</g:brand><g:brand>Marten</g:brand>"), "tags", ""),
    "a quantity for Vivino": (vivino("<bottle-quantity>6</bottle-quantity>"), "pack", "6"),
    "a UPC for Vivino": (vivino("<upc>036000291452</upc>"), "gtin", "036000291452"),
    "a JAN for Vivino": (vivino(f"<jan>{EAN}</jan>"), "gtin", EAN),
}


@pytest.mark.parametrize(("feed", "field", "text"), FIELDS.values(), ids=FIELDS)
def test_a_field_comes_from_the_best_element_that_the_product_has(feed, field, text):
    [row] = read(feed).raw
    assert getattr(row, field) == text


@pytest.mark.parametrize("feed", [vivino, wine_searcher])
def test_a_product_with_two_prices_is_rejected(feed):
    assert read_offers(feed("<price>60</price>")) == ["rejected: price"]


@pytest.mark.parametrize("feed", [vivino, wine_searcher])
def test_a_rejected_product_without_an_id_is_still_known_by_its_name(feed):
    [accepted], [rejected] = read(feed("")).raw, read(feed("<price>60</price>")).rejected
    assert rejected.source_id == accepted.source_id


def test_an_empty_second_price_is_no_contradiction():
    assert read_offers(vivino("<price/>")) == ["70 for 750 ml"]


@pytest.mark.parametrize(
    ("limit", "value", "elements"),
    [
        ("MAX_DEPTH", 3, "<a><b/></a>"),
        ("MAX_PRODUCT_LENGTH", len("Barolo 2019" + "70"), ""),
        ("MAX_NAMES", 4, ""),
        ("MAX_NAME_LENGTH", len("vivino-product-list"), ""),
    ],
)
def test_a_file_may_reach_a_limit_but_not_exceed_it(monkeypatch, limit, value, elements):
    monkeypatch.setattr(xml_products, limit, value)
    assert take(vivino(elements)).fault is None
    monkeypatch.setattr(xml_products, limit, value - 1)
    assert take(vivino(elements)).fault is not None
