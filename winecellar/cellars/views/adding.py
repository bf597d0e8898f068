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
from winecellar.cellars.bottle_fields import MAX_LENGTHS
from winecellar.cellars.bottles import labels, services
from winecellar.cellars.bottles.forms import BottleForm
from winecellar.cellars.models import Cellar, LabelPhoto
from winecellar.cellars.photos.label_details import read_details
from winecellar.cellars.photos.labels import GONE_BEFORE_KEPT
from winecellar.cellars.photos.selectors import find_read_photo, list_lines
from winecellar.cellars.photos.services import add_with_photo
from winecellar.cellars.views.helpers import FORM_METHODS, find_wine, get_query_text, own_cellar, signed_in_user
from winecellar.cellars.views.notes import save_posted_rating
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
    return _add(request, cellar, wine, describe_wine(wine) | {"vintage": wine.vintage_label})


def describe_wine(wine: Wine) -> dict[str, Any]:
    """Returns the details that a bottle takes from its wine, except the vintage."""
    return {name: getattr(wine, name) for name in ("name", "producer", "size_ml", "colour", "country", "region")}


@own_cellar
@require_http_methods(FORM_METHODS)
def add_other(request: HttpRequest, cellar: Cellar) -> HttpResponse:
    return _add(request, cellar, None, {"name": get_query_text(request, "name")[: MAX_LENGTHS["name"]]})


@own_cellar
@require_http_methods(FORM_METHODS)
def add_from_label(request: HttpRequest, cellar: Cellar, pk: int) -> HttpResponse:
    """Fills the form with what a photo's label says. It can still be saved when the photo is gone."""
    initial = {}
    if photo := _find_photo(request, pk):
        initial = read_details(list_lines(photo), this_year=timezone.now().year)._asdict()
    if "vintage" in request.GET:
        initial["vintage"] = get_query_text(request, "vintage")
    return _add(request, cellar, None, initial, photo_id=pk)


def _add(
    request: HttpRequest, cellar: Cellar, wine: Wine | None, initial: dict[str, Any], photo_id: int | None = None
) -> HttpResponse:
    form = BottleForm(request.POST or None, initial={**initial, "quantity": 1}, currency=cellar.currency)
    if request.method == "POST" and form.is_valid():
        try:
            bottle = add_with_photo(
                cellar=cellar,
                quantity=form.cleaned_data["quantity"],
                details=form.details(),
                wine=wine,
                photo=find_photo_to_keep(request, photo_id) if photo_id else None,
                now=timezone.now(),
            )
        except services.CellarRefusedError as error:
            form.add_error("quantity", str(error))
        else:
            save_posted_rating(request, cellar, bottle, form)
            messages.success(request, labels.ADDED.format(bottles=bottle_count(bottle.quantity)))
            return redirect("bottle", pk=bottle.pk)
    photo = _find_photo(request, photo_id) if photo_id else None
    return render(request, "cellar/edit.html", {"form": form, "wine": wine, "photo": photo})


def find_photo_to_keep(request: HttpRequest, photo_id: int) -> LabelPhoto | None:
    """Returns the photo if the user wants it as their bottle's picture. Tells them if it is gone."""
    if "keeps_photo" not in request.POST:
        return None
    photo = _find_photo(request, photo_id)
    if photo is None:
        messages.info(request, GONE_BEFORE_KEPT)
    return photo


def _find_photo(request: HttpRequest, photo_id: int) -> LabelPhoto | None:
    return find_read_photo(photo_id, user_id=signed_in_user(request).pk, now=timezone.now())
