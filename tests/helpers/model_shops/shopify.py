"""A Shopify shop. Its export has neither the IDs of products nor those of variants, and every other row has no SKU."""

import json
from decimal import Decimal
from typing import NamedTuple

from django.utils import timezone

from tests.helpers.model_shops.products import Product, Variant
from tests.helpers.model_shops.shop import ModelShop

HEADER = ["Handle", "Title", "Published", "Status", "Option1 Name", "Option1 Value", "Variant SKU"]
HEADER += ["Variant Inventory Tracker", "Variant Inventory Qty", "Variant Inventory Policy", "Variant Price"]


class Market(NamedTuple):
    """The market that we get, whose prices are in dollars. `about` is /meta.json, which describes the main market."""

    folder: str = ""
    country: str = "US"  # without one, the list has no cookies
    surcharge: int = 0
    about: dict = {"country": "US", "currency": "USD", "domain": "127.0.0.1"}


MAIN_MARKET = Market()


class ShopifyShop(ModelShop):
    """With a `home_market`, it gives us that if we ask for its country. Its markup lacks the `page_factor`."""

    system = "shopify"
    delivery_header, topic_header = "X-Shopify-Webhook-Id", "X-Shopify-Topic"

    def __init__(self, site, products: list[Product], *, market: Market = MAIN_MARKET) -> None:
        super().__init__(site, products)
        self.market = market
        self.home_market: Market | None = None
        self.folder = market.folder

    def shown(self, entered: Decimal) -> Decimal:
        return entered + (self.home_market or self.market).surcharge

    def publish_list(self) -> None:
        self.site.shows(f"{self.folder}/", b'<!doctype html><script src="/cdn/shop/t/theme.js"></script>')
        self.site.shows("/meta.json", json.dumps(self.market.about).encode())
        self._publish_market(self.market, "")
        if self.home_market:
            self._publish_market(self.home_market, f"&country={self.home_market.country}")
        if self.has_pages:
            pages = {}
            for product in self.products:
                price = self.shown(product.variants[0].entered)
                pages[f"{self.folder}/products/{product.handle}"] = (product.name, price, price * self.page_factor)
            self.publish_pages(pages)

    def _publish_market(self, market: Market, query: str) -> None:
        products = [self._entry(product, market) for product in self.products if product.is_public]
        cookies = [{}, {}]
        if market.country:
            cookies = [{"Set-Cookie": "cart_currency=USD"}, {"Set-Cookie": f"localization={market.country}"}]
        for page, entries in enumerate((products, []), start=1):
            body = json.dumps({"products": entries}).encode()
            path = f"{self.folder}/products.json?limit=250&page={page}{query}"
            self.site.shows(path, body, headers=cookies[page - 1])

    def _entry(self, product: Product, market: Market) -> dict:
        entry = self.document(product)
        for variant in entry["variants"]:
            variant["price"] = str(Decimal(variant["price"]) + market.surcharge)
        return entry

    def export_rows(self) -> list[list]:
        rows = [list(HEADER)]
        for product in self.products:
            first = [product.name, "true", "active" if product.is_public else "draft", _option_name(product)]
            for variant in product.variants:
                stock = ["shopify", product.stock_of(variant), "deny"]
                rows.append([product.handle, *first, _option(variant), _sku(variant), *stock, variant.entered])
                first = ["", "", "", ""]
        return rows

    def report_product(self, product: Product) -> dict:
        return self.send_now("products/update", self.document(product))

    def report_variant(self, product: Product, variant: Variant) -> dict:
        return self.report_product(product)

    def report_deletion(self, product: Product) -> None:
        self.send_now("products/delete", {"id": product.id})

    def send_now(self, topic: str, document: dict) -> dict:
        return self.send(topic, document, **{"X-Shopify-Triggered-At": timezone.now().isoformat()})

    def document(self, product: Product) -> dict:
        variants = [
            {
                "id": 100 + variant.id,
                "option1": _option(variant),
                "sku": _sku(variant),
                "price": f"{variant.entered:.2f}",
                "available": product.stock_of(variant) > 0,
                "inventory_policy": "deny",
                "inventory_quantity": product.stock_of(variant),
            }
            for variant in product.variants
        ]
        return {
            "id": product.id,
            "title": product.name,
            "handle": product.handle,
            "status": "active" if product.is_public else "draft",
            "options": [{"name": _option_name(product)}],
            "variants": variants,
        }


def _option_name(product: Product) -> str:
    return "Size" if product.has_sizes else "Title"


def _option(variant: Variant) -> str:
    return variant.size or "Default Title"


def _sku(variant: Variant) -> str:
    return f"sku-{variant.id}" if variant.id % 2 else ""
