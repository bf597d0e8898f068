"""Runs the benchmarks on the tests' server, in databases that already have tables. The results do not matter here."""

import os
from collections.abc import Iterator

import psycopg
import pytest

from tests.benchmarks import server
from tests.helpers import databases
from winecellar import embedded_postgres

TEMPLATE = "migrated_for_benchmarks"


@pytest.fixture(scope="package", autouse=True)
def bench_server() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        if not os.environ.get("DATABASE_URL"):
            patch.setattr(server, "CLUSTER", embedded_postgres.default())
            patch.setattr(server, "TEMPLATE", TEMPLATE)
            with psycopg.connect(databases.create(TEMPLATE), autocommit=True) as session:
                session.execute("DELETE FROM jobs_subscription")  # the benchmarks use their own
        with server.running():
            yield
