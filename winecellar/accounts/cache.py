"""Implements a Django cache in Postgres, shared by all processes and hosts, for rate limits and used codes.

Each operation is one statement, and `add` is atomic. The clock is the database's. Values are JSON, since reading them
back must not be able to run code. The table is UNLOGGED, so a crash of the database forgives a few attempts. Each write
deletes two expired rows, which keeps the table small; Django's own database cache counts the whole table instead.
"""

from __future__ import annotations

import json
from typing import Any

from django.core.cache.backends.base import DEFAULT_TIMEOUT, BaseCache

from jobs.lib.database import execute, fetch_tuples

READ = """
SELECT value FROM accounts_cacheentry WHERE key = %s AND (expires_at IS NULL OR expires_at > clock_timestamp())
"""
# The index finds expired rows by `statement_timestamp()`. It cannot by `clock_timestamp()`, which is volatile.
DELETE_EXPIRED = "DELETE FROM accounts_cacheentry WHERE expires_at <= statement_timestamp()"
WRITE = """
WITH expired AS (
    DELETE FROM accounts_cacheentry WHERE key IN (
        SELECT key FROM accounts_cacheentry WHERE expires_at <= statement_timestamp() AND key <> %(key)s
        ORDER BY expires_at LIMIT 2 FOR UPDATE SKIP LOCKED
    )
)
INSERT INTO accounts_cacheentry AS entry (key, value, expires_at)
VALUES (%(key)s, %(value)s, clock_timestamp() + make_interval(secs => %(seconds)s))
ON CONFLICT (key) DO UPDATE SET value = excluded.value, expires_at = excluded.expires_at
"""
ONLY_IF_EXPIRED = " WHERE entry.expires_at <= clock_timestamp()"
TOUCH = """
UPDATE accounts_cacheentry SET expires_at = clock_timestamp() + make_interval(secs => %s)
WHERE key = %s AND (expires_at IS NULL OR expires_at > clock_timestamp())
"""


class SharedCache(BaseCache):
    """Timeouts are in seconds; None keeps a value until it is deleted."""

    def __init__(self, location: str, params: dict[str, Any]) -> None:
        super().__init__(params)

    def add(self, key: Any, value: Any, timeout: Any = DEFAULT_TIMEOUT, version: int | None = None) -> bool:
        return self._write(WRITE + ONLY_IF_EXPIRED, key, value, timeout, version) == 1

    def set(self, key: Any, value: Any, timeout: Any = DEFAULT_TIMEOUT, version: int | None = None) -> None:
        self._write(WRITE, key, value, timeout, version)

    def get(self, key: Any, default: Any = None, version: int | None = None) -> Any:
        rows = fetch_tuples(READ, [self.make_and_validate_key(key, version=version)])
        return json.loads(rows[0][0]) if rows else default

    def touch(self, key: Any, timeout: Any = DEFAULT_TIMEOUT, version: int | None = None) -> bool:
        return execute(TOUCH, [self._seconds(timeout), self.make_and_validate_key(key, version=version)]) == 1

    def delete(self, key: Any, version: int | None = None) -> bool:
        cache_key = self.make_and_validate_key(key, version=version)
        return execute("DELETE FROM accounts_cacheentry WHERE key = %s", [cache_key]) == 1

    def clear(self) -> None:
        execute("DELETE FROM accounts_cacheentry")

    def _write(self, sql: str, key: Any, value: Any, timeout: Any, version: int | None) -> int:
        cache_key = self.make_and_validate_key(key, version=version)
        return execute(sql, {"key": cache_key, "value": json.dumps(value), "seconds": self._seconds(timeout)})

    def _seconds(self, timeout: Any) -> float | None:
        """Returns None for a value without expiry: in SQL, now plus NULL is NULL."""
        return self.default_timeout if timeout is DEFAULT_TIMEOUT else timeout


def delete_expired() -> int:
    """Returns how many entries it deleted."""
    return execute(DELETE_EXPIRED)
