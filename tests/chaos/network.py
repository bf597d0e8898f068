"""Simulates distance and network failures between a process and Postgres with a TCP proxy.

    lose replies    drops the next response of each connection, then closes it: was the statement committed?
    reset           resets every connection
    slow            delays each packet by two seconds
    byte by byte    sends responses in pieces of one byte
    black hole      drops everything silently; afterwards the connections are dead

The process connects through the proxy's port in its DATABASE_URL.
"""

from __future__ import annotations

import socket
import struct
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from queue import SimpleQueue

WELL = "well"
SLOW_SECONDS = 2.0
LONGEST_DRIPPED = 400  # bytes; the rest of a long response is sent at once, or a batch would take minutes
RESET = struct.pack("ii", 1, 0)


class Network:
    """Forwards everything while `mode` is WELL. Each direction of a connection has its own thread.

    Each response takes `delay` seconds. `round_trips` counts how often a client has begun to wait for one.
    """

    def __init__(self, target: str, *, delay: float = 0.0) -> None:
        self.mode = WELL
        self.round_trips = 0
        self._delay = delay
        self._unanswered: set[socket.socket] = set()
        self._target = target
        self._listener = socket.create_server(("127.0.0.1", 0), backlog=128)
        self.port = int(self._listener.getsockname()[1])
        self._open: set[socket.socket] = set()
        self._hung: set[socket.socket] = set()
        self._lock = threading.Lock()
        threading.Thread(target=self._accept, daemon=True).start()

    def break_(self, mode: str) -> None:
        self.mode = mode
        if mode == "reset":
            with self._lock:
                connected = list(self._open)
            for sock in connected:
                _reset(sock)

    def hang_open_connections(self) -> None:
        """Lets them take requests and never answer, as behind a pooler that has lost them. New connections work."""
        with self._lock:
            self._hung |= self._open

    def heal(self) -> None:
        self.mode = WELL

    def close(self) -> None:
        self._listener.close()

    def _accept(self) -> None:
        while True:
            try:
                client, _ = self._listener.accept()
            except OSError:
                return
            server = socket.socket(socket.AF_UNIX)
            try:
                if self.mode == "reset":
                    raise ConnectionError
                server.connect(self._target)
            except OSError:
                server.close()
                _reset(client)
                continue
            with suppress(OSError):
                client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)  # as Postgres does
            with self._lock:
                self._open.add(client)
            for source, sink, back in ((client, server, False), (server, client, True)):
                threading.Thread(target=self._forward, args=(source, sink, back), daemon=True).start()

    def _forward(self, source: socket.socket, sink: socket.socket, back: bool) -> None:
        packets = _receive_late(source, self._delay) if back and self._delay else _receive(source)
        try:
            for data in packets:
                self._count(sink if back else source, is_response=back)
                if source in self._hung:
                    continue
                mode = self.mode
                if mode == "black hole":
                    self._swallow(source)
                    return
                if back and mode == "lose replies":
                    return  # the response is lost
                if mode == "slow":
                    time.sleep(SLOW_SECONDS)
                dripped = LONGEST_DRIPPED if back and mode == "byte by byte" else 0
                for byte in data[:dripped]:
                    sink.sendall(bytes([byte]))
                sink.sendall(data[dripped:])
        except OSError:
            pass
        finally:
            # Closing alone would not end the other thread's recv, and so not the peer's connection.
            for sock in (source, sink):
                with suppress(OSError):
                    sock.shutdown(socket.SHUT_RDWR)
            with self._lock:
                self._open.discard(source)
                self._open.discard(sink)
                self._unanswered.discard(source)
            source.close()

    def _count(self, client: socket.socket, *, is_response: bool) -> None:
        with self._lock:
            if is_response:
                self._unanswered.discard(client)
            elif client not in self._unanswered:
                self._unanswered.add(client)
                self.round_trips += 1

    def _swallow(self, source: socket.socket) -> None:
        """Drops everything until the network is back or the sender gives up."""
        source.settimeout(0.2)
        while self.mode == "black hole":
            with suppress(TimeoutError):
                if not source.recv(65_536):
                    return


def _receive(source: socket.socket) -> Iterator[bytes]:
    with suppress(OSError):
        while data := source.recv(65_536):
            yield data


def _receive_late(source: socket.socket, delay: float) -> Iterator[bytes]:
    """Yields each packet `delay` seconds after its arrival. A thread reads on, so that the delays do not add up."""
    under_way: SimpleQueue[tuple[float, bytes] | None] = SimpleQueue()

    def read() -> None:
        for data in _receive(source):
            under_way.put((time.monotonic() + delay, data))
        under_way.put(None)

    threading.Thread(target=read, daemon=True).start()
    while packet := under_way.get():
        due_at, data = packet
        time.sleep(max(due_at - time.monotonic(), 0.0))
        yield data


def _reset(sock: socket.socket) -> None:
    with suppress(OSError):
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET)
        sock.shutdown(socket.SHUT_RDWR)
    with suppress(OSError):
        sock.close()
