"""Tells Sentry 2 or 3 about tasks and errors, if the project has set it up. The queue never imports it.

Whether Sentry makes events of log lines depends on its version and options. So we report each error ourselves, and drop
the events of the log lines that repeat it.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from typing import Any, cast

OPERATION = "queue.process"  # Sentry's name for the work of a consumer


def client() -> Any:
    """Returns Sentry's client, or None if there is none that sends anything."""
    sdk = sys.modules.get("sentry_sdk")
    current = sdk.get_client() if sdk and hasattr(sdk, "get_client") else None  # Sentry 1 lacks it
    return current if current and current.transport else None


def task_span(task: str) -> AbstractContextManager[object]:
    """Wraps an attempt in a span, and names all events of the current context after its task. Needs a client."""
    sdk = sys.modules["sentry_sdk"]
    sdk.get_current_scope().set_transaction_name(task, source="task")
    if hasattr(sdk, "start_transaction") and client().options.get("trace_lifecycle") != "stream":
        span = sdk.start_transaction(name=task, op=OPERATION, source="task")
    else:
        span = sdk.traces.start_span(name=task, attributes={"sentry.op": OPERATION})
    return cast("AbstractContextManager[object]", span)


def report(error: BaseException, name: str, details: Mapping[str, object]) -> None:
    """Sends an error under the name of its task, subscription or job."""
    if not client():
        return

    def add_name(event: dict[str, Any], hint: object) -> dict[str, Any]:
        event["transaction"] = name
        event.setdefault("fingerprint", ["{{ default }}", name])  # time limits and crashes all have the same stack
        return event

    sdk = sys.modules["sentry_sdk"]
    with sdk.new_scope() as scope:
        scope.add_event_processor(add_name)
        scope.set_context("jobs", dict(details))
        sdk.capture_exception(error)


@contextmanager
def ignoring_loggers(*names: str) -> Iterator[None]:
    """Drops the events that Sentry makes of these loggers' lines in the block."""
    if not client():
        yield
        return

    def drop_if_logged(event: object, hint: Mapping[str, Any]) -> object:
        record = hint.get("log_record")
        return None if record and record.name in names else event

    with sys.modules["sentry_sdk"].new_scope() as scope:
        scope.add_event_processor(drop_if_logged)
        yield
