"""Chooses the database for each read of a request: a replica that has the visitor's own writes, else the primary.

Writes, accounts and sessions always use the primary, as do workers and commands, which have no request.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from contextvars import ContextVar
from typing import Any

from django.db import DEFAULT_DB_ALIAS
from django.db.models import Model

from jobs.lib.database import in_transaction
from winecellar.replicas.replica import Replica

# Not accounts, where a closed session must count at once, and not the queue, which is read in order to write.
REPLICATED_APPS = {"pricing", "alerts", "cellars"}
READ_STATEMENTS = ("SELECT", "WITH", "SHOW", "SAVEPOINT", "RELEASE")
WRITES = re.compile(r"\b(INSERT|UPDATE|DELETE|MERGE)\b", re.IGNORECASE)


class ReadRouting:
    """The choice for one request. It is made at the first read, and is the primary once the request has written.

    `last_write` is the log position of the visitor's last write, 0 for none.
    """

    def __init__(self, replica: Replica | None, last_write: int) -> None:
        self._candidate = replica
        self._last_write = last_write
        self._alias: str | None = None
        self.has_written = False

    @property
    def replica(self) -> Replica | None:
        """Returns the replica that the request has read from."""
        return self._candidate if self._candidate is not None and self._alias == self._candidate.alias else None

    def alias(self) -> str:
        if self.has_written or in_transaction():
            return DEFAULT_DB_ALIAS
        if self._alias is None:
            is_usable = self._candidate is not None and self._candidate.has_replayed(self._last_write)
            self._alias = self._candidate.alias if self._candidate is not None and is_usable else DEFAULT_DB_ALIAS
        return self._alias

    def use_primary(self) -> None:
        self._alias = DEFAULT_DB_ALIAS

    def watch_for_writes(
        self, execute: Callable[..., Any], sql: str, params: Any, many: bool, context: dict[str, Any]
    ) -> Any:
        """Detects writes on the primary's connection. Statements that are not clearly reads count as writes."""
        start = sql.lstrip(" \n(")[:9].upper()
        if not start.startswith(READ_STATEMENTS) or (start.startswith("WITH") and WRITES.search(sql)):
            self.has_written = True
        return execute(sql, params, many, context)


current_routing: ContextVar[ReadRouting | None] = ContextVar("read_routing", default=None)


class ReplicaRouter:
    """Django's database router; settings.DATABASE_ROUTERS names it."""

    def db_for_read(self, model: type[Model], **hints: Any) -> str:
        routing = current_routing.get()
        if routing is None or model._meta.app_label not in REPLICATED_APPS:
            return DEFAULT_DB_ALIAS
        return routing.alias()

    def db_for_write(self, model: type[Model], **hints: Any) -> str:
        return DEFAULT_DB_ALIAS

    def allow_relation(self, one: Model, other: Model, **hints: Any) -> bool:
        return True

    def allow_migrate(self, db: str, app_label: str, **hints: Any) -> bool:
        return db == DEFAULT_DB_ALIAS
