"""What a shop's page says about its bottle: as JSON-LD, microdata or Open Graph."""

import json
from typing import Any

import pytest

from pricing.labels import NO_PRICE, NO_PRODUCT, SEVERAL_PRODUCTS
from pricing.sources.product_pages import UnreadablePageError, read_product

URL = "https://shop.example/products/montrose"
OFFER = {"@type": "Offer", "price": "154.00", "priceCurrency": "EUR", "availability": "https://schema.org/InStock"}
PRODUCT: dict[str, Any] = {
    "@context": "https://schema.org",
    "@type": "Product",
    "name": "Ch&acirc;teau Montrose 2016",
    "brand": {"@type": "Brand", "name": "Château Montrose"},
    "image": ["/pictures/montrose.jpg"],
    "gtin13": "3760123456789",
    "offers": OFFER,
}


def page(*documents: Any, before: str = "", after: str = "") -> str:
    scripts = "".join(
        f'<script type="application/ld+json">{before}{json.dumps(each)}{after}</script>' for each in documents
    )
    return f"<!doctype html><html><head><title>Shop</title>{scripts}</head><body><h1>Montrose</h1></body></html>"


def other(name: str) -> dict[str, Any]:
    return {**PRODUCT, "name": name, "url": f"https://shop.example/products/{name}"}


def test_json_ld_has_everything() -> None:
    product = read_product(page(PRODUCT), url=URL)
    assert (product.name, product.producer, product.gtin) == (
        "Château Montrose 2016",
        "Château Montrose",
        "3760123456789",
    )
    assert (product.price, product.currency, product.in_stock) == ("154.00", "EUR", True)
    assert product.image_url == "https://shop.example/pictures/montrose.jpg"


@pytest.mark.parametrize(
    "document",
    [
        {"@context": "https://schema.org", "@graph": [{"@type": "WebPage"}, PRODUCT]},
        [{"@type": "BreadcrumbList"}, PRODUCT],
        {"@type": "WebPage", "mainEntity": {**PRODUCT, "@type": ["Product", "https://schema.org/Thing"]}},
        {**PRODUCT, "offers": [OFFER, {**OFFER, "price": "300.00"}]},
        {**PRODUCT, "offers": {"@type": "AggregateOffer", "lowPrice": 154.0, "priceCurrency": "EUR"}},
        {**PRODUCT, "offers": {"@type": "AggregateOffer", "offers": [OFFER]}},
        {
            **PRODUCT,
            "offers": {"@type": "Offer", "priceSpecification": [{"price": 154, "priceCurrency": "EUR"}]},
        },
        {**PRODUCT, "isSimilarTo": [other("figeac"), other("palmer")]},
    ],
)
def test_a_product_is_found_wherever_it_is(document: Any) -> None:
    product = read_product(page({"@type": "Organization"}, document), url=URL)
    assert (product.name, float(product.price), product.currency) == ("Château Montrose 2016", 154.0, "EUR")


def test_a_broken_script_is_skipped_and_comments_are_no_part_of_it() -> None:
    broken = '<script type="application/ld+json">{"@type": "Product", </script>'
    assert read_product(broken + page(PRODUCT, before="<!--", after="-->;"), url=URL).price == "154.00"


def test_the_address_names_a_variant_and_else_the_first_in_stock_counts() -> None:
    sold_out = {**OFFER, "name": "75cl", "availability": "OutOfStock"}
    magnum = {**OFFER, "name": "Magnum", "price": "330.00", "url": f"{URL}?variant=12"}
    document = page({**PRODUCT, "offers": [sold_out, magnum, {**OFFER, "price": "900.00", "url": f"{URL}?variant=13"}]})
    assert read_product(document, url=URL).name == "Château Montrose 2016 Magnum"
    assert read_product(document, url=f"{URL}?variant=13").price == "900.00"
    group = {
        "@type": "ProductGroup",
        "name": "Château Montrose",
        "hasVariant": [
            {"@type": "Product", "name": "Château Montrose 2015", "offers": {**OFFER, "url": f"{URL}?variant=1"}},
            {"@type": "Product", "name": "Château Montrose 2016", "offers": {**OFFER, "url": f"{URL}?variant=2"}},
        ],
    }
    assert read_product(page(group), url=f"{URL}?variant=2").name == "Château Montrose 2016"


def test_microdata_is_read_with_nested_items_and_missing_end_tags() -> None:
    html = """<div itemscope itemtype="http://schema.org/Product"><p>New
    <h1 itemprop="name">Ch. <b>Montrose</b> 2016</h1>
    <img itemprop="image" src="/m.jpg"><div itemprop="offers" itemscope itemtype="http://schema.org/Offer">
    <meta itemprop="priceCurrency" content="EUR"><span itemprop="price">154.00</span>
    <link itemprop="availability" href="http://schema.org/OutOfStock"></div>
    <span itemprop="brand">Château Montrose</span></div>"""
    product = read_product(html, url=URL)
    assert (product.name, product.price, product.currency, product.in_stock) == (
        "Ch. Montrose 2016",
        "154.00",
        "EUR",
        False,
    )
    assert (product.producer, product.image_url) == ("Château Montrose", "https://shop.example/m.jpg")


def test_open_graph_is_enough() -> None:
    html = """<meta property="og:title" content="Krug Grande Cuv&eacute;e"><meta content='189.00'
    property='product:price:amount'><meta property="product:price:currency" content="eur">"""
    product = read_product(html, url=URL)
    assert (product.name, product.price, product.currency) == ("Krug Grande Cuvée", "189.00", "EUR")


def test_a_description_without_a_price_does_not_hide_one_with_it() -> None:
    reviews = page({"@type": "Product", "name": "Krug", "aggregateRating": {"ratingValue": 5}})
    tags = '<meta property="og:title" content="Krug"><meta property="product:price:amount" content="189.00">'
    assert read_product(reviews + tags, url=URL).price == "189.00"


def test_a_sold_out_bottle_may_have_no_price() -> None:
    sold_out = {"@type": "Offer", "availability": "https://schema.org/SoldOut"}
    assert read_product(page({**PRODUCT, "offers": sold_out}), url=URL).in_stock is False


@pytest.mark.parametrize(
    ("html", "reason"),
    [
        ("<!doctype html><h1>Welcome</h1>", NO_PRODUCT),
        (page({"@type": "Product"}), NO_PRODUCT),
        (page({**PRODUCT, "offers": None}), NO_PRICE),
        (page({**PRODUCT, "offers": {"@type": "Offer", "price": "", "priceCurrency": "EUR"}}), NO_PRICE),
        (page({"@type": "ItemList", "itemListElement": [other("figeac"), other("palmer")]}), SEVERAL_PRODUCTS),
    ],
)
def test_a_page_that_cannot_be_read_says_why(html: str, reason: str) -> None:
    with pytest.raises(UnreadablePageError) as refused:
        read_product(html, url=URL)
    assert str(refused.value) == reason


def test_similar_products_do_not_hide_the_pages_own() -> None:
    own = {**PRODUCT, "url": URL + "/"}
    assert read_product(page([other("figeac"), own, other("palmer")]), url=URL).name == "Château Montrose 2016"
