"""Checks how the site is reached: its address, the proxy in front of it, static files, and incident recipients."""

from __future__ import annotations

import json
from collections.abc import Iterator
from email.utils import parseaddr
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from django.conf import settings
from django.contrib.staticfiles import finders
from django.http.request import validate_host

from jobs.lib.http.client import NoAnswerError, TlsError, TooLongError, request
from winecellar.config.environment import HOST
from winecellar.deployment.doctor.finding import Finding, fail, note, ok, warn
from winecellar.web.health import PROXY_REPORT_HEADER, sign_proxy_request

LONGEST_REPORT = 10_000  # bytes
RESERVED = (".example", ".example.com", ".example.org", ".invalid", ".test")  # nobody can be reached there (RFC 2606)


def check_site_url() -> Iterator[Finding]:
    if not settings.PRODUCTION:
        yield ok("site-url", f"{settings.SITE_URL}, which is fine in development")
        return
    host, has_problem = urlsplit(settings.SITE_URL).hostname or "cellar.example", False
    if not settings.SITE_URL:
        has_problem = True
        remedy = "Set it, for example SITE_URL=https://cellar.example"
        yield fail("site-url", "SITE_URL is not set, so links in emails do not work.", remedy)
    if not validate_host(host, settings.ALLOWED_HOSTS):
        has_problem = True
        remedy = f"Set ALLOWED_HOSTS={','.join([*filter(HOST.fullmatch, settings.ALLOWED_HOSTS), host])}"
        yield fail("site-url", f"ALLOWED_HOSTS does not contain {host}, so every page there answers 400.", remedy)
    for entry in settings.ALLOWED_HOSTS:
        if not HOST.fullmatch(entry):
            has_problem = True
            remedy = "Write the host alone in ALLOWED_HOSTS, or .cellar.example for all subdomains."
            yield warn("site-url", f"ALLOWED_HOSTS has an entry that no request matches: {entry}.", remedy)
    if settings.SITE_URL.startswith("http://"):
        has_problem = True
        remedy = f"Set SITE_URL=https://{settings.SITE_URL.removeprefix('http://')}"
        yield warn("site-url", "SITE_URL begins with http://, so links in emails can be intercepted.", remedy)
    if not has_problem:
        yield ok("site-url", settings.SITE_URL)


# --- The proxy --------------------------------------------------------------------------------------------------------


def check_proxy() -> Iterator[Finding]:
    """Asks the running site, through its public address, how a request arrives there."""
    if not settings.PRODUCTION or not settings.SITE_URL:
        yield ok("proxy", "not needed in development" if not settings.PRODUCTION else "see site-url")
        return
    try:
        report = _fetch_proxy_report()
    except TlsError as error:
        remedy = "Renew or complete the certificate in the proxy. For a private CA, set SSL_CERT_FILE."
        yield fail("proxy", f"Browsers refuse the certificate of {settings.SITE_URL}. {error}", remedy)
        return
    except ConnectionError as error:
        yield from _check_settings()
        remedy = "If browsers cannot open it either, check the DNS, the proxy and SITE_URL."
        yield note("proxy", f"Not checked from this host: {error}", remedy)
        return
    except ValueError as error:
        remedy = (
            "Check that the web server runs, that the proxy sends requests to it, and that both use one SECRET_KEY."
        )
        yield fail("proxy", str(error), remedy)
        return
    yield from _check_proxy_report(report)


def _fetch_proxy_report() -> dict[str, Any]:
    """Raises TlsError, ConnectionError if no server answers, and ValueError if another one does."""
    if f".{urlsplit(settings.SITE_URL).hostname}".endswith(RESERVED):
        raise ConnectionError(f"{settings.SITE_URL} is an example address.")
    other_site = ValueError(f"{settings.SITE_URL} serves another site, or uses a different SECRET_KEY.")
    try:
        response = request(
            "GET",
            f"{settings.SITE_URL}/healthz",
            headers={PROXY_REPORT_HEADER: sign_proxy_request()},
            seconds=settings.MONITOR_TIMEOUT.total_seconds(),
            max_bytes=LONGEST_REPORT,
        )
    except TlsError:
        raise
    except TooLongError:
        raise other_site from None
    except NoAnswerError as error:
        raise ConnectionError(f"{settings.SITE_URL} cannot be reached. {error}") from None
    if response.status != 200:
        raise ValueError(f"{settings.SITE_URL} answers {response.status} instead of 200, so the site is unavailable.")
    try:
        report: dict[str, Any] = json.loads(response.body)
    except ValueError:
        raise other_site from None
    return report


