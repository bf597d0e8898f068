"""Products of Shopify and WooCommerce shops, as the shops show them to everybody."""

import json
from typing import Any

import pytest

from pricing.catalogues.readers.rows import RawRow
from pricing.names.bottle_sizes import Packing
from pricing.names.listed import read_listing
from tests.helpers.catalogues.columns import size_of
from tests.helpers.catalogues.reading import take
from tests.helpers.catalogues.woocommerce import price_html, woo


def read(file_format: str, *documents: Any) -> list[RawRow]:
    taken = take("".join(json.dumps(document) + "\n" for document in documents), format=file_format)
    assert taken.fault is None, taken.fault
    assert taken.rejected == []
    return taken.raw


def variant(number: int, price: str, *options: str, **fields: Any) -> dict[str, Any]:
    named = {f"option{place}": option for place, option in enumerate(options, start=1)}
    return {"id": number, "price": price, "available": True, **named, **fields}


def test_shopify_has_a_row_for_each_variant() -> None:
    product = {
        "id": 7,
        "title": "Ch&acirc;teau Montrose",
        "handle": "montrose",
        "images": [{"src": "https://cdn.example/m.jpg"}],
        "variants": [
            variant(1, "154.00", "2016", "75cl"),
            variant(
                2, "330.00", "2016", "Magnum", available=False, featured_image={"src": "https://cdn.example/2.jpg"}
            ),
        ],
    }
    bottle, magnum = read("shopify-json", {"products": [product]})
    assert (bottle.source_id, bottle.title, bottle.vintage, bottle.size) == (
        "shopify/7/1",
        "Château Montrose",
        "2016",
        "75cl",
    )
    assert (bottle.price, bottle.availability, bottle.url) == ("154.00", "in stock", "/products/montrose")
    assert (magnum.size, magnum.availability) == ("Magnum", "out of stock")
    assert [bottle.image_url, magnum.image_url] == ["https://cdn.example/m.jpg", "https://cdn.example/2.jpg"]


def test_a_single_shopify_variant_has_no_name() -> None:
    [row] = read("shopify-json", {"id": 7, "title": "Krug NV", "variants": [variant(1, "185.00", "Default Title")]})
    assert (row.title, size_of(row), row.vintage) == ("Krug NV", "", "")


@pytest.mark.parametrize(
    ("price", "unit", "written"), [("15400", 2, "154.00"), ("1105", 0, "1105"), ("12345", 3, "12.345"), ("", 2, "")]
)
def test_woocommerce_prices_are_in_minor_units(price: str, unit: int, written: str) -> None:
    prices = {"price": price, "currency_code": "JPY", "currency_minor_unit": unit}
    [row] = read("woocommerce-json", woo(1, price, prices=prices))
    assert (row.price, row.currency) == (written, "JPY")


def test_woocommerce_variations_are_rows_and_their_product_is_not() -> None:
    product = woo(1, "15400", type="variable")
    rows = read(
        "woocommerce-json",
        [product, woo(2, "15400", type="variation", variation="Vintage: 2016, Size: 75cl")],
        woo(3, "33000", type="variation", variation="Vintage: 2016, Size: Magnum"),
        woo(4, "33000", type="variation", variation="Grösse: 1,5 l, Jahrgang: 2016"),
    )
    assert [(row.source_id, row.vintage, size_of(row)) for row in rows] == [
        ("woocommerce/2", "2016", "75cl"),
        ("woocommerce/3", "2016", "Magnum"),
        ("woocommerce/4", "2016", "1,5 l"),
    ]


def test_woocommerce_attributes_say_vintage_and_size() -> None:
    attributes = [
        {"name": "Vintage", "terms": [{"name": "2016"}]},
        {"name": "Bottle size", "terms": [{"name": "75cl"}]},
        {"name": "Grapes", "terms": [{"name": "Merlot"}, {"name": "Cabernet"}]},
    ]
    [row] = read("woocommerce-json", woo(1, "15400", attributes=attributes))
    assert (row.title, row.vintage, size_of(row)) == ("Ch. Montrose", "2016", "75cl")


