"""Measures what an idle site costs: `serve` with its embedded Postgres, 4,000 wines and no visitors.

    python -m tests.benchmarks.idle                 ten minutes
    python -m tests.benchmarks.idle --minutes 5     multiples of five minutes contain each frequent job equally often

Transactions are those of all databases in pg_stat_database, autovacuum's too. CPU time is that of all processes of the
site and of Postgres, including those that ended meanwhile. Memory is their PSS at the end. Afterwards, single
prices show how soon handlers start. Needs Linux.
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
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from statistics import median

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


@dataclass(frozen=True)
class IdleSite:
    port: int
    feed_key: str
    pid: int
    postgres_pid: int
    session: psycopg.Connection

    def read_totals(self) -> tuple[float, float, float, float]:
        """Returns the time, the transactions, and the CPU seconds of the site and of Postgres."""
        [(transactions,)] = self.session.execute(TRANSACTIONS).fetchall()
        return time.monotonic(), transactions, cpu_seconds(self.pid), cpu_seconds(self.postgres_pid)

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
def idle_site() -> Iterator[IdleSite]:
    with tempfile.TemporaryDirectory() as folder, socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
        free.close()
        os.environ["WINECELLAR_DIR"] = folder
        os.environ.pop("DATABASE_URL", None)
        cluster = embedded_postgres.default()
        embedded_postgres.start_unless_external()
        try:
            key = _fill()
            with psycopg.connect(cluster.url(), autocommit=True) as session:
                session.execute(MISS_AN_HOUR)
            serve = site.Process(["manage.py", "serve"], DATABASE_URL="", BIND=f"127.0.0.1:{port}")
            try:
                serve.wait_until(lambda: _is_ready(port), "serve")
                postgres_pid = int(Path(cluster.data, "postmaster.pid").read_text().split()[0])
                with psycopg.connect(cluster.url(), autocommit=True) as session:
                    serve.wait_until(lambda: not session.execute(HAS_WORK).fetchall(), "the queue")
                    session.execute("VACUUM ANALYZE")
                    session.execute("CHECKPOINT")
                    yield IdleSite(port, key, serve.process.pid, postgres_pid, session)
            finally:
                serve.stop()
        finally:
            cluster.stop()


def _fill() -> str:
    """Returns a merchant's feed key."""
    command = [sys.executable, "-m", site.FILL, str(WINES), str(ALERTS)]
    environment = {**os.environ, "DJANGO_SETTINGS_MODULE": "winecellar.settings", "LOG_LEVEL": "WARNING"}
    output = subprocess.run(command, cwd=site.ROOT, env=environment, stdout=subprocess.PIPE, text=True, check=True)
    return str(json.loads(output.stdout.splitlines()[-1])[0])


def _is_ready(port: int) -> bool:
    with suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{port}/readyz", timeout=5):
        return True
    return False


def _wait(seconds: float, name: str) -> None:
    for _ in tqdm(range(round(seconds)), desc=name, unit="s", leave=False, disable=None):
        time.sleep(1)


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # ends the processes that were started
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=10.0, help="how long the site is idle (default: 10)")
    minutes = parser.parse_args().minutes
    with idle_site() as running:
        running.time_a_price(0)  # a site that has run for a while has loaded its code and opened its connections
        _wait(SETTLE_SECONDS, "settling")
        before = running.read_totals()
        _wait(60 * minutes, "idle")
        seconds, transactions, ours, postgres = (b - a for a, b in zip(before, running.read_totals(), strict=True))
        print(f"idle for {seconds:.0f} s")
        print(f"transactions: {3600 * transactions / seconds:,.0f} an hour")
        shares = f"site {ours / seconds:.2%}, Postgres {postgres / seconds:.2%}"
        print(f"CPU: {(ours + postgres) / seconds:.2%} of a core ({shares})", flush=True)
        for name, pid in (("the site", running.pid), ("Postgres", running.postgres_pid)):
            sizes = proportional_memory_mb(pid)
            print(f"memory of {name}: {sum(sizes):.0f} MB (PSS) in {len(sizes)} processes")
        first, *later = [running.time_a_price(number) for number in range(1, PRICES_SENT + 1)]
        print(f"price to handler: {first:.1f} ms for the first, then a median of {median(later):.1f} ms")


if __name__ == "__main__":
    main()
