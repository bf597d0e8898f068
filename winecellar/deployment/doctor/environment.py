"""Checks what the deployment depends on: settings, installed packages, the email provider, backups and the replicas."""

from __future__ import annotations

import re
import smtplib
import socket
import ssl
from collections.abc import Iterator
from datetime import UTC, datetime
from email.utils import parseaddr
from importlib.metadata import PackageNotFoundError, version
from urllib.parse import urlsplit

from django.conf import settings
from django.core import checks
from django.core.mail import get_connection
from django.db import Error, connections

from jobs.lib.database import describe_error, is_unavailable
from jobs.lib.time_format import span
from winecellar import __version__, embedded_postgres
from winecellar.config import email_url
from winecellar.deployment.backups import find_backups
from winecellar.deployment.doctor.finding import Finding, fail, note, ok, warn

PIN = re.compile(r"^(?P<name>[A-Za-z0-9._-]+)==(?P<version>[^\s;\\]+)(?P<marker>\s*;)?", re.MULTILINE)


# System checks whose subject has a check of its own here: mail, proxy and site-url.
COVERED = {"jobs.E018", "accounts.W001", "security.W020"}
REMEDIES = {
    "security.W008": "Remove SECURE_SSL_REDIRECT=false, unless your proxy redirects from http:// to https://.",
    "security.W009": "Set SECRET_KEY to 50 random characters, and the old one in SECRET_KEY_FALLBACKS"
    " (docs/security.md).",
}


def check_settings() -> Iterator[Finding]:
    """Runs the system checks, as `manage.py check --deploy` does."""
    found = [
        issue
        for issue in checks.run_checks(include_deployment_checks=settings.PRODUCTION)
        if issue.id not in COVERED and not issue.is_silenced()
    ]
    for issue in found:
        level = fail if issue.level >= checks.ERROR else warn
        remedy = issue.hint or REMEDIES.get(issue.id or "", "See “System check framework” in Django's documentation.")
        yield level("settings", f"{issue.id}: {issue.msg}", str(remedy))
    if not settings.PRODUCTION:
        yield ok("settings", "fine for development. To check a deployment, set WINECELLAR_ENV=production")
    elif not found:
        yield ok("settings", "no problems found")


def check_packages() -> Iterator[Finding]:
    if not embedded_postgres.is_checkout():
        yield ok("packages", f"as installed by pip for winecellar {__version__}")
        return
    pins = settings.BASE_DIR / "requirements.txt"
    if not pins.exists():
        yield warn(
            "packages", "requirements.txt is missing, so versions cannot be checked.", "Deploy it with the code."
        )
        return
    wrong = []
    for pin in PIN.finditer(pins.read_text()):
        if pin["marker"]:
            continue  # for some platforms or interpreters only
        try:
            installed = version(pin["name"])
        except PackageNotFoundError:
            installed = "missing"
        if installed != pin["version"]:
            wrong.append(f"{pin['name']} {installed} (pinned: {pin['version']})")
    if wrong:
        remedy = "Run pip install --require-hashes -r requirements.txt in this virtualenv."
        yield warn("packages", f"These versions differ from the tested ones: {', '.join(wrong)}.", remedy)
    else:
        yield ok("packages", "the tested versions")


# --- Services ---------------------------------------------------------------------------------------------------------

DEFAULT_DOMAIN = "winecellar.example"  # in MAIL_FROM, unless it is set
SMTP_BACKEND = "jobs.email.backends.SmtpBackend"


def check_email() -> Iterator[Finding]:
    """Connects to the email provider, and signs in to a mail server. Sends nothing."""
    api = next((url for name, url in settings.ANYMAIL.items() if name.endswith("_API_URL")), None)
    if settings.PRODUCTION:
        yield from _check_sender()
    if not settings.EMAIL_URL or (settings.EMAIL_BACKEND != SMTP_BACKEND and not api):
        if settings.PRODUCTION:
            remedy = f"Set it, for example EMAIL_URL={email_url.EXAMPLE} (docs/mail.md)."
            yield fail("mail", "EMAIL_URL names no mail server or provider, so no alert emails are sent.", remedy)
        else:
            yield ok("mail", "not sent, which is fine in development")
        return
    host = urlsplit(api).hostname if api else settings.EMAIL_HOST
    try:
        _connect_to_api(api) if api else _connect_to_mail_server()
    except smtplib.SMTPAuthenticationError:
        yield fail("mail", f"{host} refused the user name or password. Emails stay queued.", "Correct EMAIL_URL.")
    except (OSError, smtplib.SMTPException) as error:
        message = f"{host} cannot be reached: {type(error).__name__}. Alert emails stay queued for up to a day."
        yield fail("mail", message, "Check EMAIL_URL and the firewall (docs/mail.md).")
    else:
        yield ok("mail", f"{host} answers")


