"""A site keeps its variables in a file in its data folder, which all of its programs read."""

import json
import os
import runpy
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from tests import ROOT
from winecellar import cli, embedded_postgres
from winecellar.config import checks, log_config, settings_file
from winecellar.config.environment import SettingsError
from winecellar.config.settings_file import SettingsFileError
from winecellar.deployment.doctor.environment import check_paths, check_settings_file


@pytest.fixture(autouse=True)
def path(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """The place of the file. Afterwards, the environment loses what was loaded."""
    monkeypatch.setattr(log_config, "configure_logging", lambda **_: None)
    with patch.dict(os.environ, WINECELLAR_DIR=str(tmp_path)):
        for name in ("WINECELLAR_PG_NAME", "WINECELLAR_PG_MAJOR", "DATABASE_URL", "EMAIL_URL"):
            os.environ.pop(name, None)
        yield tmp_path / "settings.env"


def read_settings() -> dict[str, Any]:
    return runpy.run_path(str(ROOT / "winecellar" / "settings.py"))


def find_warnings() -> list[tuple[str, str]]:
    with patch.object(checks, "env", read_settings()["env"]):
        return [(warning.msg, warning.hint) for warning in checks.check_settings_file()]


def test_the_settings_come_from_the_file_unless_a_variable_is_set(path: Path) -> None:
    path.write_text("BIND=127.0.0.1:8123\nBACKUPS_KEPT=3\n")
    os.environ["BACKUPS_KEPT"] = "5"
    found = read_settings()
    assert (found["SITE_URL"], found["BACKUPS_KEPT"]) == ("http://127.0.0.1:8123", 5)


@pytest.mark.parametrize("cluster", ["demo", "demo-incident", "postgres-test"])
def test_the_demos_and_the_tests_do_not_read_the_file(path: Path, cluster: str) -> None:
    path.write_text("EMAIL_URL=smtp://mail.example\n")
    os.environ["WINECELLAR_PG_NAME"] = cluster
    assert read_settings()["EMAIL_URL"] == ""


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("NTFY_TOKEN=a#b$c=d'e\\f", "a#b$c=d'e\\f"),
        ("NTFY_TOKEN='a #b \"c\" '", 'a #b "c" '),
        ('export NTFY_TOKEN="Zoë\'s"', "Zoë's"),
        ("\ufeffNTFY_TOKEN=a\r\n\r\n  # a comment\r\n", "a"),
        ("  NTFY_TOKEN='a' \t\n", "a"),
        ("NTFY_TOKEN=old\nNTFY_TOKEN=new", "new"),
        ("NTFY_TOKEN=", ""),
    ],
)
def test_a_value_arrives_as_it_was_meant(path: Path, text: str, value: str) -> None:
    path.write_bytes(text.encode())
    settings_file.load()
    assert os.environ["NTFY_TOKEN"] == value


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("NTFY_TOKEN = hunter2", "without spaces"),
        ("NTFY_TOKEN= hunter2", "without spaces"),
        ("NTFY_TOKEN: hunter2", "NAME=value"),
        ("NTFY_TOKEN=hunter2\0", "NAME=value"),
        ("NTFY_TOKEN=hunter2  # mine", "a line of its own"),
        ("NTFY_TOKEN='hunter2'  # mine", "a line of its own"),
        ("NTFY_TOKEN='hunter2'  # not 'yours'", "a line of its own"),
        ("NTFY_TOKEN='hunter2", "quotation marks"),
        ("NTFY_TOKEN=“hunter2”", "quotation marks"),
        ("WINECELLAR_DIR=/hunter2", "only as an environment variable"),
    ],
)
def test_an_invalid_line_is_named_without_its_value(path: Path, line: str, words: str) -> None:
    path.write_text(f"# Mine\n{line}\n")
    with pytest.raises(SettingsFileError, match=words) as raised:
        settings_file.load()
    assert str(raised.value).startswith(f"{path}, line 2: ")
    assert "hunter2" not in str(raised.value)


