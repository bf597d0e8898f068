"""Shows tasks in the admin, and retries, runs or cancels them after a confirmation. No list counts the results."""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any

from django import forms
from django.contrib import admin, messages
from django.contrib.admin.utils import quote, unquote
from django.core.exceptions import PermissionDenied
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.urls import path
from django.utils import timezone
from django.utils.http import urlencode

from jobs import labels
from jobs.admin.base import QueueAdmin
from jobs.conf import settings
from jobs.dead_letters.selectors import usernames
from jobs.dead_letters.services import ActionRefusedError, ConfirmationNeededError
from jobs.lib.plurals import count_of
from jobs.lib.time_format import read_time, span_in_words
from jobs.messages import UNSTORABLE
from jobs.models import TaskRecord
from jobs.task_list import selectors, store, texts
from jobs.task_list.filters import NameAndQueue, TaskFilter
from jobs.task_list.services import TASK_ACTIONS, TaskAction, TaskRequest
from jobs.task_list.store import ListedStatus, ListedTask, ListPosition
from jobs.tasks import one_at_a_time

SECONDS_PER_REQUEST = 3.0  # then the page shows the progress, and asks for the rest
TIME_INPUT = forms.TextInput({"type": "datetime-local", "step": 1})


class TaskFilterForm(forms.Form):
    """The filters of the list. The link to the next page sets `before`."""

    name = forms.CharField(
        required=False, max_length=300, label="Name or ID", widget=forms.TextInput({"list": "names"})
    )
    status = forms.ChoiceField(required=False, choices=[("", "Any"), *ListedStatus.choices])
    queue = forms.CharField(required=False)
    since = forms.DateTimeField(required=False, label="Enqueued since (UTC)", widget=TIME_INPUT)
    until = forms.DateTimeField(required=False, label="Until (UTC)", widget=TIME_INPUT)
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

    def as_filter(self) -> TaskFilter:
        return TaskFilter(**{name: value for name, value in self.cleaned_data.items() if name != "before"})


class TaskActionForm(forms.Form):
    """Asks for the reason. `told` is shown only if a retry needs it. `done` counts the tasks of earlier requests."""

    note = forms.CharField(
        label="Reason",
        max_length=2_000,
        widget=forms.Textarea(attrs={"rows": 3}),
        help_text="Saved in the audit log.",
    )
    told = forms.CharField(label="Agreed with", required=False, max_length=500, widget=forms.HiddenInput)
    as_of = forms.DateTimeField(required=False, widget=forms.HiddenInput)
    done = forms.IntegerField(required=False, min_value=0, widget=forms.HiddenInput)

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
            tasks, next_page = store.load_page(form.as_filter(), before=filters["before"])
        return self.render(
            request,
            "task/list",
            "Tasks",
            form=form,
            names=sorted({pair.name for pair in pairs} - {""}),
            has_any=bool(pairs),
            rows=[_build_row(task) for task in tasks],
            actions=_offer_actions(request, tasks),
            actions_for_all=_offer_actions_for_all(request, form.cleaned_data.get("status", "")),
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
            key=texts.format_key(task.body) if task.awaited_key else "",
            key_holder=one_at_a_time.find_running(task.awaited_key) if task.awaited_key else None,
            return_value=texts.format_return_value(task.return_value),
            errors=[(texts.name_error(error), texts.format_traceback(error)) for error in task.errors],
            dead_letter=selectors.find_dead_letters(tasks).get(task.event_id),
            audit=[
                (entry, labels.TASK_ACTIONS_DONE.get(entry.action, entry.action), names[entry.by]) for entry in audit
            ],
            actions=[(action, action.title.format(tasks="task")) for action in _offer_actions(request, tasks)],
        )

    def action_view(self, request: HttpRequest, name: str) -> HttpResponse:
        """Asks for confirmation and a reason. Then runs the action on the selected tasks, or on all that match."""
        action = TASK_ACTIONS.get(name)
        if action is None:
            raise Http404
        self.check_view_permission(request)
        if not request.user.has_perm(action.permission):
            raise PermissionDenied
        selected = _load_tasks(request.GET.getlist("task")[: store.PAGE_SIZE])
        tasks = _read_filter(request) if "all" in request.GET else _filter_of(action.select(selected))
        if tasks is None:
            return _report(request, action, 0, selected)
        is_post = request.method == "POST"
        form = TaskActionForm(request.POST if is_post else None, initial={"as_of": timezone.now().isoformat()})
        if form.is_valid():
            try:
                return self._run(request, action, replace(tasks, as_of=form.cleaned_data["as_of"]), form, selected)
            except ConfirmationNeededError:
                form.ask_who_agreed()
            except ActionRefusedError as error:
                form.add_error(None, str(error))
        counts = action.count(tasks)
        if not counts:
            return _report(request, action, 0, selected)
        rows = [_build_row(task) for task in action.select(selected)]
        return self.render(
            request,
            "task/confirm",
            action.title.format(tasks=count_of(counts.total(), "task")),
            action=action,
            form=form,
            rows=rows,
            left_out=len(selected) - len(rows),
            selection=tasks.description,
            counts=counts.most_common(),
        )

    def _run(
        self,
        request: HttpRequest,
        action: TaskAction,
        tasks: TaskFilter,
        form: TaskActionForm,
        selected: Sequence[ListedTask],
    ) -> HttpResponse:
        """Runs the action for some seconds. If tasks are left, returns a page that sends the form again."""
        fields = form.cleaned_data
        done, stop_at = fields["done"] or 0, time.monotonic() + SECONDS_PER_REQUEST
        for count in action.run(TaskRequest(tasks, by=str(request.user.pk), note=fields["note"], told=fields["told"])):
            done += count
            if time.monotonic() >= stop_at and (left := action.count(tasks).total()):
                return self.render(
                    request,
                    "task/progress",
                    action.title.format(tasks=count_of(done + left, "task")),
                    form=TaskActionForm(initial={**fields, "as_of": request.POST.get("as_of"), "done": done}),
                    done=done,
                    total=done + left,
                )
        return _report(request, action, done, selected)


