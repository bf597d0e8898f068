"""Finds out whether EMAIL_URL names the wrong kind of TLS, for `doctor` and the test email. Sends no password."""

from __future__ import annotations

import socket
import ssl
from contextlib import suppress
from typing import Any

from jobs.email.provider import backend_path, create_backend
from jobs.lib.tls import trusting_context
from winecellar.config.email_url import SMTP_BACKEND

# A server with TLS from the start waits for the client, and others greet first. Silence alone proves nothing.
SILENCE_SECONDS = 2.0
ANSWER_SECONDS = 5.0


def find_wrong_tls() -> tuple[str, str] | None:
    """Returns the problem and its remedy, if the mail server has answered in the other way than EMAIL_URL says."""
    if backend_path() != SMTP_BACKEND:
        return None
    server: Any = create_backend()
    address = (server.host, server.port)
    try:
        if server.use_ssl and not _starts_with_tls(address) and _greets(address, within=ANSWER_SECONDS):
            return _describe(server, "does not use TLS from the start, so it needs STARTTLS", scheme="smtp+tls")
        if not server.use_ssl and not _greets(address, within=SILENCE_SECONDS) and _starts_with_tls(address):
            return _describe(server, "uses TLS from the start, not STARTTLS", scheme="smtp+ssl")
    except OSError:  # the caller's own connection shows what is wrong
        return None
    return None


def _greets(address: tuple[str, int], *, within: float) -> bool:
    """Returns whether the server welcomes us in plain text. A full Exim refuses in plain text on any port."""
    with socket.create_connection(address, timeout=ANSWER_SECONDS) as connection, suppress(TimeoutError):
        connection.settimeout(within)
        return connection.recv(1024).startswith(b"2")
    return False


def _starts_with_tls(address: tuple[str, int]) -> bool:
    with socket.create_connection(address, timeout=ANSWER_SECONDS) as connection:
        try:
            trusting_context("smtp").wrap_socket(connection, server_hostname=address[0]).close()
        except (ssl.SSLError, ConnectionError) as error:
            return isinstance(error, ssl.SSLCertVerificationError)
    return True


def _describe(server: Any, problem: str, *, scheme: str) -> tuple[str, str]:
    host = f"[{server.host}]" if ":" in server.host else server.host
    login = "USER:PASSWORD@" if server.username else ""
    remedy = f"Set EMAIL_URL={scheme}://{login}{host}:{server.port} and restart the site."
    return f"Port {server.port} of {host} {problem}.", remedy
