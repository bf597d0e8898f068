"""Shows the operations page: first what needs attention, then subscriptions, workers, schedule and database.

A script reloads the changing part of the page every few seconds. Its metrics are those of the last count, so that the
part is the same, byte for byte, until the next one.
"""

from __future__ import annotations

import hashlib
from typing import Any

from django.contrib import admin
from django.contrib.auth.decorators import login_not_required
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.template.loader import render_to_string
from django.urls import path
from django.utils.decorators import method_decorator

from jobs import views
from jobs.admin.attention import find_attention
from jobs.admin.base import QueueAdmin
from jobs.admin.job_items import list_jobs
from jobs.admin.subscription_rows import list_rows
from jobs.incidents import runbook_pages
from jobs.incidents.rules import find_unreplaced
from jobs.incidents.snapshot import read_metrics
from jobs.lib import database
from jobs.models import Process, Subscription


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


def _load_context() -> dict[str, Any]:
    snapshot = read_metrics(database.now(), as_counted=True)
    rows, jobs = list_rows(snapshot), list_jobs(snapshot)
    dead_workers = find_unreplaced(Process.objects.filter(kind="worker"), snapshot.now)
    return {
        "snapshot": snapshot,
        "attention": find_attention(snapshot, rows, jobs, dead_workers),
        "active_rows": [row for row in rows if not row.is_idle],
        "idle_rows": [row for row in rows if row.is_idle],
        "dead_workers": dead_workers,
        "jobs": jobs,
        "healthy_jobs": [job for job in jobs if not job.problems],
        "other_processes": [process for process in snapshot.processes if process.kind != "worker"],
    }
