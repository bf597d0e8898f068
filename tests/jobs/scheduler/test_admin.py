"""The schedule and its incidents in the admin: read, paused, run, acknowledged; by those who may."""

from typing import Any

import pytest
from django.contrib.admin.models import LogEntry
from django.contrib.auth.models import Permission
from django.test import Client

from jobs.admin.base import change_url
from jobs.incidents import store as incidents_store
from jobs.incidents.alarms import Condition, Severity
from jobs.lib import database
from jobs.lib.time_format import utc
from jobs.models import AuditEntry, Incident, JobRun, ScheduledJob
from jobs.processes import registry
from tests.helpers.cast import with_app
from tests.helpers.jobs.scheduler.runs import DAY, HOUR, Held, Inline, T, known_since, only, scheduler
from tests.helpers.queries import count_queries
from winecellar.accounts.models import User


@pytest.fixture
def charlie(schedule: Any) -> Client:
    client = Client()
    client.force_login(with_app(User.objects.create_superuser("charlie@winecellar.example", "an-operators-password")))
    return client


@pytest.fixture
def dora(schedule: Any) -> Client:
    """She may look."""
    person = User.objects.create_user("dora@winecellar.example", "claret-and-port", is_staff=True)
    person.user_permissions.set(Permission.objects.filter(codename__startswith="view_", content_type__app_label="jobs"))
    client = Client()
    client.force_login(with_app(person))
    return client


def act(client: Client, model: str, action: str, pk: Any) -> str:
    response = client.post(f"/admin/jobs/{model}/", {"action": action, "_selected_action": str(pk)}, follow=True)
    assert response.status_code == 200
    return response.content.decode()


@pytest.mark.slow
def test_a_jobs_page_shows_its_policy_its_next_slots_and_its_durations(charlie: Client, schedule: Any) -> None:
    known_since("nightly-each", T - HOUR)
    scheduler(only(schedule, "nightly-each")).step(T)
    for _ in range(2):
        scheduler(only(schedule, "nightly-each")).step(T + 2 * DAY + HOUR)
    page = charlie.get("/admin/jobs/scheduledjob/nightly-each/change/").content.decode()
    assert "Overlapping runs: queue. Missed runs: each (at most 2). Attempts: 3, each up to 1 h" in page
    assert page.count("02:00 UTC") >= 5
    assert page.count("<rect") == 3
    assert "Last 3 runs: median" in page
    assert "ran (caught up after a missed time)" in page
    assert "style=" not in page.split("<svg")[1].split("</svg>")[0]
    listed = charlie.get("/admin/jobs/scheduledjob/").content.decode()
    started_at = JobRun.objects.filter(job="nightly-each").first().started_at
    assert f"{utc(started_at)}: ran (caught up after a missed time)" in listed
    assert "none yet" in listed


@pytest.mark.slow
def test_every_slot_is_listed_with_what_became_of_it(charlie: Client, schedule: Any) -> None:
    known_since("nightly", T - HOUR)
    scheduler(only(schedule, "nightly")).step(T + 2 * DAY)
    page = charlie.get("/admin/jobs/jobrun/?job=nightly&outcome=missed").content.decode()
    assert "missed and skipped" in page
    assert "the run of 2026-03-16 02:00 UTC replaces it" in page
    run = JobRun.objects.filter(outcome="ran").get()
    JobRun.objects.filter(pk=run.pk).update(done=3, total=4, counts={"valued": 2}, attempt=2)
    listed = charlie.get("/admin/jobs/jobrun/?job=nightly&outcome=ran").content.decode()
    assert "3 of 4; valued 2" in listed
    assert "ran, attempt 2" in listed
    assert charlie.get(f"/admin/jobs/jobrun/{run.pk}/change/").status_code == 200
    assert charlie.post(f"/admin/jobs/jobrun/{run.pk}/change/", {"outcome": "failed"}).status_code == 403


