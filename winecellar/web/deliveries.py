"""Adds purchases that have arrived to the buyer's cellar, and takes that back."""

from __future__ import annotations

from datetime import datetime
from typing import Any

from django.contrib import messages
from django.contrib.auth.decorators import login_required
from django.db import transaction
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.utils import timezone
from django.views.decorators.http import require_http_methods, require_POST

from pricing.constants import LARGEST_PRICE
from winecellar.cellars.bottles import labels
from winecellar.cellars.bottles.services import CellarRefusedError, add_bottles, delete_bottles, get_or_create_cellar
from winecellar.cellars.my_wines.services import join_purchase
from winecellar.purchases import labels as purchase_labels
from winecellar.purchases.models import Purchase
from winecellar.purchases.services import NotShippedError, confirm_arrival, undo_arrival
from winecellar.templatetags.cellar import bottle_count


@login_required
@require_http_methods(["GET", "HEAD", "POST"])
def purchase_arrived(request: HttpRequest, pk: int) -> HttpResponse:
    """Adds the bottles to the cellar, once. Asks first if the order is not shipped."""
    assert request.user.pk is not None, "behind login_required"
    if request.method != "POST":
        return _ask_if_arrived(request, pk)
    now = timezone.now()
    try:
        with transaction.atomic():
            purchase = confirm_arrival(buyer=request.user, purchase_id=pk, is_sure="is_sure" in request.POST, now=now)
            if purchase is None:
                return redirect("purchase", pk=pk)
            cellar = get_or_create_cellar(user_id=request.user.pk, now=now)
            wine, details = purchase.item.wine, _details(purchase)
            bottle = add_bottles(cellar=cellar, quantity=purchase.quantity, details=details, wine=wine, now=now)
            join_purchase(cellar=cellar, bottle_id=bottle.pk, details=details, now=now)
    except Purchase.DoesNotExist as error:
        raise Http404("No such purchase of this person") from error
    except NotShippedError:
        return redirect("purchase-arrived", pk=pk)  # so that Back and a reload can show the question
    except CellarRefusedError as error:
        messages.error(request, str(error))
        return redirect("purchase", pk=pk)
    messages.success(request, labels.RECEIVED.format(bottles=bottle_count(purchase.quantity)))
    if purchase.can_undo_arrival:
        return redirect("purchase", pk=pk)
    return redirect("my-wine", "bottle", bottle.pk)


def _ask_if_arrived(request: HttpRequest, pk: int) -> HttpResponse:
    purchase = get_object_or_404(Purchase, pk=pk, buyer=request.user.pk)
    if not (purchase.is_bought and purchase.is_unshipped):
        return redirect("purchase", pk=pk)
    return render(request, "purchases/arrived.html", {"purchase": purchase})


@login_required
@require_POST
def purchase_not_arrived(request: HttpRequest, pk: int) -> HttpResponse:
    assert request.user.pk is not None, "behind login_required"
    now = timezone.now()
    try:
        with transaction.atomic():
            if arrived_at := undo_arrival(buyer=request.user, purchase_id=pk, now=now):
                messages.success(request, _remove_bottles(request.user.pk, arrived_at, now))
    except Purchase.DoesNotExist as error:
        raise Http404("No such purchase of this person") from error
    return redirect("purchase", pk=pk)


def _remove_bottles(user_id: int, arrived_at: datetime, now: datetime) -> str:
    """Deletes the bottles that an arrival has added, unless one was opened or has a note. Returns what to report."""
    cellar = get_or_create_cellar(user_id=user_id, now=now)
    rows = cellar.bottles.filter(created_at=arrived_at)  # several, if some bottles were moved
    if not rows:
        return purchase_labels.ARRIVAL_UNDONE
    if any(row.consumptions.exists() or row.note for row in rows):
        return purchase_labels.ARRIVAL_UNDONE_BOTTLES_KEPT
    for row in rows:
        delete_bottles(cellar=cellar, bottle_id=row.pk)
    return purchase_labels.ARRIVAL_UNDONE_WITH_BOTTLES


def _details(purchase: Purchase) -> dict[str, Any]:
    wine = purchase.item.wine
    copied = ("name", "producer", "vintage", "size_ml", "colour", "country", "region")
    has_price = purchase.unit_price <= LARGEST_PRICE
    return {
        **{name: getattr(wine, name) for name in copied},
        "non_vintage": wine.vintage is None and not wine.vintage_unknown,
        "paid": purchase.unit_price if has_price else None,
        "paid_currency": purchase.currency if has_price else "",
        "purchased_on": timezone.localdate(purchase.created_at),
        "store": purchase.merchant_name,
    }
