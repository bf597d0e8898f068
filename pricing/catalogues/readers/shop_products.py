"""Reads the public product lists of Shopify (`products.json`) and WooCommerce (Store API). Pure.

Each line of a file is a JSON document: a product, or a page with several. pricing/sources/ writes such files. The IDs
are those that both systems send in webhooks, so a shop that is followed can start to send them.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from datetime import datetime
from decimal import Decimal
from typing import Any

from pricing.catalogues.readers.availability import NOT_PUBLISHED
from pricing.catalogues.readers.columns import COLUMN_NAMES, SIDE_FIELDS, normalize_name
from pricing.catalogues.readers.options import ColumnKind, FileSettings
from pricing.catalogues.readers.rows import RawRow, Rows, UnreadableCatalogueError, validate
from pricing.catalogues.readers.text_stream import Text
from pricing.listings.details import sort_options
from pricing.listings.listed import strip_html

ONLY_VARIANT = "Default Title"  # Shopify's name for the single variant of a product without variants
IN_STOCK, SOLD_OUT = "in stock", "out of stock"
MAX_MINOR_UNIT = 4
_NEXT_OPTION = re.compile(r",(?=[^,:]+:)")  # not the comma of “Size: 1,5 l”


def read_shopify(text: Text, settings: FileSettings, now: datetime) -> Rows:
    """Yields a row for each variant. Prices are in the shop's currency, which the products do not name."""
    for line, product in _read_products(text):
        title, handle = strip_html(_text(product, "title")), _text(product, "handle")
        image = _text(_first(product, "images"), "src")
        tags = product.get("tags")
        tags = [tag for tag in tags if isinstance(tag, str)] if isinstance(tags, list) else [_text(product, "tags")]
        category = ", ".join(filter(None, [_text(product, "product_type"), *tags]))
        for variant in _list(product, "variants"):
            named = (_text(variant, name) for name in ("option1", "option2", "option3"))
            size, vintage, rest = sort_options(option for option in named if option not in ("", ONLY_VARIANT))
            row = RawRow(
                line,
                source_id=f"shopify/{_text(product, 'id')}/{_text(variant, 'id')}",
                title=" ".join([title, *rest]) if title else "",
                size=size,
                vintage=vintage,
                gtin=_text(variant, "barcode"),
                price=_text(variant, "price"),
                availability=IN_STOCK if variant.get("available", True) else SOLD_OUT,
                url=f"/products/{handle}" if handle else "",
                image_url=_text(variant.get("featured_image"), "src") or image,
                producer=strip_html(_text(product, "vendor")),
                category=category,
            )
            yield validate(row)


def read_woocommerce(text: Text, settings: FileSettings, now: datetime) -> Rows:
    """Yields a row for each product and variation. A product with variations has no price of its own."""
    for line, product in _read_products(text):
        if product.get("type") in ("variable", "grouped", "external"):
            continue
        prices = product.get("prices")
        title, own = strip_html(_text(product, "name")), _attributes(product)
        # A variation's attributes are one text: “Size: Magnum, Vintage: 2016”.
        variation = strip_html(_text(product, "variation"))
        options = [part.partition(":")[2].strip() for part in _NEXT_OPTION.split(variation)]
        size, vintage, rest = sort_options(option for option in options if option)
        is_sold = product.get("is_purchasable", True)
        kinds = (strip_html(_text(each, "name")) for name in ("categories", "tags") for each in _list(product, name))
        has_stock = product.get("is_in_stock", True) or product.get("is_on_backorder", False)
        row = RawRow(
            line,
            source_id=f"woocommerce/{_text(product, 'id')}",
            title=" ".join([title, *(option for option in rest if option.lower() not in title.lower())]),
            size=size or own.get(ColumnKind.SIZE, ""),
            vintage=vintage or own.get(ColumnKind.VINTAGE, ""),
            gtin=_text(product, "global_unique_id"),
            price=_read_minor_units(prices),
            currency=_text(prices, "currency_code"),
            availability=(IN_STOCK if has_stock else SOLD_OUT) if is_sold else NOT_PUBLISHED,
            url=_text(product, "permalink"),
            image_url=_text(_first(product, "images"), "src"),
            producer=strip_html(_text(_first(product, "brands"), "name")) or own.get(ColumnKind.PRODUCER, ""),
            category=", ".join([*kinds, *(own[kind] for kind in SIDE_FIELDS if kind in own)]),
        )
        yield validate(row)


def _read_products(text: Text) -> Iterator[tuple[int, Mapping[str, Any]]]:
    """Yields the products of each line, with its number. Raises UnreadableCatalogueError."""
    for number, line in enumerate(text.lines(), start=1):
        if not line.strip():
            continue
        try:
            document = json.loads(line, parse_float=str, parse_int=str)
        except (ValueError, RecursionError) as error:
            raise UnreadableCatalogueError("This line is not a JSON document.", line=number) from error
        if isinstance(document, dict):
            document = document.get("products", [document])
        if not isinstance(document, list):
            raise UnreadableCatalogueError("This line has no products.", line=number)
        yield from ((number, product) for product in document if isinstance(product, dict))


def _attributes(product: Mapping[str, Any]) -> dict[ColumnKind, str]:
    """Returns the product's attributes that have a single term and the name of a known column."""
    found = {}
    for attribute in _list(product, "attributes"):
        terms, name = _list(attribute, "terms"), normalize_name(_text(attribute, "name"))
        if len(terms) == 1 and (kind := next((kind for kind, names in COLUMN_NAMES.items() if name in names), None)):
            found[kind] = strip_html(_text(terms[0], "name"))
    return found


def _read_minor_units(prices: Any) -> str:
    """Writes 2050 with two decimals as 20.50."""
    digits, unit = _text(prices, "price"), _text(prices, "currency_minor_unit") or "2"
    if not (digits.isascii() and digits.isdigit() and unit.isascii() and unit.isdigit() and len(digits) <= 18):
        return digits
    return f"{Decimal(digits).scaleb(-min(int(unit), MAX_MINOR_UNIT)):f}"


def _text(node: Any, name: str) -> str:
    """Returns a text or number of a JSON object, or "" if it has none."""
    value = node.get(name) if isinstance(node, dict) else None
    return value.replace("\0", "").strip() if isinstance(value, str) else ""


def _list(node: Any, name: str) -> list[Mapping[str, Any]]:
    value = node.get(name) if isinstance(node, dict) else None
    return [each for each in value if isinstance(each, dict)] if isinstance(value, list) else []


def _first(node: Any, name: str) -> Any:
    return next(iter(_list(node, name)), None)
