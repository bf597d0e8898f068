import sys
from argparse import ArgumentParser
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

from django.conf import settings

from jobs.lib import database
from jobs.lib.database.schemas import find_schema
from jobs.lib.plurals import count_of
from jobs.lib.time_format import utc
from winecellar.accounts.models import User
from winecellar.deployment import stored_secrets
from winecellar.deployment.backups import differences, ended_access, erasures, restoring, target
from winecellar.deployment.backups.archive import Archive, open_archive
from winecellar.deployment.backups.commands import BackupCommand
from winecellar.deployment.backups.programs import BackupError
from winecellar.deployment.backups.publications import list_publications
from winecellar.deployment.backups.rights import read_rights
from winecellar.deployment.backups.safety_copy import SafetyCopy, save_present_state
from winecellar.deployment.inventory import Inventory, take_inventory
from winecellar.deployment.wording import shorten


class Command(BackupCommand):
    help = "Replace all of the site's data with a backup, after saving the present state. Stop the site first."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("file", type=Path, nargs="?", help="the backup (default: the newest one in BACKUP_FOLDER)")
        parser.add_argument("--no-input", action="store_true", help="do not ask for confirmation")
        parser.add_argument("--no-safety-copy", action="store_true", help="do not save the present state first")
        parser.add_argument("--lost-secret-key", action="store_true", help="restore although SECRET_KEY does not fit")

    def handle(
        self, *, file: Path | None, no_input: bool, no_safety_copy: bool, lost_secret_key: bool, **_: Any
    ) -> None:
        with ExitStack() as stack:
            try:
                archive = self.open(file, find_schema())
                self._check_secret_key(archive, is_lost=lost_secret_key)
                target.refuse_unfit_database()
                site = stack.enter_context(target.site_database())
            except BackupError as error:
                raise BackupError(f"{error}\nNothing was restored.") from None
            self._restore(archive, site, no_input=no_input, no_safety_copy=no_safety_copy)

    def _restore(self, archive: Archive, site: target.RestoreTarget, *, no_input: bool, no_safety_copy: bool) -> None:
        safety_copy = None
        try:
            inventory = take_inventory(site.schema)
            restoring.refuse_harm_to_others(inventory)
            rights = read_rights()
            target.refuse_running_site(site)
            restoring.refuse_dependent_objects(inventory)
            if others := inventory.other_table_names:
                self.say(f"The other tables in the schema {site.schema} stay as they are: {shorten(others)}.")
            self._warn_of_publications()
            if not no_input:
                _confirm()
            known = erasures.add_saved(erasures.read_erasures(), saved_at=archive.saved_at)
            replaced = differences.read_replaced_records(archive.saved_at)
            access = ended_access.read_replaced(archive.saved_at)
            if inventory.tables and not no_safety_copy:
                safety_copy = self._save_present_state(inventory)
            target.refuse_running_site(site)  # it may have started meanwhile
            self.say("Restoring …")
            restoring.load(archive, site.schema, rights, self.show_progress)
        except BackupError as error:
            if safety_copy:
                safety_copy.path.unlink(missing_ok=True)
                self.say(f"Deleted {safety_copy.path}, since the database has not changed.")
            raise BackupError(f"{error}\nNothing was restored.") from None
        try:
            restoring.prepare_for_use(rights)
        except BackupError as error:
            if safety_copy is None or safety_copy.flaw:
                raise BackupError(f"{error}\nThe database has the backup's data, but cannot be used yet.") from None
            self.stderr.write(f"{error}\nGoing back to {safety_copy.path} …")
            restoring.load(open_archive(safety_copy.path), site.schema, rights, self.show_progress)
            restoring.prepare_for_use(rights)
            raise BackupError("Nothing was restored.") from None
        returned = erasures.deactivate_returned_accounts(known)
        report = ended_access.end_again(access, saved_at=archive.saved_at, now=database.now())
        report += differences.settle(replaced, saved_at=archive.saved_at, now=database.now())
        self.say(f"Restored {archive.path}.")
        self._list_erasures(archive, known, returned)
        self.say("\n".join(report))
        self.say("Start the site again. docs/hosting/backup.md says what else to repeat.")

    def _check_secret_key(self, archive: Archive, *, is_lost: bool) -> None:
        secrets = archive.count_secrets()
        if not secrets.unreadable:
            return
        problem = f"{secrets.describe_problem()} {stored_secrets.REMEDY}"
        if not secrets.readable and not is_lost:
            raise BackupError(f"{problem} If the key is lost, add --lost-secret-key.")
        self.say(f"Warning: {problem}")

    def _warn_of_publications(self) -> None:
        for publication in list_publications():
            if not publication.may_alter:
                self.say(
                    "Warning: A restore takes the message log out of another role's publication. Before you start the"
                    f" site again, run this in psql as a superuser:\n  {publication.statement}"
                )

    def _save_present_state(self, inventory: Inventory) -> SafetyCopy:
        self.say("Saving the present state …")
        try:
            safety_copy = save_present_state(inventory, self.show_progress)
        except BackupError as error:
            raise BackupError(f"{error}\nTo restore without saving the present state, add --no-safety-copy.") from None
        self.say(safety_copy.describe())
        return safety_copy

    def _list_erasures(self, archive: Archive, known: erasures.KnownErasures, returned: list[User]) -> None:
        if returned:
            manage = settings.MANAGE_COMMAND.replace(" exec ", " run --rm ")  # the site's container is stopped
            self.say(f"The backup has brought back {count_of(len(returned), 'erased account')}, now deactivated:")
            for user in returned:
                self.say(f"  {user.pk}: {user.email}")
            numbers = " ".join(str(user.pk) for user in returned)
            self.say("Repeat the erasure:")
            self.say(f"  {manage} erase_accounts --restored-to '{database.now():%Y-%m-%d %H:%M:%S}' {numbers}")
            self.say("To keep an account instead, leave out its number, and tick “Active” under People in the admin.")
        if not known.has_all_since(archive.saved_at):
            self.say(
                f"The replaced database did not know all erasures since {utc(archive.saved_at)}. Those noted in"
                " BACKUP_FOLDER are taken into account. Find any others in the log and repeat them:"
                " docs/runbooks/gdpr-erasure.md."
            )
        elif not returned:
            self.say("There are no erasures to repeat.")


def _confirm() -> None:
    if not sys.stdin.isatty():
        raise BackupError("Add --no-input to restore without confirmation.")
    answer = ""
    with suppress(EOFError):  # Ctrl-D
        answer = input("This replaces all of the site's data. Continue? [y/N] ")
    if answer.strip().lower() not in {"y", "yes"}:
        raise BackupError("You did not confirm.")
