"""Lets a view say what Back and a reload need to know of its form. `winecellar/web/sent_forms.py` does the rest."""

from __future__ import annotations

import secrets
from collections.abc import Callable
from dataclasses import dataclass
from functools import wraps
from typing import Any, TypeVar, cast

from django.http import HttpRequest, HttpResponse, HttpResponseBase
from django.shortcuts import redirect
from django.urls import reverse

FORM_ID = "form"  # in the query of a form's page
IS_CORRECTION = "is_correction"  # a field beside those that were changed after Back

View = TypeVar("View", bound=Callable[..., HttpResponseBase])


@dataclass(frozen=True)
class FormAnswer:
    """What a view says about its response to a form."""

    afterwards: str = ""  # where a reload leads, if the response is no redirect
    shows_secret: bool = False
    correction: dict[str, str] | None = None  # its `address` and `button`


def adds_something(view: View) -> View:
    """Gives each visit to a form's page an address of its own, to which the form must be sent.

    Back fetches the page again, so the address is all that is left of the first visit. Only browsers have Back.
    """

    @wraps(view)
    def with_form_id(request: HttpRequest, *args: Any, **kwargs: Any) -> HttpResponseBase:
        is_browser = "text/html" in request.headers.get("Accept", "")
        if request.method == "GET" and is_browser and FORM_ID not in request.GET:
            return redirect(make_new_address(request))
        return view(request, *args, **kwargs)

    return cast(View, with_form_id)


def make_new_address(request: HttpRequest) -> str:
    """Returns the request's address for a form that has not been sent yet."""
    query = request.GET.copy()
    query[FORM_ID] = secrets.token_urlsafe(8)
    return f"{request.path}?{query.urlencode()}"


def mark_as_result(response: HttpResponse, *, afterwards: str) -> HttpResponse:
    """Marks a page that reports success without a redirect. A reload leads to the address `afterwards`."""
    return _mark(response, FormAnswer(afterwards=afterwards))


def shown_once(response: HttpResponse, *, afterwards: str) -> HttpResponse:
    """Marks a page that shows a new secret. A reload leads to the page with the name `afterwards`, and makes none."""
    return _mark(response, FormAnswer(afterwards=reverse(afterwards), shows_secret=True))


def offer_correction(response: HttpResponse, *, address: str, button: str) -> HttpResponse:
    """Marks the answer to a form that added something. If it is changed and sent again, it can go to `address`.

    That page gets only the changed fields, and IS_CORRECTION. It must show them before it saves them.
    """
    return _mark(response, FormAnswer(correction={"address": address, "button": button}))


def _mark(response: HttpResponse, answer: FormAnswer) -> HttpResponse:
    response.form_answer = answer  # type: ignore[attr-defined]
    return response


def read_answer(response: HttpResponse) -> FormAnswer:
    return getattr(response, "form_answer", FormAnswer())
