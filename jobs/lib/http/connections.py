"""Connects to an HTTP server within a deadline, and only to addresses that the caller accepts.

urllib3 has no public way to choose the address or to get the socket before the TLS handshake. Without that, a changed
DNS record could lead into our own network, and a slow name server could outlast the deadline. So this module overrides
`_new_conn`, as urllib3's own SOCKS support does, and jobs/checks/libraries.py checks that it exists.
"""

from __future__ import annotations

import os
import selectors
import socket
import threading
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from contextlib import suppress
from itertools import chain, zip_longest
from typing import Any, cast

from urllib3.connection import HTTPConnection, HTTPSConnection
from urllib3.exceptions import ConnectTimeoutError, NewConnectionError

from jobs.lib.deadline import Deadline

MAX_ADDRESSES = 8  # addresses tried per host name, all within one time limit
HEAD_START = 0.25  # seconds that an address has before the next one is tried too, as in RFC 8305
# Gets the host, the port and all IP addresses of the host. Raises an error if we must not connect.
AddressCheck = Callable[[str, int, Sequence[str]], None]
Addresses = list[tuple[socket.AddressFamily, Any]]  # with the argument of `connect`


class PlainConnection(HTTPConnection):
    """A connection that is used only inside `deadline.within`."""

    def __init__(
        self, *args: Any, deadline: Deadline, check_addresses: AddressCheck | None = None, **options: Any
    ) -> None:
        super().__init__(*args, **options)
        self._deadline, self._check_addresses = deadline, check_addresses

    def connect(self) -> None:
        super().connect()
        if isinstance(self.sock, socket.socket):
            self._deadline.watch(self.sock)  # TLS has replaced the first socket

    def _new_conn(self) -> socket.socket:
        try:
            addresses = _resolve(self._dns_host, self.port, self._deadline)
            if self._check_addresses:
                self._check_addresses(self.host, self.port, [address[0] for _, address in addresses])
            sock = _connect(addresses, self._deadline)
        except TimeoutError as error:
            raise ConnectTimeoutError(self, "Connecting took too long.") from error
        except OSError as error:
            raise NewConnectionError(self, f"Connecting failed: {error}") from error
        self._deadline.watch(sock)
        return sock


class TlsConnection(PlainConnection, HTTPSConnection):
    """The same with TLS. Python applies the socket's timeout to the handshake as a whole."""


def _resolve(host: str, port: int, deadline: Deadline) -> Addresses:
    """Looks a host up in a thread, since a lookup cannot be interrupted. A late one is left behind."""
    result: Future[Addresses] = Future()

    def look_up() -> None:
        try:
            found = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)
            result.set_result([(family, address) for family, _, _, _, address in found])
        except Exception as error:  # also UnicodeError, for a name with an empty or long label
            result.set_exception(socket.gaierror(str(error)))

    thread = threading.Thread(target=look_up, name="lookup", daemon=True)
    thread.start()
    thread.join(deadline.remaining())
    return result.result(timeout=0)


def _connect(addresses: Addresses, deadline: Deadline) -> socket.socket:
    """Connects to the first address that accepts, without resolving the host again.

    As in browsers, an address that stays silent does not hold up the others, and a slow one can still succeed.
    """
    untried = _alternate_families(addresses)[:MAX_ADDRESSES]
    failure = OSError("no address")
    with selectors.DefaultSelector() as connecting:
        try:
            while untried or connecting.get_map():
                remaining = deadline.remaining()
                try:
                    if untried:
                        connecting.register(_begin_connecting(*untried.pop(0)), selectors.EVENT_WRITE)
                    for key, _ in connecting.select(min(HEAD_START, remaining) if untried else remaining):
                        connecting.unregister(key.fileobj)
                        return _finish_connecting(cast("socket.socket", key.fileobj), deadline)
                except OSError as error:
                    failure = error
        finally:
            for key in connecting.get_map().values():
                cast("socket.socket", key.fileobj).close()
    raise failure


def _alternate_families(addresses: Addresses) -> Addresses:
    """Returns IPv6 and IPv4 addresses in turn, since a network may have lost one family altogether."""
    by_family: dict[socket.AddressFamily, Addresses] = {}
    for family, address in addresses:
        by_family.setdefault(family, []).append((family, address))
    return list(filter(None, chain.from_iterable(zip_longest(*by_family.values()))))


def _begin_connecting(family: socket.AddressFamily, address: Any) -> socket.socket:
    sock = socket.socket(family, socket.SOCK_STREAM)
    try:
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        sock.settimeout(0)
        with suppress(BlockingIOError):
            sock.connect(address)
    except OSError:
        sock.close()
        raise
    return sock


def _finish_connecting(sock: socket.socket, deadline: Deadline) -> socket.socket:
    """Returns a socket that has finished connecting. Raises OSError if that has failed."""
    try:
        if code := sock.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
            raise OSError(code, os.strerror(code))  # noqa: TRY301  (the handler closes the socket)
        sock.settimeout(deadline.remaining())
    except OSError:
        sock.close()
        raise
    return sock
