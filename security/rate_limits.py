"""Limits how often somebody may do something, for all hosts together. The only module that uses allauth's internals.

allauth counts sign-ins, and we count everything else with the same limiter. Its public interface takes no rates of our
own, ignores GET requests, and lets a client get a new counter for sign-ins by changing the Host header. A system
check notices if a new release drops what we override (winecellar/deployment/library_checks.py).
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Protocol

from allauth.core.internal import ratelimit
from django.http import HttpRequest, HttpResponse


def consume(request: HttpRequest, *, action: str, key: str, rates: Mapping[str, str], app: str = "winecellar") -> bool:
    """Counts a request, whatever its method. Returns False if it exceeds `rates[action]`, such as “5/m/key,20/h/ip”.

    `app` is a part of the counter's name.
    """
    return bool(ratelimit.consume(request, app=app, action=action, key=key, config=rates, limit_get=True))


def consume_by_key(*, action: str, key: str, rate: str) -> bool:
    """Counts without a request. Returns False if that exceeds a rate such as “5/h/key”."""
    return consume(HttpRequest(), action=action, key=key, rates={action: rate})


class Attempt(Protocol):
    def rollback(self) -> None:
        """Takes the attempt back, so that it does not count."""


def count_attempt(request: HttpRequest, *, action: str, key: str) -> Attempt | None:
    """Counts a POST request by a rate in settings.ACCOUNT_RATE_LIMITS. Returns None if there were too many."""
    attempt: Attempt | None = ratelimit.consume(request, app="allauth.account", action=action, key=key)
    return attempt


def too_many_requests(request: HttpRequest) -> HttpResponse:
    """Returns the site's page for status 429."""
    response: HttpResponse = ratelimit.respond_429(request)
    return response


class SignInLimits:
    """Changes how allauth's adapter counts attempts to sign in. Put it before that among the base classes."""

    def take_back_on_success(self, attempt: Attempt) -> None:
        """Makes allauth treat an attempt that `pre_authenticate` has counted like one of its own."""
        self._login_failed_rl_usage = attempt

    def _get_login_attempts_cache_key(self, request: HttpRequest, **credentials: Any) -> str:
        """Leaves out the Host header, which allauth includes: with another port, a client would get a new counter."""
        return str(credentials.get("email", credentials.get("username", ""))).lower()
