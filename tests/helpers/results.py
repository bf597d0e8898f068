"""Stores the duration and the outcome of each test, the slowest first: `pytest --results=FILE`.

A pytest plugin, which tests/conftest.py loads. tests/tools/run.py reads the failures from that file.
"""

from __future__ import annotations

from collections import Counter
from pathlib import Path

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--results", type=Path, help="the file for the duration and outcome of each test")


def pytest_configure(config: pytest.Config) -> None:
    is_worker = hasattr(config, "workerinput")
    if config.option.results and not is_worker:
        config.pluginmanager.register(Results(config.option.results))


class Results:
    def __init__(self, file: Path) -> None:
        self.file = file
        self.seconds: Counter[str] = Counter()
        self.outcomes: dict[str, str] = {}

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        if report.failed:
            self.seconds[report.nodeid] = 0
            self.outcomes[report.nodeid] = "failed"

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Adds up a test's set-up, call and teardown. The test has failed if any of them has."""
        self.seconds[report.nodeid] += report.duration
        if not report.passed and self.outcomes.get(report.nodeid) != "failed":
            self.outcomes[report.nodeid] = report.outcome

    def pytest_sessionfinish(self) -> None:
        lines = [
            f"{seconds:.3f}\t{self.outcomes.get(test, 'passed')}\t{test}\n"
            for test, seconds in self.seconds.most_common()
        ]
        self.file.parent.mkdir(parents=True, exist_ok=True)
        self.file.write_text("".join(lines), encoding="utf-8")


def read_failures(file: Path) -> list[str]:
    """Returns the names of the tests that have failed, and of the files that could not be collected."""
    rows = [line.split("\t", 2) for line in file.read_text(encoding="utf-8").splitlines()]
    return sorted(test for _seconds, outcome, test in rows if outcome == "failed")
