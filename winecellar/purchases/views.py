"""Serves the pages to buy wine, view purchases, and add or remove a card. Another user's purchase is a 404."""

from __future__ import annotations

from typing import Any
from urllib.parse import urlencode

from django.conf import settings
from django.contrib import messages
from django.contrib.auth.decorators import login_required
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.utils import timezone
from django.utils.http import url_has_allowed_host_and_scheme
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods, require_POST, require_safe

from jobs.errors import PermanentError, TransientError
from security import rate_limits
from winecellar.purchases import labels, payments, selectors, services
from winecellar.purchases.delivery import format_address, one_line
from winecellar.purchases.emails import SIGNER
from winecellar.purchases.forms import BuyForm, DeliveryAddressForm, SeenPriceForm, ShippingForm, new_form
from winecellar.purchases.models import Purchase, StockItem
from winecellar.purchases.payments import NotSetUpError, cards
from winecellar.purchases.services import BuyRefusedError, TotalChangedError
from winecellar.purchases.state_machine import PurchaseRefusedError

MAX_ID_DIGITS = 18  # always fits a bigint


@login_required
@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def buy(request: HttpRequest, pk: int) -> HttpResponse:
    """Shows the order with its total, and buys. The same form sent twice leads to the same purchase.

    A buyer with an open order of the wine sees that first. Its link to order again names it in `after`, so the page to
    which Back returns asks again once there is a newer order.
    """
    if request.method != "POST":
        return _buy_page(request, pk, request.GET.get("quantity", ""))
    form, quantity = BuyForm(request.POST), request.POST.get("quantity", "")
    if not form.is_valid():
        return _buy_page(request, pk, quantity, error=form.error)
    try:
        purchase = services.buy(buyer=request.user, item_id=pk, now=timezone.now(), **form.order)
    except StockItem.DoesNotExist as error:
        raise Http404("No such stock") from error
    except BuyRefusedError as error:
        confirmed = form.order if isinstance(error, TotalChangedError) else None
        return _buy_page(request, pk, quantity, error=str(error), confirmed=confirmed)
    return redirect("purchase", pk=purchase.pk)


def _buy_page(
    request: HttpRequest, pk: int, quantity: str, *, error: str = "", confirmed: dict[str, Any] | None = None
) -> HttpResponse:
    """Renders the checkout. `confirmed`: the form's values, if the total has changed since, to show both totals."""
    assert request.user.pk is not None, "behind login_required"
    try:
        checkout = selectors.get_checkout(pk, quantity=quantity[:3], address=_address(request))
    except StockItem.DoesNotExist as missing:
        raise Http404("No such stock") from missing
    item = checkout.item
    card = selectors.get_card(request.user.pk)
    open_order = selectors.find_open_order(user_id=request.user.pk, item_id=pk)
    after = open_order.reference if open_order else ""
    page = f"{request.path}?{urlencode({'after': after})}&" if after else f"{request.path}?"
    context = {
        "item": item,
        "checkout": checkout,
        "form": new_form(checkout, card=card, after=after),
        "card": card,
        "open_order": open_order,
        "open_order_label": selectors.status_label(open_order) if open_order else "",
        "must_ask": bool(after) and after != request.GET.get("after"),
        "before_quantity": f"{page}quantity=",
        "here": f"{page}quantity={checkout.quantity}",
        "old_price": _read_old_price(request, checkout),
        "is_email_confirmed": bool(getattr(request.user, "address_is_confirmed", False)),
        "is_available": bool(item.free) and item.wine.retired_at is None,
        "error": error,
        "confirmed": confirmed,
    }
    return render(request, "purchases/buy.html", context)


def _read_old_price(request: HttpRequest, checkout: selectors.Checkout) -> dict[str, Any] | None:
    """Returns the price and the currency that the wine's page showed, if they have changed since."""
    seen = SeenPriceForm(request.GET)
    present = {"price": checkout.listed_price, "currency": checkout.item.currency}
    return seen.cleaned_data if seen.is_valid() and seen.cleaned_data != present else None


def _address(request: HttpRequest) -> dict[str, str]:
    address: dict[str, str] = getattr(request.user, "delivery_address", {})
    return address


@login_required
@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def delivery_address(request: HttpRequest) -> HttpResponse:
    next_page = request.POST.get("next") or request.GET.get("next", "")
    if not url_has_allowed_host_and_scheme(next_page, allowed_hosts=None):
        next_page = reverse("purchases")
    initial = _address(request) or {"name": getattr(request.user, "name", "")}
    form = DeliveryAddressForm(request.POST or None, initial=initial)
    assert request.user.pk is not None, "behind login_required"
    note = labels.OPEN_ORDERS_KEEP_ADDRESS if selectors.select_open_orders(request.user.pk).exists() else ""
    if request.method == "POST" and form.is_valid():
        services.save_address(buyer=request.user, address=form.cleaned_data)
        messages.success(request, labels.ADDRESS_SAVED)
        if note:
            messages.info(request, note)
        return redirect(next_page)
    return render(request, "purchases/address.html", {"form": form, "next": next_page, "note": note})


@login_required
@never_cache
@require_safe
def purchase_page(request: HttpRequest, pk: int) -> HttpResponse:
    assert request.user.pk is not None, "behind login_required"
    try:
        status = selectors.get_purchase_status(user_id=request.user.pk, pk=pk)
    except Purchase.DoesNotExist as error:
        raise Http404("Purchase not found") from error
    if "payment_intent" in request.GET:  # back from the bank, for an order without a `return_url`
        services.check_payment_now(purchase=status.purchase)
        return redirect("purchase", pk=pk)
    page = "purchases/_order.html" if "standing" in request.GET else "purchases/detail.html"
    context = {"status": status, "purchase": status.purchase, "most_undone": settings.UNDONE_PURCHASES_PER_DAY}
    return render(request, page, context)


