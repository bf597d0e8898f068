"""Lets a process be forked although Sentry or OpenTelemetry export from it.

Both restart their threads in a fork, but leave it the parent's HTTP connections and whatever those threads were in the
middle of. They have no public way to repair that, so this module reads a thread's `_target` and replaces a lock.
"""

from __future__ import annotations

import gc
import logging
import sys
import threading
from collections.abc import Iterator
from http.client import HTTPConnection
from types import FrameType, FunctionType, ModuleType
from typing import Any

from opentelemetry import trace

from jobs.lib import sentry

LIBRARIES = ("sentry_sdk.", "opentelemetry.sdk.")
LEAD_ELSEWHERE = (type, ModuleType, FunctionType, FrameType, logging.Logger)  # from these, any object can be reached


def threads() -> list[threading.Thread]:
    """Returns the threads of these libraries. Some have no name, and are recognised by their function."""
    return [thread for thread in threading.enumerate() if _module_of(thread).startswith(LIBRARIES)]


def sockets() -> set[int]:
    """Returns the file descriptors of the connections that exporters keep between two requests."""
    held = [part.sock for part in _parts() if issubclass(type(part), HTTPConnection)]
    return {socket.fileno() for socket in held if socket}


def detach_from_parent() -> None:
    """Makes the exporters of a new fork connect for themselves, and send nothing of the parent's."""
    metrics = sys.modules.get("opentelemetry.sdk.metrics.export")
    for part in _parts():
        if issubclass(type(part), HTTPConnection) and part.sock:
            part.sock.close()  # only our copy
            part.sock = None
        elif metrics and issubclass(type(part), metrics.PeriodicExportingMetricReader):
            part._export_lock = threading.Lock()  # the parent holds it for as long as its collector takes
    if client := sentry.client():
        # The old one has the parent's unsent events, and would wake the parent's thread for our first.
        client.transport = sys.modules["sentry_sdk.transport"].make_transport(client.options)
        if client.monitor:
            client.monitor.transport = client.transport


def send_the_rest() -> None:
    """Sends the last errors, spans, log lines and metrics of a process that ends."""
    if client := sentry.client():
        client.flush()
    for provider in _providers():
        provider.shutdown()


def _providers() -> list[Any]:
    """Returns the providers of OpenTelemetry's SDK that the project has set."""
    providers: list[Any] = [trace.get_tracer_provider()]
    if logs := sys.modules.get("opentelemetry.logs") or sys.modules.get("opentelemetry._logs"):  # before 1.46
        providers.append(logs.get_logger_provider())
    if metrics := sys.modules.get("opentelemetry.metrics"):
        providers.append(metrics.get_meter_provider())
    return [provider for provider in providers if hasattr(provider, "shutdown")]


def _parts() -> Iterator[Any]:
    """Yields the objects that exporters consist of. Each exporter keeps its HTTP client in a place of its own."""
    waiting = [*_providers(), *map(_target_of, threads())]
    if client := sentry.client():
        waiting.append(client.transport)
    seen: dict[int, object] = {}
    while waiting:
        part = waiting.pop()
        # Not `isinstance`, which would evaluate lazy objects.
        if id(part) not in seen and not issubclass(type(part), LEAD_ELSEWHERE):
            seen[id(part)] = part
            waiting += gc.get_referents(part)
            yield part


def _module_of(thread: threading.Thread) -> str:
    return getattr(_target_of(thread), "__module__", None) or ""


def _target_of(thread: threading.Thread) -> object:
    return getattr(thread, "_target", None)
