"""One cause is one alarm: its symptoms are listed with it, and speak for themselves only when they outlive it."""

from __future__ import annotations

import smtplib
from datetime import timedelta
from types import SimpleNamespace
from typing import Any

import pytest
from django.core import mail
from django.db import OperationalError

from jobs.incidents import monitor, notifications, selectors
from jobs.incidents import store as incidents_store
from jobs.incidents.alarms import ALARMS, PAGE, WARN, Condition, condition
from jobs.incidents.rules import find_cause, group_conditions
from jobs.incidents.runbooks import all_alarms
from jobs.lib import database
from jobs.lib.time_format import utc
from jobs.models import AuditEntry, Breaker, DeadLetter, Incident
from jobs.worker.process.draining import drain
from tests.helpers.jobs.incidents.monitor import WatchedSite, add_dead_letter

MINUTE = timedelta(minutes=1)


@pytest.mark.expensive
def test_a_dead_worker_is_one_email_within_a_minute_and_its_return_another_one(site: WatchedSite, send: Any) -> None:
    send(*"abcdefgh")
    site.monitor_for(seconds=30)
    assert site.subjects == []
    site.running.remove("worker")
    site.monitor_for(minutes=1)
    assert site.subjects == ["No worker is running"]
    body = mail.outbox[0].body
    assert "The last worker stopped responding at" in body
    assert "- strict: 8 messages waiting, the oldest for" in body
    assert "manage.py serve" in body
    assert "/admin/jobs/subscription/runbooks/no-worker/" in body
    site.monitor_for(minutes=30)
    assert site.subjects == ["No worker is running"]
    incident = Incident.objects.get(alarm="no-worker")
    assert {"queue-late", "queue-behind"} <= {symptom.alarm for symptom in incident.symptoms.all()}
    listed = [str(symptom) for symptom in selectors.list_symptoms(incident)]
    assert "strict is late" in listed
    assert "strict is behind" not in listed, "an earlier stage of the same"
    site.running.add("worker")
    drain(["strict", "second"])
    site.monitor_for(minutes=20)
    assert site.subjects == ["No worker is running", "Resolved: No worker is running"]
    assert "No other incidents are open." in mail.outbox[1].body


@pytest.mark.expensive
def test_a_symptom_that_outlives_its_cause_becomes_an_alarm_of_its_own(site: WatchedSite, send: Any) -> None:
    send("a")
    site.running.remove("worker")
    site.monitor_for(minutes=10)
    site.running.add("worker")
    drain(["second"])  # the other subscription still waits
    site.monitor_for(minutes=10)
    assert site.subjects == ["No worker is running", "Resolved: No worker is running", "strict is late"]
    drain(["strict"])
    site.monitor_for(minutes=10)
    assert site.subjects[3:] == ["Resolved: strict is late"]


@pytest.mark.expensive
def test_after_their_cause_only_symptoms_that_nobody_was_notified_of_are_emailed(site: WatchedSite, send: Any) -> None:
    send("a")
    drain(["second"])
    site.monitor_for(minutes=6)
    site.running.remove("worker")
    site.monitor_for(minutes=1)
    assert site.subjects == ["strict is behind", "strict is late", "No worker is running"]
    send("b")
    site.monitor_for(minutes=2)
    site.running.add("worker")
    site.monitor_for(minutes=10)
    assert site.subjects[3:] == ["Resolved: No worker is running", "second is late"]
    assert "- strict is late: " in mail.outbox[3].body, "still open"


@pytest.mark.slow
def test_a_restart_of_the_worker_is_no_incident(site: WatchedSite) -> None:
    site.monitor_for(seconds=30)
    site.running.remove("worker")
    site.monitor_for(seconds=15)
    site.running.add("worker")
    site.monitor_for(minutes=10)
    assert site.subjects == []


def test_an_unavailable_provider_explains_what_waits_for_it_and_nothing_else() -> None:
    outage = condition("provider-away", "mail", "503")
    emails = condition("queue-late", "notification-delivery", "Late.", depends_on=frozenset({"worker", "mail"}))
    history = condition("queue-late", "price-history", "Late.", depends_on=frozenset({"worker"}))
    assert find_cause(emails, [outage, history], ALARMS) is outage
    assert find_cause(history, [outage, emails], ALARMS) is None


