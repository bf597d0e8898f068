"""Configures the web server: `gunicorn -c winecellar/gunicorn_conf.py winecellar.wsgi`.

Listens on this machine only unless BIND is set. TLS and protection from slow clients are the job of a proxy in front.

Two things differ from gunicorn's defaults, and gunicorn has no public interface for either, so pyproject.toml bounds
its version. A request's body is read, and “100 Continue” is sent, only when the application asks for the body:
otherwise a client with a wrong key would upload its whole file first. And waiting for a client to close its connection
blocks one thread for two seconds at most, not the whole worker.
"""

from __future__ import annotations

import os
import socket
import struct
import sys
import time
from contextlib import suppress
from typing import Any

from gunicorn.http import wsgi  # type: ignore[import-untyped]
from gunicorn.workers.gthread import ThreadWorker  # type: ignore[import-untyped]


def read_number(name: str, default: int) -> int:
    """Returns a variable, or the default for an invalid one, which `on_starting` refuses."""
    value = os.environ.get(name, "")
    return int(value) if value.isdecimal() and int(value) else default


# A connection without any traffic for so long is closed, since it would block a thread forever.
SILENCE_SECONDS = read_number("WEB_SILENCE_SECONDS", 10)
CLOSE_SECONDS = 2.0  # for the client to read the last response and close the connection
RESET_ON_CLOSE = struct.pack("ii", 1, 0)  # SO_LINGER with a timeout of 0


class WebWorker(ThreadWorker):
    """Closes connections in the thread that answered.

    gunicorn does it in the loop that accepts all connections, where it waits for clients to close them.
    """

    def handle(self, conn: Any) -> Any:
        keep_alive = super().handle(conn)
        if keep_alive is False:
            close_connection(conn.sock)
        return keep_alive


def close_connection(sock: socket.socket) -> None:
    """Ends a connection after its last response, so that gunicorn can close it without waiting.

    A client may still be sending a long body that was refused, and many read the response only afterwards. So we
    discard the body for a moment, as RFC 9112 section 9.6 recommends, and then reset the connection. Otherwise the
    client would wait for minutes with a full send buffer.
    """
    deadline = time.monotonic() + CLOSE_SECONDS
    with suppress(OSError):
        sock.shutdown(socket.SHUT_WR)
        while (remaining := deadline - time.monotonic()) > 0:
            sock.settimeout(remaining)
            if not sock.recv(65_536):
                break
    with suppress(OSError):
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET_ON_CLOSE)
        sock.shutdown(socket.SHUT_RDWR)


class BodyOnDemand:
    """Reads a request's body only if the application asks for it.

    If it does not, the connection is closed after the response: keeping it would mean receiving the whole body first.
    """

    def __init__(self, request: Any, reader: Any, sock: socket.socket) -> None:
        self.request, self.reader, self.sock = request, reader, sock
        self.waits_for_continue = request._expected_100_continue
        self.keeps_open = not request.must_close
        request._expected_100_continue = False
        request.must_close = True

    def read(self, size: int) -> bytes:
        if self.waits_for_continue:
            self.waits_for_continue = False
            self.sock.sendall(b"HTTP/1.1 100 Continue\r\n\r\n")
        data: bytes = self.reader.read(size)
        if self.keeps_open:
            self.request.must_close = False
        return data


def on_starting(server: Any) -> None:
    """Stops the server if a setting is invalid, so that the error appears once instead of once per worker.

    Another process reads the settings. This one must not load our code, or a reload would not find the new one.
    """
    if (pid := os.fork()) == 0:
        try:
            os._exit(find_wrong_settings())
        finally:
            os._exit(0)  # the workers report any other error
    if os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]):
        sys.exit(1)


def find_wrong_settings() -> int:
    """Writes a line for each wrong setting to standard error. Returns an exit code."""
    from django.conf import settings  # noqa: PLC0415
    from django.core.exceptions import ImproperlyConfigured  # noqa: PLC0415

    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "winecellar.settings")
    try:
        _ = settings.INSTALLED_APPS
    except ImproperlyConfigured as error:
        os.write(2, f"{error}\n".encode())
        return 1
    return 0


def when_ready(server: Any) -> None:
    """Sets the time limits of the listening sockets, which their connections inherit."""
    limit = struct.pack("ll", SILENCE_SECONDS, 0)
    for listener in server.LISTENERS:
        listener.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, limit)
        listener.sock.setsockopt(socket.SOL_SOCKET, socket.SO_SNDTIMEO, limit)


def pre_request(worker: Any, request: Any) -> None:
    """Replaces the body's reader before the application runs."""
    if request.body is not None and has_body(request):
        request.body.reader = BodyOnDemand(request, request.body.reader, request.unreader.sock)


def has_body(request: Any) -> bool:
    return any(
        name == "TRANSFER-ENCODING" or (name == "CONTENT-LENGTH" and value.strip("0") != "")
        for name, value in request.headers
    )


bind = os.environ.get("BIND", "127.0.0.1:8000")
worker_class = WebWorker
# Each thread keeps a database connection, so workers * threads must fit into max_connections. One process for every two
# cores leaves the others to Postgres and the queue's workers (docs/decisions/deployment.md).
workers = read_number("WEB_CONCURRENCY", max((os.cpu_count() or 1) // 2, 1))
threads = read_number("WEB_THREADS", 8)
keepalive = 75  # seconds; longer than the usual minute of proxies, so that they close connections first
timeout = 30  # seconds until a worker whose main loop hangs is replaced
graceful_timeout = 20  # seconds for running requests when a worker stops
limit_request_line = 4094
limit_request_fields = 60
limit_request_field_size = 8190
http_parser = "python"  # our tests cover its limits
control_socket_disable = True
errorlog = "-"
accesslog = None  # it would contain URLs with their query; the application logs requests itself

wsgi.SERVER = "winecellar"  # hides the software and its version
