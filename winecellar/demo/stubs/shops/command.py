"""Runs a simulated wine shop, and prints its address as one JSON line."""

from __future__ import annotations

import argparse
import json
import signal
import threading

from winecellar.demo.stubs.shops.demo_stock import change_prices, demo_bottles
from winecellar.demo.stubs.shops.server import LocalShop

SYSTEMS = ("shopify", "woocommerce", "pages", "feed")


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m winecellar.demo.stubs.shops", description=__doc__)
    parser.add_argument("--port", type=int, default=0)
    parser.add_argument("--system", choices=SYSTEMS, default=SYSTEMS[0])
    parser.add_argument("--name", default="Corner Cellars")
    parser.add_argument("--changes", type=float, default=0.0, help="seconds between price changes")
    parser.add_argument("--script", default="", help="how the shop answers, for example 429:30*2")
    options = parser.parse_args(arguments)
    shop = LocalShop(options.system, demo_bottles(), name=options.name, port=options.port, script=options.script)
    shop.start()
    if options.changes:
        threading.Thread(target=change_prices, args=[shop, options.changes, threading.Event()], daemon=True).start()
    print(json.dumps({"address": shop.address, "host": shop.host}), flush=True)
    signal.sigwait({signal.SIGTERM, signal.SIGINT})
    return 0
