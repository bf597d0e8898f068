"""Shows the operations page: first what needs attention, then subscriptions, workers, schedule and database.

A script reloads the changing part of the page every few seconds. Its metrics are those of the last count, so that the
part is the same, byte for byte, until the next one.
"""

from __future__ import annotations

import hashlib
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from django.contrib import admin
from django.contrib.auth.decorators import login_not_required
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.template.loader import render_to_string
from django.urls import path
from django.utils.decorators import method_decorator

from jobs import views
from jobs.admin.base import QueueAdmin
from jobs.admin.subscription_rows import list_rows
from jobs.conf import settings
from jobs.dead_letters.store import counting
from jobs.incidents import runbook_pages
from jobs.incidents.alarms import BREAKER_ALARMS, Condition
from jobs.incidents.job_facts import read_job_facts
from jobs.incidents.rules import WORKER_SILENT_AFTER, check_breakers, check_job
from jobs.incidents.runbooks import next_page, runbook_url
from jobs.incidents.selectors import CurrentState, current_state, last_checked_at, list_symptoms, name_symptom
from jobs.incidents.snapshot import JobHeartbeat, MetricsSnapshot, read_metrics
from jobs.lib import database
from jobs.lib.time_format import span
from jobs.metrics.calculations import time_since
from jobs.models import Incident, Process, Subscription
from jobs.scheduler.job import load_schedule

JOB_PROBLEMS = {"job-overdue": "late", "job-stuck": "stuck", "job-failed": "failed"}  # by alarm


@admin.register(Subscription)
class SubscriptionAdmin(QueueAdmin):
    """Shows the operations page and the runbooks. To change a subscription, use `manage.py subscriptions`."""

    def get_urls(self) -> list[Any]:
        wrap = self.admin_site.admin_view
        return [
            path("operations/", wrap(self.operations_view), name="jobs_operations"),
            path("operations/part/", wrap(self.part_view), name="jobs_operations_part"),
            path("metrics/", self.metrics_view, name="jobs_metrics"),
            path("runbooks/", wrap(self.runbooks_view), name="jobs_runbooks"),
            path("runbooks/<slug:name>/", wrap(self.runbook_view), name="jobs_runbook"),
            *super().get_urls(),
        ]

    def changelist_view(self, request: HttpRequest, extra_context: dict[str, Any] | None = None) -> HttpResponse:
        return redirect("admin:jobs_operations")

    def operations_view(self, request: HttpRequest) -> HttpResponse:
        part, etag = self._render_part(request)
        return self.render(request, "operations/page", "Operations", part=part, etag=etag)

    def part_view(self, request: HttpRequest) -> HttpResponse:
        """Returns the changing part of the page, or 304 if the browser has it already."""
        part, etag = self._render_part(request)
        is_unchanged = request.headers.get("If-None-Match") == etag
        response = HttpResponse(status=304) if is_unchanged else HttpResponse(part)
        response["ETag"], response["Cache-Control"] = etag, "no-store"
        return response

    @method_decorator(login_not_required)
    def metrics_view(self, request: HttpRequest) -> HttpResponse:
        """Returns the metrics to staff who may see the operations page, and to clients with the token."""

        def for_staff(request: HttpRequest) -> HttpResponse:
            self.check_view_permission(request)
            return views.metrics_response()

        has_token = request.headers.get("Authorization", "").lower().startswith("bearer ")
        return views.metrics(request) if has_token else self.admin_site.admin_view(for_staff)(request)

    def runbooks_view(self, request: HttpRequest) -> HttpResponse:
        return self.render(request, "operations/runbook", "Runbooks", titles=runbook_pages.list_titles())

    def runbook_view(self, request: HttpRequest, name: str) -> HttpResponse:
        """Shows a runbook of the running version to all staff."""
        try:
            if successor := runbook_pages.moved_to(name):
                return redirect("admin:jobs_runbook", successor)
            runbook = runbook_pages.render(name)
        except OSError:
            raise Http404 from None
        return self.render(request, "operations/runbook", runbook.title, runbook=runbook)

    def _render_part(self, request: HttpRequest) -> tuple[str, str]:
        """Returns the changing part and its ETag."""
        self.check_view_permission(request)
        part = render_to_string("admin/jobs/operations/_part.html", _load_context())
        return part, f'"{hashlib.sha256(part.encode()).hexdigest()[:24]}"'


@dataclass(frozen=True)
class JobItem:
    """A scheduled job. `problem` is a word such as “failed”, or empty if the job is healthy."""

    name: str
    problem: str
    description: str


@dataclass(frozen=True)
class IncidentItem:
    """An open incident. `next_page`: the label and the path of its button. `symptoms`: their names."""

    incident: Incident
    current: CurrentState
    age: str
    symptoms: list[str]
    next_page: tuple[str, str]
    runbook: str


