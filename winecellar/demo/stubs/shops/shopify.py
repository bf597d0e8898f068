"""Answers like Shopify: /products.json, /collections/…/products.json and /meta.json."""

from __future__ import annotations

import html
import re
from collections.abc import Mapping
from typing import Any

from winecellar.demo.stubs.shops.shop import NOT_FOUND, Answer, Shop, ShopBottle, to_json

SHOPIFY_PAGE_LIMIT = 250  # products on a page


def answer_shopify(shop: Shop, path: str, query: Mapping[str, str]) -> Answer:
    if path == "/meta.json":
        count = len(shop.bottles)
        return to_json({"name": shop.name, "currency": shop.currency, "published_products_count": count})
    if not re.fullmatch(r"(/collections/[\w-]+)?/products\.json", path):
        return NOT_FOUND
    limit, page = min(int(query.get("limit", 30)), SHOPIFY_PAGE_LIMIT), int(query.get("page", 1))
    if limit * page > 25_000:
        return to_json({"errors": "Page * Limit exceeds the 25000 limit."}, 400)
    wanted = shop.bottles[limit * (page - 1) : limit * page]
    status, content, content_type, _ = to_json({"products": [_shopify_product(shop, bottle) for bottle in wanted]})
    return status, content, content_type, {"Set-Cookie": f"cart_currency={shop.currency}; path=/"}


def _shopify_product(shop: Shop, bottle: ShopBottle) -> dict[str, Any]:
    options = bottle.options or {"Default Title": bottle.price}
    variants = [
        {
            "id": bottle.id + number,
            "title": option,
            "option1": option,
            "option2": None,
            "option3": None,
            "sku": f"{bottle.handle[:20]}-{number}",
            "available": bottle.in_stock,
            "price": price,
            "compare_at_price": None,
            "updated_at": "2026-03-14T09:12:04-05:00",
        }
        for number, (option, price) in enumerate(options.items())
    ]
    return {
        "id": bottle.id,
        "title": bottle.title,
        "handle": bottle.handle,
        "body_html": f"<p>{html.escape(bottle.title)} is a wine that you will like.</p>" * 5,
        "published_at": "2026-01-02T10:00:00-05:00",
        "vendor": bottle.producer or shop.name,
        "product_type": bottle.category,
        "tags": list(bottle.tags),
        "variants": variants,
        "images": images(shop, bottle),
        "options": [{"name": "Title", "position": 1, "values": list(options)}],
    }


def images(shop: Shop, bottle: ShopBottle) -> list[dict[str, Any]]:
    return [{"id": 1, "src": f"{shop.address}/pictures/{bottle.picture}"}] if bottle.picture else []
