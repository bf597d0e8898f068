"""Empties the database after tests that commit, and resets their connection.

Django's own way truncates eighty tables, inserts four hundred rows again and opens a new connection with empty caches.
That takes a third of a second for each of two thousand tests.
"""

from typing import Any

from django.conf import settings
from django.db import OperationalError, connection, connections, transaction
from django.db.backends.signals import connection_created
from django.db.backends.utils import CursorWrapper
from django.test import TransactionTestCase

from jobs.apps import sync_after_migrate
from jobs.queue.flush import finish_flush

# Rows that a migration creates and no test changes, and a log that cannot be emptied.
LASTING = ["django_content_type", "django_migrations", "auth_permission", "jobs_audit"]
# Rows that follow from the code. Few tests change them. A rewritten row has another place (ctid) and transaction
# (xmin).
DECLARED = ["jobs_subscription", "jobs_partition", "jobs_job", "jobs_lock"]
ROWS = [f"(SELECT array_agg(ctid::text || ' ' || xmin ORDER BY ctid) FROM {table})" for table in DECLARED]
STATE = f"SELECT count(*), {', '.join(ROWS)} FROM pg_inherits WHERE inhparent = 'jobs_message'::regclass"
# Tables that were never filled have no pages. Append-only tables refuse DELETE with a trigger that always fires.
FILLED = """
SELECT oid::regclass::text, EXISTS (SELECT FROM pg_trigger WHERE tgrelid = pg_class.oid AND tgenabled = 'A')
FROM pg_class
WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace AND relname <> ALL (%s) AND pg_relation_size(oid) > 0
"""


def replace_django_cleanup() -> None:
    """Replaces Django's own cleanup."""
    test_case: Any = TransactionTestCase
    test_case._fixture_teardown = lambda _test: empty_database()
    test_case._should_reload_connections = lambda _test: reset_connections()


def empty_database() -> None:
    global declared
    with transaction.atomic(), connection.cursor() as cursor:
        as_declared = declared == declared_state(cursor)
        cursor.execute(FILLED, [LASTING + DECLARED if as_declared else LASTING])
        statements = [f"TRUNCATE {t} CASCADE" if grows else f"DELETE FROM {t}" for t, grows in cursor.fetchall()]
        cursor.execute(
            "; ".join(["SET LOCAL session_replication_role = replica", *statements])
        )  # replication mode skips foreign keys, so any order works
    if not as_declared:
        finish_flush()  # or a long run uses up the ids of subscriptions
        sync_after_migrate()
        with connection.cursor() as cursor:
            declared = declared_state(cursor)


declared: tuple[Any, ...] = ()


def declared_state(cursor: CursorWrapper) -> tuple[Any, ...]:
    cursor.execute(STATE)
    return (settings.QUEUE_ROUTES, settings.SCHEDULE, *cursor.fetchone())


def reset_connections() -> bool:
    """Resets all connections. Returns whether Django has to close them instead."""
    for each in connections.all(initialized_only=True):
        if each.connection is not None:
            try:
                each.connection.execute("DISCARD ALL")
                each.connection._prepared.clear()  # psycopg's record of prepared statements
                each.init_connection_state()
                connection_created.send(sender=type(each), connection=each)
            except OperationalError:
                return True
    return False
