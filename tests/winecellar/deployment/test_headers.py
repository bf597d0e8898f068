"""What a deployment's answers and settings say, as WINECELLAR_ENV=production has them in a process of its own."""

import json
import os
import subprocess
import sys
from typing import Any

import pytest
from django.conf import settings
from django.test import Client

from tests.helpers.cast import person, wine
from tests.helpers.jobs.queue import rows
from tests.helpers.rights import PREFIX
from tests.tools.run import PRODUCTION
from winecellar.deployment.database_roles import Role, role_name

PRINT_SETTINGS = """
import django, json
django.setup()
from django.conf import settings
names = [n for n in dir(settings) if n.startswith(("SESSION_", "CSRF_", "SECURE_")) or n in ("DEBUG", "DATABASES")]
print(json.dumps({n: getattr(settings, n) for n in names}, default=str))
"""


def in_production(*command: str) -> "subprocess.CompletedProcess[str]":
    environment = {**os.environ, **PRODUCTION, "DJANGO_SETTINGS_MODULE": "winecellar.settings"}
    return subprocess.run(
        [sys.executable, *command], env=environment, cwd=settings.BASE_DIR, capture_output=True, text=True, check=False
    )


@pytest.fixture(scope="module")
def deployed() -> dict[str, Any]:
    done = in_production("-c", PRINT_SETTINGS)
    assert done.returncode == 0, done.stderr
    result: dict[str, Any] = json.loads(done.stdout)
    return result


@pytest.mark.slow
def test_a_deployments_cookies_are_for_this_host_over_tls_alone(deployed: dict[str, Any]) -> None:
    for cookie in ("SESSION", "CSRF"):
        assert deployed[f"{cookie}_COOKIE_NAME"].startswith("__Host-")
        # What the prefix demands, or browsers take no such cookie.
        assert (deployed[f"{cookie}_COOKIE_SECURE"], deployed[f"{cookie}_COOKIE_PATH"]) == (True, "/")
        assert deployed[f"{cookie}_COOKIE_DOMAIN"] is None
        assert deployed[f"{cookie}_COOKIE_HTTPONLY"] is True
        assert deployed[f"{cookie}_COOKIE_SAMESITE"] == "Lax"
    assert deployed["DEBUG"] is False


@pytest.mark.slow
@pytest.mark.django_db
def test_pages_have_all_security_headers(deployed: dict[str, Any], settings: Any) -> None:
    for name_, value in deployed.items():
        if name_.startswith("SECURE_"):
            setattr(settings, name_, value)
    headers = Client().get("/", secure=True).headers
    assert headers["Strict-Transport-Security"] == "max-age=31536000"  # not for other sites of the domain
    assert headers["Content-Security-Policy"].startswith("default-src 'none'; ")
    assert "frame-ancestors 'none'" in headers["Content-Security-Policy"]
    assert headers["X-Content-Type-Options"] == "nosniff"
    assert headers["Referrer-Policy"] == "same-origin"
    assert headers["Content-Type"] == "text/html; charset=utf-8"
    assert "Access-Control-Allow-Origin" not in headers
    plain = Client().get("/")
    assert (plain.status_code, plain.headers["Location"]) == (301, "https://testserver/")


@pytest.mark.slow
@pytest.mark.django_db
def test_signed_in_pages_are_not_cached() -> None:
    wine()
    client = Client()
    assert "no-store" not in client.get("/wines/wn_4417").headers.get("Cache-Control", "")
    client.force_login(person("alice"))
    for page in ("/", "/alerts", "/wines/wn_4417", "/account"):
        assert "no-store" in client.get(page).headers["Cache-Control"], page


@pytest.mark.django_db
def test_security_txt_names_the_contact(settings: Any) -> None:
    assert Client().get("/.well-known/security.txt").status_code == 404
    settings.SECURITY_CONTACT = "security@cellar.example"
    text = Client().get("/.well-known/security.txt").content.decode()
    assert text.startswith("Contact: mailto:security@cellar.example\nExpires: 20")


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_web_statements_time_out(db: None) -> None:
    web = role_name(PREFIX, Role.WEB)
    ((options,),) = rows(
        "SELECT setconfig FROM pg_db_role_setting s JOIN pg_roles r ON r.oid = s.setrole WHERE rolname = %s", web
    )
    assert options == ["statement_timeout=25000"]
