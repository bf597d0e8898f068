"""Refuses the options of Django's databases with which the queue cannot work."""

from collections.abc import Iterable, Sequence
from typing import Any

from django.core.checks import CheckMessage, Error, Tags, register
from django.db import DEFAULT_DB_ALIAS, connection
from psycopg import IsolationLevel

from jobs.conf import settings
from jobs.lib.database import fetch_value, is_postgres
from jobs.routes import task_queues


@register()
def check_database_options(**_: Any) -> Iterable[CheckMessage]:
    if not is_postgres():
        if task_queues():
            yield Error(
                "TASKS names the queue's backend, which needs PostgreSQL, but the default database is"
                f" {connection.display_name}.",
                hint="Set its ENGINE to django.db.backends.postgresql, or name another backend in these settings.",
                id="jobs.E028",
            )
        return
    default = settings.DATABASES[DEFAULT_DB_ALIAS]
    if default.get("OPTIONS", {}).get("isolation_level") not in (None, IsolationLevel.READ_COMMITTED):
        yield Error(
            "The default database has an isolation_level, but the queue needs READ COMMITTED.",
            hint="Remove the option. For code that needs another level, add a second alias for the same database.",
            id="jobs.E025",
        )
    if not default.get("AUTOCOMMIT", True):
        yield Error(
            "The default database has AUTOCOMMIT turned off, so workers would commit nothing.",
            hint="Remove the setting, and use transaction.atomic() or ATOMIC_REQUESTS.",
            id="jobs.E026",
        )


@register(Tags.database)
def check_server_isolation(databases: Sequence[str] | None, **_: Any) -> Iterable[CheckMessage]:
    """Checks that the default isolation level is read committed. Runs with `migrate` and `check --database default`."""
    if DEFAULT_DB_ALIAS in (databases or ()) and is_postgres():
        level = fetch_value("SHOW default_transaction_isolation")
        if level != "read committed":
            yield Error(
                f"The server's default_transaction_isolation is {level}, but the queue needs read committed.",
                hint="Run ALTER ROLE … SET default_transaction_isolation = 'read committed' for this project's role.",
                id="jobs.E025",
            )
