"""Shows dead letters and redrives in the admin, with a confirmation page for each action.

No page counts all rows, and each reads a limited number of them.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Any

from django import forms
from django.contrib import admin, messages
from django.core.exceptions import PermissionDenied
from django.db.models import QuerySet
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.urls import path, reverse
from django.utils.http import urlencode

from jobs import labels
from jobs.admin.base import QueueAdmin, may_view, redirect_to_record
from jobs.admin.charts import sparkline
from jobs.conf import settings
from jobs.dead_letters import dry_run, selectors, services, store
from jobs.dead_letters.advice import advise
from jobs.dead_letters.filters import Selection
from jobs.dead_letters.redrive import command as redrive_command
from jobs.dead_letters.services import ACTIONS, Action, ActionRefusedError, ActionResult
from jobs.failed_work import Work, select_dead_letters
from jobs.hooks import load_dead_letter_hooks
from jobs.lib import database
from jobs.lib.time_format import span_in_words
from jobs.models import Process, Subscription
from jobs.models.dead_letters import AuditEntry, DeadLetter, DeadLetterDecision, Redrive, RedriveOutcome

MAX_ID_DIGITS = 18
SESSION_KEY = "jobs.dead_letter_form"  # what was typed for the previous batch of a large decision
AGES = (
    ("", "any"),
    ("900", "up to 15 minutes"),
    ("3600", "up to an hour"),
    ("86400", "up to a day"),
    ("604800", "up to 7 days"),
)
DECISIONS = (("open", "needed"), ("", "any"), *DeadLetterDecision.choices)


class DeadLetterFilterForm(forms.Form):
    """The filters of the list. Links set the hidden ones."""

    decision = forms.ChoiceField(choices=DECISIONS, required=False)
    subscription = forms.ChoiceField(required=False)
    origin = forms.CharField(required=False, max_length=200)
    task = forms.CharField(required=False, max_length=300)
    error = forms.CharField(required=False, max_length=200, label="error class")
    event_id = forms.CharField(required=False, max_length=200, label="event ID")
    within = forms.ChoiceField(choices=AGES, required=False, label="age")
    fingerprint = forms.CharField(required=False, max_length=16, widget=forms.HiddenInput)
    redrive = forms.CharField(required=False, max_length=MAX_ID_DIGITS, widget=forms.HiddenInput)
    since = forms.CharField(required=False, widget=forms.HiddenInput)
    until = forms.CharField(required=False, widget=forms.HiddenInput)

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        # A subscription that no longer exists can still have dead letters.
        names = {*Subscription.objects.values_list("name", flat=True), self.data.get("subscription", "")} - {""}
        field = self.fields["subscription"]
        assert isinstance(field, forms.ChoiceField)
        field.choices = [("", "any"), *((name, name) for name in sorted(names))]

    def selection(self, now: datetime) -> Selection:
        """Returns the dead letters to show. Raises ValueError that names the field."""
        query = dict(self.cleaned_data)
        if within := query.pop("within"):
            query["since"] = query["since"] or (now - timedelta(seconds=int(within))).isoformat()
        return Selection.from_query(query)


class DecisionForm(forms.Form):
    """Asks for a reason and for the parameters of an action."""

    note = forms.CharField(
        label="Reason",
        max_length=2_000,
        widget=forms.Textarea(attrs={"rows": 3}),
        help_text="Saved with the dead letters and in the audit log.",
    )
    told = forms.CharField(
        label="Agreed with",
        required=False,
        max_length=500,
        help_text="Some messages may be processed a second time. Name the person who agreed to this.",
    )
    rate_per_second = forms.IntegerField(
        label="Dead letters per second",
        min_value=1,
        max_value=settings.REDRIVE_MAX_RATE,
        help_text=(
            f"{settings.REDRIVE_RATE} leaves the workers time for new messages. At most {settings.REDRIVE_MAX_RATE:,}."
        ),
    )
    stop_share = forms.FloatField(
        label="Stop when more than this share fails again",
        min_value=0,
        max_value=1,
        help_text=(
            f"0.1 means 10%. {settings.REDRIVE_SAMPLE} messages are sent first; the rest wait for their results. "
            "You can continue with the rest after a stop."
        ),
    )
    wake_at = forms.DateTimeField(
        label="Postpone until (UTC)",
        widget=forms.DateTimeInput(attrs={"type": "datetime-local"}, format="%Y-%m-%dT%H:%M"),
    )
    to = forms.CharField(label="Assign to", max_length=200)

    def __init__(self, action: Action, data: Any = None, *, previous: dict[str, Any] | None = None) -> None:
        """Prefills the form from `previous`: the input for the last batch, or the settings of a stopped redrive."""
        defaults = {"rate_per_second": settings.REDRIVE_RATE, "stop_share": settings.REDRIVE_STOP_SHARE}
        super().__init__(data, initial={**defaults, **(previous or {})}, use_required_attribute=False)
        for name in set(self.fields) - {"note", *action.parameters}:
            del self.fields[name]

    def add_refusal(self, error: ActionRefusedError) -> None:
        """Shows why an action was refused, at the field that the text names."""
        name, _, reason = str(error).partition(": ")
        if name in self.fields:
            self.add_error(name, reason[:1].upper() + reason[1:])
        else:
            self.add_error(None, str(error))


@admin.register(DeadLetter)
class DeadLetterAdmin(QueueAdmin):
    def get_urls(self) -> list[Any]:
        wrap = self.admin_site.admin_view
        return [
            path("letters/", wrap(self.list_view), name="jobs_deadletter_letters"),
            path("decide/<slug:name>/", wrap(self.decide_view), name="jobs_deadletter_decide"),
            *super().get_urls(),
        ]

    def render(self, request: HttpRequest, template: str, title: str, **context: Any) -> HttpResponse:
        context["origin_word"] = load_dead_letter_hooks().origin_word
        return super().render(request, f"deadletter/{template}", title, **context)

    def changelist_view(self, request: HttpRequest, extra_context: dict[str, Any] | None = None) -> HttpResponse:
        """Shows the groups of dead letters."""
        self.check_view_permission(request)
        show_all = "all" in request.GET
        now = database.now()
        groups = store.load_groups(undecided=not show_all, now=now)
        return self.render(
            request,
            "groups",
            "Dead letters",
            groups=[(group, sparkline(group.spark)) for group in groups],
            show_all=show_all,
            has_more=len(groups) == store.MAX_GROUPS,
            largest=selectors.find_largest_problem(groups),
            now=now,
            quarantined=store.count_quarantined(Selection()).left_out,
            quarantined_query=_quarantined_query(Selection()),
            redrives=Redrive.objects.filter(ended_at=None)[:20],
        )

    def list_view(self, request: HttpRequest) -> HttpResponse:
        """Shows the list of dead letters."""
        self.check_view_permission(request)
        form = DeadLetterFilterForm(request.GET)
        selection, page = Selection(), None
        if form.is_valid():
            try:
                selection = form.selection(database.now())
                page = store.load_page(selection, before=request.GET.get("before", ""))
            except ValueError as error:
                form.add_error(None, str(error))
        count = ""
        if page and page.dead_letters and selection.decision in ("open", "quarantine"):
            limit = settings.DEAD_LETTER_BATCH
            found = store.count_dead_letters(selection, limit=limit + 1)
            count = f"{found:,}" if found <= limit else f"more than {limit:,}"
        next_page = urlencode({**request.GET.dict(), "before": page.next_page}) if page and page.next_page else ""
        return self.render(
            request,
            "list",
            "List of dead letters",
            form=form,
            selection=selection,
            page=page,
            count=count,
            quarantined=store.count_quarantined(selection).left_out if page and not selection.is_everything else 0,
            quarantined_query=_quarantined_query(selection),
            next_page=next_page,
            scan_limit=settings.DEAD_LETTER_SCAN_LIMIT,
            query=urlencode(selection.as_query()),
            can_select_all=not selection.is_everything,
            **_offer_actions(request, selection, page.dead_letters if page else []),
        )

    def change_view(
        self, request: HttpRequest, object_id: str, form_url: str = "", extra_context: dict[str, Any] | None = None
    ) -> HttpResponse:
        """Shows one dead letter."""
        self.check_view_permission(request)
        dead_letter = _find(DeadLetter, object_id)
        now = database.now()
        details = selectors.load_details(dead_letter, now=now)
        names = selectors.usernames(
            [dead_letter.decided_by, dead_letter.assigned_to, *(entry.by for entry in details.audit)]
        )
        return self.render(
            request,
            "detail",
            f"Dead letter {dead_letter.pk}",
            details=details,
            dead_letter=dead_letter,
            now=now,
            **_offer_actions(request, Selection(ids=(dead_letter.pk,)), [dead_letter]),
            decided_by=names[dead_letter.decided_by],
            assigned_to=names[dead_letter.assigned_to],
            audit=[
                (
                    entry,
                    labels.ACTIONS_DONE.get(entry.action, entry.action),
                    names[entry.by],
                    selectors.describe_dead_letters(entry),
                )
                for entry in details.audit
            ],
            traceback=load_dead_letter_hooks().mask(dead_letter.traceback),
            may_see_raw=details.raw is not None and request.user.has_perm(details.raw.permission),
            group_query=urlencode({"fingerprint": dead_letter.fingerprint}),
            siblings_query=urlencode({**details.siblings.as_query(), "decision": "open"}),
            window=span_in_words(settings.DEAD_LETTER_WINDOW),
        )

    def decide_view(self, request: HttpRequest, name: str) -> HttpResponse:
        """Asks for confirmation with the number of dead letters, then runs the action."""
        action = ACTIONS.get(name)
        if action is None:
            raise Http404
        self.check_view_permission(request)
        if action not in _allowed_actions(request):
            raise PermissionDenied

        now = database.now()
        try:
            selection = _parse_selection(request, now)
        except ValueError as error:
            messages.error(request, str(error))
            return redirect("admin:jobs_deadletter_changelist")

        continued = Redrive.objects.filter(pk=selection.redrive).first() if selection.redrive else None
        submitted = request.POST if "confirm" in request.POST else None
        form = DecisionForm(action, submitted, previous=_find_previous_input(request, selection, continued))
        if form.is_valid():
            try:
                result = action.run(selection=selection, by=str(request.user.pk), now=now, **form.cleaned_data)
            except ActionRefusedError as error:
                form.add_refusal(error)
            else:
                return _show_result(request, action, result, form)

        return self._ask_for_confirmation(request, action, selection, form, continued=continued, now=now)

    def _ask_for_confirmation(
        self,
        request: HttpRequest,
        action: Action,
        selection: Selection,
        form: DecisionForm,
        *,
        continued: Redrive | None,
        now: datetime,
    ) -> HttpResponse:
        """Shows the form, and what the action would change. If a redrive can send nothing, offers other actions."""
        preview = None
        alternatives = []
        if action.redrives:
            preview = dry_run.check_selection(selection, kind=action.redrives, now=now)
            if not preview.old:  # no message can be processed a second time, so nobody has to agree
                form.fields.pop("told", None)
            if preview.total and not preview.sendable:
                alternatives = services.alternatives(selection, kind=action.redrives)

        count = services.count_dead_letters(action, selection)
        changed_count = preview.sendable if preview else count
        limit = settings.DEAD_LETTER_BATCH
        return self.render(
            request,
            "decide",
            action.label,
            action=action,
            form=form,
            selection=selection,
            preview=preview,
            continued=continued if action.redrives else None,
            helpful=[each for each in alternatives if each in _allowed_actions(request)],
            can_pass=not alternatives,
            count=count,
            all_need_decision=action.is_decision and store.count_due(selection, now=now, limit=count) == count,
            quarantines=services.describe_quarantines(action, selection),
            formatted_count=f"{count:,}",
            changed_count=f"{changed_count:,}",
            batch_size=f"{limit:,}" if count > limit else "",
            filters=selection.as_query().items(),
            query=urlencode(selection.as_query()),
        )


def _quarantined_query(selection: Selection) -> str:
    """Returns the query for the list of a selection's quarantined dead letters."""
    return urlencode({**selection.as_query(), "decision": DeadLetterDecision.QUARANTINE.value})


