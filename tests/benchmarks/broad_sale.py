"""Measures what a sale costs that meets many broad searches, and how long another email waits. `searches` runs it.

One person has searches that each cover every wine. A shop reduces 2,000 wines, and another shop then sends one price
for somebody else. The same sale runs first without searches, and the difference in CPU time is that of the pairs.
"""

from __future__ import annotations

import json
import time
from dataclasses import dataclass
from datetime import datetime

from tests.benchmarks import server, site, traffic
from tests.benchmarks.traffic import RunningSite

FILL = "tests.benchmarks.searches_fill"
COLLECTOR = "collector@bench.example"
WINES = [f"wn_{number}" for number in range(2_000)]
WINES_PER_REQUEST = 1_000
USUAL_PRICE, SALE_PRICE = "200.00", "150.00"
# The wines that are left for the collector's next email wait for two minutes, and are not part of the sale.
IS_BUSY = """
SELECT EXISTS (SELECT FROM jobs_delivery WHERE NOT delayed OR receive_count > 0)
    OR EXISTS (SELECT FROM alerts_reportdraft)
    OR EXISTS (SELECT FROM alerts_notification WHERE state = 'queued' AND sort_wine_id = ANY(%s))
"""


@dataclass(frozen=True)
class SaleRun:
    """`cpu_seconds` are by process. `delay` is that of the other person's email, in seconds."""

    cpu_seconds: dict[str, float]
    grown_bytes: int
    delay: float


def run(searches: int, *, workers: int) -> None:
    with traffic.running_site(traffic.fill(), workers=workers) as running:
        without = _hold_sale(running, person=traffic.ALERTS - 1)
        site.call(FILL, "collector", str(searches))
        measured = _hold_sale(running, person=traffic.ALERTS - 2)
        subjects = [email["subject"] for email in _read_emails(running, COLLECTOR)]

    pairs = searches * len(WINES)
    costs = {name: 1e6 * (used - without.cpu_seconds[name]) / pairs for name, used in measured.cpu_seconds.items()}
    print(f"a sale of {len(WINES):,} wines that meets {searches:,} searches, with {workers} worker(s):")
    print(f"another shop's email after {measured.delay:.1f} s, and after {without.delay:.1f} s without searches")
    print(f"CPU µs per pair: worker {costs['worker']:,.0f}, Postgres {costs['Postgres']:,.0f}")
    print(f"bytes per pair: {(measured.grown_bytes - without.grown_bytes) / pairs:,.0f}")
    print(f"the collector's emails: {subjects}")


def _hold_sale(running: RunningSite, *, person: int) -> SaleRun:
    _send_prices(running, USUAL_PRICE)
    traffic.drain()
    server.execute("VACUUM ANALYZE", site.DATABASE)
    cpu_before, size_before = running.cpu_seconds(), _measure_database()

    _send_prices(running, SALE_PRICE)
    watched = person * traffic.WINES // traffic.ALERTS
    traffic.send_price(running.web.port, running.keys[1], [f"wn_{watched}"], "100.00")
    sent_at = time.time()
    _wait_until_idle()

    cpu_seconds = {name: used - cpu_before[name] for name, used in running.cpu_seconds().items()}
    [email] = _read_emails(running, f"person{person}@bench.example")
    delay = datetime.fromisoformat(email["received_at"]).timestamp() - sent_at
    return SaleRun(cpu_seconds, _measure_database() - size_before, delay)


def _send_prices(running: RunningSite, price: str) -> None:
    for start in range(0, len(WINES), WINES_PER_REQUEST):
        traffic.send_price(running.web.port, running.keys[0], WINES[start : start + WINES_PER_REQUEST], price)


def _wait_until_idle() -> None:
    deadline = time.monotonic() + 2 * traffic.DRAIN_SECONDS
    with server.connect(site.DATABASE) as watcher:
        while watcher.execute(IS_BUSY, [WINES]).fetchall() == [(True,)]:
            if time.monotonic() > deadline:
                raise RuntimeError("The sale was not reported in time")
            time.sleep(1)


def _measure_database() -> int:
    [(size,)] = server.execute("SELECT pg_database_size(current_database())", site.DATABASE)
    return int(size)


def _read_emails(running: RunningSite, recipient: str) -> list[dict[str, str]]:
    emails = [json.loads(line) for line in running.mail_log.read_text().splitlines()]
    return [email for email in emails if email["to"] == [recipient]]
