"""Serves the one preview of a list with its questions, however the list came."""

from __future__ import annotations

from datetime import timedelta
from typing import Any
from urllib.parse import urlencode

from django.contrib import messages
from django.core.exceptions import PermissionDenied
from django.http import HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.http import require_http_methods, require_safe

from pricing import labels as pricing_labels
from pricing.catalogues.answers import column_choices
from pricing.catalogues.answers import labels as answers_labels
from pricing.following.sources import rates
from pricing.following.sources.access import log_action, may_upload, operator_page
from pricing.following.sources.selectors import describe_missing_worker
from pricing.following.sources.views import CAN_SEE, SHOPS, ShopFlow
from pricing.merchants import adding, labels, selectors, statuses
from pricing.merchants.question_forms import MerchantNameForm, PreviewForms
from pricing.models import CatalogueFile, PriceSource
from pricing.previews import drafts, publishing

OLD_FILE = timedelta(days=7)  # from then on, the preview says when a link's file last changed


@operator_page("add_cataloguefile")
@require_safe
def open_answers(request: HttpRequest, pk: int) -> HttpResponse:
    """Leads from any file to the preview of its merchant's newest list. Emails and reports link here."""
    if not may_upload(request):
        raise PermissionDenied
    file = get_object_or_404(CatalogueFile.objects.select_related("merchant"), pk=pk)
    if waiting := file if file.is_draft else drafts.select_of_links().filter(merchant=file.merchant).first():
        return redirect("list-preview", waiting.pk)
    if file.is_sent:
        try:
            draft = adding.reopen(adding.find_waiting_list(file) or file, {}, now=timezone.now())
            return redirect("list-preview", draft.pk)
        except adding.DraftError as error:
            messages.error(request, str(error))
    return redirect("list-merchant", file.merchant_id)


@operator_page(*CAN_SEE, "add_cataloguefile")
@require_http_methods(["GET", "HEAD", "POST"])
def preview_list(request: HttpRequest, pk: int, flow: ShopFlow = SHOPS) -> HttpResponse:
    """Shows a draft. After Back it shows a published one, whose changed answers make a new draft."""
    file = CatalogueFile.objects.filter(pk=pk, preview__isnull=False).select_related("merchant").first()
    if file is None:
        messages.info(request, labels.PREVIEW_GONE)
        return redirect("shops")
    source = adding.find_new_source(file)
    may_answer = request.user.has_perm("pricing.change_pricesource") if source else may_upload(request)
    if not (file.is_draft or (file.is_sent and may_answer and drafts.load_preview(file))):
        return redirect("list-merchant", file.merchant_id)
    if not may_answer and (request.method == "POST" or source is None):
        raise PermissionDenied

    act = request.POST.get("act")
    if act == "discard" and file.is_draft:
        adding.discard(file)
        messages.success(request, labels.DISCARDED)
        return redirect(f"{reverse(flow.add)}?{urlencode({'address': source.address})}" if source else flow.discarded)
    if act == "retry":
        adding.read_again_if_failed(file)
        return redirect(flow.preview, file.pk)

    is_sent = request.method == "POST" and act != "discard"
    if not (file.is_draft or is_sent) and (current := column_choices.find_current(file)) != file:
        return redirect(flow.preview, current.pk) if current.preview else redirect("list-merchant", file.merchant_id)
    if not is_sent and (response := _move_to_newer_list(request, file, flow)):
        return response
    if file.is_draft and not is_sent and adding.read_again_if_outdated(file):
        messages.info(request, labels.READ_AGAIN)
    return _show_or_take(request, file, source, flow, is_sent=is_sent, may_answer=may_answer)


def _move_to_newer_list(request: HttpRequest, file: CatalogueFile, flow: ShopFlow) -> HttpResponse | None:
    try:
        moved = adding.move_to_newer_list(file, now=timezone.now())
    except adding.DraftError as error:
        messages.error(request, str(error))
        return redirect("list-merchant", file.merchant_id)
    if moved is None:
        return None
    messages.info(request, labels.MOVED_TO_NEWER_LIST)
    return redirect(flow.preview, moved.pk)


