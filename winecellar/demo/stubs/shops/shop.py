"""Defines a simulated shop, its bottles and its answers."""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Protocol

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


class Shop(Protocol):
    """What the answers of a shop are made from."""

    system: str
    bottles: list[ShopBottle]
    currency: str
    name: str

    @property
    def address(self) -> str: ...
    def page_of(self, bottle: ShopBottle) -> str: ...


Answer = tuple[int, str, str, dict[str, str]]  # status, content, content type, headers
NOT_FOUND: Answer = (404, "<!doctype html><title>Not found</title>", HTML, {})


def to_json(document: Any, status: int = 200, headers: dict[str, str] | None = None) -> Answer:
    return status, json.dumps(document), JSON, headers or {}
