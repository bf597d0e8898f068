"""Stores what we have read about a public bottle, as the evidence for its price, and reads that again for a redrive."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from datetime import datetime
from hashlib import blake2b
from typing import Any

from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.readers.rows import RawRow, RejectedRow, validate
from pricing.catalogues.rows.row_interpreter import interpret
from pricing.feeds import raw_requests
from pricing.feeds.errors import FeedError
from pricing.feeds.raw_requests import FeedRequest
from pricing.feeds.strict_json import parse_json
from pricing.following.product_pages.product import Variant
from pricing.following.shops import webhook_fields
from pricing.models import Merchant
from pricing.money.number_format import NumberColumn, NumberStyle, UnclearNumbersError
from pricing.names.listed import ListedPrice

SYSTEM = "page"  # the `source` of the stored documents
PREFIX = "page/"  # of a listing's ID
_PLAIN = re.compile(r"[0-9]+(?:\.[0-9]+)?", re.ASCII)  # as schema.org asks for
_START = re.compile(rb'\{"id": ([0-9]+),')
_SAME_NAMES = ("price", "currency", "url", "image_url", "gtin", "producer", "category", "size", "vintage", "terms")
_TEXTS = {"title": "name"} | {name: name for name in _SAME_NAMES}  # fields of RawRow, with their keys in the document


def source_id(page_id: int | str, variant: str = "") -> str:
    """Returns the listing ID for a page's variant, or for the whole page if there is no `variant`."""
    return f"{PREFIX}{page_id}/{variant}".rstrip("/")


def page_of(body: bytes) -> int | None:
    """Returns the ID of the page that a stored document is from. It may be cut off."""
    start = _START.match(body)
    return int(start[1]) if start else None


def variant_key(variant: Variant, size: str, vintage: str) -> str:
    identity = (variant.name, size, vintage, variant.sku, variant.url, variant.currency)
    return blake2b("\x1f".join(identity).encode(), digest_size=6).hexdigest()


def save_evidence(merchant: Merchant, document: Mapping[str, Any], *, now: datetime) -> dict[str, str]:
    """Stores the document beside merchants' requests. Returns the attribute that links events to it."""
    body = json.dumps(document, ensure_ascii=False).encode()
    return raw_requests.save_body(FeedRequest(merchant, SYSTEM, {"content-type": "application/json"}, body, now))


def read_evidence(body: bytes, *, currency: str, now: datetime) -> ListedPrice:
    """Reads a stored document of any release, whose price may be as the page wrote it. Raises FeedError."""
    product = webhook_fields.product(parse_json(body, drop_unstorable=True))
    texts = {field: webhook_fields.text(product.get(name), name, longest=2_000) for field, name in _TEXTS.items()}
    availability = "in stock" if product.get("in_stock", True) else "out of stock"
    variant = webhook_fields.text(product.get("variant"), "variant", longest=20)
    listing_id = source_id(webhook_fields.numeric_id(product.get("id"), "id"), variant)
    row = validate(RawRow(1, listing_id, availability=availability, **texts))
    options = FileSettings(currency=currency)
    price = row if isinstance(row, RejectedRow) else interpret(row, options, _number_style(row.price), now)
    if isinstance(price, RejectedRow):
        raise FeedError(422, "invalid_product", price.reason, field=price.field)
    return price


def _number_style(price: str) -> NumberStyle:
    if not price or _PLAIN.fullmatch(price):
        return NumberStyle.of_setting(".")
    column = NumberColumn()
    column.feed([price])
    try:
        return column.style()
    except UnclearNumbersError as error:
        raise FeedError(422, "invalid_price", error.reason, field="price") from error
