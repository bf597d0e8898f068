"""Runs the same @task function through our backend, django-ox and django-tasks-db: python -m tests.benchmarks.tasks

The function is empty, or reads one row through the ORM. Each backend has one worker and stores its results. The CPU
time of a worker includes that of its children. The peers keep their connections, prepare their statements and poll
every 0.1 s instead of every second; their best figure counts. It takes about three minutes, and one more to install the
peers.
"""

from __future__ import annotations

import signal
import sys
import threading
from argparse import ArgumentParser
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from tests.benchmarks import install, measure, server
from tests.benchmarks.process import BenchError, database_of
from tests.benchmarks.systems import SYSTEMS, System

IDLE_TASKS, IDLE_RATE = 40, 7.0  # per second; out of step with the peers' polls
APPLICATION = "bench-worker"
PREPARED, QUERY, THREE_THREADS = {"BENCH_BINDING": "1"}, {"BENCH_QUERY": "1"}, {"BENCH_THREADS": "3"}


class OurBackend(System):
    @property
    def command(self) -> list[str]:
        return ["env", f"PYTHONPATH={self.checkout}", sys.executable, str(install.HERE / "peers" / self.script)]


OX, TASKS_DB = SYSTEMS["django-ox"], SYSTEMS["django-tasks-db"]
OURS = OurBackend(
    "jobs", "run_jobs_tasks.py", package="jobs", gate="jobs_delivery", left="SELECT EXISTS (SELECT FROM jobs_delivery)"
)
RESULTS = {OURS: "jobs_task_result", OX: OX.gate, TASKS_DB: TASKS_DB.gate}


@dataclass(frozen=True)
class Case:
    name: str
    system: System
    count: int
    environment: dict[str, str] = field(default_factory=dict)
    also_idle: bool = False

    @property
    def has_query(self) -> bool:
        return QUERY.keys() <= self.environment.keys()


@dataclass(frozen=True)
class CaseResult:
    drained: measure.DrainResult
    connections: int
    idle_ms: float | None  # the median from the commit to the start of the function

    @property
    def cpu_us(self) -> float:
        return self.drained.cpu_us + self.drained.server_cpu_us


CASES = [
    Case("empty: django-tasks-db, prepared", TASKS_DB, 1_000, PREPARED, also_idle=True),
    Case("empty: django-ox, 8 threads", OX, 2_000),
    Case("empty: django-ox, 8 threads, prepared", OX, 2_000, PREPARED, also_idle=True),
    Case("empty: django-ox, 3 threads, prepared", OX, 2_000, PREPARED | THREE_THREADS),
    Case("empty: ours (default)", OURS, 20_000, also_idle=True),
    Case("empty: ours, 8 threads", OURS, 12_000, {"BENCH_THREADS": "8"}),
    Case("empty: ours, atomic", OURS, 20_000, {"BENCH_ATOMIC": "1"}, also_idle=True),
    Case("query: django-ox, 8 threads", OX, 2_000, QUERY),
    Case("query: django-ox, 8 threads, prepared", OX, 2_000, QUERY | PREPARED),
    Case("query: django-ox, 3 threads, prepared", OX, 2_000, QUERY | PREPARED | THREE_THREADS),
    Case("query: ours (default)", OURS, 16_000, QUERY),
]


def run_case(case: Case, share: float = 1.0) -> CaseResult:
    system, count = case.system, int(case.count * share)
    measure.fresh(system)
    measure.fill(system, count, **case.environment)
    with _counting_connections() as counts:
        drained = measure.drain(system, count, 1, PGAPPNAME=APPLICATION, **case.environment)
    stored = f"SELECT count(*) FROM {RESULTS[system]} WHERE status = 'SUCCESSFUL' AND return_value::text <> 'null'"
    if server.execute(stored, database_of(system)) != [(count,)]:
        raise BenchError(f"{case.name} did not store all results")
    idle = None
    if case.also_idle:
        measure.fresh(system)
        idle = measure.latency(system, max(int(IDLE_TASKS * share), 1), IDLE_RATE, **case.environment)["p50"]
    return CaseResult(drained, max(counts), idle)


@contextmanager
def _counting_connections() -> Iterator[list[int]]:
    counts, done = [0], threading.Event()

    def count() -> None:
        with server.connect() as session:
            while not done.wait(0.1):
                sql = "SELECT FROM pg_stat_activity WHERE starts_with(application_name, %s)"
                counts.append(session.execute(sql, [APPLICATION]).rowcount)

    thread = threading.Thread(target=count)
    thread.start()
    try:
        yield counts
    finally:
        done.set()
        thread.join()


def compare(results: list[tuple[Case, CaseResult]]) -> Iterator[str]:
    """Yields each of our cases in relation to the best figures that a peer has for the same task."""
    for case, result in results:
        peers = [theirs for other, theirs in results if other.system is not OURS and other.has_query == case.has_query]
        if case.system is not OURS or not peers:
            continue
        cpu = result.cpu_us / min(peer.cpu_us for peer in peers)
        rate = result.drained.rate / max(peer.drained.rate for peer in peers)
        quickest = min((peer.idle_ms for peer in peers if peer.idle_ms), default=None)
        idle = f", starts in {result.idle_ms / quickest:.0%} of the time" if result.idle_ms and quickest else ""
        yield f"{case.name}: needs {cpu:.0%} of the best peer's CPU time, drains {rate:.1f} times as fast{idle}"


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # ends the processes that were started
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--only", action="append", help="run the cases whose name contains this text; can be repeated")
    parser.add_argument("--share", type=float, default=1.0, help="run this share of the tasks")
    options = parser.parse_args()
    cases = [case for case in CASES if any(text in case.name for text in options.only or [""])]
    systems = {case.system for case in cases}
    if systems - {OURS} and (problems := install.install_django_peers()):
        sys.exit(f"The peers could not be installed: {problems}")
    results = []
    with server.running():
        print(server.described(), *install.notes(), sep="\n")
        print(f"{'':38}{'tasks/s':>8}{'worker µs':>11}{'server µs':>11}{'connections':>13}{'idle ms':>9}", flush=True)
        for system in systems:
            measure.prepare(system)
        for case in cases:
            result = run_case(case, options.share)
            results.append((case, result))
            drained, idle = result.drained, f"{result.idle_ms:.1f}" if result.idle_ms else ""
            figures = f"{drained.rate:8,.0f}{drained.cpu_us:11,.0f}{drained.server_cpu_us:11,.0f}"
            print(f"{case.name:38}{figures}{result.connections:13}{idle:>9}", flush=True)
        for system in systems:
            server.drop(database_of(system))
            server.drop(f"{database_of(system)}-empty")
    print(*compare(results), sep="\n")


if __name__ == "__main__":
    main()
