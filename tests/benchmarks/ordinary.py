"""Runs ordinary tasks with a distant database, beside django-ox and dj-queue: python -m tests.benchmarks.ordinary

Each task makes one query and then waits. A proxy on loopback delays the database's responses and counts round trips.
All backends get the same tasks, Python and Django, keep their connections, and store their results. django-ox polls
every 0.1 s, as dj-queue does by default. It takes about three minutes.
"""

from __future__ import annotations

import json
import random
import signal
import sys
import time
from argparse import ArgumentParser, Namespace
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from statistics import fmean
from typing import NamedTuple

from tests.benchmarks import install, measure, server, tasks
from tests.benchmarks.process import BenchError, Workers, database_of, workers
from tests.benchmarks.systems import System
from tests.chaos.network import Network

WARM_UP = 3  # tasks for each slot before the clock starts, so that all have their processes and connections
PATIENCE_SECONDS = 60.0  # without progress


class TaskBackend(System):
    @property
    def command(self) -> list[str]:
        variables = [f"PYTHONPATH={self.checkout}", f"BENCH_BACKEND={self.package}"]
        return ["env", *variables, str(install.DJANGO_6_PYTHON), str(install.HERE / "peers" / self.script)]


def _backend(name: str, package: str, results: str, is_unfinished: str) -> TaskBackend:
    left = f"SELECT EXISTS (SELECT FROM {results} WHERE {is_unfinished})"
    return TaskBackend(name, "run_ordinary.py", gate="", left=left, package=package)


OURS = _backend("ours", "jobs", tasks.RESULTS[tasks.OURS], "status <> 'SUCCESSFUL'")
PEERS = [
    _backend("django-ox", "ox", tasks.RESULTS[tasks.OX], "status <> 'SUCCESSFUL'"),
    _backend("dj-queue", "dj-queue", "dj_queue_jobs", "finished_at IS NULL"),
]


class Throughput(NamedTuple):
    rate: float  # tasks per second
    round_trips: float  # per task, with its own query


def run_backend(system: System, lengths: list[float], *, slots: int, delay: float, our_options: str) -> Throughput:
    """Measures from the end of the warm-up until the last task starts, and checks that each task succeeds once."""
    measure.fresh(system)
    measure.fill(system, len(lengths), BENCH_LENGTHS=json.dumps(lengths))
    server.execute("VACUUM ANALYZE", database_of(system))
    environment = {"BENCH_SLOTS": str(slots), "BENCH_OUR_OPTIONS": our_options, "BENCH_TIMES": "1"}
    with (
        closing(Network(f"{server.CLUSTER.socket_dir}/.s.PGSQL.5432", delay=delay)) as network,
        workers(system, 1, BENCH_PROXY_PORT=str(network.port), **environment) as worker,
    ):
        _wait_for_starts(worker, WARM_UP * slots)
        earlier_trips = network.round_trips
        _wait_for_starts(worker, len(lengths))
        round_trips = network.round_trips - earlier_trips
        _wait_for_results(system)
        if worker.seen() != len(lengths):
            raise BenchError(f"{system.name} has repeated tasks")
        first, *later = sorted(worker.times().values())[WARM_UP * slots - 1 :]
    return Throughput(len(later) / (later[-1] - first), round_trips / len(later))


def _wait_for_starts(worker: Workers, count: int) -> None:
    first_seen_at: dict[int, float] = {}
    while (seen := worker.seen()) < count:
        worker.check()
        if time.monotonic() > first_seen_at.setdefault(seen, time.monotonic()) + PATIENCE_SECONDS:
            raise BenchError(f"{worker.system.name} has stopped after {seen} tasks")
        time.sleep(0.05)


def _wait_for_results(system: System) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while server.execute(system.left, database_of(system)) == [(True,)]:
        if time.monotonic() > deadline:
            raise BenchError(f"{system.name} did not store all results")
        time.sleep(0.2)


def compare(systems: list[TaskBackend], delay_ms: float, options: Namespace) -> None:
    slots, delay, draw = options.slots, delay_ms / 1000, random.Random(1)
    lengths = [round(draw.uniform(*options.seconds), 3) for _ in range(WARM_UP * slots + options.tasks)]
    ideal = slots / (fmean(lengths[-options.tasks :]) + delay)  # a task's own query takes one round trip
    print(f"\n{f'round trip of {delay_ms:g} ms':24}{'tasks/s':>8}{'of the ideal':>14}{'round trips per task':>22}")
    print(f"{f'{slots} busy slots':24}{ideal:8.1f}{1:14.0%}{1:22.1f}", flush=True)
    for system in systems:
        rate, round_trips = run_backend(system, lengths, slots=slots, delay=delay, our_options=options.our_options)
        print(f"{system.name:24}{rate:8.1f}{rate / ideal:14.0%}{round_trips:22.1f}", flush=True)


def parse() -> Namespace:
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--delays", type=float, nargs="+", default=[2, 20], metavar="MS", help="of a round trip")
    parser.add_argument("--seconds", type=float, nargs=2, default=[0.05, 0.35], help="the shortest and longest task")
    parser.add_argument("--slots", type=int, default=8, help="how many tasks run at once")
    parser.add_argument("--tasks", type=int, default=600, help="how many tasks are measured")
    parser.add_argument("--our-options", default="{}", metavar="JSON", help="further OPTIONS of our backend")
    parser.add_argument("--beside", type=Path, metavar="CHECKOUT", help="also run our queue from another checkout")
    parser.add_argument("--no-peers", action="store_true", help="leave out django-ox and dj-queue")
    return parser.parse_args()


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # ends the processes that were started
    options = parse()
    systems = [OURS] if options.no_peers else [OURS, *PEERS]
    if options.beside:
        systems.append(replace(OURS, name="other-checkout", checkout=options.beside.resolve(strict=True)))
    if problem := install.install_with_django_6():
        sys.exit(f"The peers could not be installed: {problem}")
    with server.running():
        print(f"{server.described()} behind a TCP proxy")
        for system in systems:
            measure.prepare(system)
        for delay_ms in options.delays:
            compare(systems, delay_ms, options)
        for system in systems:
            server.drop(database_of(system))
            server.drop(f"{database_of(system)}-empty")


if __name__ == "__main__":
    main()
