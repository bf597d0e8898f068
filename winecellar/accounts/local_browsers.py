"""Recognises the browsers of this computer, in which operators of a local site need no second factor.

A request cannot show that: a proxy on this computer may pass on a stranger's request exactly as a browser here would
send it. So a browser proves it by opening a link that `serve` or `runserver` prints, and gets a cookie.
"""

from __future__ import annotations

from datetime import timedelta

from django.conf import settings
from django.core import signing
from django.http import HttpRequest, HttpResponse

from winecellar.config.published_key import is_local

COOKIE = "winecellar-local-browser"
LINK_SALT, COOKIE_SALT = "winecellar.accounts.local_browsers.link", "winecellar.accounts.local_browsers.cookie"


def are_exempt() -> bool:
    """Returns whether this site needs a second factor except in local browsers."""
    return settings.STAFF_NEED_SECOND_FACTOR and not settings.LOCAL_STAFF_NEED_SECOND_FACTOR


def may_be_local(request: HttpRequest) -> bool:
    """Returns whether the cookie would exempt the browser of this request."""
    return are_exempt() and is_local(request.META.get("REMOTE_ADDR", ""))


def is_recognised(request: HttpRequest) -> bool:
    return may_be_local(request) and _is_signed(request.COOKIES.get(COOKIE, ""), COOKIE_SALT, settings.KNOWN_DEVICE_AGE)


def make_link_key() -> str:
    return _signer(LINK_SALT).sign("local")


def is_link_key(key: str) -> bool:
    return _is_signed(key, LINK_SALT, settings.SETUP_LINK_LIFETIME)


def remember(response: HttpResponse) -> None:
    value = _signer(COOKIE_SALT).sign("local")
    response.set_cookie(COOKIE, value, max_age=settings.KNOWN_DEVICE_AGE, httponly=True, samesite="Lax")


def _is_signed(text: str, salt: str, max_age: timedelta) -> bool:
    try:
        _signer(salt).unsign(text, max_age=max_age)
    except signing.BadSignature:
        return False
    return True


def _signer(salt: str) -> signing.TimestampSigner:
    return signing.TimestampSigner(salt=salt, fallback_keys=[])  # the published key may be among the fallbacks
