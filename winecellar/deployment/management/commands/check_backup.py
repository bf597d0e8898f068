from argparse import ArgumentParser
from pathlib import Path
from typing import Any

from alerts.models import Alert
from jobs.lib.database.schemas import find_schema
from jobs.lib.plurals import count_of
from pricing.models import AnyOffer, Wine
from winecellar.accounts.models import User
from winecellar.deployment import stored_secrets
from winecellar.deployment.backups import restoring
from winecellar.deployment.backups.commands import BackupCommand
from winecellar.deployment.backups.programs import BackupError
from winecellar.deployment.backups.rights import read_rights
from winecellar.deployment.backups.target import site_database, temporary_database

COUNTED = {"account": User, "alert": Alert, "wine": Wine, "offer": AnyOffer}


class Command(BackupCommand):
    help = "Prove that a backup restores, in a temporary database. The site keeps running and is not changed."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("file", type=Path, nargs="?", help="the backup (default: the newest one in BACKUP_FOLDER)")

    def handle(self, *, file: Path | None, **_: Any) -> None:
        archive = self.open(file, find_schema())
        secrets = archive.count_secrets()
        with site_database() as site, temporary_database(site.schema):
            self.say("Restoring it to a temporary database …")
            rights = read_rights()
            restoring.load(archive, site.schema, rights, self.show_progress)
            restoring.prepare_for_use(rights)
            counts = ", ".join(count_of(model._default_manager.count(), noun) for noun, model in COUNTED.items())
        if secrets.unreadable:
            raise BackupError(f"The data restores, but {secrets.describe_problem()} {stored_secrets.REMEDY}")
        self.say(f"The backup restores: {counts}.")
