"""Checks the backups, the disks, and that the stored secrets can be decrypted."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing

from django.conf import settings

from jobs.lib import database
from jobs.lib.time_format import span
from jobs.models import JobRun
from winecellar.deployment import stored_secrets
from winecellar.deployment.backups.folder import find_backups
from winecellar.deployment.backups.programs import BackupError
from winecellar.deployment.backups.restoring import BACKUP_JOB, refuse_harm_to_others
from winecellar.deployment.backups.saving import check_folder, connect_for_backup, plan_dump
from winecellar.deployment.disk import alarms
from winecellar.deployment.doctor.finding import Finding, fail, note, ok, warn
from winecellar.deployment.inventory import take_inventory
from winecellar.deployment.wording import shorten

SECRETS_TRIED = 1_000  # of each table
BACKUP_NOW = "Run manage.py backup, and see docs/runbooks/backups.md."


def check_backup_folder() -> Iterator[Finding]:
    if not settings.NIGHTLY_BACKUP:
        return
    try:
        check_folder()
    except BackupError as error:
        yield warn("backup-folder", "A scheduler with this user and these settings cannot save backups.", str(error))
    else:
        yield ok("backup-folder", f"this user can write to {settings.BACKUP_FOLDER}")


def check_backup() -> Iterator[Finding]:
    """Reports the age of the last backup: in this host's folder, or of the job, which may run on another host."""
    if not settings.NIGHTLY_BACKUP:
        yield ok("backup", "turned off (NIGHTLY_BACKUP=false). Your own backups were not checked")
        return
    backups = {str(path): saved_at for path, saved_at in find_backups().items()}
    runs = JobRun.objects.filter(job=BACKUP_JOB, outcome=JobRun.Outcome.RAN, counts__has_key="file")
    if not backups and (run := runs.order_by("-ended_at").first()) and run.ended_at:
        where = f"The last backup was saved {span(database.now() - run.ended_at)} ago, but is not on this host."
        yield note("backup", where, f"Look for {run.counts['file']} on the scheduler's host.")
    elif not backups:
        yield _explain_missing_backup()
    else:
        path, saved_at = list(backups.items())[-1]
        age = database.now() - saved_at
        if age > settings.BACKUP_OLD_AFTER:
            yield warn("backup", f"The last backup is {span(age)} old: {path}.", BACKUP_NOW)
        else:
            yield ok("backup", f"the last one is {span(age)} old: {path}. To test it, run manage.py check_backup")


def _explain_missing_backup() -> Finding:
    message = f"There is no backup in {settings.BACKUP_FOLDER} yet."
    try:
        check_folder()
        with closing(connect_for_backup()) as backup_connection:
            plan_dump(backup_connection)
    except BackupError as error:
        return note("backup", f"{message} A scheduler with these settings could not make one.", str(error))
    return note("backup", message, "The scheduler makes one every night. To make one now, run manage.py backup.")


def check_other_tables() -> Iterator[Finding]:
    inventory = take_inventory()
    if not inventory.other_table_names:
        return
    message = f"Backups leave out the tables that no installed app creates: {shorten(inventory.other_table_names)}."
    yield note("other-tables", message, "Back them up in another way (docs/hosting/database.md).")
    try:
        refuse_harm_to_others(inventory)
    except BackupError as error:
        yield warn("other-tables", "Backups cannot be restored to this schema.", str(error))


def check_disks() -> Iterator[Finding]:
    samples = alarms.take_samples(database.now())
    if all(sample.disk != alarms.DATABASE for sample in samples):
        remedy = "Set DATABASE_DISK to its size, for example DATABASE_DISK=100GB, unless your provider watches it."
        yield note("disk", "The database's disk is on another host, and is not watched.", remedy)
    for sample in samples:
        if found := alarms.choose_alarms(sample):
            level = fail if alarms.ALMOST_FULL in found else warn
            message = f"{alarms.ALARMS[found[0]].title.format(subject=sample.disk)}. {alarms.describe(sample)}"
            yield level("disk", message, "Free some space or enlarge the disk (docs/runbooks/disk.md).")
        else:
            yield ok("disk", f"of {sample.disk}: {alarms.describe(sample)}")


def check_secret_key() -> Iterator[Finding]:
    """Tries the secrets that this database role may read."""
    texts = [
        text
        for table, column in stored_secrets.SECRET_COLUMNS.items()
        if database.fetch_value("SELECT has_column_privilege(%s, %s, 'SELECT')", [table, column])
        for (text,) in database.fetch_tuples(f"SELECT {column}::text FROM {table} LIMIT {SECRETS_TRIED}")  # noqa: S608
    ]
    secrets = stored_secrets.count_readable(sealed for text in texts for sealed in stored_secrets.SEALED.findall(text))
    if secrets.unreadable:
        yield (warn if secrets.readable else fail)("secret-key", secrets.describe_problem(), stored_secrets.REMEDY)
    elif secrets.readable:
        yield ok("secret-key", f"decrypts the stored secrets that were tried ({secrets.readable})")
    else:
        yield ok("secret-key", "not tried: this database role sees nothing encrypted")