@login_required
@require_POST
def purchase_cancel(request: HttpRequest, pk: int) -> HttpResponse:
    try:
        is_canceled = services.cancel_order(buyer=request.user, purchase_id=pk, now=timezone.now())
    except Purchase.DoesNotExist as error:
        raise Http404("Purchase not found") from error
    except PurchaseRefusedError:
        messages.error(request, labels.TOO_LATE_TO_CANCEL)
    else:
        if is_canceled:  # otherwise the order's status says what happens next, and stays true
            messages.success(request, labels.ORDER_CANCELED)
    return redirect("purchase", pk=pk)


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def ship_order(request: HttpRequest, key: str) -> HttpResponse:
    """Lets the merchant confirm shipping or a cancellation, or decline the order, through the link in their emails.

    Until the order has arrived, the same page corrects the tracking number.
    """
    purchase = Purchase.objects.filter(reference=SIGNER.read(key) or "").first()
    if purchase is None:
        raise Http404("Invalid link")
    if request.method == "POST" and not rate_limits.consume(
        request, action="ship-order", key=purchase.reference, rates=settings.ACTION_RATES
    ):
        return rate_limits.too_many_requests(request)
    form = ShippingForm(request.POST if request.method == "POST" else None, initial={"tracking": purchase.tracking})
    if request.method == "POST" and form.is_valid():
        _save_merchants_answer(purchase.reference, request.POST.get("act", ""), form.cleaned_data["tracking"])
        return redirect("ship-order", key=key)
    return render(request, "purchases/ship.html", {"purchase": purchase, "form": form})


def _save_merchants_answer(reference: str, act: str, tracking: str) -> None:
    now = timezone.now()
    match act:
        case "cancel":
            services.accept_cancellation(reference=reference, now=now)
        case "decline":
            services.decline_order(reference=reference, now=now)
        case _:
            services.confirm_shipping(reference=reference, tracking=tracking, is_correction=act == "correct", now=now)


@login_required
@require_safe
def purchase_list(request: HttpRequest) -> HttpResponse:
    assert request.user.pk is not None, "behind login_required"
    if "order" in request.GET:
        return _open_order(request, request.user.pk)
    text = request.GET.get("before", "")
    before = int(text) if text.isascii() and text.isdigit() and len(text) <= MAX_ID_DIGITS else None
    history = selectors.list_purchases(user_id=request.user.pk, before=before)
    card = selectors.get_card(request.user.pk)
    context = {
        "history": history,
        "is_first_page": before is None,
        "card": card,
        "ship_to": one_line(format_address(_address(request))),
    }
    return render(request, "purchases/list.html", context)


def _open_order(request: HttpRequest, user_id: int) -> HttpResponse:
    """Leads from the link in an email, or from the bank's page, to the purchase."""
    purchase = selectors.find_purchase(user_id=user_id, reference=request.GET["order"])
    if purchase is None:
        raise Http404("Purchase not found")
    if "payment_intent" in request.GET:
        services.check_payment_now(purchase=purchase)
    return redirect("purchase", pk=purchase.pk)


@login_required
@require_POST
def card_remove(request: HttpRequest) -> HttpResponse:
    cards.remove_card(user=request.user, now=timezone.now())
    messages.success(request, labels.CARD_REMOVED)
    return redirect("purchases")


NEXT_PAGE = "card-back-to"  # in the session: the page to return to after adding a card
FAILURES = (TransientError, PermanentError, NotSetUpError)


@login_required
@require_POST
def card_begin(request: HttpRequest) -> HttpResponse:
    """Leads to the provider's page to add a card."""
    next_page = request.POST.get("next", "")
    if url_has_allowed_host_and_scheme(next_page, allowed_hosts=None):
        request.session[NEXT_PAGE] = next_page
    try:
        address = cards.begin_card(user=request.user, back_to=settings.SITE_URL + reverse("card-back"))
    except FAILURES:
        messages.error(request, labels.PAYMENT_UNAVAILABLE)
        return redirect(_next_page(request))
    if "redirect" in request.POST and settings.PAYMENTS and address.startswith(f"{settings.PAYMENTS.card_origin}/"):
        return redirect(address)
    # The form's CSP would block a redirect: its page does not allow the provider, or the provider uses another domain.
    return HttpResponse(headers={"Refresh": f"0; url={address}"})


@login_required
@require_safe
def card_back(request: HttpRequest) -> HttpResponse:
    """Saves the new card, if there is one, when the user returns from the provider's page."""
    session_id = request.GET.get("session_id", "")
    if not session_id.replace("_", "").isalnum():
        messages.info(request, labels.NO_CARD_ADDED)
        return redirect(_next_page(request))
    try:
        card = payments.get_provider().finish_card(session_id)
    except FAILURES:
        messages.error(request, labels.PAYMENT_UNAVAILABLE)
        return redirect(_next_page(request))
    if card is None or not cards.save_card(user=request.user, card=card, now=timezone.now()):
        messages.info(request, labels.NO_CARD_ADDED)
    else:
        messages.success(request, labels.CARD_ADDED.format(card=card.label))
    return redirect(request.session.pop(NEXT_PAGE, "") or "purchases")


def _next_page(request: HttpRequest) -> str:
    return str(request.session.get(NEXT_PAGE, "") or reverse("purchases"))
