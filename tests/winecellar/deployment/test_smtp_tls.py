"""The wrong kind of TLS in EMAIL_URL is named with the right URL, and the right kind is left alone."""

import socket
import ssl
import threading
from contextlib import ExitStack, suppress
from socketserver import TCPServer

import pytest

from jobs.email.transport import send_email
from jobs.errors import AwayError
from tests.helpers.certificates import issue
from tests.helpers.jobs.email.provider import mail
from tests.helpers.mailers import use_email_url
from tests.helpers.time_limits import WAIT_TIMEOUT
from winecellar.config import smtp_tls
from winecellar.deployment.doctor.services import check_email

pytestmark = pytest.mark.slow
FROM_THE_START, STARTTLS, FULL = "from the start", "STARTTLS", "full"


def answer(connection, context, kind):
    """Greets a client, and encrypts the connection as a mail server of this kind does."""
    with suppress(OSError), ExitStack() as sockets:
        if kind == FULL:
            connection.sendall(b"421 Too many concurrent SMTP connections\r\n")
            connection.recv(4096)
            return
        if kind == FROM_THE_START:
            connection = sockets.enter_context(context.wrap_socket(connection, server_side=True))
        connection.sendall(b"220 localhost\r\n")
        while command := connection.recv(4096):
            if command.startswith(b"STARTTLS"):
                connection.sendall(b"220 Ready\r\n")
                connection = sockets.enter_context(context.wrap_socket(connection, server_side=True))
            else:
                connection.sendall(b"250-localhost\r\n250 STARTTLS\r\n")


@pytest.fixture
def connect(tmp_path, settings, monkeypatch):
    """Starts a mail server, points EMAIL_URL at it, and returns its port."""
    authority = issue(tmp_path / "authority.pem", "authority")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(issue(tmp_path / "server.pem", "localhost", by=authority).pem)
    monkeypatch.setenv("SSL_CERT_FILE", str(authority.pem))
    monkeypatch.setattr(smtp_tls, "SILENCE_SECONDS", 0.001)  # a slow greeting must not change the result
    monkeypatch.setattr(smtp_tls, "ANSWER_SECONDS", WAIT_TIMEOUT)

    def start(beginning, kind):
        server = servers.enter_context(TCPServer(("127.0.0.1", 0), lambda client, *_: answer(client, context, kind)))
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        servers.callback(server.shutdown)
        port = server.server_address[1]
        settings.EMAIL_URL = f"{beginning}localhost:{port}"
        use_email_url(settings, settings.EMAIL_URL)
        return port

    with ExitStack() as servers:
        yield start


@pytest.mark.parametrize(
    ("wrong", "kind", "right"),
    [
        ("smtp+tls://anna:secret@", FROM_THE_START, "smtp+ssl://USER:PASSWORD@"),
        ("smtps://", FROM_THE_START, "smtp+ssl://"),
        ("smtp+ssl://", STARTTLS, "smtp+tls://"),
    ],
)
def test_the_doctor_gives_the_right_url(connect, wrong, kind, right):
    port = connect(wrong, kind)
    [finding] = check_email()
    assert finding.remedy == f"Set EMAIL_URL={right}localhost:{port} and restart the site."


@pytest.mark.parametrize(
    ("scheme", "kind"), [("smtp+tls://", STARTTLS), ("smtps://", STARTTLS), ("smtp+ssl://", FROM_THE_START)]
)
def test_the_right_kind_works(connect, scheme, kind):
    connect(scheme, kind)
    assert [finding.level for finding in check_email()] == ["ok"]


def test_a_server_that_is_full_gets_no_verdict(connect):
    connect("smtp+ssl://", FULL)
    assert smtp_tls.find_wrong_tls() is None


def test_sending_names_a_server_that_needs_starttls(connect):
    connect("smtp+ssl://", STARTTLS)
    with pytest.raises(AwayError, match="Use STARTTLS"):
        send_email(mail())


def test_a_silent_server_gets_a_hint_but_no_verdict(settings, monkeypatch):
    monkeypatch.setattr(smtp_tls, "SILENCE_SECONDS", 0.01)
    monkeypatch.setattr(smtp_tls, "ANSWER_SECONDS", 0.01)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        use_email_url(settings, f"smtp+tls://127.0.0.1:{silent.getsockname()[1]}", timeout=0.5)
        assert smtp_tls.find_wrong_tls() is None
        with pytest.raises(AwayError, match="If its port uses TLS from the start"):
            send_email(mail())
