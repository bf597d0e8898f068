"""Adds purchases that have arrived to the buyer's cellar, and takes that back."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from django.contrib import messages
from django.contrib.auth.decorators import login_required
from django.db import transaction
from django.db.models import QuerySet
from django.http import Http404, HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.utils import timezone
from django.views.decorators.http import require_http_methods, require_POST

from pricing.constants import LARGEST_PRICE
from winecellar.cellars.bottles import labels
from winecellar.cellars.bottles.services import CellarRefusedError, add_bottles, delete_bottles, get_or_create_cellar
from winecellar.cellars.models import Bottle
from winecellar.cellars.my_wines.services import join_purchase
from winecellar.cellars.user_cellars import cellar_id_of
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
    with transaction.atomic():
        own = Purchase.objects.select_for_update(no_key=True).filter(buyer=request.user.pk)
        purchase = get_object_or_404(own, pk=pk)
        if not purchase.can_undo_arrival:
            return redirect("purchase", pk=pk)
        cellar = get_or_create_cellar(user_id=request.user.pk, now=now)
        rows = list(_select_arrived(purchase).select_for_update(of=("self",)).order_by("pk"))
        if not _are_as_they_arrived(rows, purchase):
            messages.error(request, purchase_labels.ARRIVAL_NOT_UNDONE)
            return redirect("purchase", pk=pk)
        undo_arrival(buyer=request.user, purchase_id=pk, now=now)
        for row in rows:
            delete_bottles(cellar=cellar, bottle_id=row.pk)
    messages.success(request, purchase_labels.ARRIVAL_UNDONE_WITH_BOTTLES if rows else purchase_labels.ARRIVAL_UNDONE)
    return redirect("purchase", pk=pk)


def offers_undo(purchase: Purchase) -> bool:
    """Returns whether undoing an order's arrival would take back exactly what it has added."""
    return purchase.can_undo_arrival and _are_as_they_arrived(list(_select_arrived(purchase)), purchase)


def _select_arrived(purchase: Purchase) -> QuerySet[Bottle]:
    """Selects the rows of an arrival: several if some bottles were moved, and none if the buyer has deleted them."""
    assert purchase.buyer_id is not None
    assert purchase.arrived_at is not None
    return Bottle.objects.filter(cellar=cellar_id_of(purchase.buyer_id), created_at=purchase.arrived_at)


def _are_as_they_arrived(rows: Sequence[Bottle], purchase: Purchase) -> bool:
    return all(row.changed_at is None and row.quantity == purchase.quantity for row in rows)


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
