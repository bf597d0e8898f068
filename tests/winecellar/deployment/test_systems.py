"""The site on other systems than Linux. tests/jobs/processes/test_without_fork.py runs its programs as on macOS."""

import subprocess
import sys
import tempfile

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


def test_on_windows_a_command_points_to_wsl() -> None:
    like_windows = "import runpy, sys; sys.modules['fcntl'] = None; runpy.run_path('manage.py', run_name='__main__')"
    command = [sys.executable, "-c", like_windows, "--help"]
    done = subprocess.run(command, cwd=embedded_postgres.ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert done.stderr == "Winecellar does not run on Windows. Use WSL: https://learn.microsoft.com/windows/wsl/\n"
