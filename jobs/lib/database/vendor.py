"""Says whether the queue can work. A project may have it installed beside SQLite, as long as it does not use it."""

from django.core.exceptions import ImproperlyConfigured
from django.db import connection


def is_postgres() -> bool:
    return connection.vendor == "postgresql"


def require_postgres() -> None:
    """Raises ImproperlyConfigured if the default database is of another kind."""
    if not is_postgres():
        raise ImproperlyConfigured(
            f"The queue needs PostgreSQL, but the default database is {connection.display_name}. Set its ENGINE to"
            " django.db.backends.postgresql, or let TASKS name another backend, which needs no worker of the queue."
        )