def _show_or_take(
    request: HttpRequest,
    file: CatalogueFile,
    source: PriceSource | None,
    flow: ShopFlow,
    *,
    is_sent: bool,
    may_answer: bool,
) -> HttpResponse:
    context: dict[str, Any] = {"file": file, "source": source, "flow": flow, "name": adding.read_name(file.merchant)}
    found, problem = drafts.load_preview(file), drafts.find_problem(file)
    if found is None or problem:
        failure = drafts.find_reading_failure(file)
        context |= {"problem": problem, "failure": failure, "missing_worker": describe_missing_worker()}
        return render(request, "merchants/reading.html", context)

    data = request.POST if is_sent else None
    forms = PreviewForms(data, file=file, found=found, sheet=request.GET.get("sheet", ""), part=request.GET.get("part"))
    current_hash = drafts.hash_preview(file)
    seen_hash = request.POST.get("seen_hash") or current_hash
    error = ""
    if is_sent and not (forms.is_valid() or (forms.name.is_valid() and forms.name.means_other_merchant())):
        error = labels.ANSWERS_MISSING
    elif is_sent and forms.imports_nothing():
        error = labels.NO_SHEET
    elif is_sent:
        try:
            return _take_answers(request, file, forms, flow, is_stale=seen_hash != current_hash)
        except adding.MerchantRefusedError as refusal:
            forms.name.add_error("name", str(refusal))
            error = labels.ANSWERS_MISSING
        except adding.DraftError as refusal:
            messages.error(request, str(refusal))
            return redirect("list-merchant", file.merchant_id)
    context |= {
        "found": found,
        "forms": forms,
        "error": error or found.refusal,
        "seen_hash": seen_hash,
        "may_answer": may_answer,
        "changes": selectors.list_changes(found.counts.changes),
        "is_old": file.is_draft and not file.is_copy and file.received_at - file.as_of > OLD_FILE,
        "merchants": statuses.select_merchants(removed=False).exclude(pk=file.merchant_id),
    }
    return render(request, "merchants/preview.html", context)


def _take_answers(
    request: HttpRequest, file: CatalogueFile, forms: PreviewForms, flow: ShopFlow, *, is_stale: bool
) -> HttpResponse:
    """Publishes only what the page has shown. Other answers lead to a new preview. Raises DraftError.

    `is_stale`: the page has shown other answers or offers than the file has now.
    """
    if forms.rates.is_declined():
        log_action(request, rates.decline(now=timezone.now()), "Declined.")
    is_agreed = request.POST.get("act") == "publish" and not forms.is_open()
    if is_agreed and file.is_draft and drafts.is_outdated(file) and not publishing.find_newer_list(file):
        return redirect(flow.preview, file.pk)  # which reads it with the new settings
    if name := forms.name.changed_answer():
        added_id, keeps_answers = file.merchant_id, not forms.name.means_other_merchant()
        if source := adding.name_merchant(file, name):
            return redirect(flow.shop, source.pk)
        if file.merchant_id != added_id:
            drafts.answer(file, forms.all_answers() if keeps_answers else {}, forms.asked() if keeps_answers else None)
            messages.info(request, labels.CHECK_OFFERS)
            return redirect(flow.preview, file.pk)
        is_agreed = is_agreed and not MerchantNameForm(None, file=file).is_open()

    answers, since = forms.changed_answers(), forms.since.changed_answer()
    if answers or since:
        file = _save_answers(file, answers, forms.asked(), since=since)
        messages.info(request, labels.REPLACES_ANSWERS if is_stale else labels.CHECK_OFFERS)
    elif forms.since.is_open():
        messages.error(request, answers_labels.SINCE_MISSING)
    elif not file.is_draft:
        messages.info(request, labels.UNCHANGED)
        return redirect("list-merchant", file.merchant_id)
    elif is_agreed and is_stale:
        messages.info(request, labels.PAGE_OUTDATED)
    elif is_agreed and (response := _publish(request, file, forms, flow)):
        return response
    return redirect(flow.preview, file.pk)


def _save_answers(file: CatalogueFile, answers: drafts.Answers, asked: drafts.Asked, *, since: str) -> CatalogueFile:
    """Returns the draft that has them. A published file gets a new one."""
    if not file.is_draft:
        return adding.reopen(file, answers, now=timezone.now())
    if answers:
        drafts.answer(file, answers, asked, since=since)
    else:
        drafts.answer_since(file, since)
    return file


def _publish(request: HttpRequest, file: CatalogueFile, forms: PreviewForms, flow: ShopFlow) -> HttpResponse | None:
    now = timezone.now()
    published = adding.publish(file, now=now)
    if published is None:
        return None
    if isinstance(published, CatalogueFile):
        log_action(request, published, "Published.")
        messages.success(request, labels.PUBLISHING.format(name=file.name))
        return redirect(flow.uploaded) if flow.uploaded else redirect("list-merchant", file.merchant_id)

    log_action(request, published, "Followed.")
    if forms.rates.cleaned_data.get("subscribes"):
        log_action(request, rates.subscribe(now=now), "Followed.")
    messages.success(request, pricing_labels.NOW_FOLLOWING.format(shop=file.merchant.name))
    return redirect(flow.followed, published.pk)
