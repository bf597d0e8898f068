"""Serves the upload of a price list, its preview with the questions, and the page of its merchant."""

from __future__ import annotations

from typing import Any

from django.contrib import messages
from django.core.exceptions import PermissionDenied
from django.core.paginator import Paginator
from django.http import HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.utils import timezone
from django.views.decorators.http import require_http_methods

from pricing.catalogues.answers import column_choices
from pricing.catalogues.answers import labels as answers_labels
from pricing.catalogues.missing import parts
from pricing.catalogues.reports import report
from pricing.following.sources import senders
from pricing.following.sources.access import log_action, may_upload, operator_page
from pricing.following.sources.selectors import describe_missing_worker
from pricing.following.sources.views import CAN_SEE, PAGE_SIZE
from pricing.models import CatalogueFile, CatalogueSettings, Merchant
from pricing.uploads import labels, previews, selectors, services, unmatched_rows
from pricing.uploads.forms import ListUploadForm, PreviewForms


def _require_upload_rights(request: HttpRequest) -> None:
    if not may_upload(request):
        raise PermissionDenied


@operator_page("add_cataloguefile")
@require_http_methods(["GET", "HEAD", "POST"])
def upload_list(request: HttpRequest) -> HttpResponse:
    _require_upload_rights(request)
    data, uploads = (request.POST, request.FILES) if request.method == "POST" else (None, None)
    may_add_merchant = request.user.has_perm("pricing.add_merchant")
    form = ListUploadForm(data, uploads, may_add_merchant=may_add_merchant, initial_name=request.GET.get("name", ""))
    if form.is_valid():
        sent = form.cleaned_data["file"]
        try:
            draft = services.upload(
                merchant=form.merchant,
                merchant_name=form.cleaned_data["name"],
                name=sent.name,
                data=sent.chunks(),
                by=str(request.user.pk),
                now=timezone.now(),
            )
            return redirect("list-preview", draft.pk)
        except services.DraftError as error:
            form.add_error("file", str(error))
    return render(request, "uploads/upload.html", {"form": form, "merchants": senders.select_senders()})


@operator_page("add_cataloguefile")
@require_http_methods(["GET", "HEAD", "POST"])
def preview_list(request: HttpRequest, pk: int) -> HttpResponse:
    """Shows a draft. After Back it shows a published one, whose changed answers make a new draft."""
    _require_upload_rights(request)
    file = CatalogueFile.objects.filter(pk=pk, preview__isnull=False).select_related("merchant").first()
    if file is None:
        messages.info(request, labels.PREVIEW_GONE)
        return redirect("shops")
    if request.POST.get("act") == "discard" and file.is_draft:
        services.discard(file)
        messages.success(request, labels.DISCARDED)
        return redirect("shops")
    if request.POST.get("act") == "retry":
        services.read_again_if_failed(file)
        return redirect("list-preview", file.pk)

    is_sent = request.method == "POST" and request.POST.get("act") != "discard"
    if not (file.is_draft or is_sent) and (current := column_choices.find_current(file)) != file:
        return redirect("list-preview", current.pk) if current.preview else redirect("list-merchant", file.merchant_id)
    if file.is_draft and not is_sent and services.read_again_if_outdated(file):
        messages.info(request, labels.READ_AGAIN)
    result = previews.load_result(file)
    problem = services.find_problem(file)
    if result is None or problem:
        failure = previews.find_reading_failure(file)
        context = {"file": file, "problem": problem, "failure": failure, "missing_worker": describe_missing_worker()}
        return render(request, "uploads/reading.html", context)

    data = request.POST if is_sent else None
    forms = PreviewForms(
        data, file=file, result=result, sheet=request.GET.get("sheet", ""), part=request.GET.get("part")
    )
    current_hash = previews.hash_preview(file)
    seen_hash = request.POST.get("seen_hash") or current_hash
    error = ""
    if is_sent and not forms.is_valid():
        error = labels.ANSWERS_MISSING
    elif is_sent and forms.imports_nothing():
        error = labels.NO_SHEET
    elif is_sent:
        return _take_answers(request, file, forms, is_stale=seen_hash != current_hash)
    context = {"file": file, "result": result, "forms": forms, "error": error, "seen_hash": seen_hash}
    return render(request, "uploads/preview.html", context)


