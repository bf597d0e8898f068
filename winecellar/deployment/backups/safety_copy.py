"""Saves the state that a restore will replace, and finds out whether that file could undo the restore."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from django.apps import apps
from django.db import Error, connection

from jobs.lib.database import connection_is_lost, fetch_value
from winecellar.deployment.backups.archive import open_archive
from winecellar.deployment.backups.programs import BackupError
from winecellar.deployment.backups.rights import PRIVATE_FUNCTIONS
from winecellar.deployment.backups.saving import OnProgress, save_safety_copy
from winecellar.deployment.inventory import DatabaseObject, Inventory
from winecellar.deployment.pending_migrations import compare_migrations, unfinished_squashes
from winecellar.deployment.wording import shorten


@dataclass(frozen=True)
class SafetyCopy:
    path: Path
    flaw: str = ""  # why it cannot undo the restore
    needs_other_key: bool = False

    def describe(self) -> str:
        if self.flaw:
            return f"Saved {self.path}, {self.flaw}. It cannot undo the restore, but pg_restore can read its tables."
        how = " with its own SECRET_KEY, or with --lost-secret-key" if self.needs_other_key else ""
        return f"Saved {self.path}. To undo the restore, restore that file{how}."


def save_present_state(inventory: Inventory, on_progress: OnProgress) -> SafetyCopy:
    try:
        path = save_safety_copy(without_rows_of=[], on_progress=on_progress)
    except BackupError:
        damaged = [table for table in inventory.tables if _is_damaged(table)]
        if not damaged:
            raise
        path = save_safety_copy(without_rows_of=[table.identifier for table in damaged], on_progress=on_progress)
        names = ", ".join(table.name for table in damaged)
        return SafetyCopy(path, f"without the rows of these damaged tables: {names}")
    try:
        secrets = open_archive(path).count_secrets()
    except BackupError:
        return SafetyCopy(path, "which has only a part of a site")
    return SafetyCopy(path, _find_flaw(inventory), needs_other_key=bool(secrets.unreadable and not secrets.readable))


def _is_damaged(table: DatabaseObject) -> bool:
    """Reads every row."""
    try:
        fetch_value(f"SELECT sum(length(whole_row::text)) FROM ONLY {table.identifier} whole_row")  # noqa: S608
    except Error as error:
        if connection_is_lost(error):
            raise
        return True
    return False


def _find_flaw(inventory: Inventory) -> str:
    """Returns why this state could not be migrated and given its rights again; an empty text if it could."""
    pending = compare_migrations().missing
    if unfinished_squashes(connection) or any(name.endswith("first_release") for name in pending):
        return "whose migrations are incomplete"
    if pending:  # an earlier release, which has fewer tables
        return ""
    needed = {model._meta.db_table for model in apps.get_models() if not getattr(model, "TABLELESS", False)}
    needed |= {signature.partition("(")[0] for signature in PRIVATE_FUNCTIONS}
    missing = needed - {each.name for each in (*inventory.ours, *inventory.others)}
    return f"which lacks {shorten(sorted(missing))}" if missing else ""
