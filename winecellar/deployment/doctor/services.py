"""Checks the services beside the site: the email provider and replicas."""

from __future__ import annotations

import smtplib
import socket
import ssl
from collections.abc import Iterator
from email.utils import parseaddr
from typing import cast
from urllib.parse import urlsplit

from django.conf import settings
from django.db import Error, connections

from jobs.email.assembly import assemble_email
from jobs.email.backends import SmtpBackend
from jobs.email.message_ids import stable_message_id
from jobs.email.provider import backend_path, create_backend
from jobs.email.provider_errors import error_from_smtp
from jobs.errors import AwayError, RefusedError, TransientError
from jobs.lib.database import describe_error, is_unavailable
from jobs.lib.tls import trusting_context
from winecellar.config import email_url, url_passwords
from winecellar.config.email_url import SMTP_BACKEND
from winecellar.config.site_address import host_of, is_private
from winecellar.config.smtp_tls import find_wrong_tls
from winecellar.deployment.doctor.finding import Finding, fail, note, ok, warn

DEFAULT_DOMAIN = "winecellar.example"  # in MAIL_FROM, unless it is set
CHECK_SETTINGS = "Check MAIL_FROM, and that EMAIL_URL has the user name and password (docs/hosting/mail.md)."


def check_email() -> Iterator[Finding]:
    """Takes an email as far as its recipient at a mail server, or connects to a provider's API. Sends nothing."""
    if settings.PRODUCTION and not settings.EMAIL_URL and is_private(host_of(settings.SITE_URL)):
        message = "EMAIL_URL is not set, so no emails are sent. Operators read them on the Mailbox page."
        yield note("mail", message, f"To send them, set EMAIL_URL={email_url.EXAMPLE} (docs/hosting/mail.md).")
        return
    if settings.PRODUCTION:
        yield from _check_sender()
    if not sends_emails():
        if settings.PRODUCTION:
            remedy = f"Set it, for example EMAIL_URL={email_url.EXAMPLE} (docs/hosting/mail.md)."
            yield fail("mail", "EMAIL_URL names no mail server or provider, so no alert emails are sent.", remedy)
        else:
            yield ok("mail", "not sent, which is fine in development")
        return
    if wrong_tls := find_wrong_tls():
        problem, remedy = wrong_tls
        yield fail("mail", f"{problem} Emails stay queued.", remedy)
        return
    api = _find_api_url()
    host = urlsplit(api).hostname if api else _mail_server().host
    try:
        yield from _check_api(api) if api else _check_recipients()
    except smtplib.SMTPAuthenticationError:
        remedy = f"Correct EMAIL_URL. {url_passwords.ADVICE}"
        yield fail("mail", f"{host} refused the user name or password. Emails stay queued.", remedy)
    except smtplib.SMTPNotSupportedError as error:
        yield fail("mail", f"{error_from_smtp(error)} Emails stay queued.", "Correct EMAIL_URL (docs/hosting/mail.md).")
    except ssl.SSLCertVerificationError as error:
        remedy = "Use the host name of its certificate in EMAIL_URL. For a private CA, set SSL_CERT_FILE."
        yield fail("mail", f"The certificate of {host} is not valid ({error.verify_message}).", remedy)
    except smtplib.SMTPResponseException as error:
        message = f"{host} does not accept emails from {parseaddr(settings.MAIL_FROM)[1]}. {error_from_smtp(error)}"
        yield fail("mail", message, CHECK_SETTINGS)
    except TransientError as error:
        yield fail("mail", f"{host}: {error}", "Check EMAIL_URL and the mail server's log (docs/hosting/mail.md).")
    except OSError as error:
        message = f"{host} cannot be reached: {type(error).__name__}. Alert emails stay queued for up to a day."
        yield fail("mail", message, "Check EMAIL_URL and the firewall (docs/hosting/mail.md).")


def sends_emails() -> bool:
    """Returns whether EMAIL_URL names a mail server or a provider, unlike `consolemail://`, for example."""
    return bool(settings.EMAIL_URL) and (backend_path() == SMTP_BACKEND or bool(_find_api_url()))


