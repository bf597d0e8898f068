"""Compares the migrations of the code with those applied to the database."""

from __future__ import annotations

from dataclasses import dataclass

from django.apps import apps
from django.db import Error, connection
from django.db.migrations.loader import MigrationLoader

from jobs.lib.database import connection_is_lost, describe_error, tables_are_missing


@dataclass(frozen=True)
class MigrationDifference:
    """How the database's migrations differ from the code's.

    `missing` are not applied; `newer` are applied and unknown to this code. Both as `app.name`.
    """

    missing: list[str]
    newer: list[str]


def compare_migrations() -> MigrationDifference:
    """Compares by name. The executor's plan would assume that the dependencies of applied migrations are applied."""
    loader = MigrationLoader(connection)
    ours = {app.label for app in apps.get_app_configs()}
    applied, known = set(loader.applied_migrations), set(loader.graph.nodes)
    return MigrationDifference(
        missing=sorted(f"{app}.{name}" for app, name in known - applied),
        newer=sorted(f"{app}.{name}" for app, name in applied - set(loader.disk_migrations) if app in ours),
    )


def explain_database_error(error: Error) -> str | None:
    """Returns the message for a database that does not answer or is not migrated; None for other errors."""
    if connection_is_lost(error):
        return f"The database does not answer: {describe_error(error)}. Check DATABASE_URL and the database server."
    if tables_are_missing(error) and (missing := compare_migrations().missing):
        return f"{len(missing)} migrations have not been applied to the database. Run manage.py migrate."
    return None
