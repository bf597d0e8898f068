"""Reports what a long run must not hide: skips, tests that did not run, and failures as they happen.

A pytest plugin, which tests/conftest.py loads.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Generator

import pytest

from tests.helpers import soak

HOW_TO_INSTALL = "As root, `.ci/install` installs all programs that the tests need."


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Turns a skip into a failure where the test has to run."""
    report = yield
    if report.skipped and not hasattr(report, "wasxfail") and _has_to_run(item):
        report.longrepr = f"This test must not be skipped: {_reason(report)}\n{HOW_TO_INSTALL}"
        report.outcome = "failed"
    return report


def _has_to_run(item: pytest.Item) -> bool:
    if soak.SUITE == "ci":
        return any(item.get_closest_marker(name) for name in ("promise", "labels"))
    return soak.SUITE == "all" and item.get_closest_marker("may_skip") is None


def _reason(report: pytest.TestReport) -> str:
    assert isinstance(report.longrepr, tuple)
    _path, _line, reason = report.longrepr
    return reason.removeprefix("Skipped: ")


def pytest_configure(config: pytest.Config) -> None:
    is_worker = hasattr(config, "workerinput")
    if soak.SUITE != "test" and not is_worker:
        config.pluginmanager.register(FailuresAtOnce(config))


class FailuresAtOnce:
    """Prints each failure when it happens, since the summary may be an hour away."""

    def __init__(self, config: pytest.Config) -> None:
        self.config = config

    @pytest.hookimpl(trylast=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.failed:
            terminal = self.config.get_terminal_writer()
            terminal.line(f"\nFAILED {report.nodeid}\n{report.longreprtext}")
            terminal.flush()


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Names each test that was skipped, with the reason and the number of its cases."""
    skipped: Counter[tuple[str, str]] = Counter()
    for report in terminalreporter.stats.get("skipped", []):
        skipped[_reason(report), report.nodeid.partition("[")[0]] += 1
    if skipped:
        terminalreporter.section("did not run")
    for (reason, test), cases in sorted(skipped.items()):
        terminalreporter.line(f"{reason}: {test}" + (f" ({cases} cases)" if cases > 1 else ""))