def _allowed_actions(request: HttpRequest) -> list[Action]:
    return [action for action in ACTIONS.values() if request.user.has_perm(f"jobs.{action.permission}_deadletter")]


def _offer_actions(request: HttpRequest, selection: Selection, shown: Sequence[DeadLetter]) -> dict[str, Any]:
    """Returns the advice for a whole selection, and the allowed actions that would change something, that one first.

    `shown`: the dead letters on the page. They can be ticked, so an action that helps only them is offered too.
    """
    allowed = _allowed_actions(request)
    if not allowed or not shown:
        return {"actions": []}
    advice = advise(selection)
    on_page = Selection(ids=tuple(dead_letter.pk for dead_letter in shown))
    useless = advice.useless if on_page == selection else advice.useless & advise(on_page).useless
    decisions = {dead_letter.decision for dead_letter in shown}
    offered = [each for each in allowed if each.name not in useless and decisions & {*each.applies_to}]
    return {"actions": sorted(offered, key=lambda each: each != advice.recommended), "advice": advice}


def _find(model: Any, object_id: str) -> Any:
    is_id = object_id.isdecimal() and len(object_id) <= MAX_ID_DIGITS
    found = model.objects.filter(pk=int(object_id)).first() if is_id else None
    if found is None:
        raise Http404
    return found


