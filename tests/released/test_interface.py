"""The addresses, commands, flags, make targets and settings of the released version still exist."""

import sys
from datetime import timedelta
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from django.urls import resolve

import jobs
from jobs.apps import JobsConfig
from jobs.incidents import runbooks
from tests.released.interface import list_interface

HERE = Path(__file__).parent
RELEASED = set((HERE / "2be6da4" / "interface.txt").read_text().splitlines())
ADMIN_APPS = "auth|jobs|pricing|alerts|accounts|account|mfa|purchases"  # one pattern, which changes with each new app


@pytest.mark.parametrize("kind", ["address", "command", "make"])
def test_everything_that_was_released_exists(kind: str) -> None:
    released = {line for line in RELEASED if line.startswith(f"{kind} ") and ADMIN_APPS not in line}
    assert released
    assert released - set(list_interface(HERE.parents[1])) == set()


def test_each_released_app_has_its_admin_page() -> None:
    assert {resolve(f"/admin/{app}/").url_name for app in ADMIN_APPS.split("|")} == {"app_list"}


def test_released_settings_exist(settings: Any) -> None:
    names = {line.removeprefix("setting ") for line in RELEASED if line.startswith("setting ")}
    assert {name for name in names if not hasattr(settings, name)} == set()


def test_a_setting_under_its_released_name_takes_effect(monkeypatch: pytest.MonkeyPatch) -> None:
    project = SimpleNamespace(
        METRICS_RETENTION=timedelta(days=2), GAUGE_RETENTION=timedelta(days=9), WORKER_CONSUMERS=5
    )
    monkeypatch.setattr("jobs.apps.settings", project)
    JobsConfig("jobs", jobs)
    assert (project.METRICS_RETENTION.days, project.WORKER_CONSUMERS, project.WORKER_LANES) == (9, 5, 5)


def test_health_checks_that_were_added_by_the_released_setting_are_loaded(
    settings: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    from jobs.alarms.judges import Judge

    ours = runbooks.product_checks.__wrapped__()
    added = Judge(("cellar-too-warm",), lambda now: [], runbook="deploy")
    monkeypatch.setitem(sys.modules, "own_judges", SimpleNamespace(JUDGES=[added], __spec__=None))
    settings.ALARM_JUDGES = "own_judges"
    assert runbooks.product_checks.__wrapped__() == (*ours, added)
