"""“Needs attention” on the operations page has one entry for each cause, and leaves out no cause."""

import re
from collections.abc import Callable
from datetime import timedelta
from typing import Any

import pytest
from django.template.loader import render_to_string
from django.utils.html import strip_tags

from jobs.admin import operations
from jobs.incidents import store as incidents_store
from jobs.incidents.alarms import SCHEDULER, WORKER, Condition, condition
from jobs.lib import database
from jobs.models import Breaker, Incident, Process, ScheduledJob, Subscription
from jobs.processes import registry
from jobs.scheduler.job import load_schedule
from jobs.scheduler.store.declared import insert_missing_jobs
from tests.helpers.jobs.dead_letters import make_dead_letter
from tests.helpers.jobs.metrics.counting import counting, pass_time

__all__ = ["counting"]
pytestmark = pytest.mark.slow
MINUTE = timedelta(minutes=1)
Entries = Callable[[], list[str]]


@pytest.fixture
def entries(counting: Callable[[], object]) -> Entries:
    """Starts one process of each kind. Returns a function that reads the text of each entry."""
    for kind in ("scheduler", "watchman", "worker"):
        registry.record_heartbeat(kind, "here:1")
    now = database.now()
    ScheduledJob.objects.update(first_seen_at=now, noted_until=now)  # in an older test database, they would be late

    def read() -> list[str]:
        counting()
        Process.objects.filter(owner="here:1").update(beat_at=database.now())  # however slow the test is
        Incident.objects.filter(last_true_at__gt=database.now() - 5 * MINUTE).update(last_true_at=database.now())
        html = render_to_string("admin/jobs/operations/_attention.html", operations._load_context())
        return [" ".join(strip_tags(each).split()) for each in re.split(r'<li class="op-\w+">', html)[1:]]

    return read


def open_incidents(*found: Condition) -> None:
    checked = [each.alarm for each in found]
    incidents_store.record(found, checked=checked, now=database.now(), opens_after={}, closes_after=MINUTE)


def kill(owner: str, **facts: Any) -> None:
    died_at = database.now() - 2 * MINUTE
    Process.objects.filter(owner="here:1").update(started_at=died_at - MINUTE)
    Process.objects.create(kind="worker", owner=owner, started_at=died_at - MINUTE, beat_at=died_at, facts=facts)


def test_dead_letters_are_one_entry_before_and_after_their_incidents_open(entries: Entries) -> None:
    make_dead_letter(subscription_name="strict")
    assert entries() == ["Dead letters need a decision 1 in strict"]
    open_incidents(condition("dead-letters-overdue", "strict", ""), condition("dead-letters-waiting", "strict", ""))
    [entry] = entries()
    assert entry.startswith("Dead letters from strict are overdue")
    assert entry.endswith("Related: Dead letters from strict need a decision")
    make_dead_letter(2, subscription_name="second")
    assert entries()[1:] == ["Dead letters need a decision 1 in second"]


def test_a_missing_worker_is_one_entry_but_a_pause_is_another(entries: Entries) -> None:
    Process.objects.filter(kind="worker").delete()
    kill("gone:1")
    assert entries() == ["No worker is running. Start one with manage.py run_worker."]
    open_incidents(condition("no-worker", WORKER, "Messages wait."))
    Subscription.objects.filter(name="strict").update(paused_at=database.now())
    incident, paused = entries()
    assert incident.startswith("No worker is running since")
    assert paused == "Subscriptions paused: 1"


def test_the_dead_workers_of_a_host_and_their_subscriptions_are_one_entry(entries: Entries) -> None:
    others = list(Subscription.objects.exclude(name="strict").values_list("name", flat=True))
    registry.record_heartbeat("worker", "here:1", {"subscriptions": others})
    assert entries() == ["Subscriptions no worker: 1"]
    kill("gone:1", subscriptions=["strict"])
    kill("gone:2", subscriptions=["strict"])
    assert entries() == ["2 workers on gone have stopped responding. Restart them there. Runbook"]
    open_incidents(condition("subscription-unserved", "strict", ""))
    [entry] = entries()
    assert entry.startswith("No worker handles strict")


def test_a_missing_scheduler_explains_late_jobs_but_no_paused_one(entries: Entries) -> None:
    insert_missing_jobs(load_schedule().values())
    late, paused, *_ = sorted(load_schedule())
    overdue_since = database.now() - load_schedule()[late].heartbeat - MINUTE
    ScheduledJob.objects.filter(name=late).update(first_seen_at=overdue_since)
    Process.objects.filter(kind="scheduler").delete()
    assert entries() == ["No scheduler is running. Start one with manage.py run_scheduler."]
    open_incidents(condition("scheduler-silent", SCHEDULER, ""))
    ScheduledJob.objects.filter(name=paused).update(paused_at=database.now())
    incident, jobs = entries()
    assert incident.startswith("No scheduler is running since")
    assert jobs == f"Scheduled jobs {paused} paused Not completed yet."


def test_a_provider_explains_only_the_subscriptions_that_use_it(entries: Entries, send: Any, declare: Any) -> None:
    declare("outside", breaker="mail")
    Breaker.objects.create(name="mail", opened_at=database.now(), probe_at=database.now(), reason="Timed out")
    [provider] = entries()
    assert provider.startswith("The email provider is unavailable")
    send("a", type_="do_loosely")
    pass_time(10 * MINUTE)
    assert entries()[1:] == ["Subscriptions late: 1"]


def test_a_late_subscription_and_the_message_that_keeps_failing_are_one_entry(entries: Entries, send: Any) -> None:
    send("a", type_="do_loosely")
    pass_time(10 * MINUTE)
    open_incidents(condition("message-cycling", "loose, partition 3", ""), condition("queue-late", "loose", ""))
    [entry] = entries()
    assert entry.startswith("loose is late")
    assert entry.endswith("Related: A message keeps failing: loose, partition 3")


def test_a_forgotten_migrate_is_one_entry(entries: Entries) -> None:
    open_incidents(condition("route-not-migrated", "loose", ""), condition("type-unsubscribed", "do_loosely", ""))
    assert len(entries()) == 1


def test_an_incident_that_is_over_hides_nothing(entries: Entries) -> None:
    open_incidents(condition("no-worker", WORKER, ""))
    Incident.objects.update(since=database.now() - 20 * MINUTE, last_true_at=database.now() - 10 * MINUTE)
    Process.objects.filter(kind="worker").delete()
    over, missing = entries()
    assert "The problem ended" in over
    assert missing.startswith("No worker is running. Start one")
