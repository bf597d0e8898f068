"""Reads and changes private state of Django's transactions and signals. jobs/checks/libraries.py checks that it exists.

Each prevents a fault that users would see, and Django has no public way to do it.
"""

from __future__ import annotations

import weakref
from collections.abc import Callable

from django.db import connection
from django.dispatch import Signal

Callback = Callable[[], object]


def in_transaction() -> bool:
    """Returns whether a transaction is open, other than the one that Django's TestCase holds around a test.

    Otherwise a `publish` outside a transaction would pass a project's tests, and fail in production.
    """
    return any(not getattr(block, "_from_testcase", False) for block in connection.atomic_blocks)


def wrap_commit_callbacks(wrap: Callable[[Callback], Callback]) -> None:
    """Replaces each `on_commit` callback of the open transaction.

    Django drops all later callbacks if one raises. In a batch, those belong to other messages.
    """
    connection.run_on_commit = [(ids, wrap(callback), robust) for ids, callback, robust in connection.run_on_commit]


def modules_of_receivers(signal: Signal) -> list[str]:
    """Returns where the receivers of a signal are defined, or "" for one that does not say.

    Django connects its own logging to the signals of tasks, so `has_listeners` is always true. Every task would then
    have to wait for its commit, in case that a receiver reads the result.
    """
    references = [entry[1] for entry in signal.receivers]
    receivers = [reference() if isinstance(reference, weakref.ref) else reference for reference in references]
    return [getattr(receiver, "__module__", None) or "" for receiver in receivers if receiver is not None]
