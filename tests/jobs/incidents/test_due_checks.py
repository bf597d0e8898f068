"""Checks that can wait are left out while all is well, and no incident suffers from that."""

from datetime import datetime, timedelta

import pytest

from jobs.incidents import monitor
from jobs.incidents.alarms import WARN, Condition, HealthCheck
from jobs.incidents.due_checks import DueChecks
from jobs.incidents.runbooks import all_alarms
from jobs.models import Incident
from tests.helpers.jobs.incidents.monitor import WatchedSite


class Problem:
    def __init__(self, alarm: str, *, can_wait: bool) -> None:
        self.condition = Condition(alarm, "shop", WARN, "It is wrong.")
        self.check = HealthCheck((alarm,), self.look, can_wait=can_wait)
        self.holds = self.check_fails = False
        self.looks = 0

    def look(self, now: datetime) -> list[Condition]:
        self.looks += 1
        if self.check_fails:
            raise ValueError("a bug")
        return [self.condition] if self.holds else []


@pytest.fixture
def urgent() -> Problem:
    return Problem("seller-paused", can_wait=False)


@pytest.fixture
def minor(site: WatchedSite, urgent: Problem, monkeypatch: pytest.MonkeyPatch) -> Problem:
    """Its check has just passed."""
    problem = Problem("rates-old", can_wait=True)
    monkeypatch.setattr(monitor, "health_checks", lambda: [urgent.check, problem.check])
    site.monitor.step(site.now)
    return problem


def alarms_after(site: WatchedSite, **time: float) -> set[str]:
    site.now += timedelta(**time)
    site.monitor.step(site.now)
    return set(Incident.objects.filter(closed_at=None).values_list("alarm", flat=True))


def test_only_a_check_that_can_wait_is_left_out_and_for_five_minutes(site, urgent, minor):
    urgent.holds = minor.holds = True
    assert alarms_after(site, seconds=15) == {"seller-paused"}
    assert alarms_after(site, seconds=270) == {"seller-paused"}
    assert alarms_after(site, seconds=15) == {"seller-paused", "rates-old"}


def test_an_incident_that_the_scheduled_job_opened_is_checked_in_each_step_until_it_closes(site, minor):
    minor.holds = True
    monitor.evaluate(site.now)
    site.monitor_for(seconds=15)
    assert Incident.objects.get().last_true_at == site.now

    minor.holds = False
    assert alarms_after(site, seconds=285) == {"rates-old"}
    assert alarms_after(site, seconds=15) == set()

    looks = minor.looks
    site.monitor_for(seconds=15)
    assert minor.looks == looks


def test_a_check_that_failed_elsewhere_does_not_count_as_repaired_by_being_left_out(site, minor):
    minor.check_fails = True
    monitor.evaluate(site.now)
    assert alarms_after(site, seconds=15) == {"check-failing"}
    assert Incident.objects.get().last_true_at == site.now


def test_a_clock_that_is_set_back_does_not_prolong_the_wait(site, minor):
    minor.holds = True
    assert alarms_after(site, hours=-1) == {"rates-old"}


def test_a_problem_whose_incident_could_not_be_saved_is_checked_again(site, minor):
    due = DueChecks()
    due.note_results([minor.condition], tuple(minor.check.alarms), site.now)
    assert due.select([minor.check], site.now) == [minor.check]


def test_no_urgent_alarm_of_the_site_can_wait():
    waiting = [alarm for check in monitor.health_checks() if check.can_wait for alarm in check.alarms]
    assert {all_alarms()[alarm].severity for alarm in waiting} == {WARN}
