"""Serves a merchant's page: its shop or link, its last list, its details, and what an operator can do with it."""

from __future__ import annotations

from copy import copy
from typing import Any

from django.contrib import messages
from django.core.exceptions import PermissionDenied
from django.core.paginator import Paginator
from django.http import HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.utils import timezone
from django.views.decorators.http import require_http_methods

from pricing.catalogues.missing import parts
from pricing.catalogues.reports import report
from pricing.following.sources import services as sources
from pricing.following.sources import views as source_views
from pricing.following.sources.access import log_action, may_upload, operator_page, require
from pricing.following.sources.selectors import describe_missing_worker
from pricing.following.sources.views import CAN_SEE, PAGE_SIZE
from pricing.merchants import adding, labels, selectors, services, statuses, unmatched_rows
from pricing.merchants.forms import DetailsForm
from pricing.merchants.statuses import MerchantStatus
from pricing.merchants.views.shops import make_add_form
from pricing.models import CatalogueFile, CatalogueSettings, Merchant
from pricing.previews.labels import NO_SIGN_OF_WINE

STATE_ACTIONS = {  # the service, the log's entry and the message
    "pause": (services.pause, "Paused.", labels.PAUSED),
    "resume": (services.resume, "Resumed.", labels.RESUMED),
    "remove": (services.remove, "Removed.", labels.REMOVED),
}


@operator_page(*CAN_SEE, "view_cataloguefile", "add_cataloguefile")
@require_http_methods(["GET", "HEAD", "POST"])
def merchant_page(request: HttpRequest, merchant_id: str) -> HttpResponse:
    (status,) = statuses.with_status([get_object_or_404(Merchant, pk=merchant_id)])
    act = request.POST.get("act", "")
    details = DetailsForm(request.POST if act == "details" else None, instance=copy(status.merchant))
    if act == "details":
        require(request, "change_merchant")
        if details.is_valid():
            details.save(commit=False).save(update_fields=details.changed_data)
            log_action(request, status.merchant, "Changed the details.")
            messages.success(request, labels.DETAILS_SAVED)
            return redirect("list-merchant", merchant_id)
    elif request.method == "POST":
        try:
            return _act(request, status, act) or redirect("list-merchant", merchant_id)
        except (adding.DraftError, services.MerchantActionError, sources.SourceRefusedError) as error:
            messages.error(request, str(error))
            return redirect("list-merchant", merchant_id)

    context: dict[str, Any] = {
        "status": status,
        "details": details,
        "add_form": make_add_form(request),
        "may_upload": may_upload(request),
        "may_change_state": _may_change_state(request, status),
        "offline_count": parts.awaiting_answer().filter(merchant=merchant_id).count() if status.may_send_parts else 0,
    }
    if status.shop:
        context |= source_views.describe_followed(request, status.shop)
    if not status.is_shop:
        context |= _describe_lists(request, status)
    return render(request, "merchants/merchant.html", context)


def _describe_lists(request: HttpRequest, status: MerchantStatus) -> dict[str, Any]:
    last, imported = status.last, status.imported
    context: dict[str, Any] = {
        "file": last,
        "is_importing": status.is_importing,
        "progress": report.progress(last) if last else None,
        "missing_worker": describe_missing_worker() if last and last.status == CatalogueFile.Status.UPLOADED else "",
    }
    if imported:
        page = Paginator(selectors.select_without_offer(imported), PAGE_SIZE).get_page(request.GET.get("page"))
        without_offer = list(selectors.explain(imported, list(page)))
        context |= {
            "changes": selectors.list_changes(imported.changes),
            "rejected_rows": selectors.list_rejected_rows(imported) if page.number == 1 else [],
            "without_offer": without_offer,
            "has_unknown_products": any(row.reason == NO_SIGN_OF_WINE for row in without_offer),
            "without_offer_count": page.paginator.count + imported.unread + imported.rejected,
            "page": page,
        }
    return context


def _may_change_state(request: HttpRequest, status: MerchantStatus) -> bool:
    return request.user.has_perm("pricing.change_pricesource") if status.source else may_upload(request)


def _act(request: HttpRequest, status: MerchantStatus, act: str) -> HttpResponse | None:
    """Runs the action of the clicked button. Returns the next page, unless that is the merchant's."""
    is_about_state = act in (*STATE_ACTIONS, "forget-link")
    if not (_may_change_state(request, status) if is_about_state else may_upload(request)):
        raise PermissionDenied
    merchant, now = status.merchant, timezone.now()

    if act in STATE_ACTIONS:
        service, entry, message = STATE_ACTIONS[act]
        service(status, now=now)
        log_action(request, status.source or merchant, entry)
        messages.success(request, message.format(shop=status.name))
        return redirect("shops") if act == "remove" else None
    if act == "forget-link" and status.source and status.source.is_link:
        log_action(request, merchant, "Removed its link.")
        sources.forget(source=status.source)
        messages.success(request, labels.LINK_REMOVED)
    elif act == "current" and status.is_list_old:
        file = services.confirm_list(status, now=now)
        log_action(request, file, "Said that the list is still current.")
        messages.success(request, labels.LIST_CONFIRMED.format(name=file.name))
    elif act in CatalogueSettings.ShortFiles.values:
        services.answer_short_files(merchant, act, now=now)
        log_action(request, merchant, f"A much shorter file is: {CatalogueSettings.ShortFiles(act).label}.")
        is_part = act == CatalogueSettings.ShortFiles.PARTS
        messages.success(request, labels.IS_PART_SAVED if is_part else labels.IS_WHOLE_SAVED)
    elif act == "wine" and status.imported:
        return _confirm_wine(request, status.imported)
    elif act in ("answer", "only-wines") and (to_answer := statuses.find_file_to_answer(status)):
        answers = {"has_only_wines": True} if act == "only-wines" else {}
        return redirect("list-preview", adding.reopen(to_answer, answers, now=now).pk)
    return None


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
