"""Reads the cookies that browsers still hold under former names, so that sessions and open forms stay valid.

Other apps on the host may use the same names. So these cookies are never changed or deleted.
"""

from __future__ import annotations

from django.conf import settings
from django.db import Error as DatabaseError
from django.http import HttpRequest, HttpResponse

from winecellar.accounts import local_browsers
from winecellar.accounts.sessions import SessionStore
from winecellar.web import reader
from winecellar.web.middleware import GetResponse


class FormerCookiesMiddleware:
    def __init__(self, get_response: GetResponse) -> None:
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponse:
        former = {name: request.COOKIES[old] for name, old in _former_names().items() if old in request.COOKIES}
        session_key = former.pop(settings.SESSION_COOKIE_NAME, "")
        for name, value in former.items():
            request.COOKIES.setdefault(name, value)  # their readers check them
        if session_key == request.COOKIES.get(settings.SESSION_COOKIE_NAME) or not _is_our_session(session_key):
            return self.get_response(request)

        moved = {settings.SESSION_COOKIE_NAME: session_key}
        csrf_secret = former.get(settings.CSRF_COOKIE_NAME, "")
        if csrf_secret.isascii() and csrf_secret.isalnum():  # this session's open forms need it
            moved[settings.CSRF_COOKIE_NAME] = csrf_secret
        request.COOKIES.update(moved)
        response = self.get_response(request)
        for name in moved.keys() - response.cookies.keys():
            _set_cookie(response, name, moved[name])
        return response


def _former_names() -> dict[str, str]:
    """Returns each cookie's former name by its name. Production never accepts a session from plain `sessionid`."""
    return {
        settings.SESSION_COOKIE_NAME: "__Host-session" if settings.PRODUCTION else "sessionid",
        settings.CSRF_COOKIE_NAME: "__Host-csrf" if settings.PRODUCTION else "csrftoken",
        settings.KNOWN_DEVICE_COOKIE_NAME: "__Host-known-device" if settings.PRODUCTION else "known-device",
        local_browsers.COOKIE: "local-browser",
        reader.COOKIE: "timezone",
    }


def _is_our_session(session_key: str) -> bool:
    try:
        return session_key.isalnum() and bool(SessionStore(session_key).load())
    except DatabaseError:  # the view reports the outage
        return False


def _set_cookie(response: HttpResponse, name: str, value: str) -> None:
    response.set_cookie(
        name,
        value,
        max_age=settings.SESSION_COOKIE_AGE,
        domain=settings.SESSION_COOKIE_DOMAIN,
        secure=settings.SESSION_COOKIE_SECURE,
        httponly=True,
        samesite="Lax",
    )
    response["Cache-Control"] = "private, no-store"  # also for a picture, which proxies would otherwise share
