"""The doctor asks the running site how requests arrive there, and looks at what it serves and whom it tells."""

import ssl
import threading
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from django.http import HttpResponse
from django.test import Client

from tests.helpers.certificates import issue
from tests.helpers.deployment.doctor import assert_names, worst
from tests.helpers.mailers import use_email_url
from winecellar.deployment.doctor import alarms, services, site, static_files
from winecellar.deployment.doctor.finding import FindingLevel
from winecellar.deployment.doctor.proxy import check_proxy
from winecellar.web import health
from winecellar.web.static_files import CollectedFilesStorage

pytestmark = pytest.mark.django_db
THROUGH_A_PROXY = {"Host": "localhost", "X-Forwarded-Proto": "https", "X-Forwarded-For": "198.51.100.7"}


@pytest.fixture(autouse=True)
def _deployed(settings: Any) -> None:
    settings.PRODUCTION = settings.HTTPS_REQUIRED = True
    settings.SITE_URL, settings.ALLOWED_HOSTS = "https://localhost", ["localhost"]
    settings.SECURE_PROXY_SSL_HEADER, settings.SECURE_SSL_REDIRECT = ("HTTP_X_FORWARDED_PROTO", "https"), True
    settings.BEHIND_TLS_PROXY, settings.ALLAUTH_TRUSTED_PROXY_COUNT = True, 1
    settings.EMAIL_URL, settings.ALARM_MAIL_TO = "smtp://localhost", ["ops@cellar.example"]
    settings.MAIL_FROM = "Winecellar <alerts@cellar.example>"


@pytest.fixture
def own_answers() -> dict[str, HttpResponse]:
    """What the proxy answers by itself, by the beginning of the path."""
    return {}


@pytest.fixture
def proxy(monkeypatch: pytest.MonkeyPatch, own_answers: dict[str, HttpResponse]) -> dict[str, str]:
    """Takes the doctor's request to the site, and adds these headers."""
    added = dict(THROUGH_A_PROXY)

    def request(method: str, url: str, *, headers: dict[str, str] | None = None, body: bytes = b"", **_: Any) -> Any:
        path = url.removeprefix("https://localhost")
        response = next((answer for start, answer in own_answers.items() if path.startswith(start)), None)
        response = response or Client().generic(method, path, body, headers=(headers or {}) | added)
        return SimpleNamespace(status=response.status_code, headers=response.headers, body=response.getvalue())

    monkeypatch.setattr("winecellar.deployment.doctor.proxy.request", request)
    return added


def test_a_site_behind_a_correct_proxy_is_healthy(proxy: dict[str, str]) -> None:
    assert worst(check_proxy).level == FindingLevel.OK, worst(check_proxy)


@pytest.mark.parametrize(
    ("path", "status", "words"),
    [
        ("/static/", 404, "/static/cellar.css answers 404, so pages have no styles"),
        ("/static/", 200, "/static/cellar.css is no style sheet"),
        ("/cellar/photos", 413, "refuses uploads of 3 MB to /cellar/photos."),
    ],
)
def test_a_proxy_that_keeps_styles_or_uploads_back_is_named(proxy, own_answers, path, status, words) -> None:
    own_answers[path] = HttpResponse("<h1>nginx</h1>", status=status)
    assert_names(check_proxy, FindingLevel.WARN, words)


def test_a_proxy_that_sends_another_host_is_named(settings: Any, proxy: dict[str, str]) -> None:
    proxy["Host"] = "127.0.0.1:8000"
    assert_names(check_proxy, FindingLevel.FAIL, "with the host name 127.0.0.1:8000, so every page answers 400")
    settings.ALLOWED_HOSTS = ["localhost", "127.0.0.1"]
    assert_names(check_proxy, FindingLevel.WARN, "with the host name 127.0.0.1:8000")


def test_a_web_server_that_refuses_the_sites_own_host_is_named(settings: Any, proxy: dict[str, str]) -> None:
    settings.ALLOWED_HOSTS = ["www.cellar.example"]
    assert_names(check_proxy, FindingLevel.FAIL, "home page of https://localhost answers 400")


