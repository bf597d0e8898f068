"""Has what the commands `backup`, `check_backup` and `restore` share."""

from __future__ import annotations

import time
from pathlib import Path
from typing import Any

from django.conf import settings
from django.core.management.base import BaseCommand, CommandError

from jobs.lib.database.schemas import unquote
from jobs.lib.time_format import utc
from winecellar.deployment.backups.archive import Archive, open_archive
from winecellar.deployment.backups.folder import find_backups
from winecellar.deployment.backups.programs import BackupError
from winecellar.deployment.disk.space import format_bytes
from winecellar.deployment.wording import shorten

PROGRESS_SECONDS = 10


class BackupCommand(BaseCommand):
    """Shows progress, and reports a BackupError without a traceback."""

    def execute(self, *args: Any, **options: Any) -> Any:
        self._shown_at = time.monotonic()
        try:
            return super().execute(*args, **options)
        except BackupError as error:
            raise CommandError(str(error)) from None

    def say(self, text: str) -> None:
        self.stdout.write(text)
        self.stdout.flush()

    def show_progress(self, done: int) -> None:
        if time.monotonic() - self._shown_at >= PROGRESS_SECONDS:
            self._shown_at = time.monotonic()
            self.say(f"  {format_bytes(done)} so far")

    def open(self, file: Path | None, schema: str) -> Archive:
        """Opens a file, by default the newest backup. A name alone can also mean a file in BACKUP_FOLDER."""
        path = file or next(reversed(find_backups()), None)
        if path is None:
            raise BackupError(f"There is no backup in {settings.BACKUP_FOLDER} (BACKUP_FOLDER). Specify a file.")
        if path == Path(path.name) and not path.exists() and (settings.BACKUP_FOLDER / path).exists():
            path = settings.BACKUP_FOLDER / path
        archive = open_archive(path, schema)
        self.say(f"{archive.path} has the data of {utc(archive.saved_at)}.")
        if schema and archive.schema != unquote(schema):
            self.say(f"It is from the schema {archive.schema}, and this site uses {unquote(schema)}.")
        self.show_left_out(archive.contents.other_table_names)
        return archive

    def show_left_out(self, tables: list[str]) -> None:
        if tables:
            self.say(f"Left out, since no installed app creates these tables: {shorten(tables)}.")