def _parse_selection(request: HttpRequest, now: datetime) -> Selection:
    """Reads the checked rows or the filters. Excludes later dead letters and quarantines, so the page stays true."""
    ticked = request.POST.getlist("letter")
    if ticked:
        query: dict[str, Any] = {"ids": ",".join(ticked)}
    elif request.method == "POST":
        query = request.POST.dict()
    else:
        query = request.GET.dict()

    selection = Selection.from_query({"up_to": str(store.last_id() or 1), **query})
    if selection.is_everything:
        raise ValueError("Select dead letters, or use a filter.")
    if selection.names_quarantined and not selection.seen_at:
        return replace(selection, seen_at=now)
    return selection


def _find_previous_input(
    request: HttpRequest, selection: Selection, continued: Redrive | None
) -> dict[str, Any] | None:
    """Returns the values with which the form is prefilled."""
    if selection.after:  # the next batch of a large decision
        return request.session.get(SESSION_KEY)
    if continued:  # the rest of a stopped redrive
        return {"rate_per_second": continued.rate_per_second, "stop_share": continued.stop_share}
    return None


def _show_result(request: HttpRequest, action: Action, result: ActionResult, form: DecisionForm) -> HttpResponse:
    """Reports the result, and redirects to the next batch, the redrive or the dead letters."""
    if result.redrive:
        text = services.describe_redrive(result)
    else:
        text = action.describe_result(len(result.ids), left_out=result.left_out, **form.cleaned_data)
    if result.quarantined:
        text += f" {services.describe_still_quarantined(result.quarantined)}"
    (messages.success if result.ids else messages.warning)(request, text)
    if result.rest:
        request.session[SESSION_KEY] = {name: form.data[name] for name in form.fields if name in form.data}
        text = (
            f"More dead letters match: {services.count_dead_letters(action, result.rest):,}. Confirm again to continue."
        )
        if result.redrive:
            text += f" If redrive {result.redrive.pk} is still running then, both together send twice as fast."
        messages.info(request, text)
        next_batch = reverse("admin:jobs_deadletter_decide", args=[action.name])
        return redirect(f"{next_batch}?{urlencode(result.rest.as_query())}")
    if result.redrive and may_view(request, Redrive):
        return redirect("admin:jobs_redrive_change", result.redrive.pk)
    if len(result.ids) == 1:
        return redirect("admin:jobs_deadletter_change", result.ids[0])
    return redirect("admin:jobs_deadletter_changelist")


