"""Shows operators the shops whose pages users paste, and lets them trust, follow or block each one."""

from __future__ import annotations

from django.contrib import messages
from django.core.paginator import Paginator
from django.db.models import Count
from django.http import HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.http import require_POST, require_safe

from jobs.messages import replace_unstorable
from pricing import labels
from pricing.following.pasted import hosts
from pricing.following.sources import selectors as source_selectors
from pricing.following.sources import services as sources
from pricing.following.sources.access import log_action, operator_page, require
from pricing.following.sources.views import CAN_SEE, PAGE_SIZE
from pricing.models import PageHost, PastedPage

Decision = PageHost.Decision
DECISIONS = {
    "trust": (Decision.TRUSTED, labels.HOST_TRUSTED),
    "reset": (Decision.NONE, labels.HOST_PRIVATE),
    "block": (Decision.BLOCKED, labels.HOST_BLOCKED),
}


@operator_page("view_pagehost", "change_pagehost")
@require_safe
def requested_shops(request: HttpRequest) -> HttpResponse:
    text = _search_text(request)
    counted = PageHost.objects.filter(host__icontains=text).annotate(
        users=Count("bottles__user", distinct=True), pages=Count("bottles__source", distinct=True)
    )
    page = Paginator(counted.order_by("-users", "-requests", "pk"), PAGE_SIZE).get_page(request.GET.get("page"))
    return render(request, "shops/requested.html", {"page": page, "text": text})


@operator_page("change_pagehost")
@require_POST
def decide(request: HttpRequest, pk: int) -> HttpResponse:
    host, act = get_object_or_404(PageHost, pk=pk), request.POST.get("act", "")
    if act == "follow":
        require(request, "add_pricesource")
        try:
            return redirect("followed-shop", sources.read_for_preview(address=host.website).pk)
        except sources.SourceRefusedError as error:
            messages.error(request, str(error))
    elif act in DECISIONS:
        decision, message = DECISIONS[act]
        hosts.decide(host=host, decision=decision)
        log_action(request, host, f"{decision.label}.")
        messages.success(request, message.format(host=host))
    return redirect("requested-shops")


@operator_page(*CAN_SEE)
@require_safe
def pasted_pages(request: HttpRequest) -> HttpResponse:
    text = _search_text(request)
    found = source_selectors.for_status(PastedPage.objects.filter(followed_at__isnull=False, address__icontains=text))
    page = Paginator(found, PAGE_SIZE).get_page(request.GET.get("page"))
    context = {"page": page, "shops": source_selectors.with_status(list(page)), "text": text}
    return render(request, "shops/pasted_pages.html", context)


def _search_text(request: HttpRequest) -> str:
    return str(replace_unstorable(request.GET.get("address", "").strip()))
