"""Serves the pages and actions for a row of bottles: show, edit, link to a wine, estimate, move and delete."""

from typing import Any

from django.contrib import messages
from django.core.exceptions import BadRequest
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect, render
from django.utils import timezone
from django.views.decorators.http import require_http_methods, require_POST, require_safe

from pricing.currencies.display_currency import shown_currency
from winecellar.cellars.bottles import labels, services
from winecellar.cellars.bottles.authors import find_other_author
from winecellar.cellars.bottles.browsing import list_bottles
from winecellar.cellars.bottles.forms import BottleForm, EstimateForm, MoveForm
from winecellar.cellars.bottles.selectors import find_bottle
from winecellar.cellars.matching.facts import describe_if_missing
from winecellar.cellars.matching.labels import confirm_match
from winecellar.cellars.matching.questions import is_asked
from winecellar.cellars.models import Cellar
from winecellar.cellars.notes.selectors import list_entries_of
from winecellar.cellars.valuation.history import bottle_value_history
from winecellar.cellars.valuation.labels import describe_source, format_source
from winecellar.cellars.valuation.other_vintages import read_other_vintages
from winecellar.cellars.valuation.values_now import list_values, sum_worth
from winecellar.cellars.value_sources import Source
from winecellar.cellars.views.helpers import FORM_METHODS, find_wine, get_query_text, own_cellar
from winecellar.cellars.views.notes import save_posted_rating
from winecellar.cellars.views.wine_search import search_wines
from winecellar.templatetags.cellar import bottle_count


@own_cellar
@require_safe
def bottle_page(request: HttpRequest, cellar: Cellar, pk: int) -> HttpResponse:
    return _bottle_response(request, cellar, pk)


def _bottle_response(request: HttpRequest, cellar: Cellar, pk: int, **forms: Any) -> HttpResponse:
    bottle = find_bottle(cellar, pk)
    now = timezone.now()
    today = timezone.localdate(now)
    describe_if_missing(pk)
    (row,) = list_bottles(cellar, [pk])
    (value,) = list_values(cellar, now=now, ids=[pk])
    context = {
        "cellar": cellar,
        "bottle": bottle,
        "is_asked": is_asked(cellar, bottle),
        "values": [
            (valuation, line, format_source(line.source, line.seen_on, valuation.day))
            for valuation, line in bottle_value_history(bottle, cellar, before=today)
        ],
        "row": row,
        "drink_window": labels.describe_drink_window(row, today.year) if bottle.quantity or bottle.on_order else None,
        "value": value,
        "worth": sum_worth(cellar, now=now, ids=[pk]),
        "source": describe_source(value.source, value.seen_on, now.date()),
        "is_estimated": value.source is Source.OWN,
        "is_valued_by_file": value.source is Source.IMPORTED,
        "other_vintages": read_other_vintages(bottle, year=today.year),
        "shown_currency": shown_currency(),
        "is_scaled": value.source.is_shop and bottle.wine is not None and bottle.wine.size_ml != bottle.size_ml,
        "consumptions": list_entries_of(cellar, bottle),
        "move_form": MoveForm(initial={"quantity": bottle.quantity, "location": bottle.location, "bin": bottle.bin}),
        **forms,
    }
    return render(request, "cellar/bottle.html", context)


@own_cellar
@require_http_methods(FORM_METHODS)
def bottle_edit(request: HttpRequest, cellar: Cellar, pk: int) -> HttpResponse:
    bottle = find_bottle(cellar, pk)
    form = BottleForm(request.POST or None, bottle=bottle, currency=cellar.currency)
    if other_author := find_other_author(cellar, bottle):
        form.leave_out_note()
    if request.method == "POST" and form.is_valid():
        try:
            bottle = services.update_bottles(
                cellar=cellar,
                bottle_id=pk,
                quantity=form.cleaned_data["quantity"],
                details=form.details(),
                now=timezone.now(),
                seen_version=request.POST.get("version"),
            )
        except services.EditConflictError as error:
            form.add_error(None, str(error))
        except services.CellarRefusedError as error:
            form.add_error("quantity", str(error))
        else:
            save_posted_rating(request, cellar, bottle, form)
            messages.success(request, labels.SAVED)
            return redirect("bottle", pk=pk)
    version = request.POST.get("version", bottle.version)
    context = {"form": form, "bottle": bottle, "version": version, "other_author": other_author}
    return render(request, "cellar/edit.html", context)


