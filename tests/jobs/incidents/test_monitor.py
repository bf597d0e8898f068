"""Alarms from the database's facts to incidents, told once; and what one judge's failure does to the others."""

import threading
from datetime import datetime
from typing import Any

import pytest
from django.core import mail
from django.db import connection

from jobs.errors import PermanentError
from jobs.incidents import emails, monitor, notifications
from jobs.incidents import store as incidents_store
from jobs.incidents.alarms import Condition, Severity
from jobs.incidents.emails import incident_reference
from jobs.incidents.monitor import Monitor
from jobs.lib import database
from jobs.models import Incident, JobRun, Process
from jobs.processes import registry
from jobs.scheduler import store
from jobs.slots import SlotOutcome
from tests.helpers.jobs.incidents.monitor import add_dead_letter
from tests.helpers.jobs.scheduler.runs import DAY, HOUR, MINUTE, Held, T, known_since, only, schedule, scheduler
from tests.helpers.jobs.scheduler.under_test import acts

__all__ = ["schedule"]
NO_SCHEDULER = Condition("scheduler-silent", "scheduler", Severity.PAGE, "No scheduler runs.")


@pytest.fixture
def all_beat(schedule: Any) -> None:
    for kind in ("scheduler", "watchman", "worker"):
        registry.record_heartbeat(kind, f"host:{kind}")


def opened() -> list[tuple[str, str, str]]:
    return [(i.alarm, i.subject, i.state) for i in Incident.objects.order_by("alarm", "id")]


@pytest.mark.slow
def test_a_healthy_site_raises_no_alarm(all_beat: None) -> None:
    assert monitor.evaluate(database.now())
    assert opened() == []


