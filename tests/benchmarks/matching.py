"""Measures matching prices with alerts: `python -m tests.benchmarks.matching` (about three minutes on two cores).

SQL creates a million armed alerts for a hundred thousand wines, and another hundred thousand alerts for one more wine.
It times the handler with its commit: what matching adds to a claim and its ack. CPU times include Postgres.
Last, one price meets 2,000 alerts for its wine, and another meets 2,000 searches.

`--beside CHECKOUT` compares the CPU time with another checkout, for 5,000 wines with 90 daily prices each.
"""

from __future__ import annotations

import argparse
import json
import os
import random
import resource
import statistics
import subprocess
import sys
import time
from dataclasses import asdict, dataclass
from functools import partial
from pathlib import Path
from typing import Any

from tests.benchmarks import server

DATABASE = "bench-matching"
BATCH = 200  # as in winecellar/routes.py
HOT = "wn_hot"
HERE = Path(__file__).parents[2]


@dataclass(frozen=True)
class Size:
    alerts: int = 1_000_000
    wines: int = 100_000
    people: int = 10_000
    watchers: int = 100_000
    batches: int = 200
    days: int = 0  # of daily prices in the history


# The alerts of a wine were created at different times, so they are spread over the disk. Targets are from 50 to 149.
MAKE = """
INSERT INTO pricing_merchant (id, name, website, currency) VALUES ('mch_1', 'Merchant 1', '', '');
INSERT INTO pricing_wine (id, name, producer, vintage, size_ml, colour, country, region, gtin, lwin)
SELECT id, 'Wine ' || id, 'Producer', 2016, 750, 'red', 'France', 'Region', '', ''
FROM (SELECT 'wn_' || n FROM generate_series(1, {wines}) n UNION ALL SELECT '{hot}') wine (id);
INSERT INTO pricing_offer (merchant_id, wine_id, price_usd, occurred_at, event_id, seen_at)
SELECT 'mch_1', id, 200, now() - interval '1 day', 'evt_0', now() FROM pricing_wine;
INSERT INTO pricing_pricehistory (wine_id, merchant_id, price_usd, observed_at, event_id, late, native_currency)
SELECT id, 'mch_1', 190 + abs(hashtext(id || day)::bigint) % 20,
       now() - day * interval '1 day', 'evt_' || day, false, ''
FROM generate_series(1, {days}) day, pricing_wine ORDER BY day DESC;
INSERT INTO accounts_user (email, name, password, is_active, is_staff, is_superuser)
SELECT 'p' || n || '@winecellar.example', '', '!', true, false, false
FROM generate_series(1, greatest({people}, {watchers})) n;
INSERT INTO account_emailaddress (user_id, email, verified, "primary") SELECT id, email, true, true FROM accounts_user;
INSERT INTO alerts_alert (user_id, wine_id, target, state)
SELECT 1 + n % {people}, 'wn_' || 1 + abs(hashint8(n)::bigint) % {wines}, 50 + n % 100, 'armed'
FROM generate_series(1, {alerts}) n;
INSERT INTO alerts_alert (user_id, wine_id, target, state) SELECT n, '{hot}', 150, 'armed'
FROM generate_series(1, {watchers}) n;
"""
OFFER = """
UPDATE pricing_offer SET price_usd = new.price, event_id = new.event_id, occurred_at = new.at
FROM jsonb_to_recordset(%s::jsonb) AS new (wine_id text, price numeric, event_id text, at timestamptz)
WHERE pricing_offer.wine_id = new.wine_id
"""


def make(size: Size) -> None:
    """Creates a database with the product's tables, and the alerts in it."""
    server.create(DATABASE)
    child("migrate")
    with server.connect(DATABASE) as session:
        session.execute(MAKE.format(**asdict(size), hot=HOT))
        session.execute("VACUUM ANALYZE")
        session.execute("CHECKPOINT")


