"""Creates an alert from the address of a bottle's page at any shop."""

from __future__ import annotations

from urllib.parse import urlsplit

from django import forms
from django.contrib import messages
from django.contrib.auth.decorators import login_required
from django.http import HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.utils import timezone
from django.views.decorators.http import require_http_methods

from alerts import labels, page_requests
from alerts.models import PageRequest
from alerts.views.person import is_confirmed, user_id
from pricing.currencies.amounts import PriceField
from pricing.currencies.display_currency import shown_currency
from pricing.sources.services import SourceRefusedError

REFRESH_SECONDS = 2


class PageForm(forms.Form):
    url = forms.CharField(
        label="Web address",
        max_length=1_000,
        error_messages={"required": labels.ENTER_PAGE},
        widget=forms.URLInput(attrs={"autocomplete": "off"}),
    )
    target = PriceField(label="Your price", required=False, help_text=labels.PAGE_TARGET_HELP)


@login_required
@require_http_methods(["GET", "HEAD", "POST"])
def add_bottle(request: HttpRequest) -> HttpResponse:
    form = PageForm(request.POST or None, initial=request.GET.dict())
    if request.method == "POST" and form.is_valid():
        data = form.cleaned_data
        try:
            page_request = page_requests.watch_page(
                user_id=user_id(request),
                address=data["url"],
                target=data["target"],
                currency=shown_currency(),
                now=timezone.now(),
            )
        except SourceRefusedError as error:
            form.add_error("url", str(error))
        else:
            return redirect("alert-adding", pk=page_request.pk)
    return render(request, "alerts/add.html", {"form": form})


@login_required
@require_http_methods(["GET", "HEAD", "POST"])
def adding_bottle(request: HttpRequest, pk: int) -> HttpResponse:
    """Shows that a page is being read, or why that failed. Accepts the form of an older release too."""
    rows = PageRequest.objects.select_related("source", "alert")
    page_request = get_object_or_404(rows, pk=pk, user=user_id(request))
    if page_request.alert:
        if page_request.alert.created_at < page_request.created_at:
            messages.info(request, labels.ALREADY_EXISTS)
        else:
            messages.success(request, labels.created(confirmed=is_confirmed(request)))
        return redirect("alert", pk=page_request.alert.pk)
    source = page_request.source
    if problem := page_request.error or source.error:
        form = PageForm(initial={"url": source.address, "target": page_request.target})
        return render(request, "alerts/add.html", {"form": form, "error": problem})
    response = render(request, "alerts/add.html", {"host": urlsplit(source.address).netloc.removeprefix("www.")})
    response["Refresh"] = str(REFRESH_SECONDS)
    return response
