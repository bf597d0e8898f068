"""Wrong environment variables are named in a line each, and nothing starts. What worked in the release still does."""

import os
import runpy
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from django.conf import settings
from django.core import signing
from django.http.request import split_domain_port, validate_host

from security.encryption import seal, unseal
from security.signed_links import LinkSigner
from tests.tools.run import PRODUCTION
from winecellar.config import environment, log_config
from winecellar.config.mailers import HAS_MAILERS
from winecellar.config.published_key import PUBLISHED_KEY

PROGRAM = Path(settings.BASE_DIR) / "winecellar" / "settings.py"
# One wrong value for each variable that the settings read, and a word of what is said about it.
WRONG = {
    "ALARM_MAIL_TO": ("ops@cellar.example;dev@cellar.example", "separated by commas"),
    "ALARM_WEBHOOK_SECRET": ("hook-password", "whsec_"),
    "ALARM_WEBHOOK_URL": ("hooks.example/winecellar", "https://"),
    "ALERT_COOLDOWN_MINUTES": ("six hours", "whole number"),
    "ALERT_SERVERS": ("http://nas.local/wine", "without a path"),
    "PLAIN_HTTP": ("true", "begins with http://"),
    "ALLOWED_HOSTS": ("https://cellar.example/", "without https://"),
    "BACKUP_DATABASE_URL": ("db.example:5432", "postgres://"),
    "BACKUP_FOLDER": (str(PROGRAM), "folder"),
    "BACKUPS_KEPT": ("0", "1 or more"),
    "BEHIND_TLS_PROXY": ("ture", "true or false"),
    "BIND": ("8000", "host and a port"),
    "DATABASE_DISK": ("100", "size in GB"),
    "DATABASE_REPLICA_URLS": ("standby-1:5432", "postgres://"),
    "DATABASE_ROLES": ("winecellar_web,winecellar_worker", "prefix"),
    "DATABASE_URL": ("postgres://me:pass/word@db.example/winecellar", "port"),
    "DIGEST_CHUNK": ("0", "1 or more"),
    "EMAIL_URL": ("mail.example:587", "smtp://"),
    "FEED_REQUESTS_PER_MINUTE": ("1e3", "whole number"),
    "LOG_JSON": ("json", "true or false"),
    "LOG_LEVEL": ("verbose", "DEBUG"),
    "MAIL_FROM": ("alerts at cellar.example", "email address"),
    "MAIL_AT_ONCE": ("0", "1 or more"),
    "MAIL_RATE_LIMIT": ("-1", "0 or more"),
    "MERCHANT_CONTACT": ("the shop", "email address"),
    "METRICS_FROM_LOOPBACK": ("maybe", "true or false"),
    "MONITOR_PING_URL": ("hc-ping.com/key", "https://"),
    "NIGHTLY_BACKUP": ("restic", "true or false"),
    "OTEL_TRACES_EXPORTER": ("console", "otlp or none"),
    "EXCHANGE_RATES_URL": ("ecb.example/rates.zip", "https://"),
    "PAYMENTS_URL": ("sk_live_1234", "stripe://"),
    "PREPARED_STATEMENTS": ("of", "true or false"),
    "REPLICA_MAX_LAG_SECONDS": ("30s", "whole number"),
    "SCHEDULER_RUNS_AT_ONCE": ("0", "1 or more"),
    "SECRET_KEY": ("", "Not set"),
    "SECURE_HSTS_INCLUDE_SUBDOMAINS": ("all", "true or false"),
    "SECURE_HSTS_PRELOAD": ("true", "subdomains"),  # without the other one
    "SECURE_SSL_REDIRECT": ("permanent", "true or false"),
    "SECURITY_CONTACT": ("the owner", "email address"),
    "SIGN_UP_OPEN": ("closed", "true or false"),
    "SITE_URL": ("cellar.example", "https://"),
    "STAFF_NEED_SECOND_FACTOR": ("totp", "true or false"),
    "STATIC_ROOT": (str(PROGRAM), "folder"),
    "TELEGRAM_BOT": ("12345:AAE", "name and its token"),
    "TRUSTED_PROXY_COUNT": ("10.0.0.1", "whole number"),
    "VALUATION_CHUNK": ("-5", "1 or more"),
    "WEB_CONCURRENCY": ("auto", "whole number"),
    "WEB_SILENCE_SECONDS": ("10s", "whole number"),
    "WEB_THREADS": ("0", "1 or more"),
    "WINECELLAR_ENV": ("prod", "production or development"),
    "WINECELLAR_PG_MAJOR": ("17", "18 or 16"),
    "WINECELLAR_SETUP": ("docker", "container"),
    "WORKER_CONSUMERS": ("two", "whole number"),
    "WORKER_LISTEN": ("flase", "true or false"),
}
# Any text is right, except the name of a variable that is not there.
ANY_TEXT = {
    *("ALLOWED_PRIVATE_SERVERS", "MAIL_WEBHOOK_SECRET", "METRICS_TOKEN", "NTFY_TOKEN", "OTEL_SERVICE_NAME"),
    *("PAYMENTS_WEBHOOK_SECRET", "SECRET_KEY_FALLBACKS"),
}


