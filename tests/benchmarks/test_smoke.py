"""Runs winecellar's part of the queue benchmark with few jobs: its processes, the lock, the server's limits, the
report.
"""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from tests.benchmarks import backlog, catalogue, measure, report, scenarios, server, tasks, waiting
from tests.benchmarks.scenarios import QUICK, Bench
from tests.benchmarks.systems import OURS, SYSTEMS
from winecellar.embedded_postgres import ROOT

pytestmark = [pytest.mark.processes, pytest.mark.soak]
TINY = replace(QUICK, small=1_000, large=1_000, huge=1_000, add=20, pace=20, peers=())


@pytest.fixture(scope="module", autouse=True)
def database() -> Iterator[None]:
    with server.running():
        measure.prepare(SYSTEMS[OURS])
        yield
        server.drop(f"bench-{OURS}")
        server.drop(f"bench-{OURS}-empty")


def test_a_thousand_messages_are_published_and_drained_by_two_real_workers() -> None:
    system = SYSTEMS[OURS]
    measure.fresh(system)
    measure.fill(system, 1_000)
    drained = measure.drain(system, 1_000, 2)
    assert drained.rate > 0
    assert drained.wal_bytes > 0
    assert drained.commits > 0
    assert server.execute("SELECT count(*) FROM processed_messages", f"bench-{OURS}") == [(1_000,)]


def test_scenarios_run_and_their_results_reach_the_report(tmp_path: Path) -> None:
    bench = Bench(TINY)
    for scenario in (scenarios.effect, scenarios.latency, scenarios.publish):
        scenario(bench)
    assert [record for record in bench.records if "failed" in record] == []
    report.write(bench, tmp_path / "benchmarks.md", shared=True)
    text = (tmp_path / "benchmarks.md").read_text()
    assert "- drain: not measured for winecellar, graphile-worker" in text
    assert "- latency: not measured for graphile-worker" in text
    assert str(ROOT) not in text


def test_tasks_are_drained_with_their_results_and_compared_with_the_faster_peer() -> None:
    measure.prepare(tasks.OURS)
    cases = {case.name: case for case in tasks.CASES}
    case = cases["query: ours (default)"]
    ours = tasks.run_case(case, share=0.01)
    assert ours.connections > 0
    ours = replace(ours, drained=replace(ours.drained, rate=400, cpu_us=30, server_cpu_us=10))
    peer = replace(ours, drained=replace(ours.drained, rate=100, cpu_us=150, server_cpu_us=50))
    results = [(cases["empty: django-ox, 8 threads"], ours), (cases["query: django-ox, 8 threads"], peer), (case, ours)]
    assert list(tasks.compare(results)) == [
        "query: ours (default): needs 20% of the best peer's CPU time, drains 4.0 times as fast"
    ]


def test_a_backlog_is_enqueued_cancelled_and_compared_with_the_cheaper_run_of_the_peer() -> None:
    measure.prepare(tasks.OURS)
    _, cancel = backlog.run_case(tasks.OURS, 20)
    ours = cancel._replace(caller_us=10, server_us=20)
    peers = [ours._replace(system=tasks.OX, caller_us=caller_us) for caller_us in (100, 40)]
    assert list(backlog.compare([*peers, ours])) == ["cancel: ours needs 50% of django-ox's CPU time"]


def test_a_small_catalogue_is_taken_and_the_rows_that_were_changed_are_those_that_are_counted_so() -> None:
    taken, server_cpu, plain = catalogue.measured(catalogue.read(["--rows", "400"]))
    expected = dict.fromkeys(taken["counts"], 0)
    assert taken["counts"] == {**expected, "changed": 20, "unchanged": 380}
    assert min(taken["rows_per_second"], taken["cpu"], plain) > 0
    assert server_cpu >= 0
    assert not catalogue.exists(catalogue.DATABASE)


@pytest.mark.parametrize("kind", waiting.KINDS)
def test_other_tasks_are_timed_beside_those_that_wait(kind: str) -> None:
    measure.prepare(waiting.OURS)
    cost = waiting.run_case(waiting.OURS, kind, 20, seconds=1)
    assert len(cost.start_ms) == 2
    assert cost.wal_kb > 0
    server.drop("bench-waiting")
    server.drop("bench-waiting-empty")