def _check_proxy_report(report: dict[str, Any]) -> Iterator[Finding]:
    """Checks the report of the web server, whose settings may differ from those of this process."""
    has_problem = False
    if settings.SITE_URL.startswith("https://") and not report["is_secure"]:
        has_problem = True
        message = "The web server mistakes HTTPS requests for plain HTTP, so pages redirect to themselves forever."
        remedy = "Set BEHIND_TLS_PROXY=true and restart the web server."
        if report["forwarded_proto"] is None:
            remedy = "Let the proxy send X-Forwarded-Proto: https, and set BEHIND_TLS_PROXY=true (docs/sizing.md)."
        yield fail("proxy", message, remedy)
    proxies, trusted = report["forwarded_for"], report["trusted_proxies"]
    if proxies != trusted or (report["forwarded_proto"] and not proxies):
        has_problem = True
        message = (
            f"TRUSTED_PROXY_COUNT is {trusted}, and the number of proxies that add to X-Forwarded-For is {proxies}."
        )
        remedy = f"Set TRUSTED_PROXY_COUNT={proxies} and restart the web server."
        if not proxies:
            remedy = "Let the proxy add the visitor's address to X-Forwarded-For, and set TRUSTED_PROXY_COUNT=1."
        yield warn("proxy", f"{message} Visitors share one sign-in rate limit, or can bypass it.", remedy)
    if not report["accepts_changes"]:
        has_problem = True
        message = "The web server's database is unavailable or accepts no changes, so nobody can sign in."
        yield fail("proxy", message, "Point the web server's DATABASE_URL at the primary, and check that it runs.")
    if not has_problem:
        yield ok("proxy", f"{settings.SITE_URL} answers, and knows the visitor's address")


def _check_settings() -> Iterator[Finding]:
    """Checks only the settings when the site is unreachable. gunicorn always trusts a proxy on its own host."""
    is_proxy_elsewhere = not settings.WEB_BIND.startswith(("127.", "localhost", "[::1]", "unix:"))
    if is_proxy_elsewhere and not settings.BEHIND_TLS_PROXY and settings.SECURE_SSL_REDIRECT:
        message = "BEHIND_TLS_PROXY is not set, so behind a proxy on another host pages redirect to themselves forever."
        yield warn("proxy", message, "Set BEHIND_TLS_PROXY=true, and let the proxy send X-Forwarded-Proto.")
    if settings.BEHIND_TLS_PROXY and not settings.ALLAUTH_TRUSTED_PROXY_COUNT:
        message = (
            "TRUSTED_PROXY_COUNT is not set, so all visitors seem to have the proxy's address and share one limit."
        )
        remedy = "Set it to the number of your proxies that add to X-Forwarded-For, for example TRUSTED_PROXY_COUNT=1"
        yield warn("proxy", message, remedy)


# --- Static files -----------------------------------------------------------------------------------------------------


def check_static_files() -> Iterator[Finding]:
    if not settings.PRODUCTION or settings.STATIC_ROOT is None:
        yield ok("static-files", "served from the code, which is fine in development")
        return
    remedy = "Run manage.py collectstatic and restart the web server."
    if not (settings.STATIC_ROOT / "staticfiles.json").is_file():
        message = f"{settings.STATIC_ROOT} has no collected files, so browsers cannot cache styles and scripts."
        yield warn("static-files", message, remedy)
        return
    root = settings.STATIC_ROOT
    outdated = [name for name, source in _sources() if not _is_same(source, root / name)]
    if outdated:
        message = f"{len(outdated)} files in {settings.STATIC_ROOT} are from another release, such as {outdated[0]}."
        yield warn("static-files", f"{message} Pages look wrong.", remedy)
    else:
        yield ok("static-files", f"collected in {settings.STATIC_ROOT}")


def _sources() -> Iterator[tuple[str, Path]]:
    """Yields each static file once, from the first folder that has it."""
    names = set()
    for finder in finders.get_finders():
        for name, storage in finder.list([]):
            if name not in names:
                names.add(name)
                yield name, Path(storage.path(name))


def _is_same(source: Path, collected: Path) -> bool:
    return collected.is_file() and collected.read_bytes() == source.read_bytes()


# --- Incidents --------------------------------------------------------------------------------------------------------


def check_alarm_receivers() -> Iterator[Finding]:
    if not settings.PRODUCTION:
        yield ok("alarms", "no recipient needed in development")
        return
    # URLs are named by their setting, since they contain secrets.
    urls = [name for name in ("ALARM_WEBHOOK_URL", "MONITOR_PING_URL") if getattr(settings, name)]
    receivers = [*settings.ALARM_MAIL_TO, *urls]
    if not receivers:
        message = "ALARM_MAIL_TO is not set, so nobody is notified of incidents, such as emails that are late."
        yield warn("alarms", message, "Set it, for example ALARM_MAIL_TO=ops@cellar.example")
        return
    if settings.ALARM_MAIL_TO and not settings.EMAIL_URL:
        yield warn("alarms", "ALARM_MAIL_TO is set, but no emails can be sent without EMAIL_URL.", "Set EMAIL_URL.")
        return
    without_domain = [each for each in settings.ALARM_MAIL_TO if "@" not in parseaddr(each)[1]]
    if without_domain:
        message = f"ALARM_MAIL_TO has addresses without a domain, which most mail servers refuse: {without_domain[0]}."
        yield note("alarms", message, "Use full addresses, for example ALARM_MAIL_TO=ops@cellar.example")
        return
    yield ok("alarms", f"incidents are reported to {', '.join(receivers)}")
