"""Runs the page benchmark with little data: it requests every kind of page."""

import re
from collections.abc import Iterator

import pytest

from tests.benchmarks import pages, server

pytestmark = [pytest.mark.processes, pytest.mark.soak]
SIZE = pages.Size(wines=300, alerts=1_000, people=50, history=3_000, requests=2, bottles=60, notes=30)


@pytest.fixture(scope="module", autouse=True)
def database() -> Iterator[None]:
    with server.running():
        pages.make(SIZE)
        yield
        server.drop(pages.DATABASE)


def test_every_kind_of_page_is_measured() -> None:
    table = pages.child("measure", SIZE)
    assert table.count("| search, ") == 8
    assert "| a wine, all |" in table and "| an alert |" in table
    assert table.count("| a collector's ") == 13


def test_the_home_page_is_measured_with_little_and_with_much_news() -> None:
    tables = pages.child("home", SIZE)
    usual, busy = re.findall(r"With (\d+) reduced and (\d+) new wines", tables)
    assert all(0 < 5 * int(few) < int(many) for few, many in zip(usual, busy, strict=True))
    assert tables.count("first page") == 6


def test_the_cellar_is_measured_plain_and_by_rating_in_turns() -> None:
    assert re.search(r"\d+ ms plain, \d+ ms by rating", pages.child("rating", SIZE))
