"""Reads Shopify's webhooks products/create, products/update and products/delete. Pure; imports no models.

Each variant is a listing `shopify/<product>/<variant>`. Prices are in the merchant's currency. An invalid document
raises FeedError, another topic UnknownTopicError. The payload changed with API version 2024-07
(https://shopify.dev/docs/api/admin/migrate/new-product-model/api-updates#webhook-updates):

- `inventory_management` is gone, so the stock depends on `inventory_policy` and `inventory_quantity` only.
- `variants` has at most 100 entries; `variant_gids` names all variants of the product.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from datetime import datetime
from typing import Any

from pricing.feeds import fields
from pricing.feeds.errors import FeedError
from pricing.feeds.strict_json import Number
from pricing.following.shops import webhook_fields
from pricing.following.shops.shopify import OPTIONS, name_options, variant_handle
from pricing.following.shops.webhook_fields import ProductTexts, ShopUpdate
from pricing.names.listed import ListedPrice
from pricing.times import parse_time

SIGNATURE = "x-shopify-hmac-sha256"
TOPIC = "x-shopify-topic"
DELIVERY = "x-shopify-webhook-id"
TRIGGERED = "x-shopify-triggered-at"
DOMAIN = "x-shopify-shop-domain"
CHANGED, DELETED = frozenset({"products/create", "products/update"}), "products/delete"
VARIANT_GID = "gid://shopify/ProductVariant/"


def check_topic(headers: Mapping[str, str]) -> str:
    """Returns the topic. Raises UnknownTopicError if it is not about products."""
    if headers.get(TOPIC) not in {*CHANGED, DELETED}:
        raise webhook_fields.UnknownTopicError
    return headers[TOPIC]


def adapt(headers: Mapping[str, str], document: Any, *, currency: str, now: datetime) -> ShopUpdate:
    """Reads a webhook; `headers` have lower-case names. Raises FeedError."""
    topic = check_topic(headers)
    product = webhook_fields.product(document)
    prefix = f"shopify/{webhook_fields.numeric_id(product.get('id'), 'id')}/"
    if topic == DELETED:
        return ShopUpdate([], removed=prefix, occurred_at=_triggered(headers, now) or now)
    occurred_at = _triggered(headers, now) or fields.read_time(product.get("updated_at"), "updated_at", now)
    for_sale = product.get("status", "active") == "active" and _is_published(product, now)
    prices = list(_read_variants(product, prefix, occurred_at, currency, for_sale=for_sale))
    fields.check_count(len(prices), "variants")
    source_ids = {price.source_id for price in prices}
    if len(source_ids) != len(prices):
        raise FeedError(422, "invalid_product", "Two variants have the same ID.", field="variants")
    remaining = _all_variants(product, prefix) - source_ids if for_sale else frozenset()
    handle = "" if remaining else webhook_fields.link(product.get("handle"))
    url = f"/products/{webhook_fields.link(product.get('handle'))}"
    return ShopUpdate(prices, prefix, occurred_at, remaining=remaining, handle=handle, is_public=for_sale, url=url)


def _is_published(product: dict[str, Any], now: datetime) -> bool:
    """Returns whether the online store shows the product: `published_at` is neither null nor in the future."""
    if "published_at" not in product:
        return True
    published_at = product["published_at"]
    try:
        return isinstance(published_at, str) and parse_time(published_at) <= now
    except ValueError:
        return bool(published_at)


def _all_variants(product: dict[str, Any], prefix: str) -> frozenset[str]:
    """Returns the source ids of all variants of the product, including those beyond the first 100."""
    named = product.get("variant_gids")
    gids = (
        [each.get("admin_graphql_api_id") for each in named if isinstance(each, dict)]
        if isinstance(named, list)
        else []
    )
    return frozenset(
        prefix + gid.removeprefix(VARIANT_GID) for gid in gids if isinstance(gid, str) and gid.startswith(VARIANT_GID)
    )


def _read_variants(
    product: dict[str, Any], prefix: str, occurred_at: datetime, currency: str, *, for_sale: bool
) -> Iterator[ListedPrice]:
    title = webhook_fields.text(product.get("title"), "title", longest=webhook_fields.LONGEST_TITLE)
    handle, image_url = webhook_fields.link(product.get("handle")), webhook_fields.first_image(product.get("images"))
    producer = webhook_fields.names(product.get("vendor"), longest=webhook_fields.LONGEST_PRODUCER)
    category = webhook_fields.names(
        product.get("product_type"), product.get("tags"), longest=webhook_fields.LONGEST_CATEGORY
    )
    names = [
        webhook_fields.names(option.get("name"), longest=webhook_fields.LONGEST_OPTION)
        for option in webhook_fields.objects(product.get("options"))
    ]
    variants = product.get("variants")
    fields.check_present(variants, "variants", "invalid_product")
    if not isinstance(variants, list) or not all(isinstance(variant, dict) for variant in variants):
        raise FeedError(422, "invalid_product", "`variants` must be a list.", field="variants")
    for index, variant in enumerate(variants):
        at = f"variants[{index}]"
        values = [
            webhook_fields.text(variant.get(name), f"{at}.{name}", longest=webhook_fields.LONGEST_OPTION)
            for name in OPTIONS
        ]
        barcode = webhook_fields.text(variant.get("barcode"), f"{at}.barcode", longest=webhook_fields.LONGEST_OPTION)
        price = webhook_fields.price(variant.get("price"), f"{at}.price", currency)
        texts = ProductTexts(title, barcode, producer, category, options=name_options(names, values))
        listed, is_price_clear = webhook_fields.describe(texts)
        system_id = prefix + webhook_fields.numeric_id(variant.get("id"), f"{at}.id")
        yield ListedPrice(
            source_id=system_id,
            system_id=system_id,
            handle=variant_handle(handle, texts.options),
            sku=webhook_fields.names(variant.get("sku"), longest=webhook_fields.LONGEST_OPTION),
            listed=listed,
            price=price if for_sale and is_price_clear else None,
            currency=currency,
            occurred_at=occurred_at,
            in_stock=not _is_sold_out(variant),
            quantity=webhook_fields.bottles(variant.get("inventory_quantity")) if _is_tracked(variant) else None,
            offer_details={"url": f"/products/{handle}" if handle else "", "image_url": image_url},
        )


def _is_sold_out(variant: dict[str, Any]) -> bool:
    """Returns whether Shopify refuses orders: nothing is in stock, and the policy is not to oversell."""
    if not _is_tracked(variant) or variant.get("inventory_policy") != "deny":
        return False
    left = variant.get("inventory_quantity")
    return isinstance(left, Number) and (left.text.startswith("-") or not left.text.strip("0"))


def _is_tracked(variant: dict[str, Any]) -> bool:
    """Returns whether stock is tracked. Until API version 2024-07, a null `inventory_management` meant it was not."""
    return variant.get("inventory_management", "shopify") is not None


def _triggered(headers: Mapping[str, str], now: datetime) -> datetime | None:
    """Returns when the webhook was triggered. A retry hours later has the same body and the same time."""
    return fields.read_time(headers[TRIGGERED], TRIGGERED, now) if TRIGGERED in headers else None
