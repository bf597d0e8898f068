"""Measures what a search that finds every wine does to other people's emails. `searches` runs it.

One person saves the search. Until that person's email has come, another shop sends a list of two prices every half
minute, each list for another person. Transactions and the worker's memory (PSS) are sampled five times a second.
"""

from __future__ import annotations

import json
import time
from dataclasses import dataclass, field
from datetime import datetime

import psycopg

from tests.benchmarks import server, site, traffic
from tests.benchmarks.process import proportional_memory_mb
from tests.benchmarks.traffic import RunningSite

FILL = "tests.benchmarks.searches_fill"
SEARCHER = "broad@bench.example"
LIST_SECONDS = 30.0
SAMPLE_SECONDS = 0.2
OLDEST_TRANSACTION = """
SELECT coalesce(extract(epoch FROM clock_timestamp() - min(xact_start)), 0)::float8 FROM pg_stat_activity
WHERE datname = current_database() AND backend_type = 'client backend'
"""
# The lists meet the search too, and their wines wait for its next email.
IS_BUSY = """
SELECT EXISTS (SELECT FROM alerts_alert WHERE state = 'pending')
    OR EXISTS (SELECT FROM jobs_delivery WHERE NOT delayed OR receive_count > 0)
    OR EXISTS (SELECT FROM alerts_notification WHERE report_after <= clock_timestamp())
"""


@dataclass
class BroadSearchRun:
    """`began` has the time of each recipient's search or list, in seconds since 1970."""

    began: dict[str, float] = field(default_factory=dict)
    longest_transaction: float = 0.0
    peak_memory_mb: float = 0.0


def run(wines: int) -> None:
    with traffic.running_site(traffic.fill()) as running:
        site.call(FILL, "copies", str(wines - traffic.WINES))
        server.execute("VACUUM ANALYZE", site.DATABASE)
        measured = _send_lists_during_search(running)
        emails = [json.loads(line) for line in running.mail_log.read_text().splitlines()]

    print(f"a search for all of {wines:,} wines:")
    for email in emails:
        [recipient] = email["to"]
        delay = datetime.fromisoformat(email["received_at"]).timestamp() - measured.began[recipient]
        print(f"{delay:7.1f} s  {recipient}  {email['subject']}")
    print(f"longest transaction {measured.longest_transaction:.1f} s; worker's peak {measured.peak_memory_mb:.0f} MB")
    if missing := measured.began.keys() - {email["to"][0] for email in emails}:
        raise RuntimeError(f"No email came for {', '.join(sorted(missing))}")


def _send_lists_during_search(running: RunningSite) -> BroadSearchRun:
    measured = BroadSearchRun()
    measured.began[SEARCHER] = site.call(FILL, "broad")
    with server.connect(site.DATABASE) as watcher:
        for person in range(int(traffic.DRAIN_SECONDS / LIST_SECONDS)):
            watched = person * traffic.WINES // traffic.ALERTS
            traffic.send_price(running.web.port, running.keys[0], [f"wn_{watched}", f"wn_{watched + 1}"], "100.00")
            measured.began[f"person{person}@bench.example"] = time.time()
            if not _sample_until_next_list(running, watcher, measured):
                break
    return measured


def _sample_until_next_list(running: RunningSite, watcher: psycopg.Connection, measured: BroadSearchRun) -> bool:
    """Returns whether the queue still has work."""
    [worker] = running.workers
    next_list_at = time.monotonic() + LIST_SECONDS
    while time.monotonic() < next_list_at:
        [(seconds,)] = watcher.execute(OLDEST_TRANSACTION)
        measured.longest_transaction = max(measured.longest_transaction, seconds)
        measured.peak_memory_mb = max(measured.peak_memory_mb, sum(proportional_memory_mb(worker.process.pid)))
        [(is_busy,)] = watcher.execute(IS_BUSY)
        if not is_busy:
            return False
        time.sleep(SAMPLE_SECONDS)
    return True
