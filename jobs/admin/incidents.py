"""Shows incidents and circuit breakers in the admin."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any, ClassVar

from django.contrib import admin, messages
from django.core.exceptions import PermissionDenied
from django.db import transaction
from django.db.models import QuerySet
from django.http import Http404, HttpRequest, HttpResponse, HttpResponseNotAllowed
from django.shortcuts import get_object_or_404, redirect
from django.urls import path

from jobs.admin.base import QueueAdmin
from jobs.conf import settings
from jobs.dead_letters.selectors import username
from jobs.dead_letters.store import write_audit
from jobs.incidents import runbooks, selectors
from jobs.incidents import store as incidents_store
from jobs.lib import database
from jobs.lib.time_format import span, span_in_words, utc
from jobs.metrics.calculations import time_since
from jobs.models import Breaker, Incident
from jobs.worker.external import circuit_breaker


class IncidentStateFilter(admin.SimpleListFilter):
    title = "state"
    parameter_name = "state"
    conditions: ClassVar[dict[str, dict[str, Any]]] = {
        "open": {"closed_at": None, "acknowledged_at": None, "opened_at__isnull": False, "cause": None},
        "acknowledged": {"closed_at": None, "acknowledged_at__isnull": False, "cause": None},
        "closed": {"closed_at__isnull": False},
        "suspected": {"opened_at": None},
        "symptom": {"closed_at": None, "cause__isnull": False},
    }

    def lookups(self, request: HttpRequest, model_admin: Any) -> list[tuple[str, str]]:
        return [(state, state.capitalize()) for state in self.conditions]

    def queryset(self, request: HttpRequest, queryset: QuerySet[Incident]) -> QuerySet[Incident]:
        return queryset.filter(**self.conditions.get(self.value() or "", {}))


@admin.register(Incident)
class IncidentAdmin(QueueAdmin):
    list_display = ("__str__", "state", "severity", "last_seen", "seen_since")
    list_filter = (IncidentStateFilter, "severity", "alarm")
    search_fields = ("title", "subject")
    ordering = ("-id",)
    actions = ("acknowledge", "resolve")

    def has_operate_permission(self, request: HttpRequest) -> bool:
        return request.user.has_perm("jobs.change_incident")

    @admin.display(description="when last seen")
    def last_seen(self, incident: Incident) -> str:
        return incident.summary

    @admin.display(description="since", ordering="since")
    def seen_since(self, incident: Incident) -> str:
        return utc(incident.since)

    @admin.action(description="Acknowledge", permissions=["operate"])
    def acknowledge(self, request: HttpRequest, queryset: QuerySet[Incident]) -> None:
        for incident in queryset:
            self._acknowledge(request, incident)

    @admin.action(description="Resolve", permissions=["operate"])
    def resolve(self, request: HttpRequest, queryset: QuerySet[Incident]) -> None:
        for incident in queryset:
            self._resolve(request, incident)

    def get_urls(self) -> list[Any]:
        wrap = self.admin_site.admin_view
        return [
            path(
                "<int:pk>/acknowledge/",
                wrap(self.action_view),
                {"act": self._acknowledge},
                name="jobs_incident_acknowledge",
            ),
            path("<int:pk>/resolve/", wrap(self.action_view), {"act": self._resolve}, name="jobs_incident_resolve"),
            *super().get_urls(),
        ]

    def change_view(
        self, request: HttpRequest, object_id: str, form_url: str = "", extra_context: dict[str, Any] | None = None
    ) -> HttpResponse:
        """Shows an incident with its symptoms, what to do first, and who did what."""
        self.check_view_permission(request)
        incident = self.get_object(request, object_id)
        if incident is None:
            raise Http404
        now = database.now()
        current_state = partial(selectors.current_state, now=now, checked_at=selectors.last_checked_at())
        context = {
            "current": current_state(incident),
            "age": span(time_since(incident.since, now)),
            "incident": incident,
            "details": incident.details.splitlines(),
            "symptoms": [
                (each, selectors.name_symptom(each, of=incident), current_state(each))
                for each in selectors.list_symptoms(incident)
            ],
            "resolved_before": selectors.find_resolved(incident),
            "acknowledged_by": username(incident.acknowledged_by),
            "resolved_by": username(incident.resolved_by),
            "commands": runbooks.first_commands(incident.alarm, incident.title),
            "runbook": runbooks.runbook_url(incident.alarm, incident.title),
            "next_page": runbooks.next_page(incident),
            "closes_after": span_in_words(settings.INCIDENT_CLOSES_AFTER),
            "related_pages": runbooks.related_pages(incident),
            "can_operate": self.has_operate_permission(request) and incident.state in {"open", "acknowledged"},
        }
        return self.render(request, "incident/detail", str(incident), **context)

    def action_view(self, request: HttpRequest, pk: int, act: Callable[[HttpRequest, Incident], None]) -> HttpResponse:
        if request.method != "POST":
            return HttpResponseNotAllowed(["POST"])
        if not self.has_operate_permission(request):
            raise PermissionDenied
        act(request, get_object_or_404(Incident, pk=pk))
        return redirect("admin:jobs_incident_change", pk)

    def _acknowledge(self, request: HttpRequest, incident: Incident) -> None:
        with transaction.atomic():
            acknowledged = incidents_store.acknowledge(incident_id=incident.pk, by=str(request.user.pk))
            if acknowledged:
                self.log_change(request, incident, "Acknowledged.")
        if acknowledged:
            self.message_user(request, f"Incident acknowledged: {incident}. You won't get any more reminders.")
        else:
            self.message_user(request, f"Nothing to acknowledge: {_describe_state(incident)}", messages.WARNING)

    def _resolve(self, request: HttpRequest, incident: Incident) -> None:
        with transaction.atomic():
            resolved = incidents_store.resolve(incident_id=incident.pk, by=str(request.user.pk))
            if resolved:
                self.log_change(request, incident, "Resolved.")
        if resolved:
            self.message_user(request, f"Incident resolved: {incident}. It will reopen if the problem comes back.")
        else:
            self.message_user(request, f"Nothing to resolve: {_describe_state(incident)}", messages.WARNING)


def _describe_state(incident: Incident) -> str:
    if incident.state == "symptom":
        return f"{incident} is a symptom of incident {incident.cause_id}."
    return f"{incident} is {incident.state}."


@admin.register(Breaker)
class BreakerAdmin(QueueAdmin):
    list_display = ("name", "state", "opened_at", "probe_at", "last_failed_at", "reason")
    fields = ("name", "state", "opened_at", "probe_at", "last_failed_at", "failed", "succeeded", "level", "reason")
    actions = ("retry",)

    def has_operate_permission(self, request: HttpRequest) -> bool:
        return request.user.has_perm("jobs.change_breaker")

    @admin.display(description="state")
    def state(self, breaker: Breaker) -> str:
        if breaker.opened_at is None:
            return "closed, with recent errors" if breaker.failed else "closed"
        return (
            "half-open: a test request is running"
            if breaker.probe_until
            else "open: nothing is sent until the next test"
        )

    @admin.action(description="Close and retry now", permissions=["operate"])
    def retry(self, request: HttpRequest, queryset: QuerySet[Breaker]) -> None:
        for breaker in queryset:
            if breaker.opened_at is None:
                self.message_user(request, f"The circuit breaker {breaker} is already closed.", messages.WARNING)
                continue
            with transaction.atomic():
                circuit_breaker.close(breaker.name)
                write_audit(
                    by=str(request.user.pk),
                    action="breaker-close",
                    selection=f"circuit breaker {breaker.name}",
                    ids=[],
                    note="Closed manually.",
                    details={},
                )
                self.log_change(request, breaker, "Closed manually.")
            self.message_user(request, f"The circuit breaker {breaker} is closed. Waiting messages are sent now.")
