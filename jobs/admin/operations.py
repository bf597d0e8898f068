"""Shows the operations page: open incidents, workers, the subscriptions with their partitions, schedule and database.

A script reloads the changing part of the page every few seconds; without scripts the whole page reloads. Its metrics
are those of the last count, so that the part is the same, byte for byte, until the next one.
"""

from __future__ import annotations

import hashlib
from collections import defaultdict
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from django.contrib import admin
from django.contrib.auth.decorators import login_not_required
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.template.loader import render_to_string
from django.urls import path
from django.utils.decorators import method_decorator

from jobs import labels, views
from jobs.admin.base import QueueAdmin
from jobs.admin.charts import QueueChart, draw_queue_chart
from jobs.conf import settings
from jobs.incidents import runbook_pages
from jobs.incidents.alarms import BREAKER_ALARMS, Condition
from jobs.incidents.rules import WORKER_SILENT_AFTER, check_breakers
from jobs.incidents.runbooks import next_page, runbook_url
from jobs.incidents.selectors import CurrentState, current_state, last_checked_at, list_symptoms, name_symptom
from jobs.incidents.snapshot import JobHeartbeat, MetricsSnapshot, read_metrics
from jobs.lib import database, plurals
from jobs.lib.time_format import span
from jobs.metrics.calculations import HistoryPoint, PartitionMetrics, SubscriptionMetrics, time_since
from jobs.metrics.history import read_history
from jobs.models import Incident, Process, Subscription

THRESHOLDS = {"warn_share": settings.ALARM_WARN_SHARE, "page_share": settings.ALARM_PAGE_SHARE}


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
class PartitionCell:
    """A partition in the row of its subscription. `size` grows from 1 to 3 with the waiting time."""

    partition: PartitionMetrics
    level: str
    is_hot: bool
    size: int
    description: str


@dataclass(frozen=True)
class SubscriptionRow:
    """A subscription. `more` has the facts that are collapsed while it is healthy."""

    metrics: SubscriptionMetrics
    state: labels.SubscriptionState
    cells: list[PartitionCell]
    chart: QueueChart
    facts: list[tuple[str, str]]
    more: list[tuple[str, str]]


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
    now = database.now()
    snapshot = read_metrics(now, as_counted=True)
    since = snapshot.counted_at - timedelta(hours=settings.METRICS_PAGE_HOURS)
    points = defaultdict(list)
    for point in read_history(since):
        points[point.subscription].append(point)
    rows = [_build_row(metrics, snapshot, points, since) for metrics in snapshot.subscriptions]
    rows.sort(key=lambda row: (-row.state.level, -row.metrics.worst_partition.waiting, row.metrics.name))
    return {
        "snapshot": snapshot,
        "rows": rows,
        "incidents": _list_incidents(snapshot),
        "unavailable": _list_unavailable(snapshot),
        "dead_workers": _list_dead_workers(snapshot),
        "other_processes": [process for process in snapshot.processes if process.kind != "worker"],
        "jobs": [(job, _describe_job(job, snapshot)) for job in snapshot.jobs],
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


def _build_row(
    metrics: SubscriptionMetrics, snapshot: MetricsSnapshot, history: dict[int, list[HistoryPoint]], since: datetime
) -> SubscriptionRow:
    points = history.get(metrics.partitions[0].sample.subscription_id, [])
    return SubscriptionRow(
        metrics,
        labels.subscription_state(metrics, **THRESHOLDS, is_served=snapshot.is_served(metrics.name)),
        [_build_cell(metrics, partition) for partition in metrics.partitions],
        draw_queue_chart(points, since=since, until=snapshot.counted_at, promise=metrics.promise),
        _list_facts(metrics),
        _list_more_facts(metrics),
    )


def _build_cell(metrics: SubscriptionMetrics, partition: PartitionMetrics) -> PartitionCell:
    level = labels.health_level(partition, metrics.promise, **THRESHOLDS)
    description = f"Partition {partition.part}: {plurals.count_of(partition.backlog, 'message')}"
    if partition.backlog:
        drain_time = labels.format_drain_time(partition.drain_time)
        description += f", longest wait {span(partition.waiting)}, time to empty: {drain_time}"
    return PartitionCell(partition, level.name.lower(), metrics.is_hot(partition), int(level) + 1, description)


def _list_facts(metrics: SubscriptionMetrics) -> list[tuple[str, str]]:
    facts = [
        ("longest wait", span(metrics.worst_partition.waiting) if metrics.backlog else "none"),
        ("time to empty", labels.format_drain_time(metrics.drain_time)),
        ("waiting", f"{metrics.backlog:,}"),
        (
            "in / out per minute",
            f"{labels.format_rate(metrics.arrivals_per_minute)} / {labels.format_rate(metrics.completions_per_minute)}",
        ),
        ("latency, median", labels.format_seconds(metrics.latency(0.5))),
        ("latency, 99%", labels.format_seconds(metrics.latency(0.99))),
    ]
    if metrics.errors:
        facts.append(("errors", ", ".join(f"{name} {count:,}" for name, count in sorted(metrics.errors.items()))))
    if sum(metrics.dead_letters):
        facts.append(("dead letters", f"{sum(metrics.dead_letters):,}"))
    return facts


def _list_more_facts(metrics: SubscriptionMetrics) -> list[tuple[str, str]]:
    ratio, unreceived = metrics.receives_per_ack, metrics.total("unreceived")
    return [
        ("oldest message", span(metrics.age) if metrics.depth else "none"),
        ("not received yet", f"{unreceived:,}, oldest {span(metrics.lag)}" if unreceived else "none"),
        ("in flight", f"{metrics.total('in_flight'):,}"),
        ("waiting for a retry", f"{metrics.total('retrying') + metrics.total('suspect'):,}"),
        ("delayed", f"{metrics.total('delayed'):,}"),
        ("attempts per message", f"{ratio:.2f}" if ratio else "–"),
        ("time limit", span(metrics.promise)),
    ]


def _describe_job(job: JobHeartbeat, snapshot: MetricsSnapshot) -> str:
    if job.paused_at:
        return "paused"
    age = snapshot.counted_at - (job.ran_at or job.known_since)
    completed = f"last completed {span(max(age, timedelta(0)))} ago" if job.ran_at else "never completed"
    late = f"; overdue, the limit is {span(job.limit)}" if age > job.limit else ""
    return f"{'running; ' if job.running_since else ''}{completed}{late}"
