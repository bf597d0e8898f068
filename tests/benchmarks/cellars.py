"""Measures the nightly valuation, the delay of alerts while it runs, and the import of a file.

    python -m tests.benchmarks.cellars                   10,000 and 100,000 cellars; over 6 GB of disk
    python -m tests.benchmarks.cellars --cellars 10000   one size

A cellar has 100 rows of bottles (cellars_fill.py). The valuation takes turns with two bare statements
(cellars_bare.py), and must come to the same totals as the tuned one. It runs with owners in one country and in eight,
and each time deletes the details of an expired night. Needs Linux.
"""

from __future__ import annotations

import argparse
import signal
import sys
import time
from itertools import pairwise
from statistics import median
from typing import Any

from tests.benchmarks import cellars_bare, server, site, traffic
from tests.benchmarks.cellars_fill import EIGHT_COUNTRIES, EXPIRED_DAY, ONE_COUNTRY, SLOT, add_cellars, spread_owners
from tests.benchmarks.costs import measuring

Costs = dict[str, float]

CHILD = "tests.benchmarks.cellars_child"
SHORTEST_BURST_SECONDS = 20.0  # about twenty emails
CASES = {"one country": ONE_COUNTRY, "eight countries": EIGHT_COUNTRIES}
FORGET_VALUATIONS = "TRUNCATE cellars_valuation, cellars_valuationlines"
# The lines of the last run become those that the next one has to delete.
EXPIRE_NIGHT = f"""
TRUNCATE cellars_valuation;
UPDATE cellars_valuationlines SET day = {EXPIRED_DAY};
DELETE FROM cellars_night WHERE day = date '{SLOT}';
"""
CHECKSUMS = """
SELECT count(*), sum(value), sum(bottles), sum(without_value),
       (SELECT sum(array_length(bottle_ids, 1)) FROM cellars_valuationlines) FROM cellars_valuation
"""


def measure(cellars: int, runs: int, import_rows: int) -> Costs:
    """Prints the results for this many cellars. Returns the median costs of the valuation."""
    began = time.perf_counter()
    keys = traffic.fill()
    rows = add_cellars(cellars)
    print(f"{cellars:,} cellars with {rows:,} rows of bottles, made in {time.perf_counter() - began:.0f} s", flush=True)
    costs = compare(runs)
    seconds = max(costs["seconds"], SHORTEST_BURST_SECONDS)
    delays = alert_delays(keys, seconds)
    print(f"  valuing during {seconds:.0f} s of the promised burst: {traffic.describe_delays(delays)}", flush=True)
    if import_rows:
        took = import_file(import_rows)
        steps = f"preview {took['preview']:.1f} s, import {took['apply']:.1f} s"
        print(f"  a file of {import_rows:,} rows: {steps}, {took['memory_mb']:.0f} MB", flush=True)
    return costs


def compare(runs: int) -> Costs:
    """Runs the bare statements and the valuation in turns. Returns the valuation's median costs with one country."""
    turns = [_take_turns() for _ in range(runs)]
    for case in CASES:
        for name in ("plain", "tuned"):
            by_time = median(turn[name]["seconds"] / turn[case]["seconds"] for turn in turns)
            by_cpu = median(_cpu(turn[name]) / _cpu(turn[case]) for turn in turns)
            print(f"  {case}: {by_time:.2f} of the {name} statement's speed, and {by_cpu:.2f} by CPU time")
        share = max(turn[case]["longest_transaction"] / turn[case]["seconds"] for turn in turns)
        print(f"  {case}: the longest transaction takes {share:.1%} of its run", flush=True)
    ours = [turn["one country"] for turn in turns]
    return {figure: median(costs[figure] for costs in ours) for figure in ours[0]}


def _take_turns() -> dict[str, Costs]:
    turn = {}
    for name, sql in (("plain", cellars_bare.PLAIN), ("tuned", cellars_bare.TUNED)):
        turn[name] = value_by_statement(sql)
        print(f"  {name}: {_describe(turn[name])}", flush=True)
    expected = checksums()
    for case, zones in CASES.items():
        ours = turn[case] = value_by_product(zones)
        if checksums() != expected:
            raise RuntimeError(f"The valuation has the checksums {checksums()}, and the tuned statement {expected}.")
        longest = f"the longest is number {ours['longest_number']} with {ours['longest_transaction']:.1f} s"
        print(f"  ours, {case}: {_describe(ours)}, Python {ours['memory_mb']:.0f} MB")
        print(f"    {ours['transactions']} transactions, {longest}", flush=True)
    return turn


def value_by_statement(sql: str) -> Costs:
    _prepare(FORGET_VALUATIONS)
    with server.connect(site.DATABASE) as session, measuring(session) as costs:
        session.execute(sql)
    return costs


def value_by_product(zones: dict[str, str]) -> Costs:
    spread_owners(zones)
    _prepare(EXPIRE_NIGHT, "VACUUM ANALYZE cellars_valuationlines")
    costs: Costs = site.call(CHILD, "night")
    return costs


def checksums() -> tuple[Any, ...]:
    return server.execute(CHECKSUMS, site.DATABASE)[0]


def _prepare(*statements: str) -> None:
    for statement in (*statements, "CHECKPOINT"):
        server.execute(statement, site.DATABASE)


def alert_delays(keys: list[str], seconds: float) -> list[float]:
    """Returns the seconds from each 202 to its email. Night after night is valued until the last email has arrived."""
    with traffic.running_site(keys) as running:
        valuation = site.Process(["-m", CHILD, "nights"])
        try:
            valuation.wait_until(lambda: "valuing" in valuation.output(), "the valuation")
            sent = running.send(traffic.PER_SECOND, seconds)
            traffic.drain()
            if valuation.process.poll() is not None:
                raise RuntimeError(f"The valuation failed:\n{valuation.output()[-2000:]}")
        finally:
            valuation.stop()
        return running.alert_delays(sent)


def import_file(rows: int) -> Costs:
    took: Costs = site.call(CHILD, "import", str(rows))
    return took


def _cpu(costs: Costs) -> float:
    return costs["cpu"] + costs["server_cpu"]


def _describe(costs: Costs) -> str:
    cpu = f"CPU: Python {costs['cpu']:.1f} s, Postgres {costs['server_cpu']:.1f} s"
    return f"{costs['seconds']:.1f} s; {cpu}; peak memory: session {costs['session_memory_mb']:.0f} MB"


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # ends the processes that were started
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--cellars", type=int, nargs="+", default=[10_000, 100_000], help="one or more sizes")
    parser.add_argument("--runs", type=int, default=2, help="how often each is measured, in turns")
    parser.add_argument("--rows", type=int, default=0, help="also import a file with this many rows")
    options = parser.parse_args()
    with server.running():
        print(server.described())
        try:
            results = {cellars: measure(cellars, options.runs, options.rows) for cellars in options.cellars}
        finally:
            server.drop(site.DATABASE)
    for (few, small), (many, large) in pairwise(results.items()):
        times = f"{large['seconds'] / small['seconds']:.1f} times as long, and {_cpu(large) / _cpu(small):.1f}"
        print(f"{many / few:g} times the cellars take {times} times the CPU time")


if __name__ == "__main__":
    main()
