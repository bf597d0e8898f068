"""Configures the web server: `gunicorn -c winecellar/gunicorn_conf.py winecellar.wsgi`.

Listens on this machine only, unless BIND is set or a platform assigns a port. TLS is the job of a proxy in front.

Three things differ from gunicorn's defaults, and gunicorn has no public interface for them, so a system check looks for
what we override. A thread that has to wait for a slow client is replaced, so slow clients cannot occupy the server. A
request's body is read, and “100 Continue” is sent, only when the application asks for the body: otherwise a client with
a wrong key would upload its whole file first. And a connection is closed by its own thread, not by the worker's loop.

It is one file that imports none of our code, since a reload reads only this file again.
"""

from __future__ import annotations

import errno
import json
import os
import select
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import contextmanager, suppress
from pathlib import Path
from queue import SimpleQueue
from typing import IO, Any

from gunicorn.http import wsgi  # type: ignore[import-untyped]
from gunicorn.workers.gthread import ThreadWorker  # type: ignore[import-untyped]


def read_variables() -> dict[str, str]:
    """Returns the environment with the variables of the site's settings file. Exits if that file is invalid.

    Unless the settings have added them already, as under `serve`, another process reads them with our code.
    """
    if "winecellar.settings" in sys.modules:
        return dict(os.environ)
    code_folder = str(Path(__file__).resolve().parent.parent)
    done = subprocess.run(
        [sys.executable, "-m", "winecellar.config.settings_file"],
        env={**os.environ, "PYTHONPATH": os.pathsep.join([code_folder, *sys.path])},
        stdout=subprocess.PIPE,
        check=False,
    )
    if done.returncode:
        sys.exit(1)
    return {**json.loads(done.stdout), **os.environ}


VARIABLES = read_variables()


def read_number(name: str, default: int) -> int:
    """Returns a variable, or the default for an invalid one, which `on_starting` refuses."""
    value = VARIABLES.get(name, "")
    return int(value) if value.isdecimal() and int(value) else default


# A connection without any traffic for so long is closed.
SILENCE_SECONDS = read_number("WEB_SILENCE_SECONDS", 10)
CLOSE_SECONDS = 2.0  # for the client to read the last response and close the connection
RESET_ON_CLOSE = struct.pack("ii", 1, 0)  # SO_LINGER with a timeout of 0
PATIENCE_SECONDS = 0.05  # a request may keep a thread of the pool waiting for so long, in total
MAX_SLOW_CLIENTS = 200  # per process; one more ends the slowest
CHUNK_BYTES = 65_536


