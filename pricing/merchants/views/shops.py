"""Lists the merchants, and takes a new one's web address or file."""

from __future__ import annotations

from django.core.exceptions import PermissionDenied
from django.core.paginator import Paginator
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect, render
from django.utils import timezone
from django.views.decorators.http import require_http_methods, require_safe

from pricing.currencies import exchange_rates, old_rates
from pricing.feeds.credentials import has_merchant_with_credentials
from pricing.following.sources import rates, selectors, services
from pricing.following.sources.access import may_upload, operator_page
from pricing.following.sources.views import CAN_SEE, PAGE_SIZE, SHOPS, ShopFlow
from pricing.merchants import adding, labels, statuses
from pricing.merchants.forms import AddMerchantForm
from pricing.models import Merchant, PageHost


@operator_page(*CAN_SEE)
@require_safe
def shop_list(request: HttpRequest) -> HttpResponse:
    shows_removed = "removed" in request.GET
    page = Paginator(statuses.select_merchants(removed=shows_removed), PAGE_SIZE).get_page(request.GET.get("page"))
    new_sources = [] if shows_removed or page.has_previous() else list(selectors.shops().filter(followed_at=None))
    dollar = next(rate for rate in exchange_rates.latest_rates() if rate.currency == "USD")
    context = {
        "page": page,
        "shops": selectors.with_status(new_sources) if new_sources else [],
        "merchants": statuses.with_status(list(page)),
        "may_upload": may_upload(request),
        "shows_removed": shows_removed,
        "removed_count": statuses.select_merchants(removed=True).count(),
        "requested_count": PageHost.objects.filter(decision=PageHost.Decision.NONE).count(),
        "latest_rate": dollar,
        "are_rates_old": old_rates.is_old(dollar, timezone.now()),
        "subscription": rates.subscriptions().first(),
        "do_merchants_send_prices": has_merchant_with_credentials(timezone.now()),
    }
    return render(request, "merchants/list.html", context)


def make_add_form(request: HttpRequest, *, is_sent: bool = False) -> AddMerchantForm:
    sent = (request.POST, request.FILES) if is_sent else ()
    initial = {name: request.GET.get(name) for name in ("address", "name")}
    may_follow = request.user.has_perm("pricing.add_pricesource")
    return AddMerchantForm(*sent, may_follow=may_follow, may_upload=may_upload(request), initial=initial)


@operator_page("add_pricesource", "add_cataloguefile")
@require_http_methods(["GET", "HEAD", "POST"])
def add_merchant(request: HttpRequest, flow: ShopFlow = SHOPS) -> HttpResponse:
    if not (request.user.has_perm("pricing.add_pricesource") or may_upload(request)):
        raise PermissionDenied
    form = make_add_form(request, is_sent=request.method == "POST")
    if form.is_valid():
        add = _add_by_address if form.cleaned_data.get("address") else _add_by_file
        if response := add(request, form, flow):
            return response
    context = {"form": form, "flow": flow, "merchants": statuses.select_merchants(removed=False)}
    return render(request, "merchants/add.html", context)


def _add_by_address(request: HttpRequest, form: AddMerchantForm, flow: ShopFlow) -> HttpResponse | None:
    try:
        source = services.read_for_preview(address=form.cleaned_data["address"], name=form.cleaned_data["name"])
    except services.SourceRefusedError as error:
        form.add_error("address", str(error))
        return None
    return redirect(flow.shop, source.pk)


def _add_by_file(request: HttpRequest, form: AddMerchantForm, flow: ShopFlow) -> HttpResponse | None:
    sent, name = form.cleaned_data["file"], form.cleaned_data["name"]
    if not (request.user.has_perm("pricing.add_merchant") or Merchant.objects.filter(name=name).exists()):
        form.add_error("name", labels.MAY_NOT_ADD_MERCHANT)
        return None
    try:
        draft = adding.upload(
            merchant_name=name, name=sent.name, data=sent.chunks(), by=str(request.user.pk), now=timezone.now()
        )
    except adding.DraftError as error:
        form.add_error("name" if isinstance(error, adding.MerchantRefusedError) else "file", str(error))
        return None
    return redirect(flow.preview, draft.pk)
