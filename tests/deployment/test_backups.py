"""Tests that a backup restores everything, that old ones go, and what is refused."""

from __future__ import annotations

import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from io import StringIO
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import psycopg
import pytest
from django.core.management import CommandError, call_command
from django.utils import timezone

from tests import databases, loaded
from tests.deployment.test_doctor import assert_names
from winecellar import embedded_postgres
from winecellar.deployment.backups import BackupError, find_program, restore_backup
from winecellar.deployment.doctor.finding import FindingLevel
from winecellar.deployment.doctor.services import check_backup
from winecellar.deployment.management.commands import restore

TABLES = """
SELECT relname, relkind FROM pg_class WHERE relnamespace = 'public'::regnamespace 
  AND relkind IN ('r', 'p', 'i', 'S', 'v')
ORDER BY 1
"""


@pytest.fixture
def site(tmp_path: Path) -> Any:
    """The URL of a database with one merchant, and a function that runs commands for it."""
    name = f"backup_{os.environ.get('PYTEST_XDIST_WORKER', 'main')}"
    url = databases.create(name)
    path = os.environ["PATH"]
    if not os.environ.get("DATABASE_URL"):  # the operating system's programs may be older than the embedded server
        path = f"{embedded_postgres.default().bin}:{path}"

    def run(*command: str) -> str:
        return loaded.run("manage.py", *command, DATABASE_URL=url, PATH=path, BACKUP_FOLDER=str(tmp_path / "backups"))

    run("create_feed_key", "mch_1", "--new-merchant", "Quenby & Ostler")
    yield url, run
    databases.drop(name)


def ask(url: str, sql: str) -> list[Any]:
    with psycopg.connect(url, autocommit=True) as session:
        return session.execute(sql).fetchall()


def test_a_restored_backup_has_what_was_there_and_nothing_else(site: Any, tmp_path: Path) -> None:
    url, run = site
    tables = ask(url, TABLES)
    (path,) = re.findall(r"Saved (\S+) \([\d.]+ MB\)\.", run("backup"))
    assert Path(path).stat().st_mode & 0o077 == 0, "nobody else may read it"
    with psycopg.connect(url, autocommit=True) as session:
        session.execute("UPDATE pricing_merchant SET name = 'wrong'")
        session.execute("CREATE TABLE newer (id int)")
        with pytest.raises(AssertionError, match="Stop the site first: 1 of its connections"):
            run("restore", path, "--no-input")
    damaged = tmp_path / "damaged.dump"
    damaged.write_bytes(Path(path).read_bytes()[:-20_000])
    with pytest.raises(AssertionError, match=r"Nothing was restored\. pg_restore failed"):
        run("restore", str(damaged), "--no-input")
    assert ask(url, "SELECT name FROM pricing_merchant") == [("wrong",)], "a failed attempt changes nothing"
    assert "Restored" in run("restore", path, "--no-input")
    assert ask(url, "SELECT name FROM pricing_merchant") == [("Quenby & Ostler",)]
    assert ask(url, TABLES) == tables
    run("migrate", "--check")


@pytest.mark.soak
def test_only_the_newest_backups_are_kept(site: Any, tmp_path: Path) -> None:
    _, run = site
    older = tmp_path / "backups" / "winecellar-2026-01-01-030000.dump"
    older.parent.mkdir()
    for name in (older.name, "winecellar-2026-01-02-030000.dump", "mine.dump", "winecellar-before-upgrade.dump"):
        (older.parent / name).touch()
    run("backup", "--keep", "2")
    left = sorted(path.name for path in older.parent.iterdir())
    assert [left[0], left[1], left[-1]] == [
        "mine.dump", "winecellar-2026-01-02-030000.dump", "winecellar-before-upgrade.dump"
    ]  # fmt: skip
    assert len(left) == 4


@pytest.mark.soak
def test_backups_at_the_same_time_are_all_complete(site: Any, tmp_path: Path) -> None:
    _, run = site
    with ThreadPoolExecutor(3) as threads:
        reports = list(threads.map(lambda _: run("backup"), range(3)))
    for report in reports:
        (path,) = re.findall(r"Saved (\S+) ", report)
        subprocess.run([find_program("pg_restore"), "--file=/dev/null", path], check=True)
    assert not list((tmp_path / "backups").glob(".*"))


def test_the_doctor_reports_the_age_of_the_last_backup(settings: Any, tmp_path: Path) -> None:
    settings.BACKUP_FOLDER = tmp_path
    assert_names(check_backup, FindingLevel.NOTE, "There is no backup", str(tmp_path))
    (tmp_path / "winecellar-before-upgrade.dump").touch()  # by hand
    assert_names(check_backup, FindingLevel.NOTE, "There is no backup", str(tmp_path))
    older, newer = (
        tmp_path / f"{timezone.now() - timedelta(hours=h):winecellar-%Y-%m-%d-%H%M%S.dump}" for h in (90, 5)
    )
    older.touch()
    newer.touch()
    (found,) = check_backup()
    assert (found.level, found.message.startswith("the last one is 5 h")) == (FindingLevel.OK, True)
    newer.unlink()
    assert_names(check_backup, FindingLevel.WARN, "3 d 18 h old", str(older))


def test_a_restore_takes_the_newest_backup_and_asks_for_confirmation(
    settings: Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    settings.BACKUP_FOLDER = tmp_path
    restored: list[Path] = []
    monkeypatch.setattr(restore, "restore_backup", restored.append)
    with pytest.raises(CommandError, match=r"There is no backup in BACKUP_FOLDER\. Specify a file\."):
        call_command("restore")
    newest = tmp_path / "winecellar-2026-01-02-030000.dump"
    for name in (newest.name, "winecellar-2026-01-01-030000.dump", "winecellar-before-upgrade.dump"):
        (tmp_path / name).touch()
    with pytest.raises(CommandError, match=r"^Add --no-input to restore without confirmation\.$"):
        call_command("restore")
    monkeypatch.setattr("sys.stdin.isatty", lambda: True, raising=False)
    for answer in ("", "n", EOFError()):
        monkeypatch.setattr("builtins.input", Mock(side_effect=[answer]))
        with pytest.raises(CommandError, match=r"^Nothing was changed\.$"):
            call_command("restore")
    assert restored == []
    monkeypatch.setattr("builtins.input", lambda question: "yes" if str(newest) in question else "")
    call_command("restore", stdout=StringIO())
    call_command("restore", "mine.dump", "--no-input", stdout=StringIO())
    assert restored == [newest, Path("mine.dump")]


def test_a_file_that_cannot_be_read_is_named(tmp_path: Path) -> None:
    with pytest.raises(BackupError, match=rf"^Cannot read {tmp_path}/none\.dump: No such file or directory\.$"):
        restore_backup(tmp_path / "none.dump")
    with pytest.raises(BackupError, match=rf"^Cannot read {tmp_path}: Is a directory\.$"):
        restore_backup(tmp_path)
