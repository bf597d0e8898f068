"""Shows pages in the reader's time zone and currency: those of their settings, or else of their browser.

They are looked up when a page first shows a time or a price. So redirects and error pages need no database.
"""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime, timedelta, tzinfo
from functools import cache
from zoneinfo import ZoneInfo, available_timezones

from babel.core import get_global
from babel.numbers import get_territory_currencies
from django.contrib.auth.signals import user_logged_in
from django.db import Error as DatabaseError
from django.http import HttpRequest, HttpResponse
from django.utils import timezone

from pricing.constants import CURRENCIES, PRICE_CURRENCY
from pricing.currencies import display_currency

COOKIE = "timezone"  # set by static/timezone.js
ADMIN = "/admin/"  # operators compare times with logs, which are in UTC


class ReaderMiddleware:
    def __init__(self, get_response: Callable[[HttpRequest], HttpResponse]) -> None:
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponse:
        if request.path_info.startswith(ADMIN):
            return self.get_response(request)
        find = cache(lambda: reader_settings(request))
        with timezone.override(ReaderZone(find)), display_currency.shown_in(lambda: find()[1]):
            return self.get_response(request)


class ReaderZone(tzinfo):
    """The time zone of `reader_settings`, looked up when it is first used."""

    def __init__(self, find: Callable[[], tuple[str, str]]) -> None:
        self._find = find

    @property
    def zone(self) -> ZoneInfo:
        return ZoneInfo(self._find()[0])

    def utcoffset(self, at: datetime | None) -> timedelta | None:
        return self.zone.utcoffset(at)

    def dst(self, at: datetime | None) -> timedelta | None:
        return self.zone.dst(at)

    def tzname(self, at: datetime | None) -> str | None:
        return self.zone.tzname(at)

    def fromutc(self, at: datetime) -> datetime:
        return self.zone.fromutc(at.replace(tzinfo=self.zone))

    def __str__(self) -> str:
        return str(self.zone)


def reader_settings(request: HttpRequest) -> tuple[str, str]:
    """Returns the time zone and the currency. Someone who has chosen none gets those of their browser."""
    zone = browser_timezone(request)
    try:
        user = request.user
        chosen_zone, chosen_currency = getattr(user, "time_zone", ""), getattr(user, "currency", "")
    except DatabaseError:  # the view fails too, and its error gets a page
        chosen_zone = chosen_currency = ""
    zone = chosen_zone if chosen_zone in available() else zone
    return zone or "UTC", chosen_currency or currency_of(zone)


def browser_timezone(request: HttpRequest) -> str:
    """Returns the name of the browser's time zone, or "" if it is not known yet."""
    name = request.COOKIES.get(COOKIE, "")
    return name if name in available() else ""


@cache
def available() -> frozenset[str]:
    return frozenset(available_timezones())


@cache
def currency_of(zone: str) -> str:
    """Returns the currency of the country of a time zone, or dollars."""
    zone = get_global("zone_aliases").get(zone, zone)  # browsers use old names, such as Asia/Calcutta
    territory = get_global("zone_territories").get(zone, "")
    codes = get_territory_currencies(territory) if territory else []
    return next((code for code in codes if code in CURRENCIES), PRICE_CURRENCY)


def save_browser_timezone(sender: object, request: HttpRequest, user: object, **_: object) -> None:
    """Keeps the browser's time zone for emails, unless the person has one. A receiver of Django's signal."""
    zone = browser_timezone(request)
    if zone and not getattr(user, "time_zone", zone):
        user.time_zone = zone  # type: ignore[attr-defined]
        user.save(update_fields=["time_zone"])  # type: ignore[attr-defined]


user_logged_in.connect(save_browser_timezone)