def _find_stop_note(run: Redrive) -> str:
    stops = AuditEntry.objects.filter(action="stop", details__redrive=run.pk)
    return stops.values_list("note", flat=True).first() or ""


def _find_failed_command(run: Redrive) -> DeadLetter | None:
    """Returns the dead letter that holds a redrive up. Once that is discarded, the queue continues the redrive."""
    return select_dead_letters(Work.of_command(redrive_command(run.pk))).exclude(waits_from=None).first()


@admin.register(Redrive)
class RedriveAdmin(QueueAdmin):
    list_display = ("id", "kind", "state", "selection", "progress", "by_name", "created_at")
    ordering = ("-id",)

    def get_urls(self) -> list[Any]:
        wrap = self.admin_site.admin_view
        return [path("<int:pk>/stop/", wrap(self.stop_view), name="jobs_redrive_stop"), *super().get_urls()]

    def change_view(
        self, request: HttpRequest, object_id: str, form_url: str = "", extra_context: dict[str, Any] | None = None
    ) -> HttpResponse:
        """Shows a redrive's progress."""
        self.check_view_permission(request)
        run = _find(Redrive, object_id)
        is_stoppable = run.state == Redrive.State.RUNNING and not run.stop_asked_by
        undecided = 0 if run.state == Redrive.State.RUNNING else store.count_dead_letters(Selection(redrive=run.pk))
        can_continue = run.state == Redrive.State.STOPPED and undecided and self._may_redrive(request, run)
        return self.render(
            request,
            "redrive/progress",
            f"Redrive {run.pk}",
            run=run,
            by=self.by_name(run),
            stopped_by=selectors.username(run.stop_asked_by) if run.stop_asked_by else "",
            stop_note=_find_stop_note(run) if run.stop_asked_by else "",
            failed_command=None if run.ended_at else _find_failed_command(run),
            no_worker=not run.ended_at and not Process.is_worker_running(database.now()),
            stop_percentage=f"{run.stop_share:.0%}",
            outcomes=[(RedriveOutcome(name).label, f"{count:,}") for name, count in run.counts.items()],
            may_stop=is_stoppable and self._may_redrive(request, run),
            failures=store.failures_again(run.pk) if run.counts.get(RedriveOutcome.FAILED_AGAIN) else [],
            undecided=undecided,
            quarantined=store.count_quarantined(Selection(redrive=run.pk)).left_out,
            quarantined_query=_quarantined_query(Selection(redrive=run.pk)),
            other_subscriptions=store.other_subscriptions(Selection(redrive=run.pk), undecided=False)
            if run.ended_at
            else [],
            may_continue=can_continue and run.kind not in advise(Selection(redrive=run.pk)).useless,
        )

    def stop_view(self, request: HttpRequest, pk: int) -> HttpResponse:
        run = _find(Redrive, str(pk))
        if request.method != "POST" or not self._may_redrive(request, run):
            raise PermissionDenied
        note = request.POST.get("note", "").strip() or "Stopped in the admin"
        if services.stop(redrive_id=pk, by=str(request.user.pk), note=note, now=database.now()):
            messages.success(request, "The redrive is stopping. No more dead letters are sent.")
        else:
            messages.warning(request, "This redrive has already ended.")
        return redirect_to_record(request, Redrive, pk)

    def _may_redrive(self, request: HttpRequest, run: Redrive) -> bool:
        return bool(request.user.has_perm(f"jobs.{run.kind}_deadletter"))

    @admin.display(description="by")
    def by_name(self, run: Redrive) -> str:
        return selectors.username(run.by)


@admin.register(AuditEntry)
class AuditEntryAdmin(QueueAdmin):
    list_display = ("at", "action", "by_name", "dead_letters", "subject", "note")
    list_filter = ("action",)
    ordering = ("-id",)
    fields = ("at", "action", "by_name", "subject", "dead_letter_ids", "note", "details")

    @admin.display(description="by")
    def by_name(self, entry: AuditEntry) -> str:
        return selectors.username(entry.by)

    @admin.display(description="subject")
    def subject(self, entry: AuditEntry) -> str:
        return selectors.describe_subject(entry)

    def get_object(self, request: HttpRequest, object_id: str, from_field: str | None = None) -> AuditEntry | None:
        entry: AuditEntry | None = super().get_object(request, object_id, from_field)
        if entry:
            entry.selection = self.subject(entry)  # for the page's title; nothing saves an entry
        return entry

    def get_queryset(self, request: HttpRequest) -> QuerySet[AuditEntry]:
        return selectors.add_redrive_counts(super().get_queryset(request)).defer("details")  # may name many tasks

    @admin.display(description="dead letters")
    def dead_letters(self, entry: AuditEntry) -> str:
        return selectors.describe_dead_letters(entry)
