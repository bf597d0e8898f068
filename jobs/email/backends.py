"""Adds a deadline for each exchange and an idempotency key for each email to Django's and anymail's backends.

The key is the Message-ID, sent in the request's header where a provider accepts one. Where none is accepted, an answer
that is lost after the provider had the whole email is an UnknownOutcomeError. The settings name these classes;
pool.py keeps them open.
"""

from __future__ import annotations

import smtplib
import socket
import ssl
from collections.abc import Callable
from contextlib import suppress
from typing import Any

import requests
from anymail.backends import postmark, resend
from django.core.mail import EmailMessage
from django.utils.functional import cached_property
from urllib3.exceptions import MaxRetryError

from jobs.conf import settings
from jobs.email.greeting import GreetingBackend
from jobs.email.provider_errors import ServerFullError
from jobs.errors import AwayError, RejectedError, UnknownOutcomeError
from jobs.lib.deadline import Deadline
from jobs.lib.effect_slots import slot_releaser
from jobs.lib.http.sessions import limit_session
from jobs.lib.tls import trusting_context

LOST_ANSWER = "The email provider did not answer after it had received the email, so it may have sent it."
NO_ANSWER_TO_RECIPIENT = "The email provider did not answer when we named the recipient."
NO_GREETING = (
    "The email provider cannot be reached: it accepts the connection, but sends no greeting. If its port uses TLS from"
    " the start, as 465 does, choose that instead of STARTTLS."
)
HUNG_UP = (
    "The mail server hangs up without a greeting. It may have too many connections, or use TLS from the start on this"
    " port."
)


class _HttpDeadline:
    """Ends each request of an anymail backend after settings.MAIL_TIMEOUT."""

    session: requests.Session | None

    def create_session(self) -> requests.Session:
        session: requests.Session = super().create_session()  # type: ignore[misc]
        self._deadline = Deadline()
        return limit_session(session, self._deadline)

    def post_to_esp(self, payload: Any, message: Any) -> Any:
        try:
            with self._deadline.within(settings.MAIL_TIMEOUT.total_seconds()):
                return super().post_to_esp(payload, message)  # type: ignore[misc]
        except (requests.RequestException, TimeoutError) as error:
            if getattr(error, "response", None) is not None or never_connected(error):
                raise
            raise self.lost_answer() from error

    def lost_answer(self) -> Exception:
        """Returns the error for an answer that is lost after the provider may have had the whole email."""
        return UnknownOutcomeError(LOST_ANSWER)


class ResendBackend(_HttpDeadline, resend.EmailBackend):
    """Sends through Resend, which keeps a key for a day and answers a repeated email like the first one.

    So a lost answer counts as an outage: the email can be sent again as often as necessary.
    """

    def lost_answer(self) -> Exception:
        return AwayError(LOST_ANSWER, may_have_happened=True)

    def build_message_payload(self, message: Any, defaults: Any) -> Any:
        payload = super().build_message_payload(message, defaults)
        if key := message.extra_headers.get("Message-ID"):
            payload.headers["Idempotency-Key"] = key.strip("<>")
        return payload


class PostmarkBackend(_HttpDeadline, postmark.EmailBackend):
    """Sends through Postmark, which accepts no idempotency key."""

    def build_message_payload(self, message: Any, defaults: Any) -> Any:
        payload = super().build_message_payload(message, defaults)
        # Otherwise Postmark replaces our Message-ID, and a mailbox cannot recognize an email that was sent again.
        payload.data.setdefault("Headers", []).append({"Name": "X-PM-KeepID", "Value": "true"})
        return payload


def never_connected(error: BaseException | None) -> bool:
    """Returns whether a request failed before anything was sent: no such host, connection refused, no valid TLS."""
    while error is not None:
        if isinstance(error, requests.ConnectTimeout) or isinstance(next(iter(error.args), None), MaxRetryError):
            return True
        error = error.__cause__
    return False


LOWEST_REPLY_CODE = 200
END_OF_EMAIL = b"\r\n.\r\n"


class _TrialEndedError(Exception):
    """The server has accepted the sender and a recipient of an email that must not be sent."""


