"""What a site overrides after `from winecellar.settings import *` takes effect, also in the derived settings."""

import ast
import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from django.conf import settings

from jobs import default_settings
from tests import ROOT
from winecellar.config import derived
from winecellar.config.email_url import SMTP_BACKEND

OVERRIDES = """
from winecellar.settings import *

SECRET_KEY = "of the module"
CELLAR_MAX_FILE_BYTES = 50_000_000
CATALOGUE_MAX_BYTES = 1
UPLOAD_LIMITS["admin:pricing_cataloguefile_add"] = 7
FEED_MAX_BODY_BYTES = 9_000_000
DATABASE_CONNECTION = {"connect_timeout": 9, "keepalives_idle": 60, "application_name": "mine"}
REPLICA_CONNECTION["connect_timeout"] = 8
PREPARED_STATEMENTS = False
MAIL_TIMEOUT = timedelta(seconds=3)
MAIL_FROM = "me@cellar.example"
SERVER_EMAIL = "root@cellar.example"
SITE_URL = "https://cellar.example"
"""


def manage(*command: str, folder: Path) -> subprocess.CompletedProcess[str]:
    variables = {
        **os.environ,
        "WINECELLAR_DIR": str(folder / "data"),
        "DATABASE_URL": f"postgres:///unused?host={folder}&connect_timeout=77",
        "DATABASE_REPLICA_URLS": f"postgres:///unused?host={folder}",
    }
    del variables["SECRET_KEY"]
    return subprocess.run(
        [sys.executable, "manage.py", *command], cwd=ROOT, env=variables, capture_output=True, text=True, check=False
    )


@pytest.mark.expensive
def test_a_module_that_the_command_names_changes_what_follows_from_its_settings(tmp_path: Path) -> None:
    (tmp_path / "mine.py").write_text(OVERRIDES)
    names = [*settings.DERIVED_DEFAULTS, "SECRET_KEY", "SECRET_KEY_FALLBACKS"]
    code = f"import json, django; print(json.dumps({{n: getattr(django.conf.settings, n) for n in {names}}}))"
    done = manage("shell", "-v0", "-c", code, "--settings", "mine", f"--pythonpath={tmp_path}", folder=tmp_path)
    assert done.returncode == 0, done.stderr
    result: dict[str, Any] = json.loads(done.stdout)
    databases = result.pop("DATABASES")
    assert (
        databases["default"]["OPTIONS"].items()
        >= {
            "connect_timeout": 77,  # the URL comes first
            "keepalives_idle": 60,
            "application_name": "mine",
            "prepare_threshold": None,
        }.items()
    )
    assert "tcp_user_timeout" not in databases["default"]["OPTIONS"]
    assert databases["replica0"]["OPTIONS"]["connect_timeout"] == 8
    assert "+https://cellar.example;" in result.pop("FETCH_USER_AGENT")
    assert result == {
        "ANYMAIL": {"REQUESTS_TIMEOUT": 3},
        "CSRF_TRUSTED_ORIGINS": ["https://cellar.example"],
        "DATABASE_SESSION": {"tcp_keepalives_idle": 60},
        "DATA_UPLOAD_MAX_MEMORY_SIZE": 18_000_000,
        "DEFAULT_FROM_EMAIL": "me@cellar.example",
        "SECRET_KEY": "of the module",
        "SECRET_KEY_FALLBACKS": [],
        "SERVER_EMAIL": "root@cellar.example",
        "UPLOAD_LIMITS": {
            "cellar-import": 50_000_000,
            "photo-new": 20_000_000,
            "shop-add": 1,
            "setup-shop": 1,
            "list-upload": 1,
            "admin:pricing_cataloguefile_add": 7,
        },
    }
    assert not (tmp_path / "data").exists(), "a site with a key of its own makes none"


@pytest.mark.cases(1)
@pytest.mark.expensive
@pytest.mark.parametrize(
    ("override", "expected"),
    [
        ("MAIL_TIMEOUT = timedelta(seconds=3)", "SmtpBackend mail.example 587 me secret True 3.0"),
        ("EMAIL_HOST, EMAIL_TIMEOUT = 'own.example', 7", "SmtpBackend own.example 587 me secret True 7"),
        (
            "EMAIL_BACKEND = 'django.core.mail.backends.smtp.EmailBackend'",
            "GreetingBackend mail.example 587 me secret True 10.0",
        ),
    ],
)
def test_a_module_changes_parts_of_the_email_url(
    override: str, expected: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EMAIL_URL", "smtp://me:secret@mail.example:587/?tls=true")
    (tmp_path / "mine.py").write_text(f"from winecellar.settings import *\nSECRET_KEY = 'mine'\n{override}")
    code = (
        "from jobs.email.provider import create_backend; b = create_backend();"
        "print(type(b).__name__, b.host, b.port, b.username, b.password, b.use_tls, b.timeout)"
    )
    done = manage("shell", "-v0", "-c", code, "--settings", "mine", f"--pythonpath={tmp_path}", folder=tmp_path)
    assert done.stdout.strip() == expected, done.stderr


@pytest.mark.slow
def test_a_module_with_one_email_setting_can_read_them_all(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EMAIL_URL", "smtp://me:secret@mail.example:587/?tls=true")
    (tmp_path / "mine.py").write_text("from winecellar.settings import *\nSECRET_KEY = 'mine'\nEMAIL_TIMEOUT = 7")
    code = "from django.conf import settings as s; print([getattr(s, name) for name in s.MAIL_PROVIDER])"
    done = manage("shell", "-v0", "-c", code, "--settings", "mine", f"--pythonpath={tmp_path}", folder=tmp_path)
    assert done.stdout.strip() == str([SMTP_BACKEND, "mail.example", 587, "me", "secret", True, False]), done.stderr


@pytest.mark.slow
def test_a_module_that_does_not_exist_is_named_in_a_line(tmp_path: Path) -> None:
    done = manage("check", "--settings=not.there", folder=tmp_path)
    assert done.returncode == 1
    assert done.stderr.startswith("There is no settings module not.there.")


def test_the_settings_compute_nothing_from_a_constant_that_would_not_follow_it() -> None:
    """Settings that come from the environment are changed there. Use config/derived.py for all others."""
    sources = [(ROOT / "winecellar" / name).read_text() for name in ("default_settings.py", "settings.py")]
    module = ast.parse("\n".join(sources))
    constants = {name for name in vars(default_settings) if name.isupper()}
    for statement in module.body:
        match statement:
            case ast.Assign([ast.Name(name)], value) | ast.AnnAssign(ast.Name(name), value=ast.expr() as value):
                if _names_in(value) <= {"timedelta", "Decimal", *constants}:
                    constants.add(name)
                else:
                    constants.discard(name)
    assert "CELLAR_MAX_FILE_BYTES" in constants
    used = {name for name in _names_in(module) & constants if not name.startswith("_")}
    assert used == {"MAIL_TIMEOUT"} <= set(derived.SOURCES)  # for ANYMAIL, which follows it


def _names_in(node: ast.AST) -> set[str]:
    return {part.id for part in ast.walk(node) if isinstance(part, ast.Name) and isinstance(part.ctx, ast.Load)}
