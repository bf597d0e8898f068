"""Connects to an HTTP server within a deadline, and only to addresses that the caller accepts.

urllib3 has no public way to choose the address or to get the socket before the TLS handshake. Without that, a changed
DNS record could lead into our own network, and a slow name server could outlast the deadline. So this module overrides
`_new_conn`, as urllib3's own SOCKS support does, and jobs/checks/libraries.py checks that it exists.
"""

from __future__ import annotations

import socket
import threading
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from typing import Any

from urllib3.connection import HTTPConnection, HTTPSConnection
from urllib3.exceptions import ConnectTimeoutError, NewConnectionError

from jobs.lib.deadline import Deadline

MAX_ADDRESSES = 4  # addresses tried per host name, all within one time limit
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
    """Connects to the first address that accepts, without resolving the host again."""
    failure = OSError("no address")
    for family, address in addresses[:MAX_ADDRESSES]:
        try:
            return _connect_to(family, address, deadline)
        except OSError as error:
            failure = error
    raise failure


def _connect_to(family: socket.AddressFamily, address: Any, deadline: Deadline) -> socket.socket:
    sock = socket.socket(family, socket.SOCK_STREAM)
    try:
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        sock.settimeout(deadline.remaining())
        sock.connect(address)
        sock.settimeout(deadline.remaining())
    except OSError:
        sock.close()
        raise
    return sock