@pytest.fixture
def deploy(monkeypatch: pytest.MonkeyPatch) -> Any:
    """Reads the settings anew in production with these variables, and returns them."""
    monkeypatch.setattr(log_config, "configure_logging", lambda **_: None)
    for name in [*WRONG, *ANY_TEXT]:
        monkeypatch.delenv(name, raising=False)

    def read(**variables: str) -> dict[str, Any]:
        for name, value in (PRODUCTION | variables).items():
            monkeypatch.setenv(name, value)
        return runpy.run_path(str(PROGRAM))

    return read


@pytest.mark.parametrize("name", [*WRONG, *sorted(ANY_TEXT)])
def test_a_wrong_variable_is_named_in_one_line_with_an_example_and_without_its_secret(deploy: Any, name: str) -> None:
    value, words = WRONG.get(name, ("$NO_SUCH_VARIABLE", "begins with $"))
    with pytest.raises(environment.SettingsError) as raised:
        deploy(**{name: value})
    (line,) = str(raised.value).splitlines()
    assert line.startswith(f"{name}: ")
    assert words in line
    assert "Example: " in line
    if "URL" in name or "SECRET" in name:
        description = line.partition("Example:")[0].removeprefix(f"{name}: ")
        assert not any(part in description for part in value.split("/") if part)


LOCAL = {"WINECELLAR_ENV": "development", "ALLOWED_HOSTS": "localhost,[::1]", "SITE_URL": "http://127.0.0.1:8000"}


@pytest.mark.parametrize(
    "public",
    [
        {"SITE_URL": "https://cellar.example"},
        {"SITE_URL": "http://127.0.0.1.cellar.example"},
        {"ALLOWED_HOSTS": "localhost,192.168.1.5"},
        {"BEHIND_TLS_PROXY": "true"},
        {"TRUSTED_PROXY_COUNT": "1"},
        {"WINECELLAR_ENV": "production"},
    ],
)
def test_the_published_key_is_refused_on_a_site_that_others_can_reach(deploy: Any, public: dict[str, str]) -> None:
    local = LOCAL | {"SECRET_KEY": PUBLISHED_KEY, "BEHIND_TLS_PROXY": "false", "TRUSTED_PROXY_COUNT": "0"}
    deploy(**local)
    with pytest.raises(environment.SettingsError, match="set a SECRET_KEY of your own"):
        deploy(**local | public)


AT_HOME = {
    "WINECELLAR_ENV": "development",
    "ALLOWED_HOSTS": "",
    "BEHIND_TLS_PROXY": "false",
    "TRUSTED_PROXY_COUNT": "0",
}


@pytest.fixture
def at_home(deploy: Any, monkeypatch: pytest.MonkeyPatch) -> Any:
    for name in ("SITE_URL", "EMAIL_URL"):
        monkeypatch.delitem(PRODUCTION, name, raising=False)
    return lambda **variables: deploy(**AT_HOME | variables)


