"""Reads the files in which we store the product lists of shop systems. Pure.

Each line is a JSON document: a product, or a page with several. The IDs of the rows are those that the systems send in
webhooks, so a shop that is followed can start to send them.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from decimal import Decimal
from typing import Any

from pricing.tables.limits import UnreadableFileError
from pricing.tables.text_stream import Text

IN_STOCK, SOLD_OUT = "in stock", "out of stock"
_AMOUNT = re.compile(r"[0-9]{1,18}(?:\.[0-9]{1,4})?")


def read_products(text: Text) -> Iterator[tuple[int, Mapping[str, Any]]]:
    """Yields the products of each line, with its number. Raises UnreadableFileError."""
    for number, line in enumerate(text.lines(), start=1):
        if not line.strip():
            continue
        try:
            document = parse_line(line)
        except (ValueError, RecursionError) as error:
            raise UnreadableFileError("This line is not a JSON document.", line=number) from error
        if isinstance(document, dict):
            document = document.get("products", [document])
        if not isinstance(document, list):
            raise UnreadableFileError("This line has no products.", line=number)
        yield from ((number, product) for product in document if isinstance(product, dict))


def parse_line(line: str) -> Any:
    """Returns a JSON document with its numbers as texts."""
    return json.loads(line, parse_float=str, parse_int=str)


def read_amount(text: str) -> Decimal | None:
    return Decimal(text) if _AMOUNT.fullmatch(text) else None


def get_text(node: Any, name: str) -> str:
    """Returns a text or number of a JSON object, or "" if it has none."""
    value = node.get(name) if isinstance(node, dict) else None
    return value.replace("\0", "").strip() if isinstance(value, str) else ""


def get_objects(node: Any, name: str) -> list[Mapping[str, Any]]:
    value = node.get(name) if isinstance(node, dict) else None
    return [each for each in value if isinstance(each, dict)] if isinstance(value, list) else []


def get_first(node: Any, name: str) -> Any:
    return next(iter(get_objects(node, name)), None)