@own_cellar
@require_http_methods(FORM_METHODS)
def bottle_wine(request: HttpRequest, cellar: Cellar, pk: int) -> HttpResponse:
    """Searches for the bottle's wine (GET) and links it (POST)."""
    bottle = find_bottle(cellar, pk)
    if request.method == "POST":
        wine_id = request.POST.get("wine", "")
        wine = find_wine(wine_id) if wine_id else None
        any_vintage = "any_vintage" in request.POST
        bottle = services.link_wine(cellar=cellar, bottle_id=pk, wine=wine, any_vintage=any_vintage, now=timezone.now())
        messages.success(request, confirm_match(bottle))
        return redirect("bottle", pk=pk)
    text = get_query_text(request, "wine") if "wine" in request.GET else bottle.full_name
    search = search_wines(request, text, only_listed=True)
    return render(request, "cellar/wine.html", {"bottle": bottle, **search})


@own_cellar
@require_POST
def bottle_estimate(request: HttpRequest, cellar: Cellar, pk: int) -> HttpResponse:
    """Makes the amount that the page has shown the owner's estimate, or removes their estimate."""
    form = EstimateForm(request.POST)
    if not form.is_valid():
        raise BadRequest("An estimate needs an amount above 0 and a currency")
    changed = services.set_estimate(cellar=cellar, bottle_id=pk, now=timezone.now(), **form.cleaned_data)
    text = labels.ESTIMATE_SAVED if form.cleaned_data["amount"] else labels.ESTIMATE_REMOVED
    messages.success(request, text.format(bottles=bottle_count(changed)))
    return redirect("bottle", pk=pk)


@own_cellar
@require_POST
def bottle_move(request: HttpRequest, cellar: Cellar, pk: int) -> HttpResponse:
    form = MoveForm(request.POST)
    if form.is_valid():
        try:
            moved = services.move_bottles(cellar=cellar, bottle_id=pk, now=timezone.now(), **form.cleaned_data)
        except services.CellarRefusedError as error:
            form.add_error("quantity", str(error))
        else:
            text = labels.MOVED if moved.location else labels.MOVED_NOWHERE
            messages.success(request, text.format(bottles=bottle_count(moved.quantity), location=moved.location))
            return redirect("bottle", pk=pk)
    return _bottle_response(request, cellar, pk, move_form=form)


@own_cellar
@require_POST
def bottle_remove(request: HttpRequest, cellar: Cellar, pk: int) -> HttpResponse:
    services.delete_bottles(cellar=cellar, bottle_id=pk)
    messages.success(request, labels.DELETED)
    return redirect("cellar")


@own_cellar
@require_POST
def bottle_receive(request: HttpRequest, cellar: Cellar, pk: int) -> HttpResponse:
    arrived = services.receive_bottles(cellar=cellar, bottle_id=pk, now=timezone.now())
    if arrived:
        messages.success(request, labels.RECEIVED.format(bottles=bottle_count(arrived)))
    return redirect("bottle", pk=pk)


@own_cellar
@require_POST
def bottle_undo_consumption(request: HttpRequest, cellar: Cellar, pk: int) -> HttpResponse:
    bottle = services.undo_consumption(cellar=cellar, consumption_id=pk, now=timezone.now())
    messages.success(request, labels.CONSUMPTION_UNDONE)
    return redirect("bottle", pk=bottle.pk)