def count_turns(threads: int) -> int:
    """Returns how many requests of slow clients may run beside a pool of this size, each with a database connection."""
    return max(threads // 2, 2)


class ThreadPool:
    """Runs requests in a fixed number of threads, each with a database connection.

    A thread whose client is slow leaves the pool, and a new one takes its place. It closes its database connection,
    finishes the request at the client's pace, and ends. Whenever it is not waiting, it needs one of a few `turns`.
    """

    def __init__(self, size: int) -> None:
        self.turns = threading.Semaphore(count_turns(size))
        self._requests: SimpleQueue[Callable[[], None]] = SimpleQueue()
        self._slow: set[Exchange] = set()
        self._lock = threading.Lock()
        for _ in range(size):
            self._start_thread()

    def submit(self, handle: Callable[[Any], Any], conn: Any) -> Future[Any]:
        future: Future[Any] = Future()

        def run() -> None:
            try:
                future.set_result(handle(conn))
            except BaseException as error:
                future.set_exception(error)

        self._requests.put(run)
        return future

    def shutdown(self, wait: bool = False) -> None:
        """Does nothing: gunicorn waits for open connections, and the threads end with the process."""

    def replace_thread(self, exchange: Exchange) -> None:
        """Takes the calling thread out of the pool."""
        self._start_thread()
        with self._lock:
            if len(self._slow) >= MAX_SLOW_CLIENTS:
                slowest = min(self._slow, key=Exchange.speed)
                self._slow.remove(slowest)
                slowest.cut_off()
            self._slow.add(exchange)

    def forget(self, exchange: Exchange) -> None:
        with self._lock:
            self._slow.discard(exchange)

    def _start_thread(self) -> None:
        threading.Thread(target=self._work, daemon=True).start()

    def _work(self) -> None:
        _thread.has_left = False
        while not _thread.has_left:
            self._requests.get()()


_thread = threading.local()


class Exchange:
    """One request and its response. All waiting for the client happens here."""

    def __init__(self, sock: socket.socket, pool: ThreadPool) -> None:
        self.sock, self.pool = sock, pool
        self.began = time.monotonic()
        self.patience = PATIENCE_SECONDS
        self.bytes_moved = 0
        self.is_cut_off = False
        self.unsent: IO[bytes] | None = None

    def speed(self) -> float:
        """Returns bytes per second. A client that has just begun gets the benefit of the doubt."""
        return (self.bytes_moved + 1_000) / (time.monotonic() - self.began)

    def cut_off(self) -> None:
        self.is_cut_off = True
        with suppress(OSError):
            self.sock.shutdown(socket.SHUT_RDWR)

    def send(self, data: bytes) -> None:
        """Sends what the socket takes at once, and keeps the rest in a file.

        Never waits, since the application may be reading from the database.
        """
        if self.unsent is None:
            data = data[self._send_some(data) :]
        if data:
            self.unsent = self.unsent or tempfile.TemporaryFile()  # noqa: SIM115  # flush closes it
            self.unsent.write(data)

    def flush(self) -> None:
        """Sends the rest of the response at the client's pace."""
        file, self.unsent = self.unsent, None
        if file is not None:
            with file:
                file.seek(0)
                while data := file.read(CHUNK_BYTES):
                    while data := data[self._send_some(data) :]:
                        self.wait(select.POLLOUT)

    def wait(self, event: int) -> None:
        """Waits until the socket can be read or written. Raises OSError if the client is silent or was cut off."""
        poll = select.poll()
        poll.register(self.sock, event)
        began, timeout = time.monotonic(), self.sock.gettimeout()
        is_ready = bool(poll.poll(0))
        if not is_ready and not _thread.has_left:
            is_ready = bool(poll.poll(max(self.patience, 0) * 1_000))
            self.patience -= time.monotonic() - began
        if not is_ready:
            with self._outside_the_pool():
                is_ready = bool(poll.poll((timeout or SILENCE_SECONDS) * 1_000))
        if not is_ready and timeout:
            raise TimeoutError
        if not is_ready or self.is_cut_off:
            raise ConnectionResetError(errno.ECONNRESET, "The client is too slow")

    def end(self) -> None:
        if _thread.has_left:
            self.pool.forget(self)
            self.pool.turns.release()
            close_database_connections()

    def _send_some(self, data: bytes) -> int:
        try:
            count = self.sock.send(data, socket.MSG_DONTWAIT)
        except BlockingIOError:
            return 0
        self.bytes_moved += count
        return count

    @contextmanager
    def _outside_the_pool(self) -> Iterator[None]:
        close_database_connections()
        if _thread.has_left:
            self.pool.turns.release()
        else:
            self.pool.replace_thread(self)
            _thread.has_left = True
        try:
            yield
        finally:
            self.pool.turns.acquire()


def close_database_connections() -> None:
    """Closes this thread's connections, except in a transaction. Django opens new ones when it needs them."""
    from django.db import connections  # noqa: PLC0415

    for connection in connections.all(initialized_only=True):
        if not connection.in_atomic_block:
            connection.close()


class ClientSocket(socket.socket):
    """A connection that leaves waiting to the Exchange in progress."""

    exchange: Exchange | None = None

    def recv(self, size: int, flags: int = 0, /) -> bytes:
        if self.exchange is None:
            return super().recv(size, flags)
        self.exchange.flush()  # “100 Continue”
        self.exchange.wait(select.POLLIN)
        data = super().recv(size, flags)
        self.exchange.bytes_moved += len(data)
        return data

    def sendall(self, data: Any, flags: int = 0, /) -> None:
        if self.exchange is None:
            super().sendall(data, flags)
        else:
            self.exchange.send(data)


class WebWorker(ThreadWorker):
    """Gives each request an Exchange, and closes connections in the thread that answered."""

    def get_thread_pool(self) -> ThreadPool:
        return ThreadPool(self.cfg.threads)

    def handle(self, conn: Any) -> Any:
        if not conn.initialized:
            conn.data_ready = True  # gunicorn would wait for the first byte in a thread of the pool
            conn.sock = ClientSocket(fileno=conn.sock.detach())
        sock = conn.sock
        exchange = Exchange(sock, self.tpool)
        if isinstance(sock, ClientSocket):  # unless gunicorn itself was told to serve TLS
            sock.exchange = exchange
        try:
            keep_alive = super().handle(conn)
            try:
                exchange.flush()
            except OSError:
                keep_alive = False
            if keep_alive is False:
                close_connection(conn.sock)
            return keep_alive
        finally:
            if isinstance(sock, ClientSocket):
                sock.exchange = None
            exchange.end()

    def murder_keepalived(self, force: bool = False) -> None:
        """Closes expired idle connections, and also the oldest idle one if there is no room for a new one."""
        if self.keepalived_conns and self.nr_conns >= self.worker_connections:
            self.keepalived_conns[0].timeout = 0
        super().murder_keepalived(force)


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
            if not sock.recv(CHUNK_BYTES):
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
            os._exit(find_wrong_settings(server.cfg.address))
        finally:
            os._exit(0)  # the workers report any other error
    if os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]):
        sys.exit(1)


