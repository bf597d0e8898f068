"""A Shopify shop. Its export has neither the IDs of products nor those of variants, and every other row has no SKU."""

import json

from django.utils import timezone

from tests.helpers.model_shops.products import Product, Variant
from tests.helpers.model_shops.shop import ModelShop

HEADER = ["Handle", "Title", "Published", "Status", "Option1 Name", "Option1 Value", "Variant SKU"]
HEADER += ["Variant Inventory Tracker", "Variant Inventory Qty", "Variant Inventory Policy", "Variant Price"]


class ShopifyShop(ModelShop):
    system = "shopify"
    delivery_header, topic_header = "X-Shopify-Webhook-Id", "X-Shopify-Topic"

    def publish_list(self) -> None:
        products = [self.document(product) for product in self.products if product.is_public]
        cookie = {"Set-Cookie": "cart_currency=USD"}
        self.site.shows("/", b'<!doctype html><script src="/cdn/shop/t/theme.js"></script>')
        for page, entries in enumerate((products, []), start=1):
            body = json.dumps({"products": entries}).encode()
            self.site.shows(f"/products.json?limit=250&page={page}", body, headers=cookie)

    def export_rows(self) -> list[list]:
        rows = [HEADER]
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
