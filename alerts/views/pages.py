"""Creates an alert from the address of a bottle's page at any shop: paste, wait, choose a variant, confirm."""

from __future__ import annotations

from datetime import timedelta
from typing import Any

from django.contrib import messages
from django.contrib.auth.decorators import login_required
from django.http import HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.utils import timezone
from django.views.decorators.http import require_http_methods

from alerts import labels
from alerts.models import PageRequest
from alerts.pasted import requests, sharing
from alerts.pasted.forms import ConfirmationForm, PageForm, list_choices
from alerts.services import AlertRefusedError
from alerts.views import promises
from alerts.views.person import is_confirmed, user_id
from pricing.currencies.display_currency import shown_currency
from pricing.following.pasted import stored
from pricing.following.pasted.pins import Pin, Reading
from pricing.following.pasted.services import has_reading_failed, is_read
from pricing.following.sources.services import SourceRefusedError, host_of

SLOW = timedelta(minutes=1)  # after this the user need not wait
MAX_UNFINISHED = 5


@login_required
@require_http_methods(["GET", "HEAD", "POST"])
def add_bottle(request: HttpRequest) -> HttpResponse:
    """Shows the form, with the address that a link or a share menu has brought. Only POST reads the page."""
    shared = request.GET.dict()
    address = sharing.find_shared_address(shared)
    form = PageForm(request.POST or None, initial=shared | {"url": address})
    if address:
        form.fields["target"].widget.attrs["autofocus"] = True
    if request.method == "POST" and form.is_valid():
        data = form.cleaned_data
        try:
            page_request = requests.paste_page(
                user_id=user_id(request),
                address=data["url"],
                target=data["target"],
                currency=shown_currency(),
                now=timezone.now(),
            )
        except (SourceRefusedError, AlertRefusedError) as error:
            form.add_error("url", str(error))
        else:
            return redirect("alert-adding", pk=page_request.pk)
    own = PageRequest.objects.filter(user=user_id(request))
    unfinished = own.filter(source__error="").exclude(source__in=own.filter(alert__isnull=False).values("source"))
    latest = unfinished.order_by("-source_id", "-pk").distinct("source_id").values("pk", "source__address")
    context = {"form": form, "unfinished": latest[:MAX_UNFINISHED], "bookmarklet": sharing.bookmarklet()}
    if not address and (shared.get("text") or shared.get("title")):
        context["error"] = labels.NO_ADDRESS_SHARED
    return render(request, "alerts/add.html", context)


@login_required
@require_http_methods(["GET", "HEAD", "POST"])
def adding_bottle(request: HttpRequest, pk: int) -> HttpResponse:
    """Shows that a page is being read, why that failed, or what was read. POST confirms that."""
    rows = PageRequest.objects.select_related("source", "alert")
    page_request = get_object_or_404(rows, pk=pk, user=user_id(request))
    if page_request.alert:
        return _go_to_alert(request, page_request)
    source = page_request.source
    context: dict[str, Any] = {"host": host_of(source.address), "address": source.address}
    if problem := page_request.error or source.error:
        return _ask_again(request, page_request, problem)
    if source.product and is_read(source, since=page_request.created_at):
        return _confirm(request, page_request, stored.load_reading(source.product), context)
    if has_reading_failed(source):
        return _ask_again(request, page_request, labels.PAGE_READING_FAILED)
    context["is_slow"] = page_request.created_at < timezone.now() - SLOW
    return render(request, "alerts/reading.html", context)


def _ask_again(request: HttpRequest, page_request: PageRequest, problem: str) -> HttpResponse:
    form = PageForm(initial={"url": page_request.source.address, "target": page_request.target})
    return render(request, "alerts/add.html", {"form": form, "error": problem})


def _confirm(
    request: HttpRequest, page_request: PageRequest, reading: Reading, context: dict[str, Any]
) -> HttpResponse:
    choices = list_choices(reading.product)
    key = request.POST.get("variant") or request.GET.get("variant")
    chosen = next((each for each in choices if each.key == key or (not key and each.is_selected)), None)
    context |= {"product": reading.product, "choices": choices, "chosen": chosen}
    if chosen is None:
        template = "alerts/choose_variant.html" if reading.product.is_marked_up else "alerts/choose_price.html"
        return render(request, template, context | {"has_changed": "variant" in request.POST})
    pin = Pin(reading, chosen.variant)
    form = ConfirmationForm(request.POST if "variant" in request.POST else None, pin=pin, request=page_request)
    if form.is_valid():
        page_request.target = form.cleaned_data["target"]
        try:
            requests.confirm(
                request=page_request,
                pin=pin,
                bottle=form.bottle(),
                wants_other_shops=form.cleaned_data["other_shops"],
                now=timezone.now(),
            )
        except (SourceRefusedError, AlertRefusedError) as error:
            form.add_error(None, str(error))
        else:
            return redirect("alert-adding", pk=page_request.pk)
    return render(request, "alerts/confirm_bottle.html", context | {"form": form})


def _go_to_alert(request: HttpRequest, page_request: PageRequest) -> HttpResponse:
    assert page_request.alert is not None
    if page_request.alert.created_at < page_request.created_at:
        messages.info(request, labels.ALREADY_EXISTS)
    else:
        messages.success(request, promises.confirm_creation(page_request.alert, confirmed=is_confirmed(request)))
    return redirect("alert", pk=page_request.alert.pk)
