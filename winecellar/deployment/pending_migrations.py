"""Compares the migrations of the code with those applied to the database."""

from __future__ import annotations

from dataclasses import dataclass

from django.apps import apps
from django.db import Error, connection
from django.db.backends.base.base import BaseDatabaseWrapper
from django.db.migrations.loader import MigrationLoader
from django.db.migrations.recorder import MigrationRecorder

from jobs.lib.database import connection_is_lost, describe_error, tables_are_missing

UNFINISHED_UPGRADE = (
    "This database is between two releases: it has only a part of {}. "
    "Run manage.py migrate with the release that began the upgrade (see docs/hosting/upgrade.md), then with this one."
)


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
    applied = set(loader.applied_migrations)
    squashed = {key for squash in loader.replacements.values() for key in squash.replaces}
    known = set(loader.disk_migrations) | squashed
    return MigrationDifference(
        missing=sorted(f"{app}.{name}" for app, name in set(loader.disk_migrations) - applied),
        newer=sorted(f"{app}.{name}" for app, name in applied - known if app in ours),
    )


def unfinished_squashes(database: BaseDatabaseWrapper) -> list[str]:
    """Returns the squashed migrations of which the database has only a part. Django would silently skip them."""
    applied = set(MigrationRecorder(database).applied_migrations())
    return sorted(
        f"{app}.{name}"
        for (app, name), squash in MigrationLoader(None).replacements.items()
        if 0 < len(applied.intersection(squash.replaces)) < len(squash.replaces)
    )


def explain_database_error(error: Error) -> str | None:
    """Returns the message for a database that does not answer or is not migrated; None for other errors."""
    if connection_is_lost(error):
        return f"The database does not answer: {describe_error(error)}. Check DATABASE_URL and the database server."
    if tables_are_missing(error) and (missing := compare_migrations().missing):
        return f"{len(missing)} migrations have not been applied to the database. Run manage.py migrate."
    return None
