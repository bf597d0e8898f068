"""The site on other systems than Linux. tests/jobs/processes/test_without_fork.py runs its programs as on macOS."""

import errno
import os
import pwd
import subprocess
import sys
import tempfile
from pathlib import Path
from unittest.mock import Mock

import psycopg
import pytest

from winecellar import embedded_postgres


@pytest.mark.slow
def test_the_embedded_postgres_takes_the_next_locale_if_the_first_is_missing(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(embedded_postgres, "LOCALES", ("xx_XX.UTF-8", *embedded_postgres.LOCALES))
    with tempfile.TemporaryDirectory() as folder:  # pytest closes `tmp_path` to the user that runs Postgres for root
        monkeypatch.setenv("WINECELLAR_DIR", folder)
        cluster = embedded_postgres.Cluster()
        try:
            cluster.start()
            with psycopg.connect(cluster.url("postgres")) as session:
                assert session.execute("SELECT lower('RHÔNE'), 'Z' < 'a'").fetchone() == ("rhône", True)
        finally:
            cluster.stop("immediate")


@pytest.mark.slow
def test_the_embedded_postgres_starts_in_a_folder_whose_name_has_more_bytes_than_letters(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    with tempfile.TemporaryDirectory() as folder:
        monkeypatch.setenv("WINECELLAR_DIR", f"{folder}/{'погреб' * 7}")
        cluster = embedded_postgres.Cluster()
        try:
            cluster.start()
            assert cluster.is_running()
        finally:
            cluster.stop("immediate")


@pytest.mark.slow
def test_the_embedded_postgres_ignores_the_variables_of_another_server(monkeypatch: pytest.MonkeyPatch) -> None:
    others = {"PGPORT": "6543", "PGSSLMODE": "require", "PGOPTIONS": "-c default_transaction_read_only=on"}
    for name, value in others.items():
        monkeypatch.setenv(name, value)
    monkeypatch.delenv("DATABASE_URL", raising=False)
    with tempfile.TemporaryDirectory() as folder:
        monkeypatch.setenv("WINECELLAR_DIR", folder)
        cluster = embedded_postgres.default()
        try:
            cluster.start()
            assert cluster.is_running()
            embedded_postgres.start_unless_external()
            with psycopg.connect(cluster.url()) as session:
                session.execute("CREATE TABLE written ()")
        finally:
            cluster.stop("immediate")


def can_pass(folder: Path, user: pwd.struct_passwd) -> bool:
    command = ["/bin/sh", "-c", 'cd "$0"', folder]
    return not subprocess.run(command, user=user.pw_uid, group=user.pw_gid, extra_groups=[], check=False).returncode


@pytest.mark.parametrize("has_acls", [True, False])
def test_root_opens_a_private_folder_only_to_the_user_of_postgres(
    monkeypatch: pytest.MonkeyPatch, has_acls: bool
) -> None:
    if not has_acls:
        monkeypatch.setattr(os, "setxattr", Mock(side_effect=OSError(errno.ENOTSUP, "")), raising=False)
    with tempfile.TemporaryDirectory() as name:
        home = Path(name)
        for _ in range(2):
            home.chmod(0o700)
            embedded_postgres.Cluster()._prepare_for_other_user(home / "data")
            assert home.stat().st_mode & 0o067 == 0
            if user := embedded_postgres._server_user():
                assert can_pass(home / "data", user)
                assert not can_pass(home, pwd.getpwnam("daemon"))


def test_on_windows_a_command_points_to_wsl() -> None:
    like_windows = "import runpy, sys; sys.modules['fcntl'] = None; runpy.run_path('manage.py', run_name='__main__')"
    command = [sys.executable, "-c", like_windows, "--help"]
    done = subprocess.run(command, cwd=embedded_postgres.ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert done.stderr == "Winecellar does not run on Windows. Use WSL: https://learn.microsoft.com/windows/wsl/\n"