def _read_filter(request: HttpRequest) -> TaskFilter | None:
    form = TaskFilterForm(request.GET, [])
    return form.as_filter() if form.is_valid() else None


def _filter_of(tasks: Sequence[ListedTask]) -> TaskFilter | None:
    """Returns a filter for these tasks. Returns None without tasks, since an empty filter would match all."""
    return TaskFilter(ids=tuple(task.event_id for task in tasks)) if tasks else None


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
        "Next attempt": task.due_at if task.status is ListedStatus.WAITING else None,
        "Started": task.started_at,
        "Last attempt": task.last_attempted_at if len(task.worker_ids) > 1 else None,
        "Finished": None if task.status is ListedStatus.WAITING else task.finished_at,  # a retry undoes that
    }
    return [(label, at) for label, at in times.items() if at]


def _offer_actions(request: HttpRequest, tasks: Sequence[ListedTask]) -> list[TaskAction]:
    """Returns the allowed actions that apply to one of these tasks."""
    return [
        action for action in TASK_ACTIONS.values() if request.user.has_perm(action.permission) and action.select(tasks)
    ]


def _offer_actions_for_all(request: HttpRequest, status: str) -> list[tuple[TaskAction, str]]:
    """Returns the allowed actions that can apply to tasks with this status, or any, each with its label."""
    return [
        (action, action.title.format(tasks="all"))
        for action in TASK_ACTIONS.values()
        if request.user.has_perm(action.permission) and (not status or status in action.statuses)
    ]


def _query_for(request: HttpRequest, position: ListPosition) -> str:
    return urlencode({**request.GET.dict(), "before": f"{position.enqueued_at.isoformat()},{position.event_id}"})


def _report(request: HttpRequest, action: TaskAction, count: int, selected: Sequence[ListedTask]) -> HttpResponse:
    """Says how many tasks were changed, on the page of the only selected task, or on the list."""
    if count:
        messages.success(request, action.done.format(tasks=count_of(count, "task")))
    else:
        messages.warning(request, action.not_applicable)
    if len(selected) == 1:
        return redirect("admin:jobs_taskrecord_change", quote(selected[0].event_id))
    return redirect("admin:jobs_taskrecord_changelist")
