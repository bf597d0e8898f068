"""Holds the queue's only uses of Django's private interfaces. pyproject.toml bounds Django's version for them.

Both prevent a fault that users would see, and Django has no public way to do either.
"""

from __future__ import annotations

from collections.abc import Callable

from django.db import connection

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
