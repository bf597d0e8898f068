"""Runs pytest on a few made-up tests, to see which of them each suite runs and which skips it accepts."""

import os
import re
import subprocess
import sys
import time
from pathlib import Path

import pytest

from tests.soak import TURNS, turn_of

ROOT = Path(__file__).parents[2]
CONFTEST = """
from tests import soak

pytest_plugins = ["tests.outcomes"]

def pytest_collection_modifyitems(items):
    items[:] = soak.select(items)

def pytest_runtest_setup(item):
    soak.skip_unless_due(item)
"""
PASSING = """
from pytest import mark

def test_quick(): pass

@mark.cases(1)
@mark.parametrize("number", [1, 2])
def test_cases(number): pass

@mark.soak
@mark.promise
def test_promise(): pass

@mark.soak
def test_long(): pass

@mark.soak(minutes=6)
def test_longest(): pass
"""
SKIPPING = """
from pytest import mark, skip

def test_other(): skip("needs jq")

@mark.promise
@mark.skipif(True, reason="needs jq")
def test_promise(): pass

@mark.may_skip
def test_optional(): skip("needs a newer server")
"""


def run(folder: Path, source: str, **environment: str) -> str:
    (folder / "area").mkdir(exist_ok=True)
    (folder / "conftest.py").write_text(CONFTEST)
    (folder / "area/test_it.py").write_text(source)
    environment |= {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PATH": os.environ["PATH"]}
    command = [sys.executable, "-m", "pytest", "-v", "--disable-warnings"]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False).stdout


def with_outcome(outcome: str, output: str) -> list[str]:
    return re.findall(rf"^area/test_it.py::test_([a-z]+)\S* {outcome}", output, re.MULTILINE)


@pytest.mark.parametrize(
    ("suite", "expected"),
    [
        ("test", ["quick", "cases"]),
        ("ci", ["quick", "cases", "cases", "promise"]),
        ("soak", ["cases", "cases", "promise", "long", "longest"]),
        ("all", ["longest", "quick", "cases", "cases", "promise", "long"]),
    ],
)
def test_each_suite_has_its_tests(tmp_path: Path, suite: str, expected: list[str]) -> None:
    assert with_outcome("PASSED", run(tmp_path, PASSING, SUITE=suite)) == expected


@pytest.mark.parametrize(("suite", "name"), [("soak", "long"), ("ci", "longest")])
def test_a_long_test_runs_in_its_turn_and_is_named_in_the_others(tmp_path: Path, suite: str, name: str) -> None:
    test_id = f"area/test_it.py::test_{name}"
    a_week_later = turn_of(test_id) + TURNS
    assert name in with_outcome("PASSED", run(tmp_path, PASSING, SUITE=suite, TURN=str(a_week_later)))
    assert f"another turn: {test_id}\n" in run(tmp_path, PASSING, SUITE=suite, TURN=str(a_week_later + 1))


def test_a_test_that_cannot_end_in_time_does_not_start_and_is_named(tmp_path: Path) -> None:
    output = run(tmp_path, PASSING, SUITE="soak", SOAK_DEADLINE=str(time.time() + 5 * 60))
    assert "long" in with_outcome("PASSED", output)
    assert "the time is used up: area/test_it.py::test_longest\n" in output


@pytest.mark.parametrize(
    ("suite", "accepted"),
    [("test", ["other", "promise", "optional"]), ("ci", ["other", "optional"]), ("all", ["optional"])],
)
def test_a_skip_fails_where_the_test_has_to_run(tmp_path: Path, suite: str, accepted: list[str]) -> None:
    output = run(tmp_path, SKIPPING, SUITE=suite)
    assert with_outcome("SKIPPED", output) == accepted
    assert ("must not be skipped: needs jq\nAs root, `.ci/install`" in output) == (suite != "test")
