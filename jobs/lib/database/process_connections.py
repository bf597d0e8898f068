"""Changes how the queue's own processes connect: with timeouts, with waits (waiting.py), and without Django's pools.

A pool suits requests, which soon give their connection back. Our threads keep theirs, so they would drain it. And a
forked process would share its open sessions with the parent, but lack the threads that open new ones.
"""

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import cache
from typing import Any

from django.core.cache import caches
from django.db import connections
from psycopg.pq import Conninfo

from jobs.lib.connection_timeouts import CONNECTION_TIMEOUTS
from jobs.lib.database.waiting import retrying_refused_connections

_inherited: list[object] = []  # never freed, since some drivers would then end the parent's session


@contextmanager
def as_queue_process() -> Iterator[None]:
    """Sets up the database connections for a process of the queue, with its threads and forks.

    A database in which a test has a transaction open stays as it is.
    """
    _keep_connections_from_forks()
    with retrying_refused_connections(), ExitStack() as changes:
        for database in connections.all():
            if not database.in_atomic_block:
                changes.enter_context(_with_our_options(database))
        yield


@cache
def _keep_connections_from_forks() -> None:
    """Lets each fork of this process open its own connections to databases and caches, as in a `multiprocessing.Pool`.

    Two processes that share a connection get each other's answers.
    """
    if hasattr(os, "register_at_fork"):  # not on Windows
        os.register_at_fork(after_in_child=_forget_connections)


def _forget_connections() -> None:
    database: Any
    for database in connections.all(initialized_only=True):
        is_in_memory = database.vendor == "sqlite" and database.is_in_memory_db()
        if database.connection is not None and not is_in_memory:
            _inherited.append(database.connection)
            database.connection = None
            del connections[database.alias]  # with the state of the parent's transaction
    _inherited.extend(caches.all(initialized_only=True))
    for alias in caches:
        with suppress(AttributeError):  # it was not used
            del caches[alias]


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
