"""Sends emails through the provider in the settings. Uses no database, so it may run in a thread pool.

Guarantee: sending ends within settings.MAIL_TIMEOUT or shortly after. Each thread keeps its connection to an HTTP
provider open. provider_errors.py decides what each answer means.
"""

from __future__ import annotations

import smtplib
import threading
from contextlib import suppress
from email.utils import parseaddr
from functools import cache
from typing import Any

import structlog
from anymail.exceptions import AnymailAPIError, AnymailError, AnymailRecipientsRefused
from django.conf import settings
from django.core.mail import EmailMessage, get_connection
from django.core.mail.backends.base import BaseEmailBackend

from jobs.email import provider_errors
from jobs.email.backends import SmtpBackend
from jobs.errors import AwayError, PermanentError, RefusedError
from jobs.lib import tracing
from jobs.lib.http.retry_after import parse_retry_after

log = structlog.get_logger(__name__)
BREAKER = "mail"  # all subscriptions that send email share this circuit breaker, since they share the provider
SENT, REFUSED = "sent", "refused"  # results of `deliver`


def deliver(email: EmailMessage) -> str:
    """Sends an email and returns SENT or REFUSED.

    A permanently refused address needs no operator. The caller records it for its user.
    """
    try:
        send_email(email)
    except RefusedError:
        return REFUSED
    return SENT


def send_email(email: EmailMessage) -> bool:
    """Returns True when the provider has accepted the email. Raises the error that its answer means."""
    connection = _open_connection()
    try:
        with tracing.client_span("hand over mail"):
            accepted = connection.send_messages([email])
    except Exception as error:
        _close_connection()
        meaning = _interpret(error)
        if isinstance(meaning, provider_errors.AlreadyAcceptedError):
            # An earlier attempt was accepted, and the text has changed since: a wine was renamed. One email is enough.
            log.warning("email.already_accepted", message_id=email.extra_headers.get("Message-ID"))
            return True
        if isinstance(meaning, provider_errors.RefusedByPolicyError) and _refused_by_policy.add(email.to):
            raise AwayError(f"{meaning} It did so for several recipients in a row.") from error
        if meaning is error:
            raise
        raise meaning from error
    if not accepted:
        raise PermanentError("The email has no recipient.")
    _refused_by_policy.clear()
    log.info("email.sent", message_id=email.extra_headers.get("Message-ID"))
    return True


class _RefusedRecipients:
    """Recipients refused by policy since the last accepted email. Several mean that the policy is about us."""

    SEVERAL = 2

    def __init__(self) -> None:
        self._recipients: set[str] = set()
        self._lock = threading.Lock()

    def add(self, recipients: list[str]) -> bool:
        """Returns whether there are several now."""
        with self._lock:
            self._recipients.update(recipients)
            return len(self._recipients) >= self.SEVERAL

    def clear(self) -> None:
        with self._lock:
            self._recipients.clear()


_refused_by_policy = _RefusedRecipients()


def stable_message_id(name: str) -> str:
    """Returns `<name@domain>`. The name must be the same on every attempt, so that a mailbox shows one email."""
    return f"<{name}@{_domain(settings.MAIL_FROM)}>"


@cache
def _domain(address: str) -> str:
    return parseaddr(address)[1].rpartition("@")[2] or "localhost"


def _interpret(error: Exception) -> Exception:
    match error:
        case AnymailRecipientsRefused():
            return RefusedError("The email provider refused the recipient.")
        case AnymailAPIError():
            return _interpret_response(error.response)
        case AnymailError():  # an address or a header that the provider cannot send
            return PermanentError(f"The email provider cannot send this email ({type(error).__name__}).")
        case smtplib.SMTPException() | OSError():
            return provider_errors.error_from_smtp(error)
        case _:
            return error


def _interpret_response(response: Any) -> Exception:
    if response is None:  # backends.py has raised what follows from a lost answer
        return AwayError("The email provider cannot be reached.")
    if 200 <= response.status_code < 300:  # a proxy's page, or cut off
        return AwayError("The email provider’s answer cannot be read.", may_have_happened=True)
    try:
        code = provider_errors.parse_error_code(response.json())
    except ValueError:
        code = None
    retry_after = parse_retry_after(response.headers)
    return provider_errors.error_from_http(response.status_code, code, retry_after)


_thread = threading.local()


def _open_connection() -> BaseEmailBackend:
    """Returns the thread's connection. HTTP connections stay open; SMTP connects for each email.

    Changed settings get a new connection, which tests rely on.
    """
    made_from = (settings.EMAIL_BACKEND, settings.EMAIL_HOST, settings.EMAIL_PORT, str(settings.ANYMAIL))
    if getattr(_thread, "made_from", None) != made_from:
        _close_connection()
        _thread.made_from, _thread.connection = made_from, get_connection(fail_silently=False)
        if not isinstance(_thread.connection, SmtpBackend):
            _thread.connection.open()
    connection: BaseEmailBackend = _thread.connection
    return connection


def _close_connection() -> None:
    """Closes the thread's connection. Also needed after a failure, which can leave it in any state."""
    connection = getattr(_thread, "connection", None)
    _thread.made_from = _thread.connection = None
    if connection is not None:
        with suppress(Exception):
            connection.close()
