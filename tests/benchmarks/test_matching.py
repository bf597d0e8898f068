"""Runs the matching benchmark with little data: all alerts of the popular wine and some of the others are sent."""

from collections.abc import Iterator

import pytest

from tests.benchmarks import matching, server

pytestmark = [pytest.mark.processes, pytest.mark.soak]


@pytest.fixture(scope="module", autouse=True)
def database() -> Iterator[None]:
    with server.running():
        matching.make(matching.Size(alerts=400, wines=40, people=20, watchers=300))
        yield
        server.drop(matching.DATABASE)


def test_all_alerts_of_one_wine_fire_and_some_alerts_of_many_wines() -> None:
    assert matching.child("hot")["commands"] == 300
    assert 300 < matching.child("batches", "40", "1")["mails"] < 700
