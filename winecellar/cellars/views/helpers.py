"""Loads the signed-in user's cellar, and reads query parameters, for the cellar's views."""

import re
from collections.abc import Callable
from functools import wraps
from typing import Any

from django.contrib import messages
from django.contrib.auth.views import redirect_to_login
from django.core.exceptions import BadRequest, ObjectDoesNotExist
from django.http import Http404, HttpRequest, HttpResponse
from django.http.response import HttpResponseBase
from django.shortcuts import redirect
from django.urls import reverse
from django.utils import timezone

from pricing.models import Wine
from security.sent_forms import offer_correction
from winecellar.accounts.models import User
from winecellar.cellars.bottles.labels import CORRECT_FIRST
from winecellar.cellars.bottles.services import get_or_create_cellar
from winecellar.cellars.models import Cellar
from winecellar.cellars.my_wines.cellar_names import CellarNames, MyWine
from winecellar.cellars.my_wines.edit_labels import describe_outcome
from winecellar.cellars.my_wines.namesakes import EditOutcome
from winecellar.cellars.my_wines.own_names import BOTTLE

NUMBER = re.compile(r"[0-9]{1,18}")


def own_cellar(view: Callable[..., HttpResponseBase]) -> Callable[..., HttpResponseBase]:
    """Passes the user's own or shared cellar to a view, and answers 404 for objects that are not in it.

    Visitors sign in first and return to the page, or to the cellar after a POST.
    """

    @wraps(view)
    def wrapped(request: HttpRequest, **kwargs: Any) -> HttpResponseBase:
        if request.user.pk is None:
            return redirect_to_login(reverse("cellar") if request.method == "POST" else request.get_full_path())
        currency = getattr(request.user, "currency", "")
        cellar = get_or_create_cellar(user_id=request.user.pk, now=timezone.now(), currency=currency)
        try:
            return view(request, cellar, **kwargs)
        except ObjectDoesNotExist as error:
            raise Http404("Not found in this user's cellar") from error

    return wrapped


def signed_in_user(request: HttpRequest) -> User:
    assert isinstance(request.user, User), "behind own_cellar"
    return request.user


def get_query_text(request: HttpRequest, name: str) -> str:
    text = request.GET.get(name, "").strip()
    if "\x00" in text:
        raise BadRequest(f"NUL in {name}")
    return text


def find_wine(wine_id: str) -> Wine:
    """Returns the wine, or the one that it was merged into. Raises Wine.DoesNotExist."""
    if "\x00" in wine_id:
        raise BadRequest("NUL in the wine's id")
    wine = Wine.objects.exclude(visibility=Wine.Visibility.PRIVATE).get(pk=wine_id)
    return wine.merged_into or wine


def find_my_wine(cellar: Cellar, kind: str, pk: int) -> MyWine:
    row = (kind, pk)
    wine = CellarNames(cellar.pk).find_by_rows([row]).get(row)
    if wine is None:
        raise Http404("Not a bottle or note of this user's cellar")
    return wine


def confirm_edit(request: HttpRequest, text: str, outcome: EditOutcome) -> None:
    """Shows the message of an edit, followed by what else it has changed."""
    sentences = describe_outcome(outcome, user_id=signed_in_user(request).pk)
    messages.success(request, " ".join([text, *sentences]))


def show_wine(bottle_id: int) -> HttpResponse:
    """Leads to the wine's page, opened at these bottles."""
    return redirect("my-wine", BOTTLE, bottle_id)


def offer_edit(response: HttpResponse, bottle_id: int, query: str = "") -> HttpResponse:
    """Marks the answer to a form that made this row. If it is changed and sent again, we offer the row's own page."""
    return offer_correction(response, address=reverse("bottle-edit", args=[bottle_id]) + query, button=CORRECT_FIRST)


def get_query_number(request: HttpRequest, name: str) -> int | None:
    text = get_query_text(request, name)
    return int(text) if NUMBER.fullmatch(text) else None


FORM_METHODS = ["GET", "HEAD", "POST"]
