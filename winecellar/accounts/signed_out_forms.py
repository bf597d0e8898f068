"""Tells people that their form was not saved, if they were no longer signed in when they sent it."""

from __future__ import annotations

from collections.abc import Callable
from urllib.parse import parse_qs, urlsplit

from django.contrib import messages
from django.contrib.auth import REDIRECT_FIELD_NAME
from django.contrib.auth.views import redirect_to_login
from django.http import HttpRequest, HttpResponse
from django.urls import reverse
from django.utils.http import url_has_allowed_host_and_scheme

from winecellar.accounts import labels

SIGN_IN_ROUTES = ("account_login", "admin:login")


class SignedOutFormMiddleware:
    """Adds the message wherever a view answers a form by asking its sender to sign in first."""

    def __init__(self, get_response: Callable[[HttpRequest], HttpResponse]) -> None:
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponse:
        response = self.get_response(request)
        if request.method != "POST":
            return response
        next_page = _find_page_after_sign_in(response)
        if not next_page or request.user.is_authenticated:
            return response
        messages.error(request, labels.SIGNED_OUT_NOTHING_SAVED)
        form_page = _find_form_page(request)
        if form_page and next_page == request.get_full_path():  # many addresses only take a POST
            return redirect_to_login(form_page)
        return response


def _find_page_after_sign_in(response: HttpResponse) -> str:
    """Returns the page for which the response demands signing in, or "".

    A form that has worked can end on the sign-in page too, but names no such page.
    """
    location = urlsplit(response.get("Location", ""))
    next_page = parse_qs(location.query).get(REDIRECT_FIELD_NAME, [""])[0]
    if next_page and location.path in map(reverse, SIGN_IN_ROUTES):
        return next_page
    return ""


def _find_form_page(request: HttpRequest) -> str:
    """Returns the path and query of our page from which the form was sent, or "" if the browser does not say."""
    referrer = request.headers.get("Referer", "")
    if not url_has_allowed_host_and_scheme(referrer, allowed_hosts={request.get_host()}):
        return ""
    return urlsplit(referrer)._replace(scheme="", netloc="").geturl()
