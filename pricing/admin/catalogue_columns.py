"""Lets operators choose the columns and sheets of a merchant's files, beside some values and offers of one."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from typing import Any

from django.contrib import admin, messages
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect
from django.template.response import TemplateResponse
from django.utils import timezone

from jobs.admin.base import redirect_to_record
from pricing import labels
from pricing.catalogues.answers import changed_answers, column_choices
from pricing.catalogues.answers import labels as answers_labels
from pricing.catalogues.answers.sheet_form import SheetForm, select_sheets
from pricing.catalogues.reports import sheet_summaries
from pricing.catalogues.rows.row_source import FileRefusedError, imported_files, load_settings
from pricing.following.sources import services as source_services
from pricing.models import CatalogueFile, PriceSource


def choose_columns(model_admin: admin.ModelAdmin[Any], request: HttpRequest, file: CatalogueFile) -> HttpResponse:
    current = column_choices.find_current(file)
    if current.sheets and current != file:
        if request.method != "POST":  # it has the answers that count
            return redirect("admin:pricing_cataloguefile_columns", current.pk)
        if current.sha256 == file.sha256:
            file = current
    stored = load_settings(file.merchant)
    sheets = column_choices.load_sheets(file, stored)
    data = request.POST if request.method == "POST" else None
    shown = select_sheets(sheets, request.GET.get("sheet", ""))
    part = request.GET.get("part")
    sheet_forms = [
        SheetForm(data, sheet=sheets[number], is_only=len(sheets) == 1, prefix=f"sheet{number}", part=part)
        for number in shown
    ]
    has_other_sheets = len(shown) < len(sheets)
    is_saving = data is not None and "show" not in data
    error = trial_error = ""
    since_choices: list[tuple[str, str]] = []
    if data is not None and not all([form.is_valid() for form in sheet_forms]):  # noqa: C419  (all show their errors)
        error = labels.COLUMNS_NOT_SAVED if is_saving else labels.COLUMNS_NOT_SHOWN
    elif not is_saving:
        trial_error = _try_out(file, sheet_forms)
    elif has_other_sheets or any(_collect_choices(sheet_forms).values()):
        alike = _find_lists_in_question(file, sheet_forms)
        since_choices, since = changed_answers.list_choices(alike), request.POST.get("since", "")
        if len(since_choices) == 1:
            return _save(model_admin, request, file, sheet_forms, since=None)
        if since in dict(since_choices):
            since_at = changed_answers.time_of_choice(since, alike, next_at=timezone.now())
            return _save(model_admin, request, file, sheet_forms, since=since_at)
        error = answers_labels.SINCE_MISSING
    else:
        error = labels.NO_SHEET_CHOSEN
    context = {
        **model_admin.admin_site.each_context(request),
        "title": "Choose columns",
        "file": file,
        "forms": sheet_forms,
        "all_sheets": sheets if has_other_sheets else (),
        "sheet_number": shown[0],
        "seen_hash": request.POST.get("seen_hash") or column_choices.hash_choices(stored),
        "error": error,
        "trial_error": trial_error,
        "since_choices": since_choices,
        "since_question": answers_labels.SINCE_WHEN,
    }
    return TemplateResponse(request, "admin/pricing/cataloguefile/columns.html", context)


def _collect_choices(sheet_forms: Sequence[SheetForm]) -> column_choices.Choices:
    return {form.sheet["name"]: form.choice(form.answer) for form in sheet_forms}


def _find_lists_in_question(file: CatalogueFile, sheet_forms: Sequence[SheetForm]) -> list[CatalogueFile]:
    """Returns the sent lists that were read with an answer about prices which the forms replace, if several."""
    lists = list(imported_files(file.merchant_id)[:2])
    if len(lists) < 2 or not file.is_sent:
        return []
    last = lists[0]
    sheets = [changed_answers.describe_choice(form.sheet["name"], form.choice(form.answer)) for form in sheet_forms]
    if not changed_answers.find_changed(last.read_with, sheets, last):
        return []
    return changed_answers.find_read_alike(file.merchant_id, last.read_with, sheets)


def _try_out(file: CatalogueFile, sheet_forms: Sequence[SheetForm]) -> str:
    """Gives each form the result of its choice, and the question that its columns raise. Returns why not, or ""."""
    without_answers = {form.sheet["name"]: form.choice("") for form in sheet_forms}
    try:
        sheets = unanswered = column_choices.try_out(file, without_answers)
        if any(form.answer for form in sheet_forms):
            sheets = column_choices.try_out(file, _collect_choices(sheet_forms))
    except FileRefusedError as refusal:
        return str(refusal)
    results = {result.name: result for result in sheet_summaries.summarize(sheets)}
    unit_questions = {sheet["name"]: sheet["unit_question"] for sheet in unanswered}
    for form in sheet_forms:
        if form.is_bound or not form.open_columns:  # otherwise the offers would be those of our guess
            form.result = results.get(form.sheet["name"])
        form.unit_question = unit_questions.get(form.sheet["name"])
    return ""


def _leaves_rows_waiting(file: CatalogueFile, sheet_forms: Sequence[SheetForm]) -> bool:
    """Returns whether some rows will wait because nobody has said what their price is for."""
    unanswered = [form for form in sheet_forms if form.lacks_answer()]
    if unanswered:
        _try_out(file, sheet_forms)  # other columns may raise the question
    return any(form.unit_question for form in unanswered)


def _save(
    model_admin: admin.ModelAdmin[Any],
    request: HttpRequest,
    file: CatalogueFile,
    sheet_forms: Sequence[SheetForm],
    *,
    since: datetime | None,
) -> HttpResponse:
    source = PriceSource.objects.filter(pk=file.read_with.source or 0).first()
    leaves_rows_waiting = _leaves_rows_waiting(file, sheet_forms)
    seen_hash = request.POST.get("seen_hash", "")
    try:
        again = column_choices.choose(
            file, _collect_choices(sheet_forms), now=timezone.now(), seen_hash=seen_hash, since=since
        )
    except column_choices.ChoicesChangedError:
        model_admin.message_user(request, labels.COLUMNS_CHANGED_MEANWHILE, messages.ERROR)
        return redirect(request.get_full_path())
    if leaves_rows_waiting:
        model_admin.message_user(request, labels.UNIT_NOT_CHOSEN, messages.WARNING)
    model_admin.log_change(request, file, "Chose the columns.")
    if source and source.followed_at is None:
        source_services.renew_preview(source=source, now=timezone.now())
        model_admin.message_user(request, labels.COLUMNS_SAVED_FOR_PREVIEW)
        return redirect("followed-shop", source.pk)
    if source:
        model_admin.message_user(request, labels.COLUMNS_SAVED_FOR_SHOP)
        source_services.check_now(source=source)
        return redirect("followed-shop", source.pk)
    if again:
        model_admin.message_user(request, labels.COLUMNS_IMPORTING.format(name=again.name))
    else:
        model_admin.message_user(request, labels.COLUMNS_SAVED, messages.WARNING)
    return redirect_to_record(request, CatalogueFile, (again or file).pk)
