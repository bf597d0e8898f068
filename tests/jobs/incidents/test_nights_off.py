"""A site that people switch off records its downtimes, and notifies nobody of them or of what follows from them."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from jobs import scheduled_jobs
from jobs.dead_letters import expiry, services
from jobs.dead_letters.filters import Selection
from jobs.incidents import monitor, notifications
from jobs.incidents.alarms import HealthCheck, condition
from jobs.lib import database
from jobs.messages import NewMessage
from jobs.models import Breaker, DeadLetter, Incident, IncidentNotification
from jobs.worker.failures import dead_letter_unpublished
from jobs.worker.process.draining import drain
from tests.helpers.alerts.digests import fenced
from tests.helpers.downtimes import stay_off, stay_on
from tests.helpers.jobs.incidents.monitor import check_after
from tests.helpers.jobs.scheduler.runs import DAY, HOUR, MINUTE, schedule

pytestmark = pytest.mark.slow

__all__ = ["schedule"]


@pytest.fixture
def home(site, settings, monkeypatch):
    settings.ALARM_WEBHOOK_URL = "https://alarms.example/"
    monkeypatch.setattr(notifications, "post_webhook", lambda notification: None)
    monkeypatch.setattr(f"{settings.HOOKS}.MAY_BE_OFF", True, raising=False)
    return site


def switch_off(site, time):
    stay_off(time, is_noticed=False)
    site.now = database.now()


def plant(monkeypatch, alarm, subjects):
    """Lets the monitor find this alarm for whatever is in the list."""
    check = HealthCheck((alarm,), lambda now: [condition(alarm, subject, "Planted.") for subject in subjects])
    others = [each for each in monitor.health_checks() if alarm not in each.alarms]
    monkeypatch.setattr(monitor, "health_checks", lambda: [*others, check])


@pytest.mark.expensive
@pytest.mark.parametrize("time", [10 * HOUR, 3 * DAY])
def test_a_night_or_a_weekend_is_recorded_and_notifies_nobody(home, send, time):
    send("a")
    switch_off(home, time)
    check_after(home, 0, 10)
    drain(["strict", "second"])
    check_after(home, 1, 13, 6)
    downtime = Incident.objects.get(alarm="site-was-off")
    assert time <= downtime.opened_at - downtime.since < time + MINUTE
    assert "queue-late" in {each.alarm for each in downtime.symptoms.all()}
    assert not Incident.objects.filter(closed_at=None).exists()
    assert not IncidentNotification.objects.exists()


def test_waking_before_the_network_notifies_nobody_unless_it_lasts(home):
    switch_off(home, 10 * HOUR)
    Breaker.objects.create(name="example", opened_at=home.now, probe_at=home.now + DAY, last_failed_at=home.now)
    try:
        check_after(home, 0, 10, 14)
        assert not IncidentNotification.objects.exists()
        check_after(home, 6, 0.25)
        assert home.subjects == ["The example provider is unavailable"]
    finally:
        Breaker.objects.all().delete()


def test_a_backlog_that_builds_up_minutes_after_the_start_notifies_nobody(home, monkeypatch):
    late = []
    plant(monkeypatch, "queue-late", late)
    switch_off(home, 10 * HOUR)
    check_after(home, 0, 6)
    late.append("strict")
    check_after(home, 4)
    assert not IncidentNotification.objects.exists()


def test_problems_that_were_reported_are_not_reported_again_each_morning(home, monkeypatch):
    plant(monkeypatch, "job-failed", ["a", "b"])
    check_after(home, 0)
    assert len(home.subjects) == 1
    switch_off(home, 10 * HOUR)
    check_after(home, 0, 24, 6, 1)
    assert len(home.subjects) == 1


def test_the_night_brings_no_reminder_nearer(home, monkeypatch):
    plant(monkeypatch, "dead-letters-undecided", ["strict"])
    check_after(home, 0)
    switch_off(home, 10 * HOUR)
    check_after(home, 0, 31, 28)
    assert len(home.subjects) == 1
    check_after(home, 2)
    assert home.subjects[1].startswith("Reminder: ")


def test_a_job_is_not_overdue_after_two_downtimes_with_a_short_start_between(home, schedule, monkeypatch):
    job = replace(schedule["nightly-skip"], heartbeat=26 * HOUR)
    monkeypatch.setattr(monitor, "load_schedule", lambda: {job.name: job})
    for _ in range(2):
        stay_off(3 * DAY)
    assert "job-overdue" not in {found.alarm for found in monitor.run_health_checks(database.now())[0]}


@pytest.mark.parametrize("is_noticed", [True, False])
def test_dead_letters_and_the_ledger_outlast_a_holiday(home, send, is_noticed):
    def purge():
        run = SimpleNamespace(fenced=fenced, progress=lambda *_, **__: None)
        scheduled_jobs.purge_dead_letters(run)
        scheduled_jobs.purge_ledger(run)
        return DeadLetter.objects.count(), database.fetch_value("SELECT count(*) FROM processed_messages")

    send("a")
    drain(["second"])
    with fenced():
        dead_letter_unpublished("strict", NewMessage("thing.happened", "a", {}), ValueError("unreadable"))
    services.discard(selection=Selection(subscription="strict"), by="alice", note="a test", now=database.now())
    stay_off(21 * DAY, is_noticed=is_noticed)
    assert purge() == (1, 1)
    removed_at = expiry.removal_time(DeadLetter.objects.get().decided_at)
    assert 14 * DAY - MINUTE < removed_at - database.now() < 14 * DAY
    check_after(home, 0)
    stay_on(14 * DAY)
    assert purge() == (0, 0)
