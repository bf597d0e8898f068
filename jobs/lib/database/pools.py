"""Turns Django's connection pools off in the queue's own processes. Web servers keep theirs.

A pool suits requests, which soon give their connection back. Our threads keep theirs, so they would drain it. And a
forked process would share its open sessions with the parent, but lack the threads that open new ones.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from django.db import connections


@contextmanager
def without_pools() -> Iterator[None]:
    """Closes the pools, and lets every thread and fork connect directly. A test's open transaction keeps its pool."""
    aliases = [alias for alias, database in connections.settings.items() if database["OPTIONS"].get("pool")]
    pooled: list[Any] = [connections[alias] for alias in aliases if not connections[alias].in_atomic_block]
    options = {database.alias: database.settings_dict["OPTIONS"] for database in pooled}
    for database in pooled:
        database.close()
        database.close_pool()
    for database in pooled:
        database.settings_dict["OPTIONS"] = {**options[database.alias], "pool": False}
    try:
        yield
    finally:
        for database in pooled:
            database.close()
            database.settings_dict["OPTIONS"] = options[database.alias]
