"""Defines the scenarios in order. A scenario takes a Bench and records its results for the report."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, field
from typing import Any

from tests.benchmarks import limits, measure, server
from tests.benchmarks.process import BenchError, database_of
from tests.benchmarks.systems import COPY, FAN_OUT, OURS, PLAIN_SQL, REFERENCE, SYSTEMS, System


@dataclass(frozen=True)
class Size:
    """The sizes of all scenarios. `peers`: the systems to compare with."""

    runs: int
    small: int
    large: int
    huge: int
    add: int
    pace: int
    peers: tuple[str, ...]
    # Where ours is compared with itself. Its drains are short, and on a virtual machine they vary a lot.
    own_runs: int = 1

    def runs_of(self, system: System) -> range:
        return range(self.own_runs if system.name == OURS else self.runs)


FULL = Size(3, 20_000, 200_000, 1_000_000, 1_000, 300, tuple(name for name in SYSTEMS if name != OURS), own_runs=9)
QUICK = Size(1, 5_000, 20_000, 50_000, 200, 60, (REFERENCE,))


@dataclass
class Bench:
    size: Size
    missing: dict[str, str] = field(default_factory=dict)  # system → why it was not measured
    records: list[dict[str, Any]] = field(default_factory=list)
    sittings: list[str] = field(default_factory=list)  # when each scenario was measured, and how busy the machine was
    began: float = field(default_factory=time.monotonic)

    def systems(self, *, slow: bool = True, only: Sequence[str] = ()) -> list[System]:
        names = [name for name in (OURS, *self.size.peers) if name not in self.missing]
        return [SYSTEMS[n] for n in names if (slow or not SYSTEMS[n].slow) and (not only or n in only)]

    @contextmanager
    def noting(self, scenario: str, system: str, run: int, case: str) -> Iterator[dict[str, Any]]:
        """Records what is put into the yielded dict. A failure is recorded as `failed`, and the other scenarios
        continue.
        """
        record: dict[str, Any] = {"scenario": scenario, "system": system, "run": run, "case": case}
        try:
            yield record
        except BenchError as error:
            record["failed"] = str(error)
        self.records.append(record)
        values = {key: value for key, value in record.items() if key not in ("scenario", "system", "run", "case")}
        text = "  ".join(f"{key} {shown(value)}" for key, value in values.items() if not isinstance(value, tuple))
        print(f"{time.monotonic() - self.began:6.0f} s  {scenario} {case}, run {run + 1}: {system}: {text}", flush=True)


def shown(value: Any) -> str:
    if isinstance(value, float):
        return f"{value:,.0f}" if abs(value) >= 100 else f"{value:.3g}"
    return f"{value:,}" if isinstance(value, int) else str(value)


def drain(bench: Bench) -> None:
    """Drains a backlog of no-ops with one process and with two."""
    for count in (bench.size.small, bench.size.large):
        for processes in (1, 2):
            for run in range(bench.size.runs):
                for system in bench.systems(slow=count == bench.size.small):
                    jobs = min(count, system.slow or count)
                    case = f"{count:,} by {processes}"
                    with bench.noting("drain", system.name, run, case) as record:
                        measure.fresh(system)
                        record["filled"] = measure.fill(system, jobs)
                        record.update(measure.drain(system, jobs, processes).record())


def effect(bench: Bench) -> None:
    """Writes the price history, compared with graphile-worker doing nothing and with plain SQL."""
    count = bench.size.large
    ours = SYSTEMS[OURS]
    for run in range(bench.size.runs):
        with bench.noting("effect", OURS, run, "price history") as record:
            measure.fresh(ours)
            measure.fill(ours, count, "price-history")
            record.update(measure.drain(ours, count, 1, "price-history").record())
            rows = server.execute("SELECT count(*) FROM pricing_pricehistory", database_of(ours))[0][0]
            if rows != count:
                raise BenchError(f"{rows} rows of history for {count} events")
        for system in bench.systems(only=(REFERENCE,)):
            with bench.noting("effect", system.name, run, "no-op") as record:
                measure.fresh(system)
                measure.fill(system, count)
                record.update(measure.drain(system, count, 1).record())
        for name, step in (("through Python", limits.through_python), ("in SQL alone", limits.in_sql)):
            with bench.noting("effect", PLAIN_SQL, run, name) as record:
                measure.fresh(ours)
                measure.fill(ours, count, "price-history")
                record["rate"] = limits.plain_sql(step)


def backlog(bench: Bench) -> None:
    """Drains a backlog of a million. The rate must not depend on its size, nor a worker's memory on the jobs it has
    done.
    """
    counts = {"small": bench.size.large, "huge": bench.size.huge}
    for system in bench.systems(only=(OURS, REFERENCE)):
        database, filled = database_of(system), {}
        for run in bench.size.runs_of(system):
            for case, count in counts.items():
                with bench.noting("backlog", system.name, run, case) as record:
                    if case not in filled:  # copying is much faster than filling
                        measure.fresh(system)
                        measure.fill(system, count)
                        filled[case] = f"{database}-{case}"
                        server.create(filled[case], template=database)
                    server.create(database, template=filled[case])
                    record.update(measure.drain(system, count, 1).record())
        for copy in filled.values():
            server.drop(copy)


def snapshot(bench: Bench) -> None:
    """Drains a small backlog after many changes, with and without an old snapshot in another session."""
    for system in bench.systems(slow=False):
        for run in bench.size.runs_of(system):
            for held in (False, True):
                with bench.noting("snapshot", system.name, run, "held" if held else "clean") as record:
                    measure.fresh(system)
                    with measure.held_snapshot(system) if held else nullcontext():
                        measure.fill(system, bench.size.large)
                        record["churn"] = measure.drain(system, bench.size.large, 1).rate
                        measure.fill(system, bench.size.small)
                        record.update(measure.drain(system, bench.size.small, 1).record())


def latency(bench: Bench) -> None:
    """Wakes an idle worker with one job at a time."""
    for run in range(bench.size.runs):
        for system in bench.systems():
            with bench.noting("latency", system.name, run, "idle") as record:
                measure.fresh(system)
                record.update(measure.latency(system, bench.size.pace))
        with bench.noting("latency", OURS, run, "without LISTEN") as record:
            measure.fresh(SYSTEMS[OURS])
            record.update(measure.latency(SYSTEMS[OURS], bench.size.pace, WORKER_LISTEN="false"))


def publish(bench: Bench) -> None:
    """Adds jobs one per transaction, and in bulk. Ours go to one subscription, and then to three."""
    turns = [(system.name, system, "noop") for system in bench.systems()] + [(FAN_OUT, SYSTEMS[OURS], "fan-out")]
    for run in range(bench.size.runs):
        for name, system, kind in turns:
            with bench.noting("publish", name, run, "one") as record:
                measure.fresh(system)
                record.update(measure.publish(system, "add", bench.size.add, kind))
            with bench.noting("publish", name, run, "bulk") as record:
                measure.fresh(system)
                jobs = min(bench.size.small, system.slow or bench.size.small)
                record.update(measure.publish(system, "fill", jobs, kind))
        with bench.noting("publish", COPY, run, "bulk") as record:
            measure.fresh(SYSTEMS[OURS])
            record["rate"] = limits.copy(bench.size.small, (1, 2, 3))


SCENARIOS: dict[str, Callable[[Bench], None]] = {
    function.__name__: function for function in (drain, effect, backlog, snapshot, latency, publish)
}
