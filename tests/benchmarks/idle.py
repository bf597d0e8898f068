"""Measures what an idle site costs: `serve` with its embedded Postgres, 4,000 wines and no visitors.

    python -m tests.benchmarks.idle                 ten minutes
    python -m tests.benchmarks.idle --minutes 5     multiples of five minutes contain each frequent job equally often
    python -m tests.benchmarks.idle --beside PATH   also the site of another checkout, with this virtualenv

Transactions are those of all databases in pg_stat_database, autovacuum's too. CPU time is that of all processes of the
site and of Postgres, including those that ended meanwhile. Memory is their PSS at the end. Afterwards, single
prices show how soon handlers start. Needs Linux.

With `--minutes 5` on the machine of docs/internals/performance.md, the site used 1.3% of a core, a third of that in
Postgres, and made 16,000 transactions an hour. Its processes had 276 MB, and Postgres 150 MB. It uses more while a
`prices-missing` incident is open, since its check then runs every 15 seconds.
"""

from __future__ import annotations

import argparse
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path
from statistics import median
from typing import NamedTuple

import psycopg
from tqdm import tqdm

from tests.benchmarks import site
from tests.benchmarks.process import cpu_seconds, proportional_memory_mb
from tests.benchmarks.traffic import ALERTS, PRICES, WINES
from winecellar import embedded_postgres

SETTLE_SECONDS = 30  # for the start's work, and until Postgres has reported its transactions
PRICES_SENT = 5
# The first run of a job can have much to do, such as indexing all wines. So they catch up before the measurement.
MISS_AN_HOUR = "UPDATE jobs_job SET first_seen_at = now() - interval '1 hour', noted_until = now() - interval '1 hour'"
CLOSE_INCIDENTS = "UPDATE jobs_incident SET closed_at = now() WHERE opened_at IS NOT NULL"  # about that missed hour
HAS_WORK = """
SELECT FROM jobs_run WHERE ended_at IS NULL UNION ALL SELECT FROM jobs_delivery WHERE visible_at <= now()
UNION ALL SELECT FROM jobs_job WHERE cron LIKE '*%' AND noted_until < now() - interval '30 minutes'
"""
TRANSACTIONS = "SELECT sum(xact_commit + xact_rollback)::bigint FROM pg_stat_database"
# From the publication of a price to the start of the first transaction that handles it.
MILLISECONDS_TO_HANDLER = """
SELECT 1000 * extract(epoch FROM min(p.processed_at) - min(m.published_at))::float8
FROM jobs_message m JOIN processed_messages p ON p.event_id = m.event_id WHERE m.event_id = %s
"""


class Usage(NamedTuple):
    seconds: float
    transactions: float
    site_cpu: float  # in seconds
    postgres_cpu: float

    @property
    def share_of_core(self) -> float:
        return (self.site_cpu + self.postgres_cpu) / self.seconds

    def since(self, earlier: Usage) -> Usage:
        return Usage(*(now - then for now, then in zip(self, earlier, strict=True)))


@dataclass(frozen=True)
class IdleSite:
    port: int
    feed_key: str
    pid: int
    postgres_pid: int
    session: psycopg.Connection

    def read_usage(self) -> Usage:
        [(transactions,)] = self.session.execute(TRANSACTIONS).fetchall()
        return Usage(time.monotonic(), transactions, cpu_seconds(self.pid), cpu_seconds(self.postgres_pid))

    def time_a_price(self, number: int) -> float:
        """Sends a price for a wine, and returns the milliseconds until it reached a handler."""
        now = datetime.now(UTC).isoformat()
        price = {"wine_id": f"wn_{number}", "price": "120.00", "currency": "USD", "occurred_at": now}
        headers = {"Authorization": f"Bearer {self.feed_key}", "Content-Type": "application/json"}
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{PRICES}", json.dumps(price).encode(), headers)
        with urllib.request.urlopen(request, timeout=30) as response:
            [event_id] = json.load(response)["event_ids"]
        time.sleep(2)
        [(milliseconds,)] = self.session.execute(MILLISECONDS_TO_HANDLER, [event_id]).fetchall()
        if milliseconds is None:
            raise RuntimeError("A price reached no handler within 2 s.")
        return float(milliseconds)