def find_wrong_settings(addresses: list[Any]) -> int:
    """Writes a line for each wrong setting to standard error. Returns an exit code."""
    from django.core.exceptions import ImproperlyConfigured  # noqa: PLC0415

    from winecellar.config import settings_file  # noqa: PLC0415
    from winecellar.config.completion import complete_settings  # noqa: PLC0415
    from winecellar.config.published_key import check_addresses  # noqa: PLC0415

    try:
        settings_file.load()
        os.environ.setdefault("DJANGO_SETTINGS_MODULE", "winecellar.settings")
        complete_settings()
        check_addresses(addresses)
    except ImproperlyConfigured as error:
        os.write(2, f"{error}\n".encode())
        return 1
    return 0


def when_ready(server: Any) -> None:
    limit_silence(server.LISTENERS)


def limit_silence(listeners: list[Any]) -> None:
    """Sets time limits that all connections inherit, also those with TLS, which have no Exchange."""
    limit = struct.pack("ll", SILENCE_SECONDS, 0)
    for listener in listeners:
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


def default_bind() -> str:
    """Returns the same as `default_bind` in config/site_address.py, which this file cannot import."""
    if VARIABLES.get("DYNO") and VARIABLES.get("PORT"):
        return f"0.0.0.0:{VARIABLES['PORT']}"
    return "127.0.0.1:8000"


bind = VARIABLES.get("BIND", default_bind())
worker_class = WebWorker
# Each thread keeps a database connection, and a larger machine's database allows no more of them. Two processes fit
# into the usual 100 beside the other programs (deployment/connection_budget.py). A small machine's cores are needed for
# Postgres and the queue's workers.
workers = read_number("WEB_CONCURRENCY", 2 if (os.cpu_count() or 1) >= 4 else 1)
threads = read_number("WEB_THREADS", 8)
worker_connections = 600  # with the temporary files of slow clients, below the usual limit of 1,024 open files
sendfile = False  # it would wait for the client outside of Exchange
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
