"""Saves the rows of all tables and puts them back, which is faster than preparing them again."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from django.db import connection, transaction

from pricing.catalogues.rows import staging

# All tables with their columns, and the triggers that fire even for replicated changes: those keep rows from being
# deleted.
TABLES = """
SELECT c.relname,
       (SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) FROM pg_attribute
        WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = ''),
       ARRAY(SELECT tgname::text FROM pg_trigger WHERE tgrelid = c.oid AND tgenabled = 'A')
FROM pg_class c
WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition
  AND relname NOT IN ('django_migrations', 'django_content_type', 'auth_permission')
ORDER BY 1
"""


# A worker that died has left its marker in this sequence (jobs/queue/markers.py), and the same deliveries come back.
FORGET_ATTEMPTS = r"SELECT setval(oid, 0) FROM pg_class WHERE relkind = 'S' AND relname LIKE 'jobs\_attempt\_%'"


class SavedRows:
    """Saves all rows when it is created."""

    def __init__(self) -> None:
        staging.drop_unused()
        with connection.cursor() as cursor:
            cursor.execute(TABLES)
            self._columns, self._triggers = {}, {}
            for table, columns, triggers in cursor.fetchall():
                self._columns[table], self._triggers[table] = columns, triggers
            self._find_filled = " UNION ALL ".join(
                f"SELECT '{table}' WHERE EXISTS (SELECT FROM {table})" for table in self._columns
            )
            self._rows = {}
            for table in self._filled(cursor):
                with cursor.copy(f"COPY (SELECT {self._columns[table]} FROM {table}) TO STDOUT") as copy:
                    self._rows[table] = b"".join(copy)

    def restore(self) -> None:
        staging.drop_unused()
        with transaction.atomic(), connection.cursor() as cursor:
            deletes = [statement for table in self._filled(cursor) for statement in self._delete(table)]
            cursor.execute("; ".join(["SET LOCAL session_replication_role = replica", *deletes]))
            for table, rows in self._rows.items():
                with cursor.copy(f"COPY {table} ({self._columns[table]}) FROM STDIN") as copy:
                    copy.write(rows)
            cursor.execute(FORGET_ATTEMPTS)

    def _filled(self, cursor: Any) -> list[str]:
        cursor.execute(self._find_filled)
        return [table for (table,) in cursor.fetchall()]

    def _delete(self, table: str) -> Iterable[str]:
        triggers = self._triggers[table]
        yield from (f"ALTER TABLE {table} DISABLE TRIGGER {trigger}" for trigger in triggers)
        yield f"DELETE FROM {table}"
        yield from (f"ALTER TABLE {table} ENABLE ALWAYS TRIGGER {trigger}" for trigger in triggers)
