"""Answers /healthz, /readyz and /metrics for MonitoringMiddleware, with one query at most."""

from __future__ import annotations

import ipaddress
import time
from collections.abc import Callable
from contextlib import suppress
from datetime import timedelta
from typing import Any

from django.conf import settings
from django.core import signing
from django.db import Error
from django.http import HttpRequest, HttpResponse, JsonResponse

from jobs import views
from jobs.lib import database
from jobs.lib.database import execute, outage
from winecellar.deployment.disk.space import database_disk_is_full
from winecellar.deployment.pending_migrations import compare_migrations

View = Callable[[HttpRequest], HttpResponse]
PLAIN = "text/plain; charset=utf-8"
DISK_FULL_SECONDS = 30  # after the last such error, requests must come again to show whether there is room


PROXY_REPORT_HEADER = "X-Proxy-Report"
PROXY_REPORT_AGE = timedelta(minutes=1)
_signer = signing.TimestampSigner(salt="winecellar.web.health")


def sign_proxy_request() -> str:
    """Returns the value of PROXY_REPORT_HEADER with which `manage.py doctor` asks how a request arrives."""
    return _signer.sign("proxy")


def healthz(request: HttpRequest) -> HttpResponse:
    """Reports that the process is alive. Does not use the database, whose failure is no reason for a restart."""
    if PROXY_REPORT_HEADER in request.headers:
        with suppress(signing.BadSignature):
            _signer.unsign(request.headers[PROXY_REPORT_HEADER], max_age=PROXY_REPORT_AGE)
            return JsonResponse(_report_proxy(request))
    return HttpResponse("ok\n", content_type=PLAIN)


def _report_proxy(request: HttpRequest) -> dict[str, Any]:
    forwarded_for = request.headers.get("X-Forwarded-For", "")
    accepts_changes = None
    with suppress(Error):
        accepts_changes = database.fetch_value("SELECT current_setting('transaction_read_only')") == "off"
    return {
        "host": request.headers.get("Host", ""),
        "is_secure": request.is_secure(),
        "forwarded_proto": request.headers.get("X-Forwarded-Proto"),
        "forwarded_for": len(forwarded_for.split(",")) if forwarded_for else 0,
        "trusted_proxies": settings.ALLAUTH_TRUSTED_PROXY_COUNT,
        "accepts_changes": accepts_changes,
    }


class _MigrationCheck:
    """Checks that all migrations are applied, until they are."""

    def __init__(self) -> None:
        self.has_passed = False

    def __call__(self) -> bool:
        if not self.has_passed:
            self.has_passed = not compare_migrations().missing
        return self.has_passed


is_migrated = _MigrationCheck()


def readyz(request: HttpRequest) -> HttpResponse:
    """Reports whether this process can serve requests: the database answers, is migrated and has room."""
    try:
        execute("SELECT 1")
        problem = "" if is_migrated() else "migrations-missing"
    except Error as error:
        outage.failed("web", error)
        problem = "database-away"
    # A full database can still answer queries. The disk of another host shows only in errors.
    if database_disk_is_full() or time.monotonic() - outage.disk_full_at < DISK_FULL_SECONDS:
        problem = "disk-full"
    if problem:
        return HttpResponse(f"{problem}\n", status=503, content_type=PLAIN)
    outage.check("web", is_migrated)
    return HttpResponse("ready\n", content_type=PLAIN)


def metrics(request: HttpRequest) -> HttpResponse:
    """Returns the Prometheus metrics to clients with METRICS_TOKEN. Without one, only to this machine."""
    if not settings.METRICS_TOKEN and settings.METRICS_FROM_LOOPBACK and _is_local(request):
        return views.metrics_response()
    return views.metrics(request)


def _is_local(request: HttpRequest) -> bool:
    """Returns whether the client is on this machine. False for forwarded requests, which have the proxy's address."""
    if "X-Forwarded-For" in request.headers or "Forwarded" in request.headers:
        return False
    try:
        return ipaddress.ip_address(request.META.get("REMOTE_ADDR", "")).is_loopback
    except ValueError:
        return False


VIEWS: dict[str, View] = {"/healthz": healthz, "/readyz": readyz, "/metrics": metrics}
