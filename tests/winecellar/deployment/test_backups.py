"""Tests that backups are made every night, fit the disk, and are reported."""

from __future__ import annotations

import subprocess
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from io import StringIO
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest
from django.core.management import call_command
from django.db import connection
from django.utils import timezone

from jobs.errors import StoppedError, TransientError
from jobs.models import JobRun
from tests.helpers.cast import person
from tests.helpers.deployment.doctor import assert_names
from tests.helpers.pasted.checks import run_job
from tests.helpers.rights import acting_as
from winecellar.accounts.models import User
from winecellar.accounts.personal_data import erase_account
from winecellar.deployment import scheduled_jobs
from winecellar.deployment.backups import erasure_file, erasures, folder, programs, saving
from winecellar.deployment.backups.archive import open_archive
from winecellar.deployment.backups.programs import BackupError
from winecellar.deployment.database_roles import Role
from winecellar.deployment.disk.space import Space
from winecellar.deployment.doctor.finding import FindingLevel
from winecellar.deployment.doctor.storage import check_backup
from winecellar.deployment.models import Erasure

pytestmark = pytest.mark.promise
NOW = datetime(2026, 3, 20, 4, 33, tzinfo=UTC)


@pytest.fixture(autouse=True)
def _nightly(settings: Any, tmp_path: Path) -> None:
    settings.NIGHTLY_BACKUP, settings.BACKUP_FOLDER = True, tmp_path


def write(tmp_path: Path, *days_old: float, size: int = 0, name: str = folder.BACKUP_NAME) -> list[Path]:
    """Writes files as an earlier release or `backup --keep` leaves them."""
    paths = [tmp_path / f"{NOW - timedelta(days=days):{name}}" for days in days_old]
    for path in paths:
        path.write_bytes(b"x" * size)
    return paths


def write_rotating(tmp_path: Path, *days_old: float, size: int = 0) -> list[Path]:
    paths = write(tmp_path, *days_old, size=size)
    folder.mark_as_rotating(path.name for path in paths)
    return paths


def run(*command: str) -> str:
    output = StringIO()
    call_command(*command, stdout=output, stderr=output)
    return output.getvalue()


def ages(name: str = folder.BACKUP_NAME) -> list[float]:
    return [(NOW - time) / timedelta(days=1) for time in folder.find_backups(name).values()]


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_a_backup_has_the_pictures_of_bottles_and_no_other_photos(tmp_path: Path) -> None:
    run("backup")
    (backup,) = tmp_path.glob("*.dump")
    pg_restore = Path(saving.plan_dump(connection)[0]).with_name("pg_restore")
    contents = subprocess.run([pg_restore, "--list", backup], capture_output=True, text=True, check=True).stdout
    assert "TABLE DATA public cellars_bottlephoto" in contents
    assert "TABLE public cellars_labelphoto" in contents
    assert "TABLE DATA public cellars_labelphoto" not in contents


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_the_job_saves_a_backup_and_the_doctor_of_another_host_knows_it(settings: Any, tmp_path: Path) -> None:
    person("alice")
    call_command("run_job", "backup", stdout=StringIO(), stderr=StringIO())
    (path,) = tmp_path.glob("*.dump")
    assert open_archive(path).saved_at == folder.find_backups()[path]
    assert path.stat().st_mode & 0o077 == 0, "nobody else may read it"
    assert JobRun.objects.get(job="backup").counts == {"file": str(path), "deleted": "nothing"}
    settings.BACKUP_FOLDER = tmp_path / "elsewhere"
    assert_names(check_backup, FindingLevel.NOTE, "is not on this host")


@pytest.mark.django_db
def test_the_job_saves_nothing_of_an_empty_site_or_if_it_is_turned_off(settings: Any, tmp_path: Path) -> None:
    scheduled_jobs.back_up(MagicMock())
    person("alice")
    settings.NIGHTLY_BACKUP = False
    scheduled_jobs.back_up(MagicMock())
    assert list(tmp_path.iterdir()) == []
    assert [finding.level for finding in check_backup()] == [FindingLevel.OK]


@pytest.mark.django_db
def test_the_job_deletes_old_records_of_erasures(settings: Any) -> None:
    for number, age in enumerate((timedelta(days=1), settings.ERASURE_RETENTION + timedelta(days=1))):
        Erasure.objects.create(number=number, joined_at=NOW, erased_at=timezone.now() - age)
    scheduled_jobs.back_up(MagicMock())
    assert [row.number for row in Erasure.objects.all()] == [0]


