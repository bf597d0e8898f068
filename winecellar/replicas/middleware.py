"""Serves pages from replicas, and lets visitors always see their own writes.

After a request that may have written, a cookie keeps the primary's log position. The visitor's next pages come from a
replica only if it has replayed that position. If a replica fails during a page, the page is rendered again from the
primary. Must come after the session and message middleware.
"""

from __future__ import annotations

import zlib
from datetime import timedelta
from functools import cache

import structlog
from django.conf import settings
from django.core.exceptions import MiddlewareNotUsed
from django.db import DatabaseError, connection, connections
from django.db import Error as AnyDatabaseError
from django.http import HttpRequest, HttpResponse
from django.http.response import HttpResponseBase

from winecellar.replicas.replica import Replica, primary_position
from winecellar.replicas.router import ReadRouting, current_routing
from winecellar.web.middleware import GetResponse

log = structlog.get_logger(__name__)
COOKIE, SALT = "winecellar-written", "winecellar.replicas"
SAFE_METHODS = ("GET", "HEAD", "OPTIONS", "TRACE")
# No replica ever has this position, so the visitor reads from the primary until the cookie expires.
UNREACHABLE_POSITION = 2**64
# Replicas in use have everything committed REPLICA_MAX_LAG ago, so the cookie need not live much longer.
COOKIE_MARGIN = timedelta(minutes=1)


@cache
def get_replicas() -> tuple[Replica, ...]:
    """Returns the replicas' state, which all threads of this process share."""
    return tuple(Replica(alias) for alias in settings.REPLICAS)


class SeeYourOwnWriteMiddleware:
    def __init__(self, get_response: GetResponse) -> None:
        if not settings.REPLICAS:
            raise MiddlewareNotUsed
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponse:
        if request.path.startswith(settings.REPLICA_NO_VISITORS):
            return self.get_response(request)
        routing = ReadRouting(_choose_replica(request), _read_cookie(request))
        token = current_routing.set(routing)
        try:
            with connection.execute_wrapper(routing.watch_for_writes):
                response = self.get_response(request)
        finally:
            current_routing.reset(token)
        if routing.has_written or request.method not in SAFE_METHODS:
            _set_cookie(response)
        return response

    def process_exception(self, request: HttpRequest, exception: Exception) -> HttpResponseBase | None:
        """Renders the page again from the primary if the replica failed, unless the request has written something.

        The replica may have stopped, cancelled the query or lack a new column.
        """
        routing = current_routing.get()
        if routing is None or routing.has_written or routing.replica is None:
            return None
        if not isinstance(exception, AnyDatabaseError) or not connections[routing.replica.alias].errors_occurred:
            return None
        routing.replica.report_failure(exception)
        routing.use_primary()
        log.warning("replica.page_retried", path=request.path, error=type(exception).__name__)
        match = request.resolver_match
        assert match is not None, "a view has failed"
        try:
            response: HttpResponseBase = match.func(request, *match.args, **match.kwargs)
        except DatabaseError:
            return None  # Django then handles the first error
        return response


def _choose_replica(request: HttpRequest) -> Replica | None:
    """Returns the same replica for the same visitor, who would otherwise see older data on the next page."""
    if request.method not in SAFE_METHODS or request.path.startswith(settings.REPLICA_NEVER_FOR):
        return None
    visitor = request.COOKIES.get(settings.SESSION_COOKIE_NAME) or request.META.get("REMOTE_ADDR", "")
    return get_replicas()[zlib.crc32(visitor.encode(errors="replace")) % len(get_replicas())]


def _read_cookie(request: HttpRequest) -> int:
    return int(request.get_signed_cookie(COOKIE, default=None, salt=SALT) or 0)


def _set_cookie(response: HttpResponse) -> None:
    """Stores the primary's log position. Call it after the request's transactions have ended."""
    try:
        position = primary_position()
    except AnyDatabaseError:
        position = UNREACHABLE_POSITION
    response.set_signed_cookie(
        COOKIE,
        str(position),
        salt=SALT,
        max_age=settings.REPLICA_MAX_LAG + COOKIE_MARGIN,
        httponly=True,
        samesite="Lax",
        secure=settings.SESSION_COOKIE_SECURE,
    )