def _check_sender() -> Iterator[Finding]:
    address = parseaddr(settings.MAIL_FROM)[1]
    remedy = "Set it, for example MAIL_FROM=Winecellar <alerts@cellar.example>, using your own domain."
    if not address or address.endswith(f"@{DEFAULT_DOMAIN}"):
        yield fail(
            "mail-from", "MAIL_FROM is not set. Mail servers refuse emails that are not from your domain.", remedy
        )
    elif "@" not in address:
        yield warn("mail-from", "MAIL_FROM has no domain, so most mail servers refuse our emails.", remedy)
    else:
        yield ok("mail-from", address)


def _connect_to_mail_server() -> None:
    server = get_connection(fail_silently=False)
    server.open()
    server.close()


def _connect_to_api(url: str) -> None:
    parts = urlsplit(url)
    seconds = settings.MAIL_TIMEOUT.total_seconds()
    encrypted = parts.scheme == "https"
    with socket.create_connection(
        (parts.hostname, parts.port or (443 if encrypted else 80)), timeout=seconds
    ) as connection:
        if encrypted:
            ssl.create_default_context().wrap_socket(connection, server_hostname=parts.hostname).close()


def check_backup() -> Iterator[Finding]:
    """Reports the age of the last backup. Only files of `manage.py backup` are found."""
    backups = find_backups()
    if not backups:
        remedy = "Run manage.py backup every night. If you back up the database in another way, ignore this."
        yield note("backup", f"There is no backup in {settings.BACKUP_FOLDER}.", remedy)
        return
    path, saved_at = list(backups.items())[-1]
    age = datetime.now(UTC) - saved_at
    if age > settings.BACKUP_OLD_AFTER:
        remedy = "Run manage.py backup, and find out why it no longer runs every night."
        yield warn("backup", f"The last backup is {span(age)} old: {path}.", remedy)
    else:
        yield ok("backup", f"the last one is {span(age)} old: {path}")


def check_replicas() -> Iterator[Finding]:
    """Checks that each replica answers and keeps up. Pages fall back to the primary, so this only warns."""
    for alias in settings.REPLICAS:
        try:
            with connections[alias].cursor() as cursor:
                cursor.execute(
                    "SELECT pg_is_in_recovery(), CASE WHEN pg_last_wal_receive_lsn() = pg_last_wal_replay_lsn() THEN 0"
                    " ELSE extract(epoch FROM clock_timestamp() - pg_last_xact_replay_timestamp()) END"
                )
                standby, behind = cursor.fetchone()
        except Error as error:
            message = f"{alias} failed ({type(error).__name__}): {describe_error(error)}."
            if is_unavailable(error):
                message = f"{alias} is unavailable: {describe_error(error)}."
            remedy = "Start the server, or remove it from DATABASE_REPLICA_URLS."
            yield warn("replicas", f"{message} Pages use the primary meanwhile.", remedy)
            continue
        limit = settings.REPLICA_MAX_LAG.total_seconds()
        if not standby:
            remedy = "Remove it from DATABASE_REPLICA_URLS. After a failover, use it in DATABASE_URL."
            yield fail("replicas", f"{alias} is not a standby server, so pages may show another database.", remedy)
        elif behind is not None and behind > limit:
            message = (
                f"{alias} is {behind:.0f} s behind, and the limit is {limit:.0f} s. Pages use the primary meanwhile."
            )
            yield warn("replicas", message, "Find what delays it: SELECT * FROM pg_stat_replication; on the primary.")
        else:
            yield ok("replicas", f"{alias} is up to date")
    if not settings.REPLICAS:
        yield ok("replicas", "none configured")