def _find_api_url() -> str | None:
    return next((url for name, url in settings.ANYMAIL.items() if name.endswith("_API_URL")), None)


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
        yield ok("mail-from", f"{address}. Its DNS records were not checked")


def _mail_server() -> SmtpBackend:
    return cast(SmtpBackend, create_backend())


def _check_recipients() -> Iterator[Finding]:
    """Tries each recipient of alarms, or else the sender's own address."""
    server, sender = _mail_server(), parseaddr(settings.MAIL_FROM)[1]
    accepted = []
    for recipient in [parseaddr(each)[1] for each in settings.ALARM_MAIL_TO] or [sender]:
        email = assemble_email(message_id=stable_message_id("doctor"), to=[recipient], subject="", text="")
        try:
            server.try_without_sending(email)
        except smtplib.SMTPRecipientsRefused as error:
            yield _explain_refusal(f"{server.host} refused an email to {recipient}.", error_from_smtp(error))
        else:
            accepted.append(recipient)
    if not accepted:
        return
    message = f"{server.host} accepts the sender {sender} and the recipient {', '.join(accepted)}"
    # A server that does not relay for us still accepts its own domain.
    if all(_domain(recipient) == _domain(sender) for recipient in accepted):
        message += ". Other domains were not tried"
    yield ok("mail", message)


def _domain(address: str) -> str:
    return address.partition("@")[2].lower()


def _explain_refusal(refusal: str, meaning: Exception) -> Finding:
    message = f"{refusal} {meaning}"
    if isinstance(meaning, RefusedError):  # the mailbox does not exist, which is fine for a sender
        level = fail if settings.ALARM_MAIL_TO else note
        return level("mail", message, "Set ALARM_MAIL_TO to an address that exists, and run this again.")
    if type(meaning) is AwayError and not meaning.whole:  # a busy mailbox, or greylisting
        return warn("mail", message, "Run this again in a few minutes.")
    return fail("mail", message, CHECK_SETTINGS)


def _check_api(url: str) -> Iterator[Finding]:
    """Checks that the email provider's API accepts connections.

    Providers check the key and the sender only when they get an email.
    """
    parts = urlsplit(url)
    seconds = settings.MAIL_TIMEOUT.total_seconds()
    encrypted = parts.scheme == "https"
    with socket.create_connection(
        (parts.hostname, parts.port or (443 if encrypted else 80)), timeout=seconds
    ) as connection:
        if encrypted:
            trusting_context("https").wrap_socket(connection, server_hostname=parts.hostname).close()
    message = f"{parts.hostname} accepts connections. The API key and the sender were not checked."
    yield note("mail", message, "To check them, run manage.py sendtestemail with your address.")


def check_replicas() -> Iterator[Finding]:
    """Checks that each replica answers and keeps up. Pages fall back to the primary, so this only warns."""
    for alias in settings.REPLICAS:
        try:
            with connections[alias].cursor() as cursor:
                cursor.execute(
                    "SELECT pg_is_in_recovery(), CASE WHEN pg_last_wal_receive_lsn() = pg_last_wal_replay_lsn() THEN 0"
                    " ELSE extract(epoch FROM clock_timestamp() - pg_last_xact_replay_timestamp()) END,"
                    " EXISTS (SELECT FROM pg_stat_wal_receiver)"
                )
                standby, behind, is_connected = cursor.fetchone()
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
        elif not is_connected:  # it has replayed all that it has received, however old that is
            remedy = "Look for the cause in the replica's log, and check its primary_conninfo."
            yield warn("replicas", f"{alias} is not connected to the primary, so it falls behind.", remedy)
        elif behind is not None and behind > limit:
            message = (
                f"{alias} is {behind:.0f} s behind, and the limit is {limit:.0f} s. Pages use the primary meanwhile."
            )
            yield warn("replicas", message, "Find what delays it: SELECT * FROM pg_stat_replication; on the primary.")
        else:
            yield ok("replicas", f"{alias} is connected to its primary, and keeps up with what it receives")
    if not settings.REPLICAS:
        yield ok("replicas", "none configured")
