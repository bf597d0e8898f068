"""Leads a new site's first operator from the setup link to a shop's wines: account, shop, test email."""

from __future__ import annotations

from django.conf import settings
from django.contrib import messages
from django.contrib.auth import login
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect, render
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.debug import sensitive_post_parameters
from django.views.decorators.http import require_http_methods

from pricing.catalogues.files import select_sent
from pricing.following.sources import rates
from pricing.following.sources.selectors import shops
from pricing.following.sources.views import ShopFlow
from winecellar.accounts import local_browsers
from winecellar.accounts.adapter import PASSWORD_CHOSEN_AT
from winecellar.accounts.second_factor import lacks_second_factor
from winecellar.operators import labels, setup_links
from winecellar.operators.access import superuser_required
from winecellar.operators.forms import OperatorForm
from winecellar.operators.trial_email import send_test_email

FIRST_SHOP = ShopFlow(
    "operators/_setup_frame.html",
    add="setup-shop",
    shop="setup-preview",
    preview="setup-list",
    followed="setup-email",
    discarded="setup-shop",
    uploaded="setup-email",
)
UNFINISHED = "setup_is_unfinished"  # in the session, so that other pages can lead back


@never_cache
@sensitive_post_parameters()
@require_http_methods(["GET", "HEAD", "POST"])
def create_account(request: HttpRequest) -> HttpResponse:
    if setup_links.has_operator():
        if request.session.get(UNFINISHED):
            if shop := shops().followed().first():
                return redirect("setup-email", shop.pk)
            return redirect("setup-email" if select_sent().exists() else "setup-shop")
        return render(request, "operators/setup_done.html", status=410)
    form = OperatorForm(request.POST if request.method == "POST" else None)
    if form.is_valid():
        downloads_rates = form.cleaned_data.pop("downloads_rates")
        if operator := setup_links.create_operator(**form.cleaned_data):
            if downloads_rates:
                rates.subscribe(now=timezone.now())
            else:
                rates.decline(now=timezone.now())
            login(request, operator, backend=settings.AUTHENTICATION_BACKENDS[0])
            request.session[UNFINISHED] = True
            request.session[PASSWORD_CHOSEN_AT] = timezone.now().timestamp()
            return _leave_account_step(request)
        form.add_error("code", labels.WRONG_CODE)
    return render(request, "operators/setup_account.html", {"form": form})


def _leave_account_step(request: HttpRequest) -> HttpResponse:
    response = redirect("setup-shop")
    if local_browsers.may_be_local(request):  # the setup code came from the terminal
        local_browsers.remember(response)
    elif lacks_second_factor(request):
        messages.info(request, labels.SECOND_FACTOR_NEXT)
        return redirect("mfa_activate_totp")
    return response


@never_cache
@require_http_methods(["GET", "HEAD"])
def recognise_browser(request: HttpRequest) -> HttpResponse:
    """Opens the link that `serve` and `runserver` print on a local site. It signs nobody in."""
    if not (local_browsers.may_be_local(request) and local_browsers.is_link_key(request.GET.get("key", ""))):
        messages.error(request, labels.WRONG_CODE)
        return redirect("home")
    response = redirect("shops")
    local_browsers.remember(response)
    return response


@superuser_required
@require_http_methods(["GET", "HEAD", "POST"])
def check_email(request: HttpRequest, pk: int | None = None) -> HttpResponse:
    """Ends the setup on the wines of the shop `pk`, or on the page of shops if that step was skipped."""
    if request.method == "POST" and ("skip" in request.POST or send_test_email(request)):
        request.session.pop(UNFINISHED, None)
        return redirect("shop-wines", pk) if pk else redirect("shops")
    return render(request, "operators/setup_email.html")
