"""Keeps the queue's migrations away from a project's databases that are not Postgres."""

from typing import Any

from django.db import connections


class PostgresOnlyRouter:
    """The app puts it first in DATABASE_ROUTERS if the project may have such a database."""

    def allow_migrate(self, db: str, app_label: str, **_: Any) -> bool | None:
        return False if app_label == "jobs" and connections[db].vendor != "postgresql" else None
