"""Notices when a new release of Django, Python or a library drops a private interface that the queue uses.

A comment names the module that uses each. jobs/lib/private_interfaces.py lists those that are needed before checks run.
"""

import atexit
import smtplib
import sys
import threading
import weakref
from collections.abc import Iterator
from typing import Any

import django
import urllib3
from asgiref.sync import SyncToAsync
from django.core.checks import CheckMessage, register
from django.core.mail.backends.smtp import EmailBackend
from django.db import DEFAULT_DB_ALIAS, connections, router, transaction
from django.dispatch import Signal
from urllib3.connection import HTTPConnection

from jobs.lib import sentry
from jobs.lib.database import is_postgres
from jobs.lib.private_interfaces import report_missing, report_unused


@register()
def check_private_interfaces(**_: Any) -> list[CheckMessage]:
    return [*_check_django(), *_check_connection(), *_check_python(), *_check_libraries()]


def _check_django() -> Iterator[CheckMessage]:
    yield from report_missing("Django", transaction.atomic(), "_from_testcase")  # lib/database/django_internals.py
    yield from report_missing("Django", Signal(), "receivers")  # lib/database/django_internals.py
    yield from report_missing("Django", type(router), "routers")  # router.py
    yield from report_missing("Django", EmailBackend, "connection_class", "ssl_context")  # email/
    if django.VERSION >= (6, 1):  # early releases of older versions lack it, and close their connections themselves
        yield from report_missing("Django", EmailBackend, "_close_connection")  # email/backends.py


def _check_connection() -> Iterator[CheckMessage]:
    """Checks what lib/database/, the worker and testing.py use of a connection."""
    if not is_postgres():
        return
    state = ("Database", "atomic_blocks", "in_atomic_block", "queries_logged", "run_on_commit", "settings_dict")
    opening = ("connect", "connection", "ensure_connection", "get_connection_params", "is_usable")
    closing = ("close_if_health_check_failed", "close_if_unusable_or_obsolete", "close_pool")
    savepoints = ("savepoint", "savepoint_rollback")
    yield from report_missing("Django", connections[DEFAULT_DB_ALIAS], *state, *opening, *closing, *savepoints)


def _check_python() -> Iterator[CheckMessage]:
    yield from report_missing("Python", atexit, "_clear", "_run_exitfuncs")  # processes/
    yield from report_missing("Python", weakref.finalize, "_registry", "_registered_with_atexit")  # processes/
    yield from report_missing("Python", threading.Thread(), "_target")  # processes/exporters.py
    yield from report_missing("Python", smtplib.SMTP, "_get_socket")  # email/backends.py


def _check_libraries() -> Iterator[CheckMessage]:
    yield from report_missing("asgiref", SyncToAsync, "threadlocal")  # tasks/event_loop.py
    yield from report_missing("urllib3", HTTPConnection("localhost"), "_new_conn", "_dns_host")  # lib/http/
    yield from report_missing("urllib3", urllib3.HTTPConnectionPool, "ConnectionCls")  # lib/http/sessions.py
    yield from report_missing("urllib3", urllib3.PoolManager(), "pool_classes_by_scheme")  # lib/http/sessions.py
    if metrics := sys.modules.get("opentelemetry.sdk.metrics.export"):  # processes/exporters.py
        yield from report_unused("opentelemetry-sdk", metrics.PeriodicExportingMetricReader.__init__, "_export_lock")
    if client := sentry.client():  # processes/exporters.py
        yield from report_missing("sentry-sdk", client, "monitor")
        yield from report_missing("sentry-sdk", sys.modules["sentry_sdk.transport"], "make_transport")