@pytest.mark.django_db
def test_erasures_are_known_beside_the_backups_after_the_database_is_lost(
    settings: Any, django_capture_on_commit_callbacks: Any
) -> None:
    erased, _ = person("alice"), person("bob")
    in_backup = User.objects.get(pk=erased.pk)
    with django_capture_on_commit_callbacks(execute=True):
        erase_account(user=erased)
    Erasure.objects.all().delete()
    User.objects.bulk_create([in_backup])
    lost = erasures.KnownErasures([], set(), None)

    def restore(saved_at: datetime) -> list[User]:
        return erasures.deactivate_returned_accounts(erasures.add_saved(lost, saved_at=saved_at))

    assert restore(timezone.now() + timedelta(hours=1)) == [], "a later backup has it only if an operator has kept it"
    settings.NIGHTLY_BACKUP = False
    scheduled_jobs.back_up(MagicMock())
    assert restore(timezone.now() - timedelta(hours=1)) == [in_backup]
    settings.ERASURE_RETENTION = timedelta(0)
    scheduled_jobs.back_up(MagicMock())
    assert restore(timezone.now() - timedelta(hours=1)) == []


@pytest.mark.slow
@pytest.mark.django_db
def test_the_scheduler_notes_the_erasures_that_the_web_server_could_not(
    settings: Any, tmp_path: Path, django_capture_on_commit_callbacks: Any
) -> None:
    numbers = [person(name).pk for name in ("alice", "bob")]
    for number, place in zip(numbers, (tmp_path, tmp_path / "missing"), strict=True):
        settings.BACKUP_FOLDER = place
        with django_capture_on_commit_callbacks(execute=True):
            erase_account(user=User.objects.get(pk=number))
    scheduled_jobs.save_erasures(MagicMock())
    assert not settings.BACKUP_FOLDER.exists()

    settings.BACKUP_FOLDER = tmp_path
    Erasure.objects.create(number=0, joined_at=NOW, erased_at=timezone.now() - 2 * settings.ERASURE_RETENTION)
    before = [each.number for each in erasure_file.read()]
    assert set(before) == {numbers[0]}
    run_job("erasure-file")
    scheduled_jobs.save_erasures(MagicMock())
    assert [each.number for each in erasure_file.read()] == [*before, numbers[1]]


@pytest.mark.django_db
def test_a_failure_of_the_job_names_the_remedy(settings: Any, tmp_path: Path) -> None:
    person("alice")
    (tmp_path / "file").touch()
    settings.BACKUP_FOLDER = tmp_path / "file" / "backups"
    with pytest.raises(TransientError, match=r"Cannot write to .* Choose another BACKUP_FOLDER\. See docs/runbooks/"):
        scheduled_jobs.back_up(MagicMock())


@pytest.mark.slow
def test_a_limited_role_is_told_which_setting_it_needs(db: None, settings: Any) -> None:
    with acting_as(Role.WORKER), pytest.raises(BackupError, match=r"_worker cannot read all.*BACKUP_DATABASE_URL"):
        saving.plan_dump(connection)
    with acting_as(Role.OWNER):
        assert Path(saving.plan_dump(connection)[0]).name == "pg_dump"
    settings.BACKUP_DATABASE = {"USER": "for_backups"}
    assert programs.environment_for(saving.connect_for_backup())["PGUSER"] == "for_backups"
    assert connection.settings_dict["USER"] != "for_backups"


