"""Shows tasks in the admin, and retries or cancels them after a confirmation. No page counts the results."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from django import forms
from django.contrib import admin, messages
from django.contrib.admin.utils import quote, unquote
from django.core.exceptions import PermissionDenied
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.urls import path
from django.utils.http import urlencode

from jobs import labels
from jobs.admin.base import QueueAdmin
from jobs.conf import settings
from jobs.dead_letters.selectors import usernames
from jobs.dead_letters.services import ActionRefusedError, ConfirmationNeededError
from jobs.lib import database
from jobs.lib.plurals import count_of
from jobs.lib.time_format import read_time, span_in_words
from jobs.messages import UNSTORABLE
from jobs.models import TaskRecord
from jobs.task_list import selectors, store, texts
from jobs.task_list.services import TASK_ACTIONS, TaskAction
from jobs.task_list.store import ListedStatus, ListedTask, ListPosition, NameAndQueue


class TaskFilterForm(forms.Form):
    """The filters of the list. The link to the next page sets `before`."""

    name = forms.CharField(
        required=False, max_length=300, label="Name or ID", widget=forms.TextInput({"list": "names"})
    )
    status = forms.ChoiceField(required=False, choices=[("", "Any"), *ListedStatus.choices])
    queue = forms.CharField(required=False)
    before = forms.CharField(required=False)

    def __init__(self, data: Any, pairs: Sequence[NameAndQueue]) -> None:
        super().__init__(data)
        # The results of a queue may have been deleted since a link to it was saved.
        queues = {*(pair.queue for pair in pairs), data.get("queue", "")} - {""}
        choices = [("", "Any"), *((queue, queue) for queue in sorted(queues))]
        self.fields["queue"].widget = forms.Select(choices=choices)

    def clean_before(self) -> ListPosition | None:
        if not self.cleaned_data["before"]:
            return None
        time_text, _, event_id = self.cleaned_data["before"].partition(",")
        enqueued_at = read_time(time_text)
        if enqueued_at is None:
            raise forms.ValidationError("This page does not exist. Start again from the first page.")
        return ListPosition(enqueued_at, event_id)


class TaskActionForm(forms.Form):
    """Asks for the reason. `told` is shown only if a retry needs it."""

    note = forms.CharField(
        label="Reason",
        max_length=2_000,
        widget=forms.Textarea(attrs={"rows": 3}),
        help_text="Saved in the audit log.",
    )
    told = forms.CharField(label="Agreed with", required=False, max_length=500, widget=forms.HiddenInput)

    def ask_who_agreed(self) -> None:
        self.fields["told"].widget = forms.TextInput()
        self.add_error("told", labels.TASKS_OLDER_THAN_LEDGER.format(days=settings.LEDGER_RETENTION.days))


@dataclass(frozen=True)
class TaskListRow:
    task: ListedTask
    arguments: str
    outcome: str


@admin.register(TaskRecord)
class TaskAdmin(QueueAdmin):
    def get_urls(self) -> list[Any]:
        wrap = self.admin_site.admin_view
        return [path("act/<slug:name>/", wrap(self.action_view), name="jobs_taskrecord_act"), *super().get_urls()]

    def changelist_view(self, request: HttpRequest, extra_context: dict[str, Any] | None = None) -> HttpResponse:
        """Lists the tasks that match the filters, or shows the one with the given id."""
        self.check_view_permission(request)
        pairs = store.list_names_and_queues()
        form = TaskFilterForm(request.GET, pairs)
        tasks: list[ListedTask] = []
        next_page = None
        if form.is_valid():
            filters = form.cleaned_data
            if TaskRecord.objects.filter(pk=filters["name"]).exists():
                return redirect("admin:jobs_taskrecord_change", quote(filters["name"]))
            selected = selectors.select_pairs(pairs, name=filters["name"], queue=filters["queue"])
            tasks, next_page = store.load_page(selected, status=filters["status"], before=filters["before"])
        return self.render(
            request,
            "task/list",
            "Tasks",
            form=form,
            names=sorted({pair.name for pair in pairs} - {""}),
            has_any=bool(pairs),
            rows=[_build_row(task) for task in tasks],
            actions=_offer_actions(request, tasks),
            next_page=_query_for(request, next_page) if next_page else "",
            retention=span_in_words(settings.TASK_RESULT_RETENTION),
        )

    def change_view(
        self, request: HttpRequest, object_id: str, form_url: str = "", extra_context: dict[str, Any] | None = None
    ) -> HttpResponse:
        """Shows one task."""
        self.check_view_permission(request)
        tasks = _load_tasks([unquote(object_id)])
        if not tasks:
            messages.warning(request, labels.TASK_NOT_FOUND)
            return redirect("admin:jobs_taskrecord_changelist")
        [task] = tasks
        audit = selectors.load_audit(task)
        names = usernames([entry.by for entry in audit])
        return self.render(
            request,
            "task/detail",
            task.name,
            task=task,
            times=_list_times(task),
            arguments=texts.format_arguments(task.body),
            return_value=texts.format_return_value(task.return_value),
            errors=[(texts.name_error(error), texts.format_traceback(error)) for error in task.errors],
            dead_letter=selectors.find_dead_letters(tasks).get(task.event_id),
            audit=[
                (entry, labels.TASK_ACTIONS_DONE.get(entry.action, entry.action), names[entry.by]) for entry in audit
            ],
            actions=_offer_actions(request, tasks),
        )

    def action_view(self, request: HttpRequest, name: str) -> HttpResponse:
        """Asks for confirmation and a reason, then runs the action on the tasks in the query."""
        action = TASK_ACTIONS.get(name)
        if action is None:
            raise Http404
        self.check_view_permission(request)
        if not request.user.has_perm(action.permission):
            raise PermissionDenied
        selected = _load_tasks(request.GET.getlist("task")[: store.PAGE_SIZE])
        tasks = action.select(selected)
        if not tasks:
            messages.warning(request, action.not_applicable)
            return _redirect_to(selected)
        form = TaskActionForm(request.POST if request.method == "POST" else None)
        if form.is_valid():
            try:
                count = action.run(tasks=tasks, by=str(request.user.pk), now=database.now(), **form.cleaned_data)
            except ConfirmationNeededError:
                form.ask_who_agreed()
            except ActionRefusedError as error:
                form.add_error(None, str(error))
            else:
                _report(request, action, count)
                return _redirect_to(selected)
        return self.render(
            request,
            "task/confirm",
            f"{action.label} {count_of(len(tasks), 'task')}",
            action=action,
            form=form,
            rows=[_build_row(task) for task in tasks],
            left_out=len(selected) - len(tasks),
        )


def _load_tasks(event_ids: Sequence[str]) -> list[ListedTask]:
    return store.load_tasks([event_id for event_id in event_ids if not UNSTORABLE.search(event_id)])


def _build_row(task: ListedTask) -> TaskListRow:
    outcome = ""
    if task.status is ListedStatus.SUCCESSFUL:
        outcome = texts.format_return_value(task.return_value)
    elif task.errors:
        outcome = texts.name_error(task.errors[-1])
    return TaskListRow(task, texts.format_arguments(task.body), outcome)


def _list_times(task: ListedTask) -> list[tuple[str, datetime]]:
    times = {
        "Enqueued": task.enqueued_at,
        "Scheduled for": task.run_after,
        "Started": task.started_at,
        "Last attempt": task.last_attempted_at if len(task.worker_ids) > 1 else None,
        "Finished": None if task.status is ListedStatus.WAITING else task.finished_at,  # a retry undoes that
    }
    return [(label, time) for label, time in times.items() if time]


def _offer_actions(request: HttpRequest, tasks: Sequence[ListedTask]) -> list[TaskAction]:
    """Returns the allowed actions that apply to one of these tasks."""
    return [
        action for action in TASK_ACTIONS.values() if request.user.has_perm(action.permission) and action.select(tasks)
    ]


def _query_for(request: HttpRequest, position: ListPosition) -> str:
    return urlencode({**request.GET.dict(), "before": f"{position.enqueued_at.isoformat()},{position.event_id}"})


def _report(request: HttpRequest, action: TaskAction, count: int) -> None:
    if count:
        messages.success(request, action.done.format(tasks=count_of(count, "task")))
    else:
        messages.warning(request, action.not_applicable)


def _redirect_to(tasks: Sequence[ListedTask]) -> HttpResponse:
    if len(tasks) == 1:
        return redirect("admin:jobs_taskrecord_change", quote(tasks[0].event_id))
    return redirect("admin:jobs_taskrecord_changelist")