def test_a_wrong_value_is_named_with_the_file_only_if_it_comes_from_there(path: Path) -> None:
    path.write_text("NTFY_TOKEN=$ecret\nBACKUPS_KEPT=3\n")
    os.environ["BACKUPS_KEPT"] = "many"
    with pytest.raises(SettingsError) as raised:
        read_settings()
    places = {line.partition(": ")[0] for line in str(raised.value).splitlines()}
    assert places == {f"NTFY_TOKEN in {path}", "BACKUPS_KEPT"}


def test_a_file_that_cannot_be_read_stops_a_command_with_one_line(path: Path, capsys: Any) -> None:
    path.symlink_to("moved")
    assert cli.manage("manage.py", ["status"]) == 2
    assert capsys.readouterr().err == f"Cannot read {path}: No such file or directory.\n"
    path.write_text("BACKUPS_KEPT=3", encoding="utf-16")
    assert cli.manage("manage.py", ["migrate"]) == 1
    assert capsys.readouterr().err == f"Cannot read {path}: save it as plain text in UTF-8.\n"


def test_a_name_that_the_site_does_not_use_gets_a_warning(path: Path) -> None:
    path.write_text("EMAIL_ULR=a\nCOLOUR=red\nNTFY_TOKEN=$MINE\nMINE=a\nOTEL_EXPORTER_OTLP_ENDPOINT=a\nWEB_THREADS=2\n")
    assert find_warnings() == [
        (f"The site does not use EMAIL_ULR in {path}.", "Did you mean EMAIL_URL?"),
        (f"The site does not use COLOUR in {path}.", "Correct or remove it (docs/hosting/settings.md)."),
    ]


def test_the_file_is_closed_to_other_users_or_else_gets_a_warning(path: Path) -> None:
    path.touch()
    path.chmod(0o644)
    with patch.object(Path, "chmod", side_effect=PermissionError):
        ((message, _),) = find_warnings()
    assert message.startswith(f"Other users can open {path}")
    assert find_warnings() == []
    assert path.stat().st_mode & 0o777 == 0o600


def test_the_doctor_says_which_file_it_read(path: Path) -> None:
    def ask() -> str:
        settings_file.load()
        (finding,) = check_settings_file()
        return finding.message

    assert ask() == f"none at {path}"
    path.write_text("BACKUPS_KEPT=3\n")
    assert ask() == f"read {path}"
    os.environ["BACKUPS_KEPT"] = "5"
    assert ask() == f"read {path}. Environment variables override BACKUPS_KEPT"


def test_the_postgres_command_reads_the_file(path: Path, capsys: Any) -> None:
    path.write_text("WINECELLAR_PG_MAJOR=16\n")
    with patch.object(sys, "argv", ["winecellar", "postgres", "url"]):
        assert cli.main() == 0
    assert embedded_postgres.Cluster(major=16).url() in capsys.readouterr().out


@pytest.mark.slow
def test_the_file_can_name_a_settings_module_and_its_folder(path: Path) -> None:
    (path.parent / "mine.py").write_text("from winecellar.settings import *\nCELLAR_MAX_BOTTLES = 7\n")
    path.write_text(f"DJANGO_SETTINGS_MODULE=mine\nPYTHONPATH={path.parent}\nDATABASE_URL=postgres:///unused\n")
    for name in ("DJANGO_SETTINGS_MODULE", "PYTHONPATH"):
        os.environ.pop(name, None)
    code = "from django.conf import settings; print(settings.CELLAR_MAX_BOTTLES)"
    command = [sys.executable, "manage.py", "shell", "--no-imports", "-c", code]
    assert subprocess.check_output(command, cwd=ROOT, text=True) == "7\n"