def test_a_proxy_is_checked_at_home_too(settings: Any, proxy: dict[str, str]) -> None:
    settings.PRODUCTION = settings.SITE_IS_LOCAL = settings.SECURE_SSL_REDIRECT = False
    del proxy["X-Forwarded-Proto"]
    assert worst(check_proxy).level == FindingLevel.OK
    proxy["Host"] = "site:8000"
    assert_names(check_proxy, FindingLevel.FAIL, "site:8000")


def test_a_proxy_that_does_not_say_that_the_request_came_over_https_is_named(proxy: dict[str, str]) -> None:
    del proxy["X-Forwarded-Proto"]
    assert_names(check_proxy, FindingLevel.FAIL, "redirect to themselves")


@pytest.mark.parametrize(("trusted", "entries"), [(0, 1), (2, 1), (1, 2), (1, 0), (0, 0)])
def test_a_wrong_number_of_trusted_proxies_is_named(
    settings: Any, proxy: dict[str, str], trusted: int, entries: int
) -> None:
    settings.ALLAUTH_TRUSTED_PROXY_COUNT = trusted
    proxy["X-Forwarded-For"] = ", ".join(["198.51.100.7"] * entries)
    assert_names(check_proxy, FindingLevel.WARN, f"TRUSTED_PROXY_COUNT is {trusted}", f"is {entries}.")


