"""Reads a backup file without a database: whether it is ours, its time, its secrets and its SQL."""

from __future__ import annotations

import re
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import cached_property
from pathlib import Path
from typing import IO

from jobs.lib.database.schemas import unquote
from winecellar.deployment.backups.contents import Contents
from winecellar.deployment.backups.folder import BACKUP_NAME
from winecellar.deployment.backups.programs import INSTALL, BackupError, list_installations
from winecellar.deployment.backups.script import SchemaChange, adapt
from winecellar.deployment.inventory import MIGRATIONS_TABLE, Inventory, OwnNames
from winecellar.deployment.stored_secrets import SEALED, SECRET_COLUMNS, SecretCount, count_readable

MAGIC = b"PGDMP"  # of pg_dump's custom format
# Every release has these. A dump of some tables, of the schema alone or of the data alone lacks one.
CORE_TABLES = ("django_migrations", "accounts_user", "alerts_alert", "pricing_wine", "jobs_delivery")
QUEUE_SCHEMA = re.compile(r"(?m)^\d+; \d+ \d+ FUNCTION (.+) jobs_make_months\(")
MIGRATION_ROW = re.compile(r"(?m)^\d+\t(\w+)\t(\w+)\t")


@dataclass(frozen=True)
class Archive:
    """A dump of a winecellar database. `programs`: the folder of a pg_restore that can read it."""

    path: Path
    programs: Path
    saved_at: datetime
    schema: str  # the plain name of the site's schema in the dump

    @contextmanager
    def read_sql(self, *options: str) -> Iterator[IO[bytes]]:
        """Yields pg_restore's output for our schema. Raises BackupError afterwards if the file is damaged."""
        command = [f"{self.programs}/pg_restore", "--no-owner", "--no-acl", f"--schema={self.schema}", "--file=-"]
        command += options
        with tempfile.TemporaryFile("w+", errors="replace") as errors:
            with subprocess.Popen([*command, self.path], stdout=subprocess.PIPE, stderr=errors) as process:  # noqa: S603
                assert process.stdout
                yield process.stdout
            if process.returncode:
                errors.seek(0)
                raise BackupError(f"{self.path} is damaged: {errors.read().strip()}.")

    @cached_property
    def contents(self) -> Contents:
        with self.read_sql("--data-only", f"--table={MIGRATIONS_TABLE}") as rows:
            applied = MIGRATION_ROW.findall(rows.read().decode(errors="replace"))
        with self.read_sql("--list", "--verbose") as lines:
            listing = lines.read().decode(errors="replace")
        return Contents(listing, self.schema, OwnNames(applied))

    @contextmanager
    def read_script(self, target: Inventory) -> Iterator[Iterator[bytes]]:
        """Yields the lines of SQL that recreate what is ours in the target's schema."""
        numbers = self.contents.choose(existing={each.name for each in target.others})
        change = SchemaChange(old=self.schema, new=target.schema, names=self.contents.names)
        with tempfile.NamedTemporaryFile("w") as chosen:
            chosen.writelines(f"{number};\n" for number in numbers)
            chosen.flush()
            with self.read_sql(f"--use-list={chosen.name}") as script:
                yield adapt(script, change)

    def count_secrets(self) -> SecretCount:
        with self.read_sql("--data-only", *(f"--table={table}" for table in SECRET_COLUMNS)) as lines:
            return count_readable(sealed for line in lines for sealed in SEALED.findall(line.decode(errors="replace")))


def open_archive(path: Path, schema: str = "public") -> Archive:
    """Raises BackupError unless the file is a dump of a whole site. Of several sites, takes the one in `schema`."""
    path = path.absolute()
    try:
        with path.open("rb") as file:
            is_dump = file.read(len(MAGIC)) == MAGIC
    except OSError as error:
        raise BackupError(f"Cannot read {path}: {error.strerror}.") from None
    if not is_dump:
        raise BackupError(f"{path} is not a backup. Use a file of manage.py backup or of pg_dump --format=custom.")
    programs, contents = _list_contents(path)
    return Archive(path, programs, _find_time(path, contents), _choose_schema(path, contents, unquote(schema)))


def _choose_schema(path: Path, contents: str, preferred: str) -> str:
    sites: list[str] = [
        schema
        for schema in QUEUE_SCHEMA.findall(contents)
        if all(f" {kind} {schema} {table} " in contents for table in CORE_TABLES for kind in ("TABLE", "TABLE DATA"))
    ]
    if not sites:
        raise BackupError(f"{path} is not a backup of a whole winecellar database.")
    if preferred in sites:
        return preferred
    if len(sites) > 1:
        raise BackupError(f"{path} has several sites. Restore it to a schema of the same name: {' or '.join(sites)}.")
    return sites[0]


def _list_contents(path: Path) -> tuple[Path, str]:
    """Tries each installation, since pg_restore refuses the files of newer versions."""
    problem = "pg_restore is not installed"
    for _, programs in list_installations():
        command = [f"{programs}/pg_restore", "--list", str(path)]
        done = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)  # noqa: S603
        if not done.returncode:
            return programs, done.stdout
        problem = done.stderr.strip()
    raise BackupError(
        f"Cannot read {path}: {problem}. It is damaged, or needs the programs of a newer Postgres."
        f" {INSTALL.format('VERSION')}"
    )


def _find_time(path: Path, contents: str) -> datetime:
    """Prefers the file's name: the time in the file is that of an unknown time zone, unless we wrote it."""
    with suppress(ValueError):
        return datetime.strptime(path.name, BACKUP_NAME).replace(tzinfo=UTC)
    created = re.search(r"Archive created at (\S+ \S+)", contents)
    assert created
    return datetime.fromisoformat(created[1]).replace(tzinfo=UTC)