def _load_context() -> dict[str, Any]:
    snapshot = read_metrics(database.now(), as_counted=True)
    rows, jobs = list_rows(snapshot), _list_jobs(snapshot)
    attention = {
        "incidents": _list_incidents(snapshot),
        "unavailable": _list_unavailable(snapshot),
        "dead_workers": _list_dead_workers(snapshot),
        "no_worker": not snapshot.workers,
        "no_scheduler": not any(process.kind == "scheduler" for process in snapshot.processes),
        "no_monitor": not snapshot.has_monitor,
        "dead_letters": _count_dead_letters(snapshot),
        "unsubscribed": snapshot.unsubscribed,
        "subscriptions": [row for row in rows if row.state.level],
        "jobs": [job for job in jobs if job.problem],
    }
    return {
        "snapshot": snapshot,
        "attention": attention if any(attention.values()) else None,
        "active_rows": [row for row in rows if not row.is_idle],
        "idle_rows": [row for row in rows if row.is_idle],
        "healthy_jobs": [job for job in jobs if not job.problem],
        "other_processes": [process for process in snapshot.processes if process.kind != "worker"],
    }


def _list_incidents(snapshot: MetricsSnapshot) -> list[IncidentItem]:
    """Returns incidents by urgency: ongoing before ended, then unacknowledged first, then pages before warnings."""

    def order(item: IncidentItem) -> tuple[object, ...]:
        incident = item.incident
        is_page = incident.severity == Incident.Severity.PAGE
        return item.current.is_over, incident.acknowledged_at is not None, not is_page, -incident.pk

    checked_at = last_checked_at()
    return sorted((_build_incident(i, snapshot.now, checked_at) for i in snapshot.incidents), key=order)


def _build_incident(incident: Incident, now: datetime, checked_at: datetime | None) -> IncidentItem:
    symptoms = [name_symptom(each, of=incident) for each in list_symptoms(incident) if not each.closed_at]
    age = span(time_since(incident.since, now))
    current = current_state(incident, now=now, checked_at=checked_at)
    return IncidentItem(incident, current, age, symptoms, next_page(incident), runbook_url(incident.alarm))


def _list_unavailable(snapshot: MetricsSnapshot) -> list[Condition]:
    """Returns the unavailable providers that have no incident yet."""
    known = {incident.subject for incident in snapshot.incidents if incident.alarm in BREAKER_ALARMS}
    return [found for found in check_breakers(snapshot.open_breakers) if found.subject not in known]


def _list_dead_workers(snapshot: MetricsSnapshot) -> list[Process]:
    """Returns the workers that stopped responding, without those that a later one has replaced."""
    silent_since = snapshot.now - WORKER_SILENT_AFTER
    dead = list(Process.objects.filter(kind="worker", beat_at__lt=silent_since).order_by("beat_at"))
    for worker in snapshot.workers:
        replaced = next((each for each in dead if each.beat_at < worker.started_at), None)
        if replaced:
            dead.remove(replaced)
    return dead


def _count_dead_letters(snapshot: MetricsSnapshot) -> dict[str, int]:
    """Counts those that need a decision by subscription. The snapshot leaves out those without a queue."""
    by_age = counting.count_undecided_by_age(snapshot.now)
    return {name: sum(counts) for name, counts in sorted(by_age.items()) if sum(counts)}


def _list_jobs(snapshot: MetricsSnapshot) -> list[JobItem]:
    """Returns the jobs by name, with the problems that the monitor finds, even before it opens their incidents."""
    problems: dict[str, list[Condition]] = {}
    for facts in read_job_facts(load_schedule().values(), snapshot.now):
        problems[facts.name] = [each for each in check_job(facts, snapshot.now, settings) if each.alarm in JOB_PROBLEMS]
    return [_build_job(job, problems.get(job.job, []), snapshot) for job in snapshot.jobs]


def _build_job(job: JobHeartbeat, problems: list[Condition], snapshot: MetricsSnapshot) -> JobItem:
    words = [JOB_PROBLEMS[problem.alarm] for problem in problems]
    if job.paused_at:
        words.append("paused")
    reasons = [problem.summary for problem in problems if problem.alarm != "job-overdue"]  # the description has that
    return JobItem(job.job, ", ".join(words), " ".join([_describe_job(job, snapshot), *reasons]))


def _describe_job(job: JobHeartbeat, snapshot: MetricsSnapshot) -> str:
    age = time_since(job.ran_at or job.known_since, snapshot.counted_at)
    running = "Running. " if job.running_since else ""
    completed = f"Last completed {span(age)} ago." if job.ran_at else "Not completed yet."
    limit = f" The limit is {span(job.limit)}." if age > job.limit else ""
    return running + completed + limit
