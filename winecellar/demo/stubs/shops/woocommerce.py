"""Answers like WooCommerce's Store API, with prices in minor units."""

from __future__ import annotations

import html
from collections.abc import Iterator, Mapping
from decimal import Decimal
from typing import Any

from winecellar.demo.stubs.shops.shop import NOT_FOUND, Answer, Shop, ShopBottle, to_json
from winecellar.demo.stubs.shops.shopify import images

WOOCOMMERCE_PAGE_LIMIT = 100  # products on a page


def answer_woocommerce(shop: Shop, path: str, query: Mapping[str, str]) -> Answer:
    if path != "/wp-json/wc/store/v1/products":
        return NOT_FOUND
    per_page, page = int(query.get("per_page", 10)), int(query.get("page", 1))
    if not 1 <= per_page <= WOOCOMMERCE_PAGE_LIMIT:
        return to_json({"code": "rest_invalid_param", "message": "Invalid parameter(s): per_page"}, 400)
    products = list(_variations(shop) if query.get("type") == "variation" else _woocommerce_products(shop))
    if included := query.get("include"):
        products = [product for product in products if str(product["id"]) in included.split(",")]
    headers = {"X-WP-Total": str(len(products)), "X-WP-TotalPages": str(-(-len(products) // per_page))}
    return to_json(products[per_page * (page - 1) : per_page * page], headers=headers)


def _woocommerce_products(shop: Shop) -> Iterator[dict[str, Any]]:
    for bottle in shop.bottles:
        prices = sorted(map(Decimal, bottle.options.values() or [bottle.price]))
        kind = "variable" if bottle.options else "simple"
        variations = [{"id": bottle.id + number + 1, "attributes": []} for number in range(len(bottle.options))]
        yield {
            **_woocommerce_product(shop, bottle, bottle.id, prices[0]),
            "type": kind,
            "parent": 0,
            "variation": "",
            "variations": variations,
        }


def _variations(shop: Shop) -> Iterator[dict[str, Any]]:
    for bottle in shop.bottles:
        for number, (option, price) in enumerate(bottle.options.items(), start=1):
            product = _woocommerce_product(shop, bottle, bottle.id + number, Decimal(price))
            own = {"type": "variation", "parent": bottle.id, "variation": f"Size: {option}", "variations": []}
            yield {**product, **own}


def _woocommerce_product(shop: Shop, bottle: ShopBottle, number: int, price: Decimal) -> dict[str, Any]:
    minor = str(int(price * 100))
    attributes = [
        {"id": 1, "name": name, "has_variations": False, "terms": [{"id": 1, "name": value, "slug": value.lower()}]}
        for name, value in bottle.attributes.items()
    ]
    return {
        "id": number,
        "name": html.escape(bottle.title).replace("’", "&#8217;"),
        "slug": bottle.handle,
        "permalink": f"{shop.page_of(bottle)}/",
        "sku": "",
        "description": "<p>A wine that you will like.</p>",
        "prices": {
            "price": minor,
            "regular_price": minor,
            "sale_price": minor,
            "currency_code": shop.currency,
            "currency_minor_unit": 2,
        },
        "images": images(shop, bottle),
        "categories": [{"id": 1, "name": bottle.category, "slug": "wine"}],
        "tags": [{"id": 1, "name": tag, "slug": tag.lower()} for tag in bottle.tags],
        "brands": [{"id": 1, "name": bottle.producer, "slug": "brand"}] if bottle.producer else [],
        "attributes": attributes,
        "is_purchasable": True,
        "is_password_protected": False,
        "is_in_stock": bottle.in_stock,
        "is_on_backorder": False,
    }
