"""Which dead workers are still missing, on one host and on several."""

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from jobs.incidents.rules import find_unreplaced
from jobs.models import Process

START = datetime(2026, 3, 14, tzinfo=UTC)
NOW = 100  # minutes after the start


def worker(owner: str, started: int, died: int = NOW, **facts: Any) -> Process:
    started_at, beat_at = (START + timedelta(minutes=each) for each in (started, died))
    return Process(kind="worker", owner=owner, started_at=started_at, beat_at=beat_at, facts=facts)


CRASHES = [worker(f"a:{number}", 10 * number, 10 * number + 9) for number in range(7)]
MAIL, SEARCH = {"subscriptions": ["mail"]}, {"subscriptions": ["search"]}
CASES = {
    "seven crashes, each replaced": ([*CRASHES, worker("a:7", 70)], []),
    "seven crashes, the last not replaced": (CRASHES, ["a:6"]),
    "its neighbour ran before": ([worker("a:1", 0, 10), worker("a:2", 0)], ["a:1"]),
    "two died, one is back": ([worker("a:1", 0, 10), worker("a:2", 1, 20), worker("a:3", 21)], ["a:1"]),
    "another host replaced its own": ([worker("a:1", 0, 15), worker("b:1", 0, 10), worker("b:2", 20)], ["a:1"]),
    "another host restarted one of two": ([worker("a:1", 0, 10), worker("b:1", 0), worker("b:2", 20)], ["a:1"]),
    "a new container": ([worker("pod-1:1", 0, 10), worker("pod-2:1", 11, 20), worker("pod-3:1", 21)], []),
    "one for other subscriptions": ([worker("a:1", 0, 10, **MAIL), worker("a:2", 11, **SEARCH)], ["a:1"]),
    "one for the same subscriptions": ([worker("a:1", 0, 10, **MAIL), worker("a:2", 11, **MAIL)], []),
    "one for all subscriptions": ([worker("a:1", 0, 10, **MAIL), worker("a:2", 11)], []),
    "one for fewer subscriptions": ([worker("a:1", 0, 10), worker("a:2", 11, **MAIL)], ["a:1"]),
    "an isolated process died": ([worker("a:1", 0), worker("a:2", 5, 6, isolated=True, **MAIL)], []),
    "an isolated process started": ([worker("a:1", 0, 4, **MAIL), worker("a:2", 5, isolated=True, **MAIL)], ["a:1"]),
}


@pytest.mark.parametrize("case", CASES)
def test_a_dead_worker_is_missing_until_another_takes_its_place(case: str) -> None:
    workers, missing = CASES[case]
    found = find_unreplaced(reversed(workers), START + timedelta(minutes=NOW))
    assert [each.owner for each in found] == missing
