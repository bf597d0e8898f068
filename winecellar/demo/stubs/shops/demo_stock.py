"""Stocks a shop with the demo's wines, and changes their prices."""

from __future__ import annotations

import random
import threading
from decimal import Decimal

from winecellar.demo.data import catalogue
from winecellar.demo.stubs.shops.server import LocalShop
from winecellar.demo.stubs.shops.shop import ShopBottle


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