@pytest.mark.slow
def test_gunicorn_is_configured_by_the_file_without_loading_our_code(path: Path) -> None:
    path.write_text("BIND=127.0.0.1:8123\nWEB_THREADS=3\nWEB_CONCURRENCY=4\n")
    os.environ["WEB_CONCURRENCY"] = "5"
    code = (
        "import json, runpy, sys; found = runpy.run_path(sys.argv[1]);"
        "print(json.dumps([found['bind'], found['threads'], found['workers'], 'winecellar' in sys.modules]))"
    )
    command = [sys.executable, "-c", code, ROOT / "winecellar" / "gunicorn_conf.py"]
    assert json.loads(subprocess.check_output(command, cwd=path.parent)) == ["127.0.0.1:8123", 3, 5, False]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("variables", "line", "address"),
    [
        pytest.param({"DYNO": "web.1", "PORT": "5123"}, "", "0.0.0.0:5123", id="Heroku or Dokku"),
        pytest.param({"DYNO": "web.1", "PORT": "5123"}, "BIND=127.0.0.1:8123", "127.0.0.1:8123", id="with BIND"),
        pytest.param({"DYNO": "worker.1", "PORT": ""}, "", "127.0.0.1:8000", id="a worker on Dokku"),
        pytest.param({"PORT": "5000"}, "", "127.0.0.1:8000", id="honcho"),
    ],
)
def test_gunicorn_and_the_settings_take_a_platforms_port_unless_bind_is_set(path, variables, line, address):
    path.write_text(line)
    code = "from winecellar import gunicorn_conf, settings; print(gunicorn_conf.bind, settings.WEB_BIND)"
    printed = subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, env=os.environ | variables, text=True)
    assert printed.split() == [address, address]


@pytest.mark.parametrize(
    ("name", "value", "expected"),
    [
        ("SSL_CERT_FILE", "~/ca.pem", "/home/zoe/ca.pem"),
        ("PGPASSFILE", "~/a:~/b", "/home/zoe/a:~/b"),
        ("PYTHONPATH", "~/a:/b/~:~", "/home/zoe/a:/b/~:/home/zoe"),
        ("BIND", "unix:~/site.sock", "unix:/home/zoe/site.sock"),
        ("PGPASSWORD", "~/secret", "~/secret"),
    ],
)
def test_libraries_get_the_home_folder_in_paths_only(path, name, value, expected):
    os.environ["HOME"] = "/home/zoe"
    path.write_text(f"{name}={value}")
    assert settings_file.read().variables == {name: expected}


def test_a_tilde_that_no_shell_has_replaced_is_the_home_folder():
    os.environ.update(HOME="/home/zoe", BACKUP_FOLDER="~/wine", DATABASE_DISK="~")
    os.environ["DATABASE_URL"] = "postgres://db.example/wine?sslrootcert=~/ca.pem"
    found = read_settings()
    assert (found["BACKUP_FOLDER"], found["DATABASE_DISK"]) == (Path("/home/zoe/wine"), Path("/home/zoe"))
    assert found["DATABASES"]["default"]["OPTIONS"]["sslrootcert"] == "/home/zoe/ca.pem"
    assert list(check_paths()) == []


@pytest.mark.parametrize("folder", ["Dropbox/wine", "", "~Dropbox"])
def test_a_relative_folder_stays_in_use_and_the_doctor_says_what_to_write(path, tmp_path_factory, monkeypatch, folder):
    monkeypatch.chdir(tmp_path_factory.mktemp("current"))
    path.write_text(f"BACKUP_FOLDER={folder}\nPGSSLROOTCERT=system\nSSL_CERT_FILE=")
    assert read_settings()["BACKUP_FOLDER"] == Path.cwd() / folder
    (finding,) = check_paths()
    assert finding.level == "warn"
    assert f"BACKUP_FOLDER: {Path.cwd() / folder}," in finding.remedy


def test_a_variable_in_a_path_gets_advice():
    os.environ["BACKUP_FOLDER"] = "/media/$USER/stick"
    (finding,) = check_paths()
    assert "not replaced" in finding.message
    os.environ["BACKUP_FOLDER"] = "$HOME/Dropbox"
    with pytest.raises(SettingsError, match="write ~ for your home"):
        read_settings()