class SmtpBackend(GreetingBackend):
    """Sends over SMTP, and ends each exchange at its deadline.

    Only the answer to the finished email may take as long as RFC 5321 asks a client to wait (4.5.3.2.6). A client that
    gives up earlier sends an email again that a slow server has accepted.
    """

    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self.keeps_session = False  # if so, call `end_session` after the last email
        self.on_overdue: Callable[[], None] = lambda: None  # called if the final reply has not come by the deadline
        self.server_greeting = b""
        self.has_written_email = False  # in the last exchange
        self._deadline = Deadline()
        self._is_trial = False
        self._awaits_greeting = self._awaits_recipient_reply = self._awaits_final_reply = False

    @cached_property
    def ssl_context(self) -> ssl.SSLContext:
        has_own_certificate = self.ssl_certfile or self.ssl_keyfile
        return super().ssl_context if has_own_certificate else trusting_context("smtp")

    @property
    def connection_class(self) -> type[smtplib.SMTP]:
        backend, deadline = self, self._deadline
        base = super().connection_class

        class ConnectionWithDeadline(base):  # type: ignore[misc, valid-type]
            def _get_socket(self, host: str, port: int, timeout: float) -> socket.socket:
                sock: socket.socket = super()._get_socket(host, port, timeout)
                sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)  # or a long email's end waits for an ACK
                deadline.watch(sock)
                backend._awaits_greeting = True
                return sock

            def connect(self, *args: Any, **options: Any) -> Any:
                code, greeting = super().connect(*args, **options)
                backend._awaits_greeting = False
                backend.server_greeting = greeting
                return code, greeting

            def starttls(self, *, context: ssl.SSLContext | None = None) -> Any:
                answer = super().starttls(context=context)
                if self.sock is not None:
                    deadline.watch(self.sock)
                return answer

            def rcpt(self, *args: Any, **options: Any) -> Any:
                backend._awaits_recipient_reply = True
                reply = super().rcpt(*args, **options)
                backend._awaits_recipient_reply = deadline.is_over
                return reply

            def send(self, s: Any) -> None:
                super().send(s)
                if isinstance(s, bytes) and s.endswith(END_OF_EMAIL):
                    backend._await_final_reply(self.sock)

            def data(self, msg: Any) -> Any:
                if backend._is_trial:
                    raise _TrialEndedError
                code, text = super().data(msg)
                is_cut_off = deadline.is_over or code < LOWEST_REPLY_CODE
                if not is_cut_off:
                    backend._restore_time_limit(self.sock)
                return code, text

        return ConnectionWithDeadline

    def _await_final_reply(self, sock: socket.socket) -> None:
        """Allows the long wait for the final reply. Once that is overdue, another email may take this one's place."""
        release_slot = slot_releaser()

        def make_room() -> None:
            self.on_overdue()
            release_slot()

        self.has_written_email = True
        self._awaits_final_reply = True
        seconds = settings.MAIL_VERDICT_TIMEOUT.total_seconds()
        self._deadline.extend(seconds, on_overdue=make_room)
        sock.settimeout(seconds)

    def _restore_time_limit(self, sock: socket.socket) -> None:
        self._awaits_final_reply = False
        self._deadline.extend(settings.MAIL_TIMEOUT.total_seconds())
        sock.settimeout(self.timeout)

    def is_connected(self) -> bool:
        """Returns whether a session is open. smtplib closes its socket when it fails, and after a 421."""
        return self.connection is not None and self.connection.sock is not None

    def end_session(self) -> None:
        with self._deadline.within(settings.MAIL_TIMEOUT.total_seconds()):
            self.close()

    def _close_connection(self, connection: smtplib.SMTP) -> None:
        """Closes a connection and ignores errors, since the server has already accepted or refused the email."""
        with suppress(Exception):
            connection.quit()
        connection.close()

    def try_without_sending(self, email: EmailMessage) -> None:
        """Takes every step of sending up to the recipient, and quits before DATA. Raises what sending would raise."""
        self._is_trial = True
        try:
            with suppress(_TrialEndedError):
                self.send_messages([email])
        finally:
            self._is_trial = False
            self.close()

    def send_messages(self, email_messages: Any) -> int:
        self.has_written_email = False
        self._awaits_greeting = self._awaits_recipient_reply = self._awaits_final_reply = False
        try:
            with self._deadline.within(settings.MAIL_TIMEOUT.total_seconds()):
                if self.keeps_session:
                    self.open()  # Django closes only a session that `send_messages` has opened
                return int(super().send_messages(email_messages) or 0)
        except OSError as error:
            if self._awaits_greeting and not self.use_ssl:
                if _is_timeout(error):
                    raise AwayError(NO_GREETING) from error
                raise ServerFullError(HUNG_UP) from error
            if self._awaits_final_reply:
                raise UnknownOutcomeError(LOST_ANSWER) from error
            if self._awaits_recipient_reply:  # servers look up the recipient's domain then, which may be the slow one
                raise RejectedError(NO_ANSWER_TO_RECIPIENT) from error
            raise


def _is_timeout(error: OSError) -> bool:
    """Returns whether we have stopped waiting. smtplib reports a timeout as a lost connection."""
    return isinstance(error, TimeoutError) or isinstance(error.__context__, TimeoutError)
