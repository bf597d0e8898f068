import sys
from argparse import ArgumentParser
from contextlib import suppress
from pathlib import Path
from typing import Any

from django.core.management.base import BaseCommand, CommandError

from winecellar.deployment.backups import BackupError, find_backups, restore_backup


class Command(BaseCommand):
    help = "Replace everything in the database with a backup. Stop the site first."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("file", type=Path, nargs="?", help="the backup (default: the newest one in BACKUP_FOLDER)")
        parser.add_argument("--no-input", action="store_true", help="do not ask for confirmation")

    def handle(self, *, file: Path | None, no_input: bool, **_: Any) -> None:
        path = file or next(reversed(find_backups()), None)
        if path is None:
            raise CommandError("There is no backup in BACKUP_FOLDER. Specify a file.")
        if not no_input and not sys.stdin.isatty():
            raise CommandError("Add --no-input to restore without confirmation.")
        if not no_input and not _confirm(path):
            raise CommandError("Nothing was changed.")
        try:
            restore_backup(path)
        except BackupError as error:
            raise CommandError(str(error)) from None
        self.stdout.write(f"Restored {path}. Start the site again.")


def _confirm(path: Path) -> bool:
    answer = ""
    with suppress(EOFError):  # Ctrl-D
        answer = input(f"This replaces everything in the database with {path}. Continue? [y/N] ")
    return answer.strip().lower() in {"y", "yes"}
