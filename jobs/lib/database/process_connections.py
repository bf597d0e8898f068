"""Changes how the queue's own processes connect: with timeouts, with waits (waiting.py), and without Django's pools.

A pool suits requests, which soon give their connection back. Our threads keep theirs, so they would drain it. And a
forked process would share its open sessions with the parent, but lack the threads that open new ones.
"""

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Any

from django.db import connections
from psycopg.pq import Conninfo

from jobs.lib.connection_timeouts import CONNECTION_TIMEOUTS
from jobs.lib.database.waiting import retrying_refused_connections


@contextmanager
def as_queue_process() -> Iterator[None]:
    """Applies to every thread and fork. A database in which a test has a transaction open stays as it is."""
    with retrying_refused_connections(), ExitStack() as changes:
        for database in connections.all():
            if not database.in_atomic_block:
                changes.enter_context(_with_our_options(database))
        yield


@contextmanager
def _with_our_options(database: Any) -> Iterator[None]:
    own = database.settings_dict["OPTIONS"]
    ours = _missing_timeouts(own) if database.vendor == "postgresql" else {}
    if own.get("pool"):
        ours["pool"] = False
    if not ours:
        yield
        return
    database.close()
    if own.get("pool"):
        database.close_pool()
    database.settings_dict["OPTIONS"] = own | ours
    try:
        yield
    finally:
        database.close()
        database.settings_dict["OPTIONS"] = own


def _missing_timeouts(options: dict[str, Any]) -> dict[str, int]:
    chosen = options.keys() | _set_outside_django(options.get("service"))
    return {name: value for name, value in CONNECTION_TIMEOUTS.items() if name not in chosen}


def _set_outside_django(service: str | None) -> set[str]:
    """Returns the options that libpq finds in environment variables, or in the service file."""
    before = os.environ.get("PGSERVICE")
    if service:
        os.environ["PGSERVICE"] = service  # the only way to let libpq read a service without connecting
    try:
        return {option.keyword.decode() for option in Conninfo.get_defaults() if option.val is not None}
    finally:
        if before is None:
            os.environ.pop("PGSERVICE", None)
        else:
            os.environ["PGSERVICE"] = before
