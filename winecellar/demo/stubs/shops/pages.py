"""Writes a shop's home page and its product pages."""

from __future__ import annotations

import html
import json

from winecellar.demo.stubs.shops.shop import Shop, ShopBottle


def home_page(shop: Shop) -> str:
    head = {
        "shopify": f'<script>Shopify.currency = {{"active":"{shop.currency}","rate":"1.0"}};</script>',
        "woocommerce": f'<link rel="https://api.w.org/" href="{shop.address}/wp-json/">',
    }.get(shop.system, "")
    links = "".join(f'<li><a href="{shop.page_of(each)}">{html.escape(each.title)}</a></li>\n' for each in shop.bottles)
    name = html.escape(shop.name)
    return f"<!doctype html>\n<html><head><title>{name}</title>{head}</head><body><h1>{name}</h1>\n<ul>{links}</ul>"


def product_page(shop: Shop, bottle: ShopBottle) -> str:
    """Describes the bottle by schema.org: as JSON-LD, or as microdata in a shop without a system."""
    availability = f"https://schema.org/{'InStock' if bottle.in_stock else 'OutOfStock'}"
    picture, title = f"{shop.address}/pictures/{bottle.picture}", html.escape(bottle.title)
    start = f"<!doctype html>\n<html><head><title>{title} – {html.escape(shop.name)}</title></head><body>\n"
    if shop.system == "pages":
        return (
            f'{start}<div itemscope itemtype="https://schema.org/Product"><h1 itemprop="name">{title}</h1>\n'
            f'<img itemprop="image" src="{picture}" alt="">\n'
            f'<p itemprop="brand" itemscope itemtype="https://schema.org/Brand"><span itemprop="name">'
            f"{html.escape(bottle.producer)}</span></p>\n"
            f'<p itemprop="offers" itemscope itemtype="https://schema.org/Offer">'
            f'<meta itemprop="priceCurrency" content="{shop.currency}"><span itemprop="price" content="{bottle.price}">'
            f'{bottle.price}</span><link itemprop="availability" href="{availability}"></p></div>'
        )
    offers = [
        {
            "@type": "Offer",
            "name": option,
            "price": price,
            "priceCurrency": shop.currency,
            "availability": availability,
            "url": shop.page_of(bottle),
        }
        for option, price in (bottle.options or {"": bottle.price}).items()
    ]
    product = {
        "@context": "https://schema.org/",
        "@type": "Product",
        "name": bottle.title,
        "image": [picture],
        "brand": {"@type": "Brand", "name": bottle.producer or shop.name},
        "category": bottle.category,
        "offers": offers if bottle.options else offers[0],
    }
    data = json.dumps(product).replace("<", "\\u003c")
    return f'{start}<script type="application/ld+json">{data}</script>\n<h1>{title}</h1>'