@pytest.mark.parametrize(
    ("variables", "url", "needs_second_factor"),
    [
        ({}, "http://127.0.0.1:8000", False),
        ({"BIND": "127.0.0.1:8123"}, "http://127.0.0.1:8123", False),
        ({"BIND": "127.0.0.2:80"}, "http://127.0.0.2", False),
        ({"BIND": "tcp://[::1]:8123"}, "http://[::1]:8123", False),
        ({"BIND": "localhost"}, "http://localhost:8000", False),
        ({"BIND": "127.0.0.1:8123,0.0.0.0:8124"}, "http://127.0.0.1:8123", True),
        ({"BIND": ":8123"}, "http://127.0.0.1:8123", True),
        ({"BIND": "192.0.2.5:8123"}, "http://192.0.2.5:8123", True),
        ({"BIND": "0.0.0.0:8123", "ALLOWED_HOSTS": ".cellar.example,nas.example"}, "http://nas.example:8123", True),
        ({"BIND": "unix:/run/cellar.sock"}, "http://127.0.0.1:8000", True),
        ({"SITE_URL": "https://cellar.example"}, "https://cellar.example", True),
        ({"TRUSTED_PROXY_COUNT": "1"}, "http://127.0.0.1:8000", True),
        ({"STAFF_NEED_SECOND_FACTOR": "true"}, "http://127.0.0.1:8000", True),
    ],
)
def test_links_and_the_second_factor_follow_the_address_in_use(at_home, variables, url, needs_second_factor) -> None:
    found = at_home(**variables)
    assert (found["SITE_URL"], found["LOCAL_STAFF_NEED_SECOND_FACTOR"]) == (url, needs_second_factor)
    assert validate_host(
        split_domain_port(url.removeprefix("http://").removeprefix("https://"))[0], found["ALLOWED_HOSTS"]
    )


def test_emails_go_to_the_mailbox_unless_a_url_is_set(at_home: Any) -> None:
    assert at_home()["MAIL_PROVIDER"]["EMAIL_BACKEND"].endswith(".MailboxBackend")
    assert (
        at_home(EMAIL_URL="consolemail://")["MAIL_PROVIDER"]["EMAIL_BACKEND"]
        == "django.core.mail.backends.console.EmailBackend"
    )


def test_the_published_key_as_a_fallback_decrypts_and_verifies_nothing(deploy: Any, settings: Any) -> None:
    settings.SECRET_KEY = PUBLISHED_KEY
    secret, link, cookie = seal(b"secret"), LinkSigner("any").sign("1"), signing.dumps(1)
    found = deploy(SECRET_KEY_FALLBACKS=PUBLISHED_KEY)
    for name in ("SECRET_KEY", "SECRET_KEY_FALLBACKS", "DECRYPTION_ONLY_KEYS"):
        setattr(settings, name, found[name])
    assert (unseal(secret), LinkSigner("any").read(link)) == (b"secret", None)
    with pytest.raises(signing.BadSignature):
        signing.loads(cookie)


