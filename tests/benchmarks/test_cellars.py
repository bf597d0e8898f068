"""Runs the cellar benchmark with little data: both ways of valuing agree, alerts arrive, and a file is imported."""

import os
from collections.abc import Iterator

import pytest

from tests.benchmarks import cellars, cellars_bare, cellars_fill, server, site, traffic
from winecellar.cellars.value_sources import Source

pytestmark = [pytest.mark.processes, pytest.mark.soak]


@pytest.fixture(scope="module", autouse=True)
def feed_keys() -> Iterator[list[str]]:
    with pytest.MonkeyPatch.context() as patch, server.running():
        patch.setattr(traffic, "WINES", 40)
        patch.setattr(traffic, "ALERTS", 8)
        patch.setattr(site, "DATABASE", f"bench-cellars-{os.environ.get('PYTEST_XDIST_WORKER', 'main')}")
        keys = traffic.fill()
        cellars_fill.add_cellars(30, wines=300)
        yield keys
        server.drop(site.DATABASE)


@pytest.mark.parametrize("case", cellars.CASES)
def test_the_valuation_and_the_tuned_statement_agree_on_every_source_of_value(case: str) -> None:
    cellars.value_by_statement(cellars_bare.TUNED)
    expected = cellars.checksums()
    sources = server.execute("SELECT DISTINCT unnest(sources) FROM cellars_valuationlines", site.DATABASE)
    assert {source for (source,) in sources} == set(Source)
    ours = cellars.value_by_product(cellars.CASES[case])
    compared = "SELECT DISTINCT country FROM cellars_frozenprice WHERE previous_share IS NOT NULL"
    assert {country for (country,) in server.execute(compared, site.DATABASE)} == set(cellars.CASES[case])
    assert cellars.checksums() == expected
    assert expected[0] == 30
    assert ours["transactions"] > 2
    assert min(ours["memory_mb"], ours["session_memory_mb"]) > 0


def test_the_plain_statement_values_all_cellars() -> None:
    cellars.value_by_statement(cellars_bare.PLAIN)
    assert cellars.checksums()[0] == 30


def test_alerts_are_timed_while_cellars_are_valued(feed_keys: list[str]) -> None:
    assert max(cellars.alert_delays(feed_keys, seconds=1)) < traffic.PROMISE_SECONDS


def test_a_file_is_imported_whole() -> None:
    assert cellars.import_file(500)["matched"] > 0
