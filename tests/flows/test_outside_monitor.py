"""The site and an outside monitor that is set up by docs/hosting/monitoring.md, or with a slip."""

import re
from datetime import timedelta
from io import StringIO
from unittest.mock import Mock

import pytest
from django.core.management import CommandError, call_command
from django.db import OperationalError

from jobs.apps import sync_after_migrate
from jobs.errors import PermanentError
from jobs.incidents import monitor
from jobs.incidents.monitor import Monitor
from jobs.models import Process
from tests import ROOT
from tests.helpers.deployment.doctor import assert_names, worst
from tests.helpers.jobs.outside_monitor import outside_monitor
from tests.helpers.ports import CLOSED_PORT
from winecellar.cellars.valuation import nightly
from winecellar.deployment.doctor.alarms import check_outside_monitor
from winecellar.deployment.doctor.finding import FindingLevel

__all__ = ["outside_monitor"]
pytestmark = [pytest.mark.django_db(transaction=True), pytest.mark.slow]
MANUAL = ROOT / "docs/hosting/monitoring.md"


@pytest.fixture
def checks(outside_monitor):
    """Adds the checks of the manual's table, and returns them by slug."""
    table = MANUAL.read_text().partition("| name and slug | period | grace time |")[2]
    slugs = re.findall(r"^ *\| `([^`]+)` \|", table, re.MULTILINE)
    return {slug: outside_monitor.add_check(name=slug, slug=slug) for slug in slugs}


def run_two_steps():
    """The second step's heartbeat has the result of the first one's ping."""
    running = Monitor(owner="host:1")
    running.run_once()
    running.run_once()


def test_the_manuals_steps_turn_its_checks_green_and_a_failed_valuation_turns_one_red(checks, monkeypatch):
    sync_after_migrate()
    assert worst(check_outside_monitor).level == FindingLevel.NOTE
    run_two_steps()
    call_command("value_cellars", stdout=StringIO(), stderr=StringIO())
    assert {slug: check.status for slug, check in checks.items()} == {"watchman": "up", "value-cellars": "up"}
    assert checks["watchman"].pings == ["success"], "once a minute, not in each step"
    assert "accepted the last ping" in worst(check_outside_monitor).message

    monkeypatch.setattr(nightly, "value_cellars", Mock(side_effect=PermanentError("broken")))
    with pytest.raises(CommandError, match="did not complete"):
        call_command("value_cellars", stdout=StringIO(), stderr=StringIO())
    assert checks["value-cellars"].status == "down"


@pytest.mark.parametrize(
    ("failing", "error"),
    [("notice_downtime", OperationalError("the database system is shutting down")), ("_check_jobs", KeyError("a bug"))],
)
def test_a_failing_step_sends_nothing_so_that_the_grace_time_decides(checks, settings, monkeypatch, failing, error):
    settings.MONITOR_PING_INTERVAL = timedelta(0)
    steps = []

    def fail_the_second_step(*_):
        steps.append(1)
        if len(steps) == 2:
            raise error
        return []

    monkeypatch.setattr(monitor, failing, fail_the_second_step)
    monkeypatch.setattr("jobs.processes.loops.StopSignal", lambda: StopAfterThree(steps))
    settings.MONITOR_INTERVAL = timedelta(0)
    call_command("run_watchman")
    assert checks["watchman"].pings == ["success", "success"]
    assert not Process.objects.filter(kind="watchman").exists()


class StopAfterThree:
    stopped = False

    def __init__(self, steps):
        self.steps = steps

    def wait(self, seconds):
        return len(self.steps) >= 3


def test_the_doctor_names_a_check_that_has_only_a_name_until_it_has_its_slug(outside_monitor):
    check = outside_monitor.add_check(name="watchman")
    run_two_steps()
    assert check.status == "new"
    assert_names(check_outside_monitor, FindingLevel.WARN, "404", "no check has the slug watchman")
    check.slug = "watchman"
    run_two_steps()
    assert worst(check_outside_monitor).level == FindingLevel.OK


def test_the_doctor_names_an_outside_monitor_that_cannot_be_reached_but_not_its_key(settings):
    settings.MONITOR_PING_URL = f"http://127.0.0.1:{CLOSED_PORT}/ping/secret"
    run_two_steps()
    assert_names(check_outside_monitor, FindingLevel.WARN, "cannot be reached")
    assert "secret" not in str(worst(check_outside_monitor))


def test_the_doctor_claims_no_accepted_ping_without_an_outside_monitor():
    run_two_steps()
    assert worst(check_outside_monitor).message == "none configured"
