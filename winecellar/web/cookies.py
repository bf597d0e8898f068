"""Keeps our cookies apart from those of other apps, and those of HTTPS apart from those of plain HTTP.

Browsers share cookies between all ports of a host. So ours begin with “winecellar-”, unless they begin with “__Host-”.
"""

from __future__ import annotations

from copy import copy

from django.conf import settings
from django.contrib.messages.storage.cookie import CookieStorage
from django.contrib.messages.storage.fallback import FallbackStorage
from django.contrib.messages.storage.session import SessionStorage
from django.core.exceptions import MiddlewareNotUsed
from django.http import HttpRequest, HttpResponse

from winecellar.web.middleware import GetResponse

OURS = "winecellar-"
SECURE = "__Secure-"


class MessageCookieStorage(CookieStorage):
    cookie_name = "winecellar-messages"


class MessageStorage(FallbackStorage):
    """Stores messages as Django does by default. It has no setting for their cookie's name."""

    storage_classes = (MessageCookieStorage, SessionStorage)


class SecureCookiesMiddleware:
    """Makes the cookies of HTTPS requests secure, on a site that also answers plain HTTP.

    They get a prefix, which other code never sees. Browsers do not let plain HTTP set a cookie with the name of a
    secure one, so without it a visit over HTTPS would prevent signing in at the site's own port.
    """

    def __init__(self, get_response: GetResponse) -> None:
        may_have_https = settings.PRODUCTION or settings.SITE_URL.startswith("https://")
        if settings.HTTPS_REQUIRED or not may_have_https:
            raise MiddlewareNotUsed
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponse:
        received = dict(request.COOKIES)
        for name, value in received.items():
            if name.startswith(SECURE + OURS):
                request.COOKIES[name.removeprefix(SECURE)] = value
        response = self.get_response(request)
        if _came_over_https(request):
            for name in [name for name in response.cookies if name.startswith(OURS)]:
                _make_secure(response, name, has_plain_twin=name in received)
        return response


def _came_over_https(request: HttpRequest) -> bool:
    """Believes any sender, since a false claim only makes that sender's own cookies stricter."""
    proxy_says_so = request.headers.get("X-Forwarded-Proto", "").startswith("https")
    form_says_so = request.headers.get("Origin", "").startswith("https://")
    has_secure_cookie = any(name.startswith((SECURE, "__Host-")) for name in request.COOKIES)
    return request.is_secure() or proxy_says_so or form_says_so or has_secure_cookie


def _make_secure(response: HttpResponse, name: str, *, has_plain_twin: bool) -> None:
    cookie = copy(response.cookies[name])
    cookie.set(SECURE + name, cookie.value, cookie.coded_value)
    cookie["secure"] = True
    response.cookies[cookie.key] = cookie
    is_deletion = not cookie.value
    if not (is_deletion and has_plain_twin):  # the twin would take the deleted cookie's place
        del response.cookies[name]
