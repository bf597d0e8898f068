"""Simulates wine shops that can be followed: a Shopify and a WooCommerce shop, product pages, and product feeds.

    python -m winecellar.demo.stubs.shops --system shopify --changes 20

It prints its address as one JSON line. Lists have pages as in the real systems. The bottles and the script of answers
(scripts.py) can be replaced while the shop runs, so that it changes, throttles, breaks or disappears. No Django.
"""

from winecellar.demo.stubs.shops.command import main
from winecellar.demo.stubs.shops.demo_stock import demo_bottles
from winecellar.demo.stubs.shops.server import LocalShop
from winecellar.demo.stubs.shops.shop import ShopBottle

__all__ = ["LocalShop", "ShopBottle", "demo_bottles", "main"]
