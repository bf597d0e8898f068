"""Ends an exchange with a server at its deadline, however slowly the server responds.

A socket's timeout is for one read, and a server that sends a byte a second never exceeds it. `Deadline` shuts down the
sockets that email and payment providers' clients have opened. `post` is for everything simpler.
"""

from __future__ import annotations

import socket
import threading
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from typing import Any

import urllib3
from requests.adapters import HTTPAdapter
from urllib3.connection import HTTPConnection, HTTPSConnection
from urllib3.connectionpool import HTTPConnectionPool, HTTPSConnectionPool
from urllib3.poolmanager import PoolManager


def post(url: str, body: bytes = b"", headers: Mapping[str, str] | None = None, *, seconds: float) -> int:
    """Posts to a server from the settings and returns the status. Follows no redirect and does not try again.

    Raises TimeoutError, or urllib3's HTTPError.
    """
    results: list[int | urllib3.exceptions.HTTPError] = []

    def request() -> None:
        try:
            response = urllib3.request(
                "POST", url, body=body, headers=headers, timeout=seconds, retries=False, preload_content=False
            )
            response.close()
            results.append(response.status)
        except urllib3.exceptions.HTTPError as error:
            results.append(error)

    thread = threading.Thread(target=request, name="post", daemon=True)  # left behind when it is late
    thread.start()
    thread.join(seconds)
    if not results:
        raise TimeoutError(f"no answer within {seconds:g} s")
    if isinstance(results[0], int):
        return results[0]
    raise results[0]


class Deadline:
    """The sockets of one connection, which one thread uses at a time."""

    def __init__(self) -> None:
        self._sockets: list[socket.socket] = []
        self._lock = threading.Lock()
        self._exchange = 0
        self._over = False
        self._timer: threading.Timer | None = None

    @property
    def is_over(self) -> bool:
        return self._over

    def watch(self, sock: socket.socket) -> None:
        """Adds a socket, which is shut down at the deadline, or at once if that has passed."""
        with self._lock:
            self._sockets = [each for each in self._sockets if each.fileno() != -1] + [sock]
            if self._over:
                _shut_down(sock)

    @contextmanager
    def within(self, seconds: float) -> Iterator[None]:
        """Limits the time of a block. Raises TimeoutError if it was ended, whatever error that caused inside."""
        with self._lock:
            self._over = False
            self._start(seconds)
        try:
            yield
        except Exception as error:
            if self._over:
                raise TimeoutError("the exchange took too long") from error
            raise
        finally:
            with self._lock:
                self._stop()

    def extend(self, seconds: float) -> None:
        """Resets the current exchange's time limit, counting from now, unless it has already expired."""
        with self._lock:
            if not self._over:
                self._stop()
                self._start(seconds)

    def _start(self, seconds: float) -> None:
        self._exchange += 1
        self._timer = threading.Timer(seconds, self._end, [self._exchange])
        self._timer.daemon = True
        self._timer.start()

    def _stop(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def _end(self, exchange: int) -> None:
        with self._lock:
            if exchange != self._exchange:
                return  # it ended at the last moment, and the next one has begun
            self._over = True
            for sock in self._sockets:
                _shut_down(sock)


def _shut_down(sock: socket.socket) -> None:
    with suppress(OSError):  # closed, or never connected
        sock.shutdown(socket.SHUT_RDWR)


class AdapterWithDeadline(HTTPAdapter):
    def __init__(self, deadline: Deadline) -> None:
        self._deadline = deadline
        super().__init__(max_retries=0)

    def init_poolmanager(self, *args: Any, **options: Any) -> None:
        deadline = self._deadline

        class Plain(HTTPConnection):
            def connect(self) -> None:
                super().connect()
                deadline.watch(self.sock)

        class Encrypted(HTTPSConnection):
            def _new_conn(self) -> socket.socket:  # before the handshake, which may drag on too
                sock = super()._new_conn()
                deadline.watch(sock)
                return sock

            def connect(self) -> None:
                super().connect()
                deadline.watch(self.sock)

        class PlainPool(HTTPConnectionPool):
            ConnectionCls = Plain

        class EncryptedPool(HTTPSConnectionPool):
            ConnectionCls = Encrypted

        super().init_poolmanager(*args, **options)
        manager: PoolManager = self.poolmanager
        manager.pool_classes_by_scheme = {"http": PlainPool, "https": EncryptedPool}
