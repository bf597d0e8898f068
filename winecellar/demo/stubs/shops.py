"""Simulates wine shops that can be followed: a Shopify and a WooCommerce shop, product pages, and product feeds.

    python -m winecellar.demo.stubs.shops --system shopify --changes 20

It prints its address as one JSON line. Lists have pages as in the real systems. The bottles and the script of answers
(scripts.py) can be replaced while the shop runs, so that it changes, throttles, breaks or disappears. No Django.
"""

from __future__ import annotations

import argparse
import csv
import hashlib
import html
import io
import json
import random
import re
import signal
import sys
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from decimal import Decimal
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from winecellar.demo.data import catalogue
from winecellar.demo.stubs.http_server import StubHandler, StubServer
from winecellar.demo.stubs.scripts import Behaviour, EmailScript

SYSTEMS = ("shopify", "woocommerce", "pages", "feed")
PICTURES = Path(__file__).resolve().parents[2] / "static" / "bottles"
SHOPIFY_PAGE_LIMIT, WOOCOMMERCE_PAGE_LIMIT = 250, 100  # products on a page
DRIP_SECONDS = 0.2
JSON, HTML = "application/json", "text/html; charset=utf-8"


@dataclass(frozen=True)
class ShopBottle:
    """A product. `options` has its variants with their prices, if there are several: `{"75cl": "20.00"}`.

    `attributes` are those that WooCommerce shows, such as `{"Vintage": "2016"}`.
    """

    title: str
    price: str
    producer: str = ""
    category: str = "Red Wine"
    tags: tuple[str, ...] = ()
    in_stock: bool = True
    options: Mapping[str, str] = field(default_factory=dict)
    attributes: Mapping[str, str] = field(default_factory=dict)
    picture: str = "bordeaux-red.png"

    @property
    def id(self) -> int:
        return int(hashlib.sha256(self.title.encode()).hexdigest()[:10], 16)

    @property
    def handle(self) -> str:
        return "-".join(re.findall(r"[a-z0-9]+", self.title.lower()))


class LocalShop(StubServer):
    """Simulates a shop's website.

    `requests` has the path and the headers of each request. `unchanged` has the paths answered with 304.
    """

    def __init__(
        self,
        system: str,
        bottles: Sequence[ShopBottle] = (),
        *,
        currency: str = "USD",
        name: str = "Corner Cellars",
        port: int = 0,
        script: str = "",
    ) -> None:
        super().__init__(port, _ShopHandler)
        self.system, self.bottles, self.currency, self.name = system, list(bottles), currency, name
        self.script = EmailScript(script)
        self.robots = ""
        self.requests: list[tuple[str, Mapping[str, str]]] = []
        self.unchanged: list[str] = []

    @property
    def host(self) -> str:
        """Returns the name and port, as settings.ALLOWED_PRIVATE_SERVERS needs them."""
        return f"127.0.0.1:{self.port}"

    @property
    def address(self) -> str:
        return f"http://{self.host}"

    @property
    def paths(self) -> list[str]:
        return [path for path, _ in self.requests]

    def page_of(self, bottle: ShopBottle) -> str:
        """Returns the address of a bottle's page."""
        return f"{self.address}{'/products' if self.system == 'shopify' else '/product'}/{bottle.handle}"

    def change(self, title: str, **changes: Any) -> None:
        """Replaces fields of a bottle."""
        self.bottles = [replace(each, **changes) if each.title == title else each for each in self.bottles]

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class _ShopHandler(StubHandler):
    server: LocalShop

    def do_GET(self) -> None:  # noqa: N802
        self.server.requests.append((self.path, dict(self.headers)))
        url = urlsplit(self.path)
        if url.path == "/robots.txt":
            return self.respond(200 if self.server.robots else 404, self.server.robots, "text/plain")
        behaviour = self.server.script.next()
        if behaviour.kind != "ok":
            return self._misbehave(behaviour)
        if url.path.startswith("/pictures/"):
            return self._send_picture(url.path)
        status, content, content_type, headers = answer(self.server, url.path, dict(parse_qsl(url.query)))
        etag = f'"{hashlib.sha256(content.encode()).hexdigest()[:16]}"'
        if status == 200 and self.headers.get("If-None-Match") == etag:
            self.server.unchanged.append(self.path)
            return self.respond(304, "", content_type)
        return self.respond(status, content, content_type, {**headers, "ETag": etag})

    def _misbehave(self, behaviour: Behaviour) -> None:
        if behaviour.status:
            headers = {} if behaviour.seconds is None else {"Retry-After": f"{behaviour.seconds:g}"}
            return self.respond(behaviour.status, "Try again later.", "text/plain", headers)
        if behaviour.kind == "garbage":
            return self.respond(200, '{"products": [{', JSON)
        if behaviour.kind == "drip":
            for byte in b"HTTP/1.1 200 OK\r\nContent-Length: 600\r\n\r\n" + b" " * 600:
                self.wfile.write(bytes([byte]))
                self.wfile.flush()
                time.sleep(DRIP_SECONDS)
        time.sleep(behaviour.seconds or 0.0)
        self.close_connection = True
        return None

    def _send_picture(self, path: str) -> None:
        content = (PICTURES / Path(path).name).read_bytes()
        self.send_response(200)
        self.send_header("Content-Type", "image/png")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)


