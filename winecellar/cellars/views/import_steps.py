"""Shows that a worker is taking a step of an import, and then leads to its result, wherever it was taken."""

from collections.abc import Callable
from functools import wraps
from typing import Any

from django.contrib import messages
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.utils import timezone
from django.utils.html import format_html
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_safe

from jobs.lib import database
from jobs.models import Process
from winecellar.cellars.household import labels as household_labels
from winecellar.cellars.household.copies import needs_answer
from winecellar.cellars.import_steps import Kind, find_step, start_step
from winecellar.cellars.importing import labels, outcome_labels
from winecellar.cellars.importing.selectors import read_report, select_imports, sum_imported
from winecellar.cellars.matching.facts import has_many_undescribed
from winecellar.cellars.models import Cellar, Import, ImportStep
from winecellar.cellars.views.helpers import own_cellar, signed_in_user

WITH_LINK = '{} <a href="{}">{}</a>'
View = Callable[..., HttpResponse]


def start(request: HttpRequest, cellar: Cellar, kind: Kind, **fields: Any) -> ImportStep:
    """Starts a step for the signed-in user. Pass it to `follow`."""
    return start_step(ImportStep(user=signed_in_user(request), kind=kind, **fields), cellar, now=timezone.now())


def after_last_step(view: View) -> View:
    """Leads to the user's stored step first. A form only waits for one that is not finished."""

    @wraps(view)
    def wrapped(request: HttpRequest, cellar: Cellar, **kwargs: Any) -> HttpResponse:
        step = find_step(signed_in_user(request).pk)
        if step is None:
            return view(request, cellar, **kwargs)
        if request.method != "POST":
            return redirect("import-step")
        if not step.is_finished:
            messages.error(request, labels.STEP_UNDER_WAY)
            return redirect("import-step")
        step.delete()
        return view(request, cellar, **kwargs)

    return wrapped


@own_cellar
@never_cache
@require_safe
def waiting_page(request: HttpRequest, cellar: Cellar) -> HttpResponse:
    """Shows the step that is under way. Its script asks again, so the result has an address of its own."""
    step = find_step(signed_in_user(request).pk)
    if step is None or step.is_finished:
        return redirect("import-result")
    context = {"step": step, "has_worker": Process.is_worker_running(database.now())}
    return render(request, "cellar/import_step.html", context)


@own_cellar
@never_cache
@require_safe
def result(request: HttpRequest, cellar: Cellar) -> HttpResponse:
    """Tells the result of the stored step, once."""
    step = find_step(signed_in_user(request).pk)
    if step is None:
        return redirect("cellar-import")
    if step.is_finished:
        step.delete()  # after a write, the visitor reads from no replica that lacks the worker's changes
    return follow(request, cellar, step)


def follow(request: HttpRequest, cellar: Cellar, step: ImportStep) -> HttpResponse:
    """Leads to the waiting page, or to the page that shows what the step has done, with a message."""
    if not step.is_finished:
        return redirect("import-step")
    imports = select_imports(cellar).defer("content", "links", "guesses", "replaced", "refreshed", "notes")
    import_ = imports.filter(pk=step.import_id).first() if step.import_id else None
    if step.error:
        return _show_error(request, step, import_)
    if import_ is None:  # it was cancelled or replaced since
        return redirect("cellar-import")
    if step.kind == Kind.APPLY:
        return _show_applied(request, cellar, import_)
    if step.kind == Kind.UNDO:
        return _show_undone(request, cellar, step)
    if step.kind == Kind.BRING_OWN:
        return _show_brought(request, import_)
    is_new_file = step.kind == Kind.PREVIEW and not step.choices["sheets"]
    if is_new_file and not any(sheet["is_used"] for sheet in import_.report["sheets"]):
        return redirect("import-columns", pk=import_.pk)
    return redirect("import", pk=import_.pk)


def _show_error(request: HttpRequest, step: ImportStep, import_: Import | None) -> HttpResponse:
    if step.kind == Kind.BRING_OWN:
        messages.error(request, household_labels.NOT_BROUGHT.format(reason=step.error))
        return redirect("household")
    messages.error(request, step.error)
    if step.kind == Kind.PREVIEW_OWN:
        return redirect("household")
    return redirect("import", pk=import_.pk) if import_ else redirect("cellar-import")


def _show_applied(request: HttpRequest, cellar: Cellar, import_: Import) -> HttpResponse:
    url = reverse("import", args=[import_.pk])
    if import_.state != Import.State.APPLIED:  # the form was sent again after an undo
        return redirect(url)
    if has_many_undescribed(cellar.pk):
        return redirect(url)  # the report needs no facts, and a worker makes them meanwhile
    report = read_report(cellar, import_, user_id=signed_in_user(request).pk)
    worth = sum_imported(cellar, import_, now=timezone.now())
    summary = outcome_labels.describe_result(report, worth, cellar.currency)
    messages.success(request, format_html(WITH_LINK, summary, url, outcome_labels.REPORT_LINK))
    if omissions := outcome_labels.describe_omissions(report):
        messages.info(request, format_html(WITH_LINK, omissions, url, outcome_labels.OMISSIONS_LINK))
    return redirect("diary" if report.get("has_only_notes") else "cellar")


def _show_undone(request: HttpRequest, cellar: Cellar, step: ImportStep) -> HttpResponse:
    if step.later_import_id:
        later = select_imports(cellar).only("file_name").get(pk=step.later_import_id)
        url = reverse("import", args=[later.pk])
        messages.error(request, format_html(WITH_LINK, labels.UNDO_LATER_FIRST, url, later.file_name))
    elif step.kept_rows:
        messages.info(request, labels.IMPORT_PARTLY_UNDONE)
    elif step.kept_rows == 0:
        messages.success(request, labels.IMPORT_UNDONE)
    return redirect("import", pk=step.import_id)


def _show_brought(request: HttpRequest, import_: Import) -> HttpResponse:
    if needs_answer(import_):
        messages.info(request, household_labels.BROUGHT_AFTER_ANSWER)
        return redirect("import", pk=import_.pk)
    if import_.report["rejected"]:
        messages.error(request, household_labels.BROUGHT_IN_PART)
        return redirect("import", pk=import_.pk)
    messages.success(request, household_labels.BROUGHT)
    return redirect("cellar")