@pytest.mark.expensive
def test_a_provider_that_just_became_unavailable_already_holds_its_symptoms_back(
    site: WatchedSite, send: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    """What waits is late after four minutes, the provider's own alarm opens after five."""
    monkeypatch.setattr("jobs.incidents.snapshot._provider", lambda name: "mail" if name == "strict" else "")
    send("a")
    drain(["second"])
    outage = {"opened_at": site.now, "probe_at": site.now, "reason": "503 Service Unavailable"}
    Breaker.objects.update_or_create(name="mail", defaults=outage)
    site.monitor_for(minutes=4, seconds=45)
    assert site.subjects == []
    site.monitor_for(seconds=30)
    assert site.subjects == ["The email provider is unavailable"]
    assert "503 Service Unavailable" in mail.outbox[0].body
    site.monitor_for(minutes=30)
    Breaker.objects.update(opened_at=None, probe_at=None)
    drain(["strict"])
    site.monitor_for(minutes=10)
    assert site.subjects[1:] == ["Resolved: The email provider is unavailable"]


def test_a_missing_scheduler_explains_every_job_that_does_not_run() -> None:
    silent = condition("scheduler-silent", "scheduler", "Silent.")
    on_scheduler = frozenset({"scheduler"})
    for alarm in ("slot-unnoticed", "job-overdue", "job-stuck", "job-failed"):
        assert find_cause(condition(alarm, "nightly", "…", depends_on=on_scheduler), [silent], ALARMS) is silent, alarm


@pytest.mark.parametrize("outage", ["database-away", "site-was-off"])
def test_no_outage_hides_that_the_clock_was_ahead(outage: str) -> None:
    others = [condition(outage, "site", "…")]
    assert find_cause(condition("job-overdue", "nightly", "…"), others, ALARMS)
    assert find_cause(condition("clock-was-ahead", "clock", "…"), others, ALARMS) is None


@pytest.mark.slow
def test_the_broken_feed_of_one_merchant_is_one_alarm_for_all_subscriptions(site: WatchedSite) -> None:
    for subscription in ("history", "matching", "search"):
        add_dead_letter(subscription, timedelta(0))
    DeadLetter.objects.update(origin="mch_082", error_class="ValidationError", reason="the price is missing")
    site.monitor_for(minutes=6)
    assert site.subjects == ["Dead letters from merchant mch_082 need a decision"]
    assert "- history, matching, search: ValidationError: the price is missing" in mail.outbox[0].body
    assert f"It began at {utc(DeadLetter.objects.earliest('waits_from').waits_from)}" in mail.outbox[0].body
    assert "/admin/jobs/deadletter/letters/?origin=mch_082&decision=open" in mail.outbox[0].body
    site.monitor_for(minutes=30)
    assert site.subjects[1:] == ["Dead letters from merchant mch_082 still need a decision"], "now it is a page"


@pytest.mark.expensive
def test_an_incident_about_dead_letters_ends_when_all_are_decided(site: WatchedSite) -> None:
    """A redrive restarts the time that the letters it left out may wait, and the alarm is silent meanwhile."""
    add_dead_letter("history", timedelta(0))
    site.monitor_for(minutes=20)
    before = list(site.subjects)
    DeadLetter.objects.update(waits_from=site.now)
    site.monitor_for(minutes=14)
    assert site.subjects == before, "it still needs a decision"
    assert "1 dead letter needs a decision now." in {incident.summary for incident in Incident.objects.all()}
    DeadLetter.objects.update(
        waits_from=None, decision="discard", decided_at=site.now, decided_by="dora", note="a duplicate"
    )
    site.monitor_for(minutes=6)
    assert "Resolved: Dead letters from history still need a decision" in site.subjects
    assert f"The problem ended at {utc(DeadLetter.objects.get().decided_at)}" in mail.outbox[-1].body


@pytest.mark.expensive
def test_new_dead_letters_that_are_decided_in_time_do_not_keep_an_incident_open(site: WatchedSite) -> None:
    add_dead_letter("history", timedelta(0))
    site.monitor_for(minutes=20)
    for _ in range(3):
        DeadLetter.objects.update(
            waits_from=None, decision="discard", decided_at=site.now, decided_by="dora", note="a duplicate"
        )
        add_dead_letter("history", database.now() - site.now)
        site.monitor_for(minutes=4)
    assert "Resolved: Dead letters from history still need a decision" in site.subjects


@pytest.mark.expensive
def test_alarms_of_one_kind_that_open_together_are_one_email(site: WatchedSite, send: Any) -> None:
    """Whatever holds up several subscriptions at once: a slow database, a lock, too few workers."""
    send("a")  # for two subscriptions
    site.monitor_for(minutes=3)
    assert site.subjects == ["second is behind, and 1 more"]
    site.monitor_for(minutes=10)
    assert site.subjects[1:] == ["second is late, and 1 more"]
    drain(["second"])
    site.monitor_for(minutes=10)
    assert len(site.subjects) == 2, "it is not over for both"
    drain(["strict"])
    site.monitor_for(minutes=10)
    assert site.subjects[2:] == ["Resolved: second is late, and 1 more"]


@pytest.mark.slow
def test_subscriptions_without_a_worker_on_purpose_hide_no_other_cause(site: WatchedSite, send: Any) -> None:
    """Nobody handles pictures here, which somebody has acknowledged. Then the last worker dies."""
    unserved = condition("subscription-unserved", "pictures", "Nobody.", depends_on=frozenset({"worker"}))
    late = condition("queue-late", "strict", "Late.", depends_on=frozenset({"worker", "strict"}))
    assert find_cause(late, [unserved], ALARMS) is None
    incidents_store.record([unserved], checked=[unserved.alarm], now=site.now, opens_after={}, closes_after=MINUTE)
    assert incidents_store.acknowledge(incident_id=Incident.objects.get().pk, by="dora")
    site.running.remove("worker")
    site.monitor_for(minutes=1)
    assert "No worker is running" in site.subjects


def test_a_warning_never_hides_a_page() -> None:
    outdated = condition("type-unknown", "strict", "Older.")
    behind, late = condition("queue-behind", "strict", "Behind."), condition("queue-late", "strict", "Late.")
    assert find_cause(behind, [outdated], ALARMS) is outdated
    assert find_cause(late, [outdated, behind], ALARMS) is None


def test_causes_are_known_and_come_before_their_symptoms() -> None:
    """So no chain of causes can lead back to its beginning."""
    names = list(all_alarms())
    for position, (name, alarm) in enumerate(all_alarms().items()):
        assert set(alarm.symptom_of) <= set(names[:position]), name
        assert alarm.continues == "" or alarm.continues in names[position:], name
        if alarm.severity is PAGE:
            assert any(all_alarms()[cause].severity is PAGE for cause in alarm.symptom_of) or not alarm.symptom_of


def test_conditions_are_listed_below_their_first_cause() -> None:
    found = [
        condition("partition-hot", "strict, partition 3", "Hot.", depends_on=frozenset({"strict", "worker"})),
        condition("queue-late", "strict", "Late.", depends_on=frozenset({"strict", "worker"})),
        condition("no-worker", "worker", "None."),
        condition("dead-rows", "jobs_delivery", "Dead."),
    ]
    assert group_conditions(found, ALARMS) == [(found[2], [found[0], found[1]]), (found[3], [])]


# --- What operators decide ----------------------------------------------------------------------------------------


@pytest.mark.soak
def test_a_page_that_nobody_acknowledges_is_repeated_less_and_less_often(site: WatchedSite) -> None:
    site.running.remove("worker")
    site.monitor_for(minutes=55)
    assert site.subjects == ["No worker is running"]
    site.monitor_for(minutes=20)
    assert site.subjects[1:] == ["Reminder: No worker is running"]
    site.monitor_for(minutes=30)
    assert len(site.subjects) == 2
    site.monitor_for(minutes=40)
    assert len(site.subjects) == 3
    ids = {message.extra_headers["Message-ID"] for message in mail.outbox}
    assert len(ids) == 3, "a mailbox shows each"
    incident = Incident.objects.get(alarm="no-worker")
    assert incidents_store.acknowledge(incident_id=incident.pk, by="dora")
    site.monitor_for(minutes=200)
    assert len(site.subjects) == 3


@pytest.mark.expensive
def test_the_urgent_email_is_sent_although_the_warning_was_acknowledged(site: WatchedSite, send: Any) -> None:
    send("a")
    drain(["second"])
    site.monitor_for(minutes=3)
    assert site.subjects == ["strict is behind"]
    incidents_store.acknowledge(incident_id=Incident.objects.get(alarm="queue-behind").pk, by="dora")
    site.monitor_for(minutes=20)
    assert site.subjects == ["strict is behind", "strict is late"]
    late = Incident.objects.get(alarm="queue-late")
    assert (late.state, late.acknowledged_by) == ("open", "")


@pytest.mark.expensive
def test_a_resolved_incident_that_is_still_true_opens_again_after_its_usual_delay_and_says_so(
    site: WatchedSite, send: Any
) -> None:
    site.running.remove("worker")
    site.monitor_for(minutes=10)
    incident = Incident.objects.get(alarm="no-worker")
    site.now = max(site.now, database.now())
    assert incidents_store.resolve(incident_id=incident.pk, by="dora")
    Incident.objects.filter(resolved_by="dora").update(closed_at=site.now)
    assert not incidents_store.resolve(incident_id=incident.pk, by="dora"), "it is closed"
    site.monitor_for(seconds=30)
    assert site.subjects == ["No worker is running", "Resolved: No worker is running"]
    assert "dora resolved this at" in mail.outbox[1].body
    site.monitor_for(seconds=30)
    assert site.subjects[2:] == ["No worker is running"]
    assert mail.outbox[2].body.startswith("dora resolved this at")
    assert "but the problem is still there." in mail.outbox[2].body
    assert [entry.action for entry in AuditEntry.objects.filter(details__incident=incident.pk)] == ["incident-resolve"]


# --- Without a database -------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_an_unavailable_database_is_reported_without_it_and_explains_what_is_found_afterwards(
    site: WatchedSite, send: Any, settings: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    send("a")
    settings.RUNBOOK_COMMANDS = {}  # the embedded Postgres has its own
    with monkeypatch.context() as outage:
        outage.setattr(database, "now", _refuse)
        outage.setattr(monitor, "datetime", SimpleNamespace(now=lambda zone: site.now))
        for _ in range(3):
            site.now += MINUTE
            with pytest.raises(OperationalError):
                site.monitor.run_once()
        assert site.subjects == ["The database is unavailable"]
        assert "connection refused" in mail.outbox[0].body
        assert "pg_isready" in mail.outbox[0].body
        assert "# Runbook: Postgres is down" in mail.outbox[0].body, "the site cannot show it"
    monkeypatch.setattr(database, "now", lambda: site.now)
    site.now += 20 * MINUTE  # so everything is late
    site.monitor.run_once()
    incident = Incident.objects.get(alarm="database-away")
    assert "queue-late" in {symptom.alarm for symptom in incident.symptoms.all()}
    drain(["strict", "second"])
    site.monitor_for(minutes=10)
    assert site.subjects == ["The database is unavailable", "Resolved: The database is unavailable"]


def _refuse() -> Any:
    raise OperationalError("connection refused")


@pytest.mark.expensive
def test_an_email_that_could_not_be_sent_before_all_was_over_is_left_out(
    site: WatchedSite, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The email provider itself was unavailable: one email says that it was."""
    real = notifications.compose_email

    def refuse(*_: Any) -> Any:
        raise smtplib.SMTPServerDisconnected

    monkeypatch.setattr(notifications, "compose_email", refuse)
    site.running.remove("worker")
    site.monitor_for(minutes=3)
    site.running.add("worker")
    site.monitor_for(minutes=6)
    monkeypatch.setattr(notifications, "compose_email", real)
    site.monitor_for(minutes=3)
    assert site.subjects == ["Resolved: No worker is running"]


def test_a_condition_of_the_product_needs_no_title(site: WatchedSite) -> None:
    plain = Condition("prices-missing", "mch_082 shopify", WARN, "Silent.")
    incidents_store.record([plain], checked=[plain.alarm], now=site.now, opens_after={}, closes_after=MINUTE)
    assert str(Incident.objects.get()) == "Prices no longer arrive: mch_082 shopify"
