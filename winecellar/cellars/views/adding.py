"""Serves the pages that add bottles."""

from typing import Any

from django.contrib import messages
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect, render
from django.utils import timezone
from django.views.decorators.http import require_http_methods, require_safe

from pricing.models import Wine
from pricing.search.query import Query, find
from pricing.selectors import list_wines
from winecellar.cellars import labels, services
from winecellar.cellars.forms import BottleForm
from winecellar.cellars.models import Cellar
from winecellar.cellars.views.helpers import FORM_METHODS, find_wine, get_query_text, own_cellar
from winecellar.templatetags.cellar import bottle_count


@own_cellar
@require_safe
def add_search(request: HttpRequest, cellar: Cellar) -> HttpResponse:
    return render(request, "cellar/add.html", search_context(request))


def search_context(request: HttpRequest) -> dict[str, Any]:
    search = get_query_text(request, "wine")
    if not search:
        return {"wine_search": ""}
    found = find(Query(text=search), after=request.GET.get("after", ""))
    are_guesses = found.is_partial or found.missing_vintage or found.corrected
    return {
        "wine_search": search,
        "found": found,
        "wines": list_wines(found.wine_ids, now=timezone.now()),
        "has_match": bool(found.wine_ids) and not are_guesses,
    }


@own_cellar
@require_http_methods(FORM_METHODS)
def add_wine(request: HttpRequest, cellar: Cellar, wine_id: str) -> HttpResponse:
    wine = find_wine(wine_id)
    initial = {
        "name": wine.name,
        "producer": wine.producer,
        "vintage": wine.vintage_label,
        "size_ml": wine.size_ml,
        "colour": wine.colour,
        "country": wine.country,
        "region": wine.region,
    }
    return _add(request, cellar, wine, initial)


@own_cellar
@require_http_methods(FORM_METHODS)
def add_other(request: HttpRequest, cellar: Cellar) -> HttpResponse:
    return _add(request, cellar, None, {"name": get_query_text(request, "name")[:200]})


def _add(request: HttpRequest, cellar: Cellar, wine: Wine | None, initial: dict[str, Any]) -> HttpResponse:
    form = BottleForm(request.POST or None, initial={**initial, "quantity": 1}, currency=cellar.currency)
    if request.method == "POST" and form.is_valid():
        try:
            bottle = services.add_bottles(
                cellar=cellar,
                quantity=form.cleaned_data["quantity"],
                details=form.details(),
                wine=wine,
                now=timezone.now(),
            )
        except services.CellarRefusedError as error:
            form.add_error("quantity", str(error))
        else:
            messages.success(request, labels.ADDED.format(bottles=bottle_count(bottle.quantity)))
            return redirect("bottle", pk=bottle.pk)
    return render(request, "cellar/edit.html", {"form": form, "wine": wine})
