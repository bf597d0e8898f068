"""Drains messages and empty tasks with this checkout and another, in turns: python -m tests.benchmarks.beside CHECKOUT

Both use this virtualenv and the same server, each with its own schema. It takes several minutes.
"""

from __future__ import annotations

import signal
import sys
from argparse import ArgumentParser
from dataclasses import replace
from pathlib import Path
from statistics import median

from tests.benchmarks import measure, server, tasks
from tests.benchmarks.process import database_of
from tests.benchmarks.systems import OURS, SYSTEMS, System

DRAINS = {"messages": (SYSTEMS[OURS], 200_000), "tasks": (tasks.OURS, 20_000)}


def drain(system: System, count: int) -> measure.DrainResult:
    measure.prepare(system)
    measure.fill(system, count)
    drained = measure.drain(system, count, 1)
    server.drop(database_of(system))
    server.drop(f"{database_of(system)}-empty")
    return drained


def describe(runs: list[measure.DrainResult]) -> str:
    rate = median(run.rate for run in runs)
    worker_cpu = median(run.cpu_us for run in runs)
    server_cpu = median(run.server_cpu_us for run in runs)
    each_run = " ".join(f"{run.rate:,.0f}" for run in runs)
    return f"{rate:12,.0f}{worker_cpu:11,.1f}{server_cpu:11,.1f}   {each_run}"


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # ends the processes that were started
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path)
    parser.add_argument("--only", choices=list(DRAINS))
    parser.add_argument("--runs", type=int, default=4, help="print the medians of so many runs")
    options = parser.parse_args()
    checkout = options.checkout.resolve(strict=True)
    with server.running():
        print(server.described())
        print(f"{'':26}{'per second':>12}{'worker µs':>11}{'server µs':>11}   each run", flush=True)
        for name in [options.only] if options.only else DRAINS:
            system, count = DRAINS[name]
            here: list[measure.DrainResult] = []
            there: list[measure.DrainResult] = []
            turns = [(here, system), (there, replace(system, checkout=checkout))]
            for number in range(1, options.runs + 1):
                print(f"{name}: run {number} of {options.runs} …", file=sys.stderr, flush=True)
                for results, drained_by in turns:
                    results.append(drain(drained_by, count))
                turns.reverse()  # neither always follows the other
            print(f"{f'{name}, this checkout':26}{describe(here)}")
            print(f"{f'{name}, the other':26}{describe(there)}", flush=True)


if __name__ == "__main__":
    main()