@pytest.mark.slow
def test_an_operator_pauses_resumes_and_runs_now_and_each_is_on_the_audit_log(charlie: Client, schedule: Any) -> None:
    assert " is paused. Its runs are skipped" in act(charlie, "scheduledjob", "pause", "nightly")
    assert "is already paused" in act(charlie, "scheduledjob", "pause", "nightly")
    assert ScheduledJob.objects.get(name="nightly").paused_at
    assert "is active again. Its next run is at" in act(charlie, "scheduledjob", "resume", "nightly")
    assert "is not paused" in act(charlie, "scheduledjob", "resume", "nightly")
    registry.record_heartbeat("scheduler", "host:1")
    assert "The job nightly starts within seconds" in act(charlie, "scheduledjob", "run_now", "nightly")
    assert "is already waiting" in act(charlie, "scheduledjob", "run_now", "nightly")
    assert [entry.change_message for entry in LogEntry.objects.order_by("id")][:2] == ["Paused.", "Resumed."]
    assert LogEntry.objects.count() == 3
    scheduler(only(schedule, "nightly"), Inline()).step(database.now())
    run = JobRun.objects.get(outcome="ran")
    assert (run.origin, run.asked_by) == ("by_hand", str(User.objects.get().pk))
    assert '<div class="readonly">charlie@winecellar.example' in charlie.get(change_url(JobRun, run.pk)).text
    audited = AuditEntry.objects.filter(selection="job nightly", by=run.asked_by).order_by("id")
    assert [entry.action for entry in audited] == ["job-pause", "job-resume", "job-run"]


@pytest.mark.slow
def test_run_now_says_that_the_run_waits_for_a_scheduler(charlie: Client, schedule: Any) -> None:
    for _ in range(2):
        assert "No scheduler is running, so the run of nightly" in act(charlie, "scheduledjob", "run_now", "nightly")
    scheduler(only(schedule, "nightly"), Held()).step(database.now())
    assert "is already running" in act(charlie, "scheduledjob", "run_now", "nightly")


@pytest.mark.slow
def test_an_incident_is_acknowledged_once(charlie: Client) -> None:
    no_scheduler = Condition("scheduler-silent", "scheduler", Severity.PAGE, "No scheduler runs.")
    incidents_store.record(
        [no_scheduler], checked=[no_scheduler.alarm], now=database.now(), opens_after={}, closes_after=HOUR
    )
    incident = Incident.objects.get()
    assert "No scheduler runs." in charlie.get("/admin/jobs/incident/?state=open").content.decode()
    page = charlie.get(f"/admin/jobs/incident/{incident.pk}/change/").content.decode()
    assert "/admin/jobs/subscription/runbooks/scheduler-dead/#the-scheduler" in page
    assert "Incident acknowledged" in act(charlie, "incident", "acknowledge", incident.pk)
    assert "Nothing to acknowledge" in act(charlie, "incident", "acknowledge", incident.pk)
    for state, count in (("open", 0), ("acknowledged", 1), ("closed", 0), ("suspected", 0)):
        page = charlie.get(f"/admin/jobs/incident/?state={state}").content.decode()
        assert page.count("No scheduler runs.") == count, state


@pytest.mark.slow
def test_who_may_only_look_is_offered_no_action_and_cannot_take_one(dora: Client) -> None:
    page = dora.get("/admin/jobs/scheduledjob/").content.decode()
    assert "run_now" not in page
    dora.post("/admin/jobs/scheduledjob/", {"action": "pause", "_selected_action": "nightly"})
    assert ScheduledJob.objects.get(name="nightly").paused_at is None
    assert "acknowledge" not in dora.get("/admin/jobs/incident/").content.decode().lower().replace("acknowledged", "")


@pytest.mark.slow
def test_the_list_reads_the_runs_of_all_jobs_at_once(charlie: Client) -> None:
    def open_list() -> None:
        assert charlie.get("/admin/jobs/scheduledjob/").status_code == 200

    open_list()
    with_few = count_queries(open_list)
    for number in range(5):
        ScheduledJob.objects.create(name=f"job-{number}", cron="0 2 * * *", first_seen_at=T, noted_until=T)
    assert count_queries(open_list) == with_few