@contextmanager
def idle_site(checkout: Path, cluster: embedded_postgres.Cluster) -> Iterator[IdleSite]:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    with ExitStack() as stack:
        stack.callback(cluster.stop)
        _run_module(checkout, cluster, "winecellar.embedded_postgres", "start")
        filled = _run_module(checkout, cluster, site.FILL, str(WINES), str(ALERTS))
        feed_key = json.loads(filled.splitlines()[-1])[0]
        session = stack.enter_context(psycopg.connect(cluster.url(), autocommit=True))
        session.execute(MISS_AN_HOUR)
        serve = site.Process(
            ["manage.py", "serve"],
            checkout=checkout,
            DATABASE_URL="",
            WINECELLAR_PG_NAME=cluster.name,
            BIND=f"127.0.0.1:{port}",
        )
        stack.callback(serve.stop)
        serve.wait_until(lambda: _is_ready(port), "serve")
        serve.wait_until(lambda: not session.execute(HAS_WORK).fetchall(), "the queue")
        session.execute(CLOSE_INCIDENTS)
        session.execute("VACUUM ANALYZE")
        session.execute("CHECKPOINT")
        postgres_pid = int(cluster.pid_file.read_text().split()[0])
        yield IdleSite(port, feed_key, serve.process.pid, postgres_pid, session)


def _run_module(checkout: Path, cluster: embedded_postgres.Cluster, *arguments: str) -> str:
    """Returns its output."""
    ours = {"DJANGO_SETTINGS_MODULE": "winecellar.settings", "LOG_LEVEL": "WARNING", "WINECELLAR_PG_NAME": cluster.name}
    return subprocess.check_output([sys.executable, "-m", *arguments], cwd=checkout, env=os.environ | ours, text=True)


def _is_ready(port: int) -> bool:
    with suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{port}/readyz", timeout=5):
        return True
    return False


def _wait(seconds: float, name: str) -> None:
    for _ in tqdm(range(round(seconds)), desc=name, unit="s", leave=False, disable=None):
        time.sleep(1)


def measure(sites: list[IdleSite], minutes: float) -> list[Usage]:
    for running in sites:
        running.time_a_price(0)  # a site that has run for a while has loaded its code and opened its connections
    _wait(SETTLE_SECONDS, "settling")
    before = [running.read_usage() for running in sites]
    _wait(60 * minutes, "idle")
    return [running.read_usage().since(earlier) for running, earlier in zip(sites, before, strict=True)]


def report(running: IdleSite, used: Usage) -> None:
    print(f"transactions: {3600 * used.transactions / used.seconds:,.0f} an hour")
    shares = f"site {used.site_cpu / used.seconds:.2%}, Postgres {used.postgres_cpu / used.seconds:.2%}"
    print(f"CPU: {used.share_of_core:.2%} of a core ({shares})", flush=True)
    for name, pid in (("the site", running.pid), ("Postgres", running.postgres_pid)):
        sizes = proportional_memory_mb(pid)
        print(f"memory of {name}: {sum(sizes):.0f} MB (PSS) in {len(sizes)} processes")
    first, *later = [running.time_a_price(number) for number in range(1, PRICES_SENT + 1)]
    print(f"price to handler: {first:.1f} ms for the first, then a median of {median(later):.1f} ms")


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # ends the processes that were started
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=10.0, help="how long the site is idle (default: 10)")
    parser.add_argument("--beside", type=Path, metavar="CHECKOUT", help="run that checkout's site at the same time")
    options = parser.parse_args()
    checkouts = [site.ROOT, options.beside.resolve(strict=True)] if options.beside else [site.ROOT]
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
        os.environ["WINECELLAR_DIR"] = folder
        os.environ.pop("DATABASE_URL", None)
        sites = []
        for number, checkout in enumerate(checkouts):
            print(f"starting the site of {checkout} …", file=sys.stderr, flush=True)
            cluster = replace(embedded_postgres.default(), name=f"idle-{number}")
            sites.append(stack.enter_context(idle_site(checkout, cluster)))
        usages = measure(sites, options.minutes)
        for checkout, running, used in zip(checkouts, sites, usages, strict=True):
            print(f"\n{checkout}: idle for {used.seconds:.0f} s")
            report(running, used)
    if options.beside:
        here, there = usages
        print(f"\nThis checkout uses {here.share_of_core / there.share_of_core:.2f} of the other's CPU time.")


if __name__ == "__main__":
    main()