def test_no_variable_of_the_settings_is_left_out_here(deploy: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    read: set[str] = set()
    resolve = environment.Environment._resolve

    def remember(self: environment.Environment, name: str) -> str | None:
        read.add(name)
        return resolve(self, name)

    monkeypatch.setattr(environment.Environment, "_resolve", remember)
    deploy()
    assert read == {*WRONG, *ANY_TEXT}


def test_several_wrong_variables_are_listed_together(deploy: Any) -> None:
    wrong = {name: WRONG[name][0] for name in ("WINECELLAR_ENV", "SECRET_KEY", "DATABASE_URL", "WORKER_CONSUMERS")}
    with pytest.raises(environment.SettingsError) as raised:
        deploy(**wrong)
    assert {line.partition(":")[0] for line in str(raised.value).splitlines()} == set(wrong)


@pytest.mark.parametrize(
    ("name", "value", "setting", "expected"),
    [
        ("WORKER_LISTEN", "0", "WORKER_LISTEN", False),
        ("WORKER_LISTEN", "Yes", "WORKER_LISTEN", True),
        ("STAFF_NEED_SECOND_FACTOR", "off", "STAFF_NEED_SECOND_FACTOR", False),
        ("BEHIND_TLS_PROXY", "", "SECURE_PROXY_SSL_HEADER", None),
        ("WORKER_CONSUMERS", " 4 ", "WORKER_CONSUMERS", 4),
        ("FEED_REQUESTS_PER_MINUTE", "6_000", "FEED_REQUESTS_PER_MINUTE", 6_000),
        ("MAIL_RATE_LIMIT", "2,5", "MAIL_RATE_LIMIT", 2.5),
        ("ALLOWED_HOSTS", "cellar.example,.cellar.test,10.0.0.7", "ALLOWED_HOSTS", None),
        ("ALLOWED_HOSTS", "*", "ALLOWED_HOSTS", ["*"]),
        ("ALLOWED_HOSTS", "cellar.example,https://cellar.example", "ALLOWED_HOSTS", None),
        ("ALARM_MAIL_TO", "root", "ALARM_MAIL_TO", ["root"]),
        ("ALARM_MAIL_TO", "ops@cellar.example,dev@cellar.example", "ALARM_MAIL_TO", None),
        ("MAIL_FROM", "Château <alerts@cellar.example>", "MAIL_FROM", "Château <alerts@cellar.example>"),
        ("SITE_URL", "https://cellar.example/", "SITE_URL", "https://cellar.example"),
        ("SITE_URL", "", "SITE_URL", ""),
        ("EMAIL_URL", "smtp://", "EMAIL_HOST", "localhost"),
        ("EMAIL_URL", "smtp://me:p@ss@mail.example", "EMAIL_HOST_PASSWORD", "p@ss"),
        ("DATABASE_ROLES", "shop-2", "DATABASE_ROLES", "shop-2"),
        ("LOG_LEVEL", "WARNING", "_level", "WARNING"),
        ("SECRET_KEY", "$METRICS_TOKEN", "SECRET_KEY", "another-variable"),
    ],
)
def test_values_that_worked_in_the_released_version_still_do(
    deploy: Any, name: str, value: str, setting: str, expected: object
) -> None:
    deployed = deploy(METRICS_TOKEN="another-variable", **{name: value})
    if HAS_MAILERS:  # Django 6.1 has no EMAIL_… settings beside MAILERS, which is made from this
        deployed |= deployed["MAIL_PROVIDER"]
    found = deployed[setting]
    assert found == (value.split(",") if expected is None and "," in value else expected)


@pytest.mark.parametrize("password", ["p#ss", "p@ss", "p%ss", "p+ss", "[pass"])
def test_passwords_in_database_urls_work_as_they_did(deploy: Any, password: str) -> None:
    database = deploy(DATABASE_URL=f"postgres://me:{password}@db.example/winecellar")["DATABASES"]["default"]
    assert (database["PASSWORD"], database["HOST"], database["NAME"]) == (password, "db.example", "winecellar")


def test_spaces_between_hosts_and_a_small_log_level_do_no_harm(deploy: Any) -> None:
    found = deploy(ALLOWED_HOSTS="cellar.example, www.cellar.example", LOG_LEVEL="debug")
    assert (found["ALLOWED_HOSTS"], found["_level"]) == (["cellar.example", "www.cellar.example"], "DEBUG")


def test_hsts_for_subdomains_is_opt_in(deploy: Any) -> None:
    names = ("SECURE_HSTS_SECONDS", "SECURE_HSTS_INCLUDE_SUBDOMAINS", "SECURE_HSTS_PRELOAD")
    found = deploy()
    assert [found[name] for name in names] == [31_536_000, False, False]
    found = deploy(SECURE_HSTS_INCLUDE_SUBDOMAINS="true", SECURE_HSTS_PRELOAD="true")
    assert [found[name] for name in names] == [31_536_000, True, True]


@pytest.mark.cases(3)
@pytest.mark.slow
@pytest.mark.parametrize(
    "command",
    [
        ["-m", "gunicorn", "winecellar.wsgi", "-c", "winecellar/gunicorn_conf.py"],
        ["-m", "gunicorn", "winecellar.wsgi"],
        ["manage.py", "run_worker"],
        ["manage.py", "run_scheduler"],
        ["manage.py", "run_watchman"],
        ["manage.py", "status"],
        ["manage.py", "doctor"],
    ],
    ids=lambda command: " ".join(command[1:]),
)
def test_in_production_nothing_starts_without_a_secret_key_or_in_an_unknown_environment(command: list[str]) -> None:
    variables = {**os.environ, **PRODUCTION, "WINECELLAR_ENV": "prod", "BIND": "127.0.0.1:0"}
    del variables["SECRET_KEY"]
    if "-c" in command:
        variables["WEB_CONCURRENCY"] = "3"  # each worker would say it
    done = subprocess.run(
        [sys.executable, *command], cwd=settings.BASE_DIR, env=variables, capture_output=True, text=True, check=False
    )
    assert done.returncode != 0
    lines = [line for line in (done.stdout + done.stderr).splitlines() if not line.startswith("[")]  # gunicorn's own
    assert [line.partition(":")[0] for line in lines] == ["WINECELLAR_ENV", "SECRET_KEY"]


@pytest.mark.expensive
def test_an_image_build_collects_static_files_without_secrets(tmp_path: Path) -> None:
    variables = {**os.environ, **PRODUCTION, "STATIC_ROOT": str(tmp_path)}
    del variables["SECRET_KEY"]
    command = [sys.executable, "manage.py", "collectstatic", "--no-input", "--dry-run"]
    done = subprocess.run(command, cwd=settings.BASE_DIR, env=variables, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


NAS = {"SITE_URL": "http://nas.local:8000", "ALLOWED_HOSTS": "", "BIND": "0.0.0.0:8000"}


@pytest.mark.parametrize(
    ("variables", "requires_https"),
    [
        ({}, False),
        ({"ALLOWED_HOSTS": "nas.local,192.168.1.5,localhost"}, False),
        ({"SITE_URL": "HTTP://Diskstation", "TRUSTED_PROXY_COUNT": "1"}, False),
        ({"SITE_URL": "http://[fd00::5]:8000/"}, False),
        ({"SITE_URL": "http://cellar.example", "PLAIN_HTTP": "true"}, False),
        ({"SITE_URL": "http://cellar.example"}, True),
        ({"SITE_URL": "http://nas.local.cellar.example:8000"}, True),
        ({"SITE_URL": "http://172.32.0.1:8000"}, True),
        ({"SITE_URL": "https://nas.local"}, True),
        ({"PLAIN_HTTP": "false"}, True),
        ({"BEHIND_TLS_PROXY": "true"}, True),
        ({"SECURE_SSL_REDIRECT": "true"}, True),
        ({"ALLOWED_HOSTS": "*"}, True),
        ({"ALLOWED_HOSTS": "nas.local", "TRUSTED_PROXY_COUNT": "1"}, True),
        ({"ALLOWED_HOSTS": "nas.local", "BIND": "127.0.0.1:8000"}, True),
        ({"ALLOWED_HOSTS": "nas.local", "SITE_URL": "http://nas.local"}, True),
    ],
)
def test_plain_http_in_production_needs_a_private_address_or_a_choice(deploy, variables, requires_https):
    found = deploy(**NAS | variables)
    for name in ("SECURE_SSL_REDIRECT", "SESSION_COOKIE_SECURE", "CSRF_COOKIE_SECURE"):
        assert found[name] is requires_https
    assert found["SESSION_COOKIE_NAME"] == ("__Host-session" if requires_https else "winecellar-session")
    assert validate_host(split_domain_port(found["SITE_URL"].partition("://")[2])[0], found["ALLOWED_HOSTS"])


def test_leaving_the_redirect_to_the_proxy_keeps_cookies_secure(deploy):
    found = deploy(SITE_URL="http://winecellar.example", SECURE_SSL_REDIRECT="false")
    assert (found["SECURE_SSL_REDIRECT"], found["SESSION_COOKIE_SECURE"]) == (False, True)


def test_an_https_address_alone_is_enough_behind_a_proxy_on_another_host(deploy):
    variables = NAS | {"SITE_URL": "https://cellar.example"}
    assert deploy(**variables)["SECURE_PROXY_SSL_HEADER"]
    assert not deploy(**variables, BEHIND_TLS_PROXY="false")["SECURE_PROXY_SSL_HEADER"]


@pytest.mark.parametrize(
    ("url", "bind", "has_hsts"),
    [
        ("https://cellar.example", "127.0.0.1:8000", True),
        ("https://cellar.example", "0.0.0.0:8000", False),
        ("https://cellar.example:8443", "127.0.0.1:8000", False),
        ("https://nas.local", "127.0.0.1:8000", False),
    ],
)
def test_https_at_home_shuts_nobody_out(deploy, url, bind, has_hsts):
    found = deploy(WINECELLAR_ENV="development", SITE_URL=url, BIND=bind)
    assert (found["SECURE_SSL_REDIRECT"], bool(found["SECURE_HSTS_SECONDS"])) == (False, has_hsts)


@pytest.mark.parametrize("rest", ["/wine", "/wine/", "?wine", "/#"])
def test_a_site_url_with_a_path_is_refused(deploy, rest):
    with pytest.raises(environment.SettingsError, match="cannot run under a path"):
        deploy(SITE_URL=f"https://cellar.example{rest}")


def test_metrics_need_a_token_on_a_site_with_a_public_address(at_home) -> None:
    assert at_home()["METRICS_FROM_LOOPBACK"]
    assert not at_home(SITE_URL="https://cellar.example")["METRICS_FROM_LOOPBACK"]
