from argparse import ArgumentParser
from pathlib import Path
from typing import Any

from django.core.management.base import CommandError

from winecellar.deployment.backups.commands import BackupCommand
from winecellar.deployment.backups.saving import save_backup
from winecellar.deployment.inventory import take_inventory


class Command(BackupCommand):
    help = "Save the database to a file in BACKUP_FOLDER now, as the nightly job does. The site keeps running."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument(
            "--keep",
            type=int,
            help="keep so many backups apart from the nightly ones, and delete older ones; nothing else deletes them"
            " (default: count this backup among the nightly ones, of which BACKUPS_KEPT stay)",
        )

    def handle(self, *, keep: int | None, **_: Any) -> None:
        if keep is not None and keep < 1:
            raise CommandError("--keep must be 1 or more.")
        path = save_backup(keep=keep, on_progress=self.show_progress, on_delete=self._show_deletion)
        self.say(f"Saved {path} ({path.stat().st_size / 1_000_000:.1f} MB).")
        self.show_left_out(take_inventory().other_table_names)

    def _show_deletion(self, path: Path, reason: str) -> None:
        self.say(f"Deleted {path} ({reason}).")
