"""Measures what tasks cost while they wait, and whether they delay others: python -m tests.benchmarks.waiting

A worker, the scheduler and the monitor run in a project that has only the queue. Two empty tasks are enqueued each
second, beside many that wait: for one key, for their time, for a retry, in a paused subscription, or as dead letters.
The measurement begins when the worker has seen all of them, and the database is vacuumed. It takes about ten minutes.

A call behind a key is written when a worker first sees it, and then not until its turn.
"""

from __future__ import annotations

import signal
import sys
import time
from argparse import ArgumentParser
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from tests.benchmarks import measure, server, tasks
from tests.benchmarks.process import BenchError, Workers, call, database_of, server_cpu_seconds, workers
from tests.benchmarks.systems import System
from tests.benchmarks.traffic import percentile

OURS = replace(tasks.OURS, name="waiting", script="run_waiting.py")
KINDS = ("behind_a_key", "delayed", "retries", "paused", "dead_letters")
FEW = 10
SETTLE_SECONDS = 300
HAS_WORK = """
SELECT d.id FROM jobs_delivery d JOIN jobs_subscription s ON s.id = d.subscription_id
WHERE s.paused_at IS NULL AND NOT d.delayed AND d.lease_token IS NULL LIMIT 1
"""
WAL_POSITION = "SELECT (pg_current_wal_lsn() - '0/0')::float8"
START_DELAYS = """
SELECT 1000 * extract(epoch FROM started_at - enqueued_at)::float8 FROM jobs_task_result
WHERE status = 'SUCCESSFUL' AND enqueued_at >= '{since}'
"""


class WaitingCost(NamedTuple):
    wal_kb: float
    server_seconds: float
    start_ms: list[float]  # of the other tasks


def run_case(system: System, kind: str, count: int, seconds: float) -> WaitingCost:
    database, others = database_of(system), int(2 * seconds)
    measure.fresh(system)
    call(system, kind, count)
    with workers(system, 1) as started:
        call(system, "pace", 1)
        _wait_until_idle(started)
        server.execute("VACUUM ANALYZE", database)
        [(since,)], [(wal,)] = server.execute("SELECT now()"), server.execute(WAL_POSITION)
        server_seconds = server_cpu_seconds()
        call(system, "pace", others, seconds=2 * seconds + 60)
        server_seconds, wal = server_cpu_seconds() - server_seconds, server.execute(WAL_POSITION)[0][0] - wal
        _wait_until_idle(started)
    delays = [delay for (delay,) in server.execute(START_DELAYS.format(since=since), database)]
    if len(delays) != others:
        raise BenchError(f"{len(delays)} of {others} tasks have run beside those {kind}")
    return WaitingCost(wal / 1_000, server_seconds, delays)


def _wait_until_idle(started: Workers) -> None:
    deadline = time.monotonic() + SETTLE_SECONDS
    while server.execute(HAS_WORK, database_of(started.system)):
        started.check()
        if time.monotonic() > deadline:
            raise BenchError("the worker did not get through the queue")
        time.sleep(0.5)


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # ends the processes that were started
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--tasks", type=int, default=100_000, help="how many wait")
    parser.add_argument("--seconds", type=float, default=70, help="of each measurement")
    parser.add_argument("--only", action="append", choices=KINDS, help="can be repeated")
    parser.add_argument("--checkout", type=Path, default=OURS.checkout, help="measure the queue of another checkout")
    options = parser.parse_args()
    system = replace(OURS, checkout=options.checkout.resolve())
    cases = [("delayed", 0), ("behind_a_key", FEW), *((kind, options.tasks) for kind in options.only or KINDS)]
    with server.running():
        print(server.described())
        print(f"{'':24}{'WAL kB':>9}{'Postgres s':>12}{'others start in ms: p50':>26}{'p90':>8}{'longest':>9}")
        measure.prepare(system)
        for kind, count in cases:
            cost = run_case(system, kind, count, options.seconds)
            name = f"{count:,} {kind.replace('_', ' ')}" if count else "none"
            starts = f"{percentile(cost.start_ms, 0.5):26,.0f}{percentile(cost.start_ms, 0.9):8,.0f}"
            print(
                f"{name:24}{cost.wal_kb:9,.0f}{cost.server_seconds:12.1f}{starts}{max(cost.start_ms):9,.0f}", flush=True
            )
        server.drop(database_of(system))
        server.drop(f"{database_of(system)}-empty")


if __name__ == "__main__":
    main()