@pytest.mark.slow
def test_a_nightly_job_not_completed_for_26_hours_is_an_incident_until_it_completes(
    schedule: Any, all_beat: None, settings: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    job = schedule["nightly"].__class__(
        **{**schedule["nightly"].__dict__, "heartbeat": settings.NIGHTLY_HEARTBEAT_LIMIT}
    )
    monkeypatch.setattr(monitor, "load_schedule", lambda: {"nightly": job})
    monkeypatch.setattr(
        monitor, "last_heartbeats", lambda: dict.fromkeys(("scheduler", "watchman", "worker"), T + 40 * DAY)
    )
    known_since("nightly", T)

    def evaluate(now: datetime) -> None:
        store.save_planned_slots("nightly", [], until=now)
        monitor.evaluate(now)

    evaluate(T + 26 * HOUR)
    assert opened() == []
    evaluate(T + 26 * HOUR + MINUTE)
    evaluate(T + 27 * HOUR)
    assert opened() == [("job-overdue", "nightly", "open")]
    incident = Incident.objects.get()
    assert incident.summary == "The job has not completed once in 27 h. The limit is 26 h."
    assert incidents_store.acknowledge(incident_id=incident.pk, by="charlie")
    assert not incidents_store.acknowledge(incident_id=incident.pk, by="dora"), "somebody has"
    evaluate(T + 28 * HOUR - MINUTE)
    claimed = store.claim_requested_run(job, T, owner="o", by="x")
    assert claimed
    store.finish(claimed, SlotOutcome.RAN)
    JobRun.objects.update(ended_at=T + 28 * HOUR)
    evaluate(T + 28 * HOUR + MINUTE)
    assert opened() == [("job-overdue", "nightly", "acknowledged")], "not closed before it stays away"
    evaluate(T + 28 * HOUR + 6 * MINUTE)
    assert opened() == [("job-overdue", "nightly", "closed")]
    evaluate(T + 60 * HOUR)
    assert opened() == [("job-overdue", "nightly", "closed"), ("job-overdue", "nightly", "open")], "a new one"


@pytest.mark.slow
def test_failed_stuck_and_unnoticed_are_found_in_the_tables(schedule: Any, all_beat: None) -> None:
    now = database.now()
    known_since("nightly", now - DAY)
    acts["nightly"] = lambda run: (_ for _ in ()).throw(PermanentError("no rate for CHF"))
    scheduler(only(schedule, "nightly")).step(now)
    known_since("hourly", now - HOUR)
    scheduler(only(schedule, "hourly"), Held()).step(now)
    with connection.cursor() as cursor:
        cursor.execute("UPDATE jobs_lock SET expires_at = %s WHERE job = 'hourly'", [now - HOUR])
    known_since("queued", now - 3 * HOUR)
    monitor.evaluate(database.now())
    assert opened() == [
        ("job-failed", "nightly", "open"),
        ("job-stuck", "hourly", "open"),
        ("slot-unnoticed", "queued", "open"),
    ]
    assert "no rate for CHF" in Incident.objects.get(alarm="job-failed").summary


@pytest.mark.slow
def test_a_slow_run_is_reported_while_it_runs(schedule: Any, all_beat: None) -> None:
    now = database.now()
    for n in range(6):
        claimed = store.claim_requested_run(schedule["nightly"], T + n * DAY, owner="o", by="x")
        assert claimed
        store.finish(claimed, SlotOutcome.RAN)
    known_since("nightly", now - DAY)
    run = store.claim_requested_run(schedule["nightly"], T + 9 * DAY, owner="o", by="x")
    assert run
    run_of_all = Incident.objects
    monitor.evaluate(now + 59 * MINUTE / 60)
    assert not run_of_all.filter(alarm="job-slow").exists()
    monitor.evaluate(now + 2 * MINUTE)
    assert run_of_all.get(alarm="job-slow").subject == "nightly"


@pytest.mark.slow
def test_a_silent_scheduler_is_one_incident_after_a_while_and_a_restart_is_none(schedule: Any, settings: Any) -> None:
    now = database.now()
    known_since("nightly", now - 3 * DAY)  # its slots are unnoticed, too
    registry.record_heartbeat("watchman", "host:2")
    registry.record_heartbeat("worker", "host:3")
    monitor.evaluate(now)
    assert {state for _, _, state in opened()} == {"suspected"}
    Process.objects.update(beat_at=now + 10 * MINUTE)
    monitor.evaluate(now + settings.PROCESS_SILENT_AFTER)
    assert [alarm for alarm, _, state in opened() if state == "open"] == ["scheduler-silent"]
    assert ("slot-unnoticed", "nightly", "symptom") in opened()
    Incident.objects.update(opened_at=None, cause=None)
    registry.record_heartbeat("scheduler", "host:1")
    known_since("nightly", now)
    monitor.evaluate(now)
    assert opened() == [], "it came back before it was an incident"


@pytest.mark.slow
def test_dead_letters_are_incidents_by_subscription(all_beat: None) -> None:
    add_dead_letter("mails", 16 * MINUTE)
    add_dead_letter("mails", 1 * MINUTE)
    add_dead_letter("history", 6 * MINUTE)
    add_dead_letter("fresh", 4 * MINUTE)
    monitor.evaluate(database.now())
    assert opened() == [
        ("dead-letters-undecided", "mails", "open"),
        ("dead-letters-waiting", "history", "open"),
        ("dead-letters-waiting", "mails", "symptom"),
    ]
    with connection.cursor() as cursor:
        cursor.execute("DELETE FROM jobs_deadletter")
    Incident.objects.all().delete()
    add_dead_letter("old", 13 * DAY)
    monitor.evaluate(database.now())
    assert ("dead-letters-overdue", "old", "open") in opened()


@pytest.mark.slow
def test_a_flapping_condition_is_one_incident_and_one_mail(schedule: Any, settings: Any) -> None:
    settings.ALARM_MAIL_TO = ["ops@winecellar.example"]
    checked = ["scheduler-silent"]
    for minute in range(20):
        now = T + minute * MINUTE
        incidents_store.record(
            [NO_SCHEDULER] if minute % 3 else [], checked=checked, now=now, opens_after={}, closes_after=5 * MINUTE
        )
        notifications.send_pending(now)
    assert Incident.objects.count() == 1
    (message,) = mail.outbox
    assert message.subject == "No scheduler is running"
    assert message.to == ["ops@winecellar.example"]
    assert f"/admin/jobs/incident/{Incident.objects.get().pk}/change/" in message.body
    assert message.extra_headers["Message-ID"].startswith(f"<{incident_reference(Incident.objects.get(), 'opened')}@")


def test_a_mail_that_cannot_be_sent_is_tried_again_a_minute_later_under_the_same_id(
    schedule: Any, settings: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    settings.ALARM_MAIL_TO = ["ops@winecellar.example"]
    incidents_store.record([NO_SCHEDULER], checked=[NO_SCHEDULER.alarm], now=T, opens_after={}, closes_after=5 * MINUTE)
    real = emails.compose_email

    def broken(incident: Incident, turn: str) -> Any:
        raise OSError("no mail server")

    monkeypatch.setattr(notifications, "compose_email", broken)
    assert notifications.send_pending(T) == 0
    monkeypatch.setattr(notifications, "compose_email", real)
    assert notifications.send_pending(T + MINUTE / 2) == 0, "another may be at it"
    assert notifications.send_pending(T + 2 * MINUTE) == 1
    assert notifications.send_pending(T + 9 * MINUTE) == 0
    assert len(mail.outbox) == 1


@pytest.mark.soak
def test_two_monitors_open_one_incident_and_send_one_email(schedule: Any, settings: Any) -> None:
    settings.ALARM_MAIL_TO = ["ops@winecellar.example"]
    add_dead_letter("mails", 6 * MINUTE)
    now = database.now()
    barrier = threading.Barrier(2)
    errors: list[BaseException] = []

    def run_monitor(n: int) -> None:
        try:
            for _ in range(10):
                barrier.wait(timeout=30)
                Monitor(owner=f"host:{n}").step(now)
        except BaseException as error:
            errors.append(error)
            barrier.abort()
        finally:
            connection.close()

    threads = [threading.Thread(target=run_monitor, args=(n,)) for n in range(2)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert errors == []
    assert Incident.objects.filter(alarm="dead-letters-waiting").count() == 1
    assert len([m for m in mail.outbox if "mails need a decision" in m.subject]) == 1


@pytest.mark.slow
def test_a_failing_health_check_hides_no_other_and_closes_no_incident(
    schedule: Any, all_beat: None, monkeypatch: pytest.MonkeyPatch
) -> None:
    add_dead_letter("mails", 6 * MINUTE)
    monitor.evaluate(database.now())

    def broken(now: Any) -> Any:
        raise KeyError("a bug")

    monkeypatch.setattr(monitor.counting, "count_undecided", broken)
    known_since("queued", database.now() - 3 * HOUR)
    Incident.objects.update(last_true_at=database.now() - HOUR)
    assert not monitor.evaluate(database.now()), "whoever asked is told"
    assert ("dead-letters-waiting", "mails", "open") in opened()
    assert ("slot-unnoticed", "queued", "open") in opened()