Answer = tuple[int, str, str, dict[str, str]]  # status, content, content type, headers
NOT_FOUND: Answer = (404, "<!doctype html><title>Not found</title>", HTML, {})


def answer(shop: LocalShop, path: str, query: Mapping[str, str]) -> Answer:
    """Returns what the shop's system answers to a request."""
    for bottle in shop.bottles:
        if path.rstrip("/") == urlsplit(shop.page_of(bottle)).path:
            return 200, _product_page(shop, bottle), HTML, {}
    if path == "/" or (path.startswith("/collections/") and "." not in path):
        return 200, _home_page(shop), HTML, {}
    systems = {"shopify": _answer_shopify, "woocommerce": _answer_woocommerce, "feed": _answer_feed}
    return systems[shop.system](shop, path, query) if shop.system in systems else NOT_FOUND


def _to_json(document: Any, status: int = 200, headers: dict[str, str] | None = None) -> Answer:
    return status, json.dumps(document), JSON, headers or {}


# --- Shopify: /products.json, /collections/…/products.json and /meta.json ---------------------------------------


def _answer_shopify(shop: LocalShop, path: str, query: Mapping[str, str]) -> Answer:
    if path == "/meta.json":
        count = len(shop.bottles)
        return _to_json({"name": shop.name, "currency": shop.currency, "published_products_count": count})
    if not re.fullmatch(r"(/collections/[\w-]+)?/products\.json", path):
        return NOT_FOUND
    limit, page = min(int(query.get("limit", 30)), SHOPIFY_PAGE_LIMIT), int(query.get("page", 1))
    if limit * page > 25_000:
        return _to_json({"errors": "Page * Limit exceeds the 25000 limit."}, 400)
    wanted = shop.bottles[limit * (page - 1) : limit * page]
    return _to_json({"products": [_shopify_product(shop, bottle) for bottle in wanted]})


def _shopify_product(shop: LocalShop, bottle: ShopBottle) -> dict[str, Any]:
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
        "images": _images(shop, bottle),
        "options": [{"name": "Title", "position": 1, "values": list(options)}],
    }


def _images(shop: LocalShop, bottle: ShopBottle) -> list[dict[str, Any]]:
    return [{"id": 1, "src": f"{shop.address}/pictures/{bottle.picture}"}] if bottle.picture else []


# --- WooCommerce: the Store API, with prices in minor units -----------------------------------------------------


