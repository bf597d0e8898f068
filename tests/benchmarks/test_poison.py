"""Runs the benchmark of poison with few events: a real worker dead-letters them, and emails the price behind them."""

import subprocess
import sys

import pytest

from winecellar.embedded_postgres import ROOT

pytestmark = [pytest.mark.processes, pytest.mark.soak]


def test_each_unreadable_price_is_a_dead_letter_of_the_three_subscriptions_that_read_it() -> None:
    command = [sys.executable, "-m", "tests.benchmarks.poison", "--events", "60", "--runs", "1"]
    output = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    assert [line.rpartition(", ")[2] for line in output.splitlines()[1:]] == [
        "0 dead letters",
        "180 dead letters",
        "90 dead letters",
    ]