def test_the_oldest_pg_dump_that_accepts_the_server_is_used(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    for major in (17, 9, 15):
        program = tmp_path / str(major) / "bin/pg_dump"
        program.parent.mkdir(parents=True)
        program.write_text(f"#!/bin/sh\necho 'pg_dump (PostgreSQL) {major}.4 (Debian {major}.4-1)'")
        program.chmod(0o755)
    monkeypatch.setattr(programs, "DEBIAN_VERSIONS", tmp_path)
    monkeypatch.setenv("DATABASE_URL", "postgres://db.example/winecellar")
    monkeypatch.setenv("PATH", str(tmp_path))
    chosen = [programs.find_pg_dump(major).parent.parent.name for major in (15, 16, 17, 18)]
    assert chosen == ["15", "17", "17", "pginstall18"]
    with pytest.raises(BackupError, match="install postgresql-client-99"):
        programs.find_pg_dump(99)


@pytest.mark.slow
@pytest.mark.django_db
@pytest.mark.parametrize("cause", ["the disk fills", "the scheduler stops"])
def test_an_interrupted_backup_leaves_nothing_and_deletes_nothing(
    cause: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    write(tmp_path, 2, 1)
    endless = tmp_path / "bin" / "pg_dump"
    endless.parent.mkdir()
    endless.write_text("#!/bin/sh\nexec sleep 600")
    endless.chmod(0o755)
    monkeypatch.setattr(saving, "find_pg_dump", lambda major: endless)

    def interrupt(size: int) -> None:
        if cause == "the scheduler stops":
            raise StoppedError(cause)
        monkeypatch.setattr(saving, "measure_folder", lambda path: Space(used=99 * 10**8, free=10**8))

    with pytest.raises((BackupError, StoppedError), match=r"too full for a backup: only 100 MB|the scheduler stops"):
        saving.save_backup(keep=1, on_progress=interrupt, on_delete=print)
    assert ages() == [2, 1]
    assert not list(tmp_path.glob(".*"))


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("command", [("run_job", "backup"), ("backup",)], ids=" ".join)
def test_nightly_backups_replace_only_each_other_and_say_so(
    command: tuple[str, ...], settings: Any, tmp_path: Path
) -> None:
    settings.BACKUPS_KEPT = 2
    person("alice")
    kept = write(tmp_path, *range(60))
    older, newer = write_rotating(tmp_path, 1.5, 0.5)
    output = run(*command)
    assert f"{older.name} (more than 2)" in output
    assert set(folder.find_kept()) == set(kept)
    first, _new = folder.find_rotating()
    assert first == newer


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_the_job_replaces_the_backups_that_it_made_under_an_earlier_release(settings: Any, tmp_path: Path) -> None:
    settings.BACKUPS_KEPT = 1
    person("alice")
    run("run_job", "backup", "--for", f"{timezone.now() - timedelta(days=3):%Y-%m-%d}")
    (earlier,) = folder.find_backups()
    (tmp_path / folder.ROTATING_LIST).unlink()
    run("run_job", "backup")
    assert not earlier.exists()


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_nightly_backups_take_no_places_of_those_that_the_operator_keeps(tmp_path: Path) -> None:
    *younger, oldest = write(tmp_path, *range(60))
    nightly = write_rotating(tmp_path, 4.9, 3.9)
    output = run("backup", "--keep", "60")
    assert [line for line in output.splitlines() if "Deleted" in line] == [f"Deleted {oldest} (more than 60)."]
    assert all(path.exists() for path in [*younger, *nightly])
    assert len(folder.find_kept()) == 60


def test_a_full_disk_costs_no_backup_that_the_operator_keeps(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(folder, "measure_folder", lambda path: Space(used=970, free=30))
    write(tmp_path, 9, 8, 7, size=50)
    write_rotating(tmp_path, 3, 2, 1, 0, size=50)
    folder.thin_out(on_delete=print)
    assert ages() == [9, 8, 7, 1, 0]


def test_surplus_backups_go_and_other_files_stay(tmp_path: Path) -> None:
    write(tmp_path, 5, 4.125, 4, 3, 1.125, 1, 0)
    write(tmp_path, 15, 13, name=folder.SAFETY_COPY_NAME)
    mine = [tmp_path / "mine.dump", tmp_path / "winecellar-before-upgrade.dump"]
    for path in mine:
        path.touch()
    folder.delete_surplus(folder.find_kept(), keep=6, now=NOW, on_delete=print)
    assert ages() == [5, 4, 3, 1.125, 1, 0], "the second backup of an earlier day goes first"
    folder.delete_surplus(folder.find_kept(), keep=3, now=NOW, on_delete=print)
    folder.delete_old_safety_copies(now=NOW, on_delete=print)
    assert ages() == [1.125, 1, 0]
    assert ages(folder.SAFETY_COPY_NAME) == [13]
    assert all(path.exists() for path in mine)


@pytest.mark.parametrize(
    ("others", "size", "room_for", "left"),
    [
        (100, 40, 40, list(range(13, -1, -1))),
        (560, 40, 40, [13, 5, 2, 1, 0]),
        (680, 40, 0, [13, 1, 0]),
        (900, 7, 0, [1, 0]),
        (990, 0, 0, list(range(13, -1, -1))),  # deleting them would not help
    ],
)
def test_backups_thin_out_until_a_fifth_of_the_disk_is_free(
    others: int, size: int, room_for: int, left: list[int], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    def measure(path: Path) -> Space:
        used = others + sum(folder.list_sizes(folder.find_backups()))
        return Space(used, 1000 - used)

    monkeypatch.setattr(folder, "measure_folder", measure)
    write_rotating(tmp_path, *range(14), size=size)
    folder.thin_out(room_for=room_for, on_delete=print)
    assert ages() == left


@pytest.mark.soak
@pytest.mark.django_db(transaction=True)
def test_backups_at_the_same_time_are_all_complete(tmp_path: Path) -> None:
    with ThreadPoolExecutor(3) as threads:
        paths = list(threads.map(lambda _: saving.save_backup(keep=14, on_progress=print, on_delete=print), range(3)))
    assert len(set(paths)) == 3
    for path in paths:
        subprocess.run([open_archive(path).programs / "pg_restore", "--file=/dev/null", path], check=True)
    assert not list(tmp_path.glob(".*"))


@pytest.mark.slow
@pytest.mark.django_db
def test_the_doctor_reports_the_age_of_the_last_backup(tmp_path: Path) -> None:
    (tmp_path / "winecellar-before-upgrade.dump").touch()  # by hand
    assert_names(check_backup, FindingLevel.NOTE, f"There is no backup in {tmp_path} yet")
    older, newer = (
        tmp_path / f"{timezone.now() - timedelta(hours=h, minutes=1):{folder.BACKUP_NAME}}" for h in (90, 5)
    )
    older.touch()
    newer.touch()
    (found,) = check_backup()
    assert (found.level, found.message.startswith("the last one is 5 h")) == (FindingLevel.OK, True)
    newer.unlink()
    assert_names(check_backup, FindingLevel.WARN, "3 d 18 h old", str(older))
