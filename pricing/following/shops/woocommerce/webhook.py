"""Reads WooCommerce's webhooks product.created, updated, restored and deleted. Pure; imports no models.

A product or variation is the listing `woocommerce/<id>`. A variable product has no price of its own, since it only
repeats that of the cheapest variation; each variation has a webhook of its own, and follows the product: see
variations.py. Raises only FeedError and UnknownTopicError.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from datetime import datetime
from typing import Any

from pricing.feeds import fields
from pricing.feeds.errors import FeedError
from pricing.feeds.strict_json import Number
from pricing.following.shops import webhook_fields
from pricing.following.shops.webhook_fields import ProductFamily, ShopUpdate
from pricing.names.listed import ListedPrice

SIGNATURE = "x-wc-webhook-signature"
TOPIC = "x-wc-webhook-topic"
DELIVERY = "x-wc-webhook-delivery-id"
CHANGED, DELETED = frozenset({"product.created", "product.updated", "product.restored"}), "product.deleted"
WITH_A_PRICE = frozenset({"simple", "variation"})
# Sent when a webhook is saved: unsigned, as a form, and disabled unless the answer is exactly 200.
PING = re.compile(rb"webhook_id=[0-9]{1,20}")


def check_topic(headers: Mapping[str, str]) -> str:
    """Returns the topic. Raises UnknownTopicError if it is not about products."""
    if headers.get(TOPIC) not in {*CHANGED, DELETED}:
        raise webhook_fields.UnknownTopicError
    return headers[TOPIC]


def adapt(headers: Mapping[str, str], document: Any, *, currency: str, now: datetime) -> ShopUpdate:
    """Reads a webhook; `headers` have lower-case names. Raises FeedError."""
    topic = check_topic(headers)
    product = webhook_fields.product(document)
    source_id = f"woocommerce/{webhook_fields.numeric_id(product.get('id'), 'id')}"
    if topic == DELETED:
        # The document is only {"id": …}.
        return ShopUpdate([], removed=source_id, occurred_at=now, family=ProductFamily(source_id, is_sold=False))
    occurred_at = _read_time(product.get("date_modified_gmt"), now)
    kind = webhook_fields.text(product.get("type", "simple"), "type", longest=webhook_fields.LONGEST_OPTION)
    is_published = product.get("status", "publish") == "publish"
    family = _family(product, source_id, is_variation=kind == "variation", is_published=is_published)
    if kind not in WITH_A_PRICE:
        return ShopUpdate([], removed=source_id, occurred_at=occurred_at, family=family)
    title = webhook_fields.text(product.get("name"), "name", longest=webhook_fields.LONGEST_TITLE)
    price = webhook_fields.price(product.get("price"), "price", currency)
    gtin = webhook_fields.text(
        product.get("global_unique_id"), "global_unique_id", longest=webhook_fields.LONGEST_OPTION
    )
    producer = webhook_fields.names(product.get("brands"), longest=webhook_fields.LONGEST_PRODUCER)
    category = webhook_fields.names(
        product.get("categories"), product.get("tags"), longest=webhook_fields.LONGEST_CATEGORY
    )
    listed_price = ListedPrice(
        source_id=source_id,
        listed=webhook_fields.describe(
            title, _options(product, title), gtin=gtin, producer=producer, category=category
        ),
        price=price if is_published else None,
        currency=currency,
        occurred_at=occurred_at,
        in_stock=product.get("stock_status", "instock") != "outofstock",
        quantity=webhook_fields.bottles(product.get("stock_quantity")) if product.get("manage_stock") is True else None,
        offer_details={
            "url": webhook_fields.link(product.get("permalink")),
            "image_url": webhook_fields.first_image(product.get("images")),
        },
    )
    return ShopUpdate([listed_price], removed=None, occurred_at=occurred_at, family=family)


def _family(product: dict[str, Any], source_id: str, *, is_variation: bool, is_published: bool) -> ProductFamily | None:
    if is_variation:
        parent = product.get("parent_id")
        known = isinstance(parent, Number) and parent.text.strip("0")
        return (
            ProductFamily(f"woocommerce/{webhook_fields.numeric_id(parent, 'parent_id')}", is_variation=True)
            if known
            else None
        )
    named = product.get("variations")
    ids = (
        [f"woocommerce/{each.text}" for each in named if isinstance(each, Number)] if isinstance(named, list) else None
    )
    return ProductFamily(source_id, is_sold=is_published, variations=None if ids is None else frozenset(ids))


def _options(product: dict[str, Any], title: str) -> list[str]:
    """Returns the options of a variation, without those that WooCommerce has put into its name."""
    attributes = product.get("attributes") or []
    if not isinstance(attributes, list) or not all(isinstance(each, dict) for each in attributes):
        raise FeedError(422, "invalid_product", "`attributes` must be a list of objects.", field="attributes")
    options = [
        webhook_fields.text(each.get("option"), f"attributes[{index}].option", longest=webhook_fields.LONGEST_OPTION)
        for index, each in enumerate(attributes)
    ]
    return [option for option in options if option and option.lower() not in title.lower()]


def _read_time(value: Any, now: datetime) -> datetime:
    """Reads a time in GMT, which WooCommerce sends without an offset."""
    if not isinstance(value, str):
        value = ""
    return fields.read_time(f"{value}Z", "date_modified_gmt", now)