@pytest.mark.parametrize(
    ("fields", "availability"),
    [
        ({"is_in_stock": False}, "out of stock"),
        ({"is_in_stock": False, "is_on_backorder": True}, "in stock"),
        ({"is_purchasable": False}, "unavailable"),
    ],
)
def test_woocommerce_says_what_can_be_bought(fields: dict[str, Any], availability: str) -> None:
    [row] = read("woocommerce-json", woo(1, "15400", **fields))
    assert row.availability == availability


@pytest.mark.usefixtures("deep_recursion")
@pytest.mark.parametrize("line", ["{", '"text"', "[" * 100_000, "7"])
@pytest.mark.parametrize("file_format", ["shopify-json", "woocommerce-json"])
def test_a_line_that_is_no_product_ends_the_file_with_its_reason(line: str, file_format: str) -> None:
    taken = take(f"{line}\n", format=file_format)
    assert taken.fault is not None
    assert "Line 1: This line" in str(taken.fault)


def test_json_is_only_read_if_the_settings_say_so() -> None:
    assert "JSON files are not supported" in str(take('{"products": []}\n').fault)


@pytest.mark.parametrize(
    ("suffix", "expected"),
    [
        ("", ("42.00", "", "")),
        ("ex VAT", ("42.00", "excluded", "")),
        ("zzgl. 19&nbsp;% MwSt.", ("42.00", "excluded", "")),
        ("HT", ("42.00", "excluded", "")),
        ("inkl. MwSt. zzgl. Versand", ("42.00", "included", "")),
        ("inc VAT (<span>&pound;35.00</span> ex VAT)", ("42.00", "included", "")),
        ("ex VAT / <span>&pound;50.40</span> inc VAT", ("50.40", "included", "")),
        ("(<span>&pound;50.40</span> inc VAT)", ("50.40", "included", "")),
        ("in bond", ("42.00", "excluded", "In Bond")),
    ],
)
def test_the_suffix_of_a_woocommerce_price_gives_its_terms(suffix: str, expected: tuple[str, str, str]) -> None:
    [row] = read("woocommerce-json", woo(1, "4200", price_html=price_html(suffix)))
    assert (row.price, row.tax, row.terms) == expected


@pytest.mark.parametrize(
    ("name", "limits", "price", "packing"),
    [
        ("Ch. Montrose", {"minimum": 1, "multiple_of": 1}, "42.00", None),
        ("Ch. Montrose", {"minimum": "many", "multiple_of": 0}, "42.00", None),
        ("Ch. Montrose", {"minimum": 6, "multiple_of": 6}, "252.00", Packing(6, 750)),
        ("Ch. Montrose", {"minimum": 1, "multiple_of": 3.0}, "126.00", Packing(3, 750)),
        ("Ch. Montrose Magnum", {"minimum": 3, "multiple_of": 2}, "168.00", Packing(4, 1500)),
    ],
)
def test_a_bottle_with_a_minimum_quantity_is_a_case(name: str, limits: Any, price: str, packing: Any) -> None:
    [row] = read("woocommerce-json", woo(1, "4200", name=name, add_to_cart=limits))
    listed = read_listing(row.title, size=size_of(row))
    assert (row.price, listed.packing, listed.unclear) == (price, packing, "")


@pytest.mark.parametrize("name", ["Ch. Montrose, case of 6", "Ch. Montrose Jeroboam"])
def test_a_minimum_quantity_of_a_case_or_an_unclear_size_leaves_the_price_unclear(name: str) -> None:
    [row] = read("woocommerce-json", woo(1, "4200", name=name, add_to_cart={"minimum": 6}))
    assert read_listing(row.title, size=size_of(row)).unclear


def test_a_woocommerce_subscription_is_no_row() -> None:
    assert read("woocommerce-json", woo(1, "4200", type="subscription")) == []