def _take_answers(request: HttpRequest, file: CatalogueFile, forms: PreviewForms, *, is_stale: bool) -> HttpResponse:
    """Publishes only what the page has shown. Other answers lead to a new preview.

    `is_stale`: the page has shown other answers or offers than the file has now.
    """
    answers, since, now = forms.changed_answers(), forms.since.changed_answer(), timezone.now()
    is_agreed = request.POST.get("act") == "publish" and not forms.is_open()
    if is_agreed and file.is_draft and previews.is_outdated(file):
        answers, since, is_stale = (
            {},
            "",
            False,
        )  # `publish` refuses it, and the next page reads it with the new settings
    try:
        if answers or since:
            if file.is_draft:
                services.answer(file, answers, forms.asked(), since=since)
            else:
                file = services.reopen(file, answers, now=now)
            messages.info(request, labels.REPLACES_ANSWERS if is_stale else labels.CHECK_OFFERS)
        elif forms.since.is_open():
            messages.error(request, answers_labels.SINCE_MISSING)
        elif not file.is_draft:
            messages.info(request, labels.UNCHANGED)
            return redirect("list-merchant", file.merchant_id)
        elif is_agreed and is_stale:
            messages.info(request, labels.PAGE_OUTDATED)
        elif is_agreed and (published := services.publish(file, now=now)):
            log_action(request, published, "Published.")
            messages.success(request, labels.PUBLISHING.format(name=file.name))
            return redirect("list-merchant", file.merchant_id)
    except services.DraftError as error:
        messages.error(request, str(error))
        return redirect("list-merchant", file.merchant_id)
    return redirect("list-preview", file.pk)


@operator_page(*CAN_SEE, "view_cataloguefile", "add_cataloguefile")
@require_http_methods(["GET", "HEAD", "POST"])
def merchant_page(request: HttpRequest, merchant_id: str) -> HttpResponse:
    (sender,) = senders.with_status([get_object_or_404(Merchant, pk=merchant_id)])
    if request.method == "POST":
        return _act(request, sender)
    last, imported = sender.last, sender.imported
    context: dict[str, Any] = {
        "sender": sender,
        "may_upload": may_upload(request),
        "is_importing": last is not None and last.is_importing and not sender.failure,
        "progress": report.progress(last) if last else None,
        "offline_count": parts.awaiting_answer().filter(merchant=merchant_id).count(),
    }
    if last and last.status == CatalogueFile.Status.UPLOADED:
        context["missing_worker"] = describe_missing_worker()
    if imported:
        page = Paginator(selectors.select_without_offer(imported), PAGE_SIZE).get_page(request.GET.get("page"))
        rejected_count = imported.unread + imported.rejected
        without_offer = list(selectors.explain(imported, list(page)))
        context |= {
            "changes": selectors.list_changes(imported),
            "rejected_rows": selectors.list_rejected_rows(imported) if page.number == 1 else [],
            "without_offer": without_offer,
            "has_unknown_products": any(row.reason == labels.NO_SIGN_OF_WINE for row in without_offer),
            "without_offer_count": page.paginator.count + rejected_count,
            "page": page,
        }
    return render(request, "uploads/merchant.html", context)


def _act(request: HttpRequest, sender: senders.Sender) -> HttpResponse:
    """Runs the action of the clicked button."""
    _require_upload_rights(request)
    merchant, act, now = sender.merchant, request.POST.get("act", ""), timezone.now()
    if act in CatalogueSettings.ShortFiles.values:
        services.answer_short_files(merchant, act, now=now)
        log_action(request, merchant, f"A much shorter file is: {CatalogueSettings.ShortFiles(act).label}.")
        is_part = act == CatalogueSettings.ShortFiles.PARTS
        messages.success(request, labels.IS_PART_SAVED if is_part else labels.IS_WHOLE_SAVED)
    elif act == "wine" and sender.imported:
        return _confirm_wine(request, sender.imported)
    elif act in ("answer", "only-wines") and (file := senders.find_file_to_answer(sender)):
        answers = {"has_only_wines": True} if act == "only-wines" else {}
        try:
            return redirect("list-preview", services.reopen(file, answers, now=now).pk)
        except services.DraftError as error:
            messages.error(request, str(error))
    return redirect("list-merchant", merchant.pk)


def _confirm_wine(request: HttpRequest, file: CatalogueFile) -> HttpResponse:
    sent_id = request.POST.get("listing", "")
    listing_id = int(sent_id) if sent_id.isdecimal() and len(sent_id) < 19 else 0
    try:
        listing = unmatched_rows.confirm_wine(file, listing_id=listing_id, by=str(request.user.pk), now=timezone.now())
    except unmatched_rows.NotListedError as error:
        messages.error(request, str(error))
    else:
        log_action(request, listing, "Said that it is a wine.")
        messages.success(request, labels.IS_WINE_SAVED.format(name=listing.title))
    return redirect(request.get_full_path())
