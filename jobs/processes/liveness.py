"""Tells Docker or Kubernetes whether a supervisor's worker is alive. It needs no file and no database.

All of it runs in the supervisor's loop, and never waits. Python's HTTP server would need a thread for that, and a
process with threads cannot fork.
"""

from __future__ import annotations

import socket
from collections.abc import Collection
from contextlib import suppress
from typing import NamedTuple

from jobs.health import parse_address
from jobs.processes import own_files

MOST_CLIENTS = 32  # that have not finished their request. A further one replaces the oldest
MOST_REQUEST_BYTES = 2**14


class Liveness(NamedTuple):
    is_alive: bool
    state: str  # continues “The worker …”


class LivenessServer:
    """Answers every HTTP request with 200 or 503. Creating it raises ValueError or OSError for a bad address."""

    def __init__(self, address: str) -> None:
        host, port = parse_address(address)
        is_ipv6 = ":" in host
        family = socket.AF_INET6 if is_ipv6 else socket.AF_INET
        self._listener = _adopt(socket.create_server((host, port), family=family, dualstack_ipv6=is_ipv6))
        self._requests: dict[socket.socket, bytes] = {}

    def files(self) -> list[int]:
        return [each.fileno() for each in (self._listener, *self._requests)]

    def serve(self, readable: Collection[int], liveness: Liveness) -> None:
        for client in [each for each in self._requests if each.fileno() in readable]:
            self._read(client, liveness)
        if self._listener.fileno() in readable:
            with suppress(OSError):  # the client has left
                client, _ = self._listener.accept()
                self._requests[_adopt(client)] = b""
        if len(self._requests) > MOST_CLIENTS:
            self._close(next(iter(self._requests)))

    def _read(self, client: socket.socket, liveness: Liveness) -> None:
        """Answers once the whole request is here, since closing with unread data would reset the connection."""
        with suppress(OSError):
            part = client.recv(MOST_REQUEST_BYTES)
            request = self._requests[client] = self._requests[client] + part
            if part and b"\n\n" not in request.replace(b"\r", b"") and len(request) < MOST_REQUEST_BYTES:
                return
            client.send(_response(liveness, has_body=not request.startswith(b"HEAD ")))
        self._close(client)

    def _close(self, client: socket.socket) -> None:
        del self._requests[client]
        client.close()


def _adopt(end: socket.socket) -> socket.socket:
    end.setblocking(False)
    own_files.add(end.fileno())
    return end


def _response(liveness: Liveness, *, has_body: bool) -> bytes:
    status = "200 OK" if liveness.is_alive else "503 Service Unavailable"
    body = f"The worker {liveness.state}.\n"
    head = f"HTTP/1.0 {status}\r\nContent-Type: text/plain\r\nContent-Length: {len(body)}\r\n\r\n"
    return (head + body if has_body else head).encode()
