"""Measures what following shops costs a day: `python -m tests.benchmarks.following`.

A process of its own serves the shops, with 500 wines each. Another one follows them with the product's code. Then some
prices change, and it checks all shops again, as every day, and processes the changes. Its processor time, and that of
Postgres, is calculated for 1,000 shops and compared with what two cores have in a day.

    --shops 20       number of shops; --products 500 of each; --changed 0.05 the share of changed prices
"""

from __future__ import annotations

import argparse
import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from datetime import timedelta

from tests.benchmarks import server
from tests.benchmarks.process import server_cpu_seconds
from winecellar.embedded_postgres import ROOT

DATABASE = "bench-following"
SHOPS_A_DAY, SECONDS_OF_TWO_CORES = 1_000, 2 * 86_400


def read(words: Sequence[str] | None = None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.following")
    parser.add_argument("--shops", type=int, default=20)
    parser.add_argument("--products", type=int, default=500)
    parser.add_argument("--changed", type=float, default=0.05)
    parser.add_argument("--child", choices=("shops", "follow"), help=argparse.SUPPRESS)
    parser.add_argument("--addresses", default="", help=argparse.SUPPRESS)
    parser.add_argument("--shops-process", type=int, help=argparse.SUPPRESS)
    return parser.parse_args(words)


def main() -> None:
    options = read()
    if options.child == "shops":
        serve(options)
    elif options.child == "follow":
        print(json.dumps(follow(options)))
    else:
        measure(options)


def measure(options: argparse.Namespace) -> None:
    command = [sys.executable, "-m", "tests.benchmarks.following", "--changed", str(options.changed)]
    command += ["--shops", str(options.shops), "--products", str(options.products)]
    with (
        server.running(),
        subprocess.Popen([*command, "--child", "shops"], cwd=ROOT, stdout=subprocess.PIPE, text=True) as shops,
    ):
        assert shops.stdout is not None
        hosts = json.loads(shops.stdout.readline())
        environment = {
            **os.environ,
            "DATABASE_URL": server.url(DATABASE).replace("postgresql", "postgres"),
            "DJANGO_SETTINGS_MODULE": "winecellar.settings",
            "ALLOWED_PRIVATE_SERVERS": ",".join(hosts),
            "LOG_LEVEL": "ERROR",
        }
        server.create(DATABASE)
        try:
            subprocess.run([sys.executable, "manage.py", "migrate", "-v0"], cwd=ROOT, env=environment, check=True)
            follower = [*command, "--child", "follow", "--addresses", ",".join(hosts)]
            follower += ["--shops-process", str(shops.pid)]
            done = subprocess.run(follower, cwd=ROOT, env=environment, stdout=subprocess.PIPE, text=True, check=True)
        finally:
            shops.terminate()
            server.drop(DATABASE)
        print(f"{options.shops} shops with {options.products} wines each, on {server.described()}")
    for name, result in json.loads(done.stdout).items():
        each = (result["ours"] + result["server"]) / options.shops
        share = each * SHOPS_A_DAY / SECONDS_OF_TWO_CORES
        print(
            f"  {name:<12} {each:6.2f} s of processor time for each shop ({result['ours'] / options.shops:.2f} s ours),"
            f" {result['events']:,} prices changed; 1,000 shops a day: {share:.2%} of two cores"
        )


def serve(options: argparse.Namespace) -> None:
    """Serves the shops until it is ended. A signal changes some of their prices."""
    from winecellar.demo.stubs.shops import LocalShop, ShopBottle

    def bottle(shop: int, number: int, price: int) -> ShopBottle:
        name = f"Cuvée {number} {2010 + number % 10}"
        return ShopBottle(name, f"{price}.00", f"Domaine {shop}", tags=("France", "Bordeaux"), picture="")

    shops = [
        LocalShop("shopify", [bottle(shop, n, 20 + n % 200) for n in range(options.products)], name=f"Shop {shop}")
        for shop in range(options.shops)
    ]
    for shop in shops:
        shop.start()
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGUSR1, signal.SIGTERM})
    print(json.dumps([shop.host for shop in shops]), flush=True)
    while signal.sigwait({signal.SIGUSR1, signal.SIGTERM}) == signal.SIGUSR1:
        every = round(1 / options.changed)
        for number, shop in enumerate(shops):
            shop.bottles = [
                bottle(number, n, 20 + n % 200 - (1 if n % every == 0 else 0)) for n in range(options.products)
            ]


def follow(options: argparse.Namespace) -> dict[str, dict[str, float]]:
    import django

    django.setup()

    from django.conf import settings
    from django.utils import timezone

    from jobs.worker.worker import drain
    from pricing.following.sources import services
    from pricing.models import PriceHistory, PriceSource

    settings.FETCH_PAUSE = timedelta(0)
    results = {}

    def run(name: str, start: Callable[..., object] = services.check_now) -> None:
        events, ours, theirs = PriceHistory.objects.count(), time.process_time(), server_cpu_seconds()
        for source in PriceSource.objects.all():
            start(source=source)
        drain(seconds=3_600)
        results[name] = {
            "ours": time.process_time() - ours,
            "server": server_cpu_seconds() - theirs,
            "events": PriceHistory.objects.count() - events,
        }

    for host in options.addresses.split(","):
        services.add_source(address=f"http://{host}")
    run("preview")
    run("first import", lambda source: services.follow(source=source, now=timezone.now()))
    run("unchanged")
    os.kill(options.shops_process, signal.SIGUSR1)
    time.sleep(1.0)
    run("changed")
    return results


if __name__ == "__main__":
    main()
