"""Reads the state of the database server: oldest snapshot, dead rows, notifications, replicas and connections."""

from __future__ import annotations

import re
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

from jobs.conf import settings
from jobs.lib.database import run

# What keeps VACUUM from removing dead rows: a session with an old snapshot or an open write, a prepared transaction, or
# a replication slot, whose age is known in transactions only. Other roles' sessions need pg_read_all_stats.
HORIZON = """
SELECT * FROM (
    SELECT 'session' AS kind, pid, coalesce(application_name, '') AS name, coalesce(state, '') AS state,
           clock_timestamp() - xact_start AS held, greatest(age(backend_xmin), age(backend_xid)) AS xids, query
    FROM pg_stat_activity
    WHERE (backend_xmin IS NOT NULL OR backend_xid IS NOT NULL) AND pid <> pg_backend_pid()
      AND backend_type IN ('client backend', 'walsender') AND xact_start IS NOT NULL
      AND (datname = current_database() OR backend_type = 'walsender')
    UNION ALL
    SELECT 'prepared transaction', NULL, gid, 'prepared', clock_timestamp() - prepared, age(transaction), ''
    FROM pg_prepared_xacts WHERE database = current_database()
    UNION ALL
    SELECT 'replication slot', active_pid, slot_name, CASE WHEN active THEN 'active' ELSE 'inactive' END, NULL,
           greatest(age(xmin), age(catalog_xmin)), ''
    FROM pg_replication_slots WHERE xmin IS NOT NULL OR catalog_xmin IS NOT NULL
) blocker ORDER BY held DESC NULLS LAST, xids DESC LIMIT 1
"""
TABLES = """
SELECT relname, n_live_tup, n_dead_tup
FROM pg_stat_user_tables WHERE pg_table_is_visible(relid) AND relname = ANY(%s::name[])
ORDER BY n_dead_tup DESC, relname
"""
SERVER = """
SELECT pg_notification_queue_usage(), current_setting('max_connections')::int,
       (SELECT count(*) FROM pg_stat_activity
        WHERE starts_with(state, 'idle in transaction') AND datname = current_database()),
       pg_is_in_recovery()
"""
# Without pg_read_all_stats, the type of other roles' sessions is hidden. Postgres's own lack a database or a user.
CONNECTIONS = """
SELECT count(*) FROM pg_stat_activity
WHERE coalesce(backend_type = 'client backend', datid IS NOT NULL AND usesysid IS NOT NULL)
"""
REPLICAS = """
SELECT coalesce(nullif(application_name, ''), host(client_addr), pid::text),
       coalesce(extract(epoch FROM replay_lag), 0),
       coalesce(pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn), 0)
FROM pg_stat_replication ORDER BY 1
"""


@dataclass(frozen=True)
class VacuumBlocker:
    """What holds the oldest snapshot. `held` is None for a replication slot. `query` contains no values."""

    kind: str
    pid: int | None
    name: str
    state: str
    held: timedelta | None
    xids: int
    query: str

    def __str__(self) -> str:
        who = f"{self.kind} {self.pid}" if self.pid else f"{self.kind} {self.name}"
        return f"{who} ({self.state}): {self.query}" if self.query else f"{who} ({self.state})"


@dataclass(frozen=True)
class TableStatistics:
    name: str
    live: int
    dead: int


@dataclass(frozen=True)
class ReplicaLag:
    name: str
    lag_seconds: float
    lag_bytes: int


@dataclass(frozen=True)
class Server:
    horizon: VacuumBlocker | None
    tables: list[TableStatistics]
    notify_queue: float  # the share of it that is full
    connections: int
    max_connections: int
    idle_in_transaction: int
    replicas: list[ReplicaLag]


def read_server() -> Server:
    horizon = None
    if rows := _fetch(HORIZON):
        [(kind, pid, name, state, held, xids, query)] = rows
        horizon = VacuumBlocker(kind, pid, name, state, held, xids or 0, mask_values(query or ""))
    tables = [TableStatistics(*row) for row in _fetch(TABLES, list(settings.HOT_TABLES))]
    [(notify_queue, max_connections, idle, is_standby)] = _fetch(SERVER)
    lags = [] if is_standby else _fetch(REPLICAS)
    replicas = [ReplicaLag(name, float(seconds), int(size)) for name, seconds, size in lags]
    return Server(horizon, tables, float(notify_queue), count_connections(), max_connections, idle, replicas)


def count_connections() -> int:
    """Counts the connections of all roles to all databases of the server."""
    [(connections,)] = _fetch(CONNECTIONS)
    return int(connections)


def _fetch(sql: str, *params: object) -> list[tuple[Any, ...]]:
    """Returns a query's rows and keeps its plan, since planning these views takes longer than reading them."""
    return list(run(sql, params).fetchall())


_TEXT = re.compile(r"(?:E|U&|B|X)?'(?:[^']|'')*'|\$([A-Za-z_]*)\$.*?\$\1\$", re.DOTALL | re.IGNORECASE)
_NUMBER = re.compile(r"(?<![\w$])\d[\d.]*(?:e[+-]?\d+)?\b", re.IGNORECASE)
_CUT_OFF_TEXT = re.compile(r"'[^']*$|\$[A-Za-z_]*\$.*$", re.DOTALL)


def mask_values(query: str, longest: int = 200) -> str:
    """Removes the values from an SQL statement, which may be personal data, and shortens it."""
    without_values = _CUT_OFF_TEXT.sub("?", _NUMBER.sub("?", _TEXT.sub("?", query)))
    one_line = " ".join(without_values.split())
    return one_line if len(one_line) <= longest else one_line[: longest - 1] + "…"
