"""Sends several emails over one connection to the provider. pool.py lends each connection to one thread at a time."""

from __future__ import annotations

import ssl
from collections.abc import Callable

from django.core.mail import EmailMessage
from django.core.mail.backends.base import BaseEmailBackend

from jobs.email.backends import SmtpBackend
from jobs.email.provider import create_backend
from jobs.email.provider_errors import ServerFullError
from jobs.email.smtp_replies import SmtpCommand, asks_to_slow_down, blames_session, find_reply
from jobs.errors import RejectedError

EMAILS_PER_SESSION = 50  # some providers allow no more
# Exim accepts more, but by default leaves them for its next queue run, which may be half an hour away
# (smtp_accept_queue_per_connection).
EMAILS_PER_EXIM_SESSION = 10


class SmtpSession:
    """A session with a mail server, which is replaced when it is full or the server has ended it."""

    def __init__(self, backend: SmtpBackend) -> None:
        backend.keeps_session = True
        self._backend = backend
        self._sent = 0

    def send(self, email: EmailMessage, on_overdue: Callable[[], None]) -> int:
        """Sends an email, and returns 1 if the server has accepted it. Calls `on_overdue` if the reply is late."""
        self._backend.on_overdue = on_overdue
        if 0 < self._sent < self._capacity():
            try:
                return self._send_and_count(email)
            except (OSError, RejectedError) as error:
                if self._backend.has_written_email or self.survives(error):
                    raise
        self.close()
        return self._send_and_count(email)

    def survives(self, error: BaseException) -> bool:
        """Returns whether only the recipient was refused. smtplib has then reset the session for the next email."""
        reply = find_reply(error)
        if reply is None or reply.command is not SmtpCommand.RCPT:
            return False
        return self._backend.is_connected() and not blames_session(reply)

    def is_server_busy(self, error: BaseException) -> bool:
        """Returns whether the server has not taken the email, and may take it over fewer connections."""
        if reply := find_reply(error):
            return asks_to_slow_down(reply)
        if isinstance(error, ssl.SSLCertVerificationError):
            return False
        # Some servers hang up on a connection too many. Exim refuses it before TLS begins, even on port 465.
        return isinstance(error, ServerFullError | ConnectionResetError | ssl.SSLError)

    def close(self) -> None:
        self._sent = 0
        self._backend.end_session()

    def _send_and_count(self, email: EmailMessage) -> int:
        self._sent += 1
        return self._backend.send_messages([email])

    def _capacity(self) -> int:
        if b"Exim" in self._backend.server_greeting:
            return EMAILS_PER_EXIM_SESSION
        return EMAILS_PER_SESSION


class OpenBackend:
    """Any other backend, such as that of a provider's API, which stays open after its first email."""

    def __init__(self, backend: BaseEmailBackend) -> None:
        self._backend = backend
        self._is_open = False

    def send(self, email: EmailMessage, on_overdue: Callable[[], None]) -> int:
        if not self._is_open:
            self._backend.open()
            self._is_open = True
        return self._backend.send_messages([email])

    def survives(self, error: BaseException) -> bool:
        return False  # a failure can leave it in any state

    def is_server_busy(self, error: BaseException) -> bool:
        return False  # an API limits requests, and says how long to wait

    def close(self) -> None:
        self._backend.close()


KeptConnection = SmtpSession | OpenBackend


def create_connection() -> KeptConnection:
    """Returns a connection to the project's provider. It connects with its first email."""
    backend = create_backend()
    if isinstance(backend, SmtpBackend):
        return SmtpSession(backend)
    return OpenBackend(backend)
