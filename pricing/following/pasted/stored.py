"""Converts readings, pins and bottles to and from the JSON of their columns. Pure."""

from __future__ import annotations

from dataclasses import asdict
from decimal import Decimal
from typing import Any

from pricing.following.pasted.bottles import PageBottle
from pricing.following.pasted.pins import Pin, Reading
from pricing.following.product_pages.product import AmountPlace, PageProduct, Variant
from pricing.names.details import Vintage

Json = dict[str, Any]


def dump(value: Reading | Pin | PageBottle) -> Json:
    dumped: Json = asdict(value, dict_factory=lambda items: {name: _to_json(each) for name, each in items})
    if not isinstance(value, PageBottle):
        reading = dumped.get("reading", dumped)
        del reading["product"]["other_combinations"]  # they are among the variants by now
        del reading["product"]["has_other_counts"]
        del reading["product"]["has_stock_count"]
        del reading["product"]["describes_other_size"]
        del reading["product"]["ignores_tax_flag"]
        _move_beside_product(reading)
    return dumped


def _move_beside_product(reading: Json) -> None:
    """Moves the canonical address and the newer fields to where the stored form has them."""
    for name in ("tags", "shop_name", "places"):
        if value := reading["product"].pop(name):
            reading[name] = value
    for name in ("canonical_url", "notices", "is_as_marked_up"):
        if (value := reading["product"].pop(name)) is not None:
            reading[name] = value


def _to_json(value: object) -> object:
    return str(value) if isinstance(value, Decimal) else sorted(value) if isinstance(value, frozenset) else value


def load_reading(stored: Json) -> Reading:
    product = stored["product"]
    variants = tuple(map(_load_variant, product["variants"]))
    selected = product["selected"] and _load_variant(product["selected"])
    loaded = {"variants": variants, "selected": selected, "delivers_to": frozenset(product["delivers_to"])}
    beside = {"canonical_url": stored.get("canonical_url"), "tags": stored.get("tags", "")}
    beside["shop_name"] = stored.get("shop_name", "")
    beside["places"] = tuple(AmountPlace(**place) for place in stored.get("places", ()))
    beside["notices"] = tuple(stored["notices"]) if "notices" in stored else None
    beside["is_as_marked_up"] = stored.get("is_as_marked_up")
    return Reading(stored["url"], PageProduct(**product | loaded | beside))


def load_pin(stored: Json) -> Pin:
    loaded: Json = {"reading": load_reading(stored["reading"]), "variant": _load_variant(stored["variant"])}
    return Pin(**stored | loaded)


def load_bottle(stored: Json) -> PageBottle:
    loaded: Json = {"vintage": stored["vintage"] and Vintage(**stored["vintage"])}
    return PageBottle(**stored | loaded)


def _load_variant(stored: Json) -> Variant:
    loaded: Json = {"price": stored["price"] and Decimal(stored["price"])}
    return Variant(**stored | loaded)