def child(what: str, *arguments: str, checkout: Path = HERE, database: str = DATABASE) -> Any:
    """Runs a part of this module in a process with the code of a checkout, on the benchmark's database."""
    environment = {
        **os.environ,
        "DATABASE_URL": server.url(database).replace("postgresql", "postgres"),
        "DJANGO_SETTINGS_MODULE": "winecellar.settings",
        "LOG_LEVEL": "ERROR",
        "PYTHONPATH": str(checkout),
    }
    done = subprocess.run(
        [sys.executable, "-P", __file__, "--child", what, *arguments],
        cwd=checkout,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode:
        raise RuntimeError(f"{what}: {done.stdout[-2000:]}{done.stderr[-4000:]}")
    return json.loads(done.stdout.splitlines()[-1])


def run_child(what: str, arguments: list[str]) -> dict[str, Any]:
    import django

    django.setup()
    from django.core.management import call_command

    if what == "migrate":
        call_command("migrate", verbosity=0, interactive=False)
        return {}
    if what == "batches":
        return many_wines(wines=int(arguments[0]), batches=int(arguments[1]))
    if what == "shared":
        return alerts_and_searches(int(arguments[0]))
    assert what == "hot"
    return one_wine()


def many_wines(*, wines: int, batches: int) -> dict[str, Any]:
    """Matches batches of prices of different wines. Returns the milliseconds per event for each batch."""
    dice, took = random.Random(5), []
    began_cpu = _cpu_seconds()
    for _ in range(batches):
        chosen = dice.sample(range(1, wines + 1), min(BATCH, wines))
        prices = {f"wn_{wine}": 60 + dice.randrange(100) for wine in chosen}
        took.append(_match(prices) / len(prices) * 1000)
    ordered = sorted(took)
    return {
        "cpu_seconds": _cpu_seconds() - began_cpu,
        "events": batches * BATCH,
        "p50_ms": statistics.median(ordered),
        "p99_ms": ordered[int(len(ordered) * 0.99) - (len(ordered) < 100)],
        "mails": _count("alerts_notification"),
        "memory_mb": _memory(),
    }


def one_wine() -> dict[str, Any]:
    """Matches one price of the wine with a hundred thousand alerts."""
    before, began_mb = _count("alerts_notification"), _memory()
    began_cpu = _cpu_seconds()
    seconds = _match({HOT: 140})
    cpu_seconds = _cpu_seconds() - began_cpu
    commands = _count("alerts_notification") - before
    return {
        "commands": commands,
        "seconds": seconds,
        "cpu_seconds": cpu_seconds,
        "commands_per_second": commands / seconds,
        "memory_grown_mb": _memory() - began_mb,
    }


def alerts_and_searches(count: int) -> dict[str, Any]:
    """Returns the CPU seconds from a price to the email commands, for alerts on its wine and for searches."""
    from alerts.cover.searches import save_keys
    from alerts.models import Alert
    from jobs.lib.database import execute
    from jobs.testing import run_pending
    from tests.helpers.searches.shops import SUBSCRIPTIONS, bottle, offer

    without_emails = [name for name in SUBSCRIPTIONS if name != "notification-delivery"]
    cpu_seconds = {}
    for name in ("warming", "alerts", "searches"):
        wine = offer(bottle(f"Dravelome {name}"), 200, at="US")
        run_pending(*without_emails)
        subject = {"search": {"text": wine.name}} if name == "searches" else {"wine": wine}
        alerts = [Alert(user_id=1 + n, target=150 + n % 50, state="armed", **subject) for n in range(count)]
        Alert.objects.bulk_create(alerts)
        save_keys([alert for alert in alerts if alert.is_search])
        execute("ANALYZE alerts_alert, alerts_searchkey, alerts_notification")
        offer(wine, 140, at="US")
        before, began_cpu = _count("alerts_notification"), _cpu_seconds()
        while run_pending(*without_emails, delayed=True):
            pass
        cpu_seconds[name] = _cpu_seconds() - began_cpu
        assert _count("alerts_notification") - before == count
    del cpu_seconds["warming"]
    return cpu_seconds


def _cpu_seconds() -> float:
    """Returns those of this process and its session in Postgres."""
    import psutil

    from jobs.lib.database import fetch_value

    session = psutil.Process(fetch_value("SELECT pg_backend_pid()")).cpu_times()
    return time.process_time() + session.user + session.system


def _match(prices: dict[str, int]) -> float:
    """Returns the seconds of the handler and its commit for one price event of each of these wines."""
    from datetime import UTC, datetime
    from decimal import Decimal

    from django.db import connection, transaction

    from alerts.matching.handler import match
    from jobs.messages import Message, dumps, new_event_id
    from pricing.events import PriceChanged

    at = datetime.now(UTC)
    events = [
        PriceChanged(new_event_id(), wine, "Wine", "mch_1", Decimal(200), Decimal(price), "USD", at)
        for wine, price in prices.items()
    ]
    offers = [
        {"wine_id": e.wine_id, "price": e.new_price_usd, "event_id": e.event_id, "at": at.isoformat()} for e in events
    ]
    with connection.cursor() as cursor:
        cursor.execute(OFFER, [dumps(offers)])
    messages = [
        Message(n, n, e.event_id, "wine.price_changed", e.wine_id, dumps(e.as_message().body), None, at.isoformat(), 1)
        for n, e in enumerate(events)
    ]
    began = time.perf_counter()
    with transaction.atomic():
        match(messages)
    return time.perf_counter() - began


def _count(table: str) -> int:
    from django.db import connection

    with connection.cursor() as cursor:
        cursor.execute(f"SELECT count(*) FROM {table}")
        return int(cursor.fetchone()[0])


def _memory() -> float:
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024


def compare(other: Path, size: Size) -> None:
    """Prints the CPU seconds of each checkout, twice and in turns. Each run has a copy of the database."""
    make(size)
    copy = f"{DATABASE}-copy"
    print(f"{'':16}{'batches':>10}{'emails':>10}{'one wine':>10}{'alerts':>10}{'searches':>10}")
    for checkout in (HERE, other, other, HERE):
        server.create(copy, template=DATABASE)
        run = partial(child, checkout=checkout, database=copy)
        batches, hot = run("batches", str(size.wines), str(size.batches)), run("hot")
        shared = run("shared", str(min(2_000, size.watchers)))
        print(f"{'this checkout' if checkout == HERE else 'the other':16}", end="")
        print(f"{batches['cpu_seconds']:10.2f}{batches['mails']:10}{hot['cpu_seconds']:10.2f}", end="")
        print(f"{shared['alerts']:10.2f}{shared['searches']:10.2f}", flush=True)
    server.drop(copy)
    server.drop(DATABASE)


def main() -> None:
    reader = argparse.ArgumentParser(description=__doc__)
    reader.add_argument("--quick", action="store_true", help="a hundredth of the size")
    reader.add_argument("--beside", type=Path, metavar="CHECKOUT", help="compare with another checkout")
    reader.add_argument("--child", nargs="+", help=argparse.SUPPRESS)
    options = reader.parse_args()
    if options.child:
        print(json.dumps(run_child(options.child[0], options.child[1:])))
        return
    if options.beside:
        with server.running():
            compare(options.beside.resolve(), Size(50_000, 5_000, people=500, watchers=10_000, batches=10, days=90))
        return
    size = Size(alerts=10_000, wines=1_000, people=100, watchers=1_000, batches=20) if options.quick else Size()
    with server.running():
        make(size)
        found = child("batches", str(size.wines), str(size.batches))
        print(f"{size.alerts:,} alerts over {size.wines:,} wines, batches of {BATCH}:", json.dumps(found))
        server.execute("CHECKPOINT", DATABASE)
        found = child("hot")
        print(f"one wine with {size.watchers:,} watchers:", json.dumps(found))
        count = min(2_000, size.watchers)
        print(f"CPU seconds for {count:,} on one wine:", json.dumps(child("shared", str(count))))
        server.drop(DATABASE)


if __name__ == "__main__":
    main()