def test_a_web_server_that_writes_to_a_standby_is_named(proxy: dict[str, str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(health.database, "fetch_value", lambda _: "on")
    assert_names(check_proxy, FindingLevel.FAIL, "accepts no changes")


def test_another_site_at_this_address_is_named(proxy: dict[str, str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("winecellar.deployment.doctor.proxy.sign_proxy_request", lambda: "signed:with:another-key")
    assert_names(check_proxy, FindingLevel.FAIL, "a different SECRET_KEY")


def test_strangers_learn_nothing_about_the_proxy() -> None:
    for value in ("", "proxy", health.sign_proxy_request()[:-1]):
        response = Client().get("/healthz", headers={health.PROXY_REPORT_HEADER: value})
        assert response.content == b"ok\n"


def test_a_site_that_this_host_cannot_reach_is_no_failure(settings: Any) -> None:
    settings.SITE_URL = "https://cellar.example"
    assert worst(check_proxy).level == FindingLevel.NOTE
    settings.ALLAUTH_TRUSTED_PROXY_COUNT = 0
    assert_names(check_proxy, FindingLevel.WARN, "TRUSTED_PROXY_COUNT is not set")
    settings.BEHIND_TLS_PROXY, settings.WEB_BIND = False, "0.0.0.0:8000"
    assert_names(check_proxy, FindingLevel.WARN, "BEHIND_TLS_PROXY is not set")


@pytest.fixture
def untrusted_port(tmp_path: Path) -> Iterator[int]:
    """A server on this machine whose certificate no system trusts."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(issue(tmp_path / "server.pem", "localhost").pem)
    import socket

    with socket.create_server(("127.0.0.1", 0)) as listener:

        def answer() -> None:
            accepted, _ = listener.accept()
            with accepted, pytest.raises(ssl.SSLError):
                context.wrap_socket(accepted, server_side=True)

        thread = threading.Thread(target=answer)
        thread.start()
        yield listener.getsockname()[1]
        thread.join()


@pytest.mark.slow
def test_a_certificate_that_browsers_refuse_is_named(settings: Any, untrusted_port: int) -> None:
    settings.SITE_URL = f"https://localhost:{untrusted_port}"
    assert_names(check_proxy, FindingLevel.FAIL, "refuse the certificate")


@pytest.mark.parametrize(
    ("name", "value", "level", "words"),
    [
        ("SITE_URL", "", FindingLevel.FAIL, "links in emails do not work"),
        ("SITE_URL", "http://localhost", FindingLevel.WARN, "http://"),
        ("ALLOWED_HOSTS", [], FindingLevel.FAIL, "does not contain localhost"),
        ("ALLOWED_HOSTS", ["localhost", "*.cellar.example"], FindingLevel.WARN, "*.cellar.example"),
    ],
)
def test_a_wrong_site_url_is_reported(settings: Any, name: str, value: object, level: FindingLevel, words: str) -> None:
    assert worst(site.check_site_url).level == FindingLevel.OK
    setattr(settings, name, value)
    assert_names(site.check_site_url, level, words)


def test_missing_incident_recipients_are_reported(settings: Any) -> None:
    use_email_url(settings, settings.EMAIL_URL)
    settings.MONITOR_PING_URL = "https://ping.example/key"  # learns nothing of incidents
    assert worst(alarms.check_alarm_receivers).level == FindingLevel.OK
    settings.EMAIL_URL = ""
    assert_names(alarms.check_alarm_receivers, FindingLevel.WARN, "EMAIL_URL")
    settings.ALARM_MAIL_TO = []
    assert_names(alarms.check_alarm_receivers, FindingLevel.WARN, "ALARM_MAIL_TO is not set")
    settings.ALARM_WEBHOOK_URL = "https://hooks.cellar.example/secret"
    assert worst(alarms.check_alarm_receivers).message == "addressed to ALARM_WEBHOOK_URL. No URL was called"
    assert worst(alarms.check_alarm_receivers).level == FindingLevel.OK


@pytest.mark.parametrize(
    ("url", "level"),
    [
        ("resend://key@", FindingLevel.OK),
        ("consolemail://", FindingLevel.WARN),
        ("dummymail://", FindingLevel.WARN),
    ],
)
def test_alarms_reach_their_recipient_only_if_emails_are_sent(settings: Any, url: str, level: FindingLevel) -> None:
    settings.EMAIL_URL = url
    use_email_url(settings, url)
    assert worst(alarms.check_alarm_receivers).level == level


@pytest.mark.parametrize("sender", ["", "Winecellar <alerts@winecellar.example>", "alerts"])
def test_a_sender_that_mail_servers_refuse_is_named(settings: Any, sender: str) -> None:
    settings.MAIL_FROM = sender
    assert next(iter(services.check_email())).level != FindingLevel.OK


def test_static_files_that_are_not_collected_or_of_another_release_are_named(settings: Any, tmp_path: Path) -> None:
    settings.STATIC_ROOT = tmp_path
    assert_names(static_files.check_static_files, FindingLevel.WARN, "no collected files")
    (tmp_path / "staticfiles.json").write_text("{}")
    for name, source in static_files._sources():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(source.read_bytes())
    assert worst(static_files.check_static_files).level == FindingLevel.OK
    (tmp_path / "jobs" / "operations.css").write_text("old")
    assert_names(static_files.check_static_files, FindingLevel.WARN, "1 files", "operations.css")


def test_pages_work_without_collected_files_but_not_with_a_typing_error(
    settings: Any, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    settings.STATIC_ROOT = tmp_path
    storage = CollectedFilesStorage()
    assert [storage.url(name) for name in ("jobs/operations.css", "jobs/operations.js")] == [
        "/static/jobs/operations.css",
        "/static/jobs/operations.js",
    ]
    assert caplog.text.count("Run manage.py collectstatic") == 1
    with pytest.raises(ValueError, match="operatoins"):
        storage.url("jobs/operatoins.css")


@pytest.mark.parametrize(
    ("host", "plain_http", "no_mail_server"),
    [("nas.local", FindingLevel.NOTE, FindingLevel.NOTE), ("cellar.example", FindingLevel.WARN, FindingLevel.FAIL)],
)
def test_only_a_private_site_is_healthy_without_tls_and_email(settings, host, plain_http, no_mail_server) -> None:
    settings.SITE_URL, settings.ALLOWED_HOSTS = f"http://{host}:8000", [host]
    settings.HTTPS_REQUIRED, settings.EMAIL_URL = False, ""
    assert_names(site.check_site_url, plain_http, "not encrypted")
    assert_names(services.check_email, no_mail_server, "EMAIL_URL")
