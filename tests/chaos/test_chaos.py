"""Tests a chaos run, and a control run in which the checks must find a loss. See README.md; `make chaos` runs
longer.
"""

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from tests.chaos import control
from tests.chaos.plan import FAULT_INTERVALS, POISON, QUICK_FAULTS, QUICK_POISON
from tests.helpers import databases
from winecellar.embedded_postgres import ROOT

pytestmark = [pytest.mark.processes, pytest.mark.slow]
DEADLINE = 420
# Things that every run must contain. The run waits for them, however slow the machine is.
HAPPENED = (
    "acknowledged",
    "redriven",
    "mails",
    "outside effects",
    "healthy messages",
    "tasks with ChildDiedError",
    "tasks with TimeLimitError",
    "purchases completed",
    "purchases released",
    "money refund",
    "money transfer",
)


def run_chaos(folder: Path, *options: str) -> dict[str, Any]:
    """Returns the report of a run that kept every promise."""
    result = folder / "result.json"
    environment = {name: value for name, value in os.environ.items() if name not in {"DATABASE_URL", "EMAIL_URL"}}
    tables = databases.create("tables_of_chaos")
    try:
        done = subprocess.run(
            [sys.executable, "-m", "tests.chaos", "--seed=1", f"--json={result}", f"--tables-of={tables}", *options],
            cwd=ROOT,
            env=environment,
            capture_output=True,
            text=True,
            timeout=DEADLINE,
            check=False,
        )
    finally:
        databases.drop("tables_of_chaos")
    assert result.exists(), done.stdout[-2000:] + done.stderr[-4000:]
    report: dict[str, Any] = json.loads(result.read_text())
    assert {name: found for name, found in report["violations"].items() if found} == {}
    assert report["broken"] == []
    assert report["orphans"], "no killed worker's message ran again"
    assert [name for name in HAPPENED if not report["counts"].get(name)] == []
    return report


@pytest.mark.promise
def test_the_site_keeps_its_promises_through_the_most_important_faults(tmp_path: Path) -> None:
    report = run_chaos(tmp_path, "--quick", "--seconds", "10", "--rate", "25")
    assert set(QUICK_FAULTS) <= set(report["struck"])
    assert set(report["poison"]) == set(QUICK_POISON)


@pytest.mark.soak
def test_the_site_keeps_its_promises_through_a_minute_of_every_fault(tmp_path: Path) -> None:
    report = run_chaos(tmp_path, "--seconds", "60", "--rate", "200")
    assert report["is_right"], f"a killed worker's messages ran again too late: {report['orphans']}"
    # Some faults may have no target: the WAL may have no disk that can be filled, and no purchase may wait for an
    # operator.
    struck = {fault for fault in FAULT_INTERVALS if report["struck"].get(fault)}
    assert set(QUICK_FAULTS) <= struck
    assert len(struck) >= len(FAULT_INTERVALS) - 4, set(FAULT_INTERVALS) - struck
    assert set(report["poison"]) == set(POISON)


@pytest.mark.soak
def test_where_commits_are_answered_before_they_are_on_disk_the_checker_finds_the_loss() -> None:
    """A power cut with synchronous_commit = off loses acknowledged messages. With the default it does not."""
    cuts = control.power_cuts()
    assert cuts["on"].acknowledged > 0
    assert (cuts["on"].lost, cuts["on"].torn) == ([], [])
    assert cuts["off"].lost, f"nothing of {cuts['off'].acknowledged} was lost: the control shows nothing"