def _answer_woocommerce(shop: LocalShop, path: str, query: Mapping[str, str]) -> Answer:
    if path != "/wp-json/wc/store/v1/products":
        return NOT_FOUND
    per_page, page = int(query.get("per_page", 10)), int(query.get("page", 1))
    if not 1 <= per_page <= WOOCOMMERCE_PAGE_LIMIT:
        return _to_json({"code": "rest_invalid_param", "message": "Invalid parameter(s): per_page"}, 400)
    products = list(_variations(shop) if query.get("type") == "variation" else _woocommerce_products(shop))
    headers = {"X-WP-Total": str(len(products)), "X-WP-TotalPages": str(-(-len(products) // per_page))}
    return _to_json(products[per_page * (page - 1) : per_page * page], headers=headers)


def _woocommerce_products(shop: LocalShop) -> Iterator[dict[str, Any]]:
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


def _variations(shop: LocalShop) -> Iterator[dict[str, Any]]:
    for bottle in shop.bottles:
        for number, (option, price) in enumerate(bottle.options.items(), start=1):
            product = _woocommerce_product(shop, bottle, bottle.id + number, Decimal(price))
            own = {"type": "variation", "parent": bottle.id, "variation": f"Size: {option}", "variations": []}
            yield {**product, **own}


def _woocommerce_product(shop: LocalShop, bottle: ShopBottle, number: int, price: Decimal) -> dict[str, Any]:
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
        "images": _images(shop, bottle),
        "categories": [{"id": 1, "name": bottle.category, "slug": "wine"}],
        "tags": [{"id": 1, "name": tag, "slug": tag.lower()} for tag in bottle.tags],
        "brands": [{"id": 1, "name": bottle.producer, "slug": "brand"}] if bottle.producer else [],
        "attributes": attributes,
        "is_purchasable": True,
        "is_in_stock": bottle.in_stock,
        "is_on_backorder": False,
    }


# --- Feeds: Google Merchant Center and CSV ----------------------------------------------------------------------


def _answer_feed(shop: LocalShop, path: str, query: Mapping[str, str]) -> Answer:
    if path == "/google.xml":
        return 200, _google_feed(shop), "application/rss+xml", {}
    if path == "/stock.csv":
        out = io.StringIO()
        writer = csv.writer(out, lineterminator="\n")
        writer.writerow(["sku", "producer", "name", "price", "currency", "stock"])
        for bottle in shop.bottles:
            stock = 12 if bottle.in_stock else 0
            writer.writerow([bottle.id, bottle.producer, bottle.title, bottle.price, shop.currency, stock])
        return 200, out.getvalue(), "text/csv", {}
    return NOT_FOUND


def _google_feed(shop: LocalShop) -> str:
    items = "".join(
        f"<item><g:id>{bottle.id}</g:id><g:title>{html.escape(bottle.title)}</g:title>"
        f"<g:brand>{html.escape(bottle.producer)}</g:brand><g:product_type>{html.escape(bottle.category)}</g:product_type>"
        f"<g:link>{shop.page_of(bottle)}</g:link><g:price>{bottle.price} {shop.currency}</g:price>"
        f"<g:availability>{'in_stock' if bottle.in_stock else 'out_of_stock'}</g:availability></item>\n"
        for bottle in shop.bottles
    )
    namespace = "http://base.google.com/ns/1.0"
    return (
        f'<?xml version="1.0"?>\n<rss version="2.0" xmlns:g="{namespace}"><channel>\n'
        f"<title>{html.escape(shop.name)}</title>\n{items}</channel></rss>\n"
    )


# --- Web pages --------------------------------------------------------------------------------------------------


def _home_page(shop: LocalShop) -> str:
    head = {
        "shopify": f'<script>Shopify.currency = {{"active":"{shop.currency}","rate":"1.0"}};</script>',
        "woocommerce": f'<link rel="https://api.w.org/" href="{shop.address}/wp-json/">',
    }.get(shop.system, "")
    links = "".join(f'<li><a href="{shop.page_of(each)}">{html.escape(each.title)}</a></li>\n' for each in shop.bottles)
    name = html.escape(shop.name)
    return f"<!doctype html>\n<html><head><title>{name}</title>{head}</head><body><h1>{name}</h1>\n<ul>{links}</ul>"


def _product_page(shop: LocalShop, bottle: ShopBottle) -> str:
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


# --- As a process -----------------------------------------------------------------------------------------------


def demo_bottles() -> list[ShopBottle]:
    """Returns every third wine of the demo's catalogue, a little cheaper than elsewhere, and other things."""
    colours = {"sparkling": "Champagne & Sparkling", "sweet": "Dessert Wine", "fortified": "Port & Sherry"}
    bottles = [
        ShopBottle(
            title=f"{_title(wine)} {wine.vintage or 'NV'}",
            price=f"{wine.price_usd * Decimal('0.96'):.0f}.00",
            producer=wine.producer,
            category=colours.get(wine.colour, f"{wine.colour.title()} Wine"),
            tags=(wine.country, *wine.region.split(", ")),
            options={} if wine.size_ml == 750 else {f"{wine.size_ml}ml": f"{wine.price_usd:.0f}.00"},
            picture="",
        )
        for wine in catalogue.wines()[::3]
    ]
    others = [
        ("Château Talbot Saint-Julien 2018", "68.00", "Red Wine"),
        ("Corkscrew", "18.00", "Accessories"),
        ("Gift Card", "50.00", "Gift Cards"),
    ]
    return [*bottles, *(ShopBottle(title, price, category=category, picture="") for title, price, category in others)]


def _title(wine: catalogue.CatalogueWine) -> str:
    """Returns a wine's name as shops write it: with the producer, unless the name has it."""
    own = set(wine.producer.split()) & set(wine.name.split())
    return wine.name if own else f"{wine.producer} {wine.name}"


def change_prices(shop: LocalShop, seconds: float, stopped: threading.Event) -> None:
    """Changes the price of a bottle every so many seconds, mostly downwards."""
    while not stopped.wait(seconds):
        bottle = random.choice(shop.bottles)
        shop.change(bottle.title, price=f"{float(bottle.price) * random.uniform(0.85, 1.05):.0f}.00")


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m winecellar.demo.stubs.shops", description=__doc__)
    parser.add_argument("--port", type=int, default=0)
    parser.add_argument("--system", choices=SYSTEMS, default=SYSTEMS[0])
    parser.add_argument("--name", default="Corner Cellars")
    parser.add_argument("--changes", type=float, default=0.0, help="seconds between price changes")
    parser.add_argument("--script", default="", help="how the shop answers, for example 429:30*2")
    options = parser.parse_args(arguments)
    shop = LocalShop(options.system, demo_bottles(), name=options.name, port=options.port, script=options.script)
    shop.start()
    if options.changes:
        threading.Thread(target=change_prices, args=[shop, options.changes, threading.Event()], daemon=True).start()
    print(json.dumps({"address": shop.address, "host": shop.host}), flush=True)
    signal.sigwait({signal.SIGTERM, signal.SIGINT})
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
