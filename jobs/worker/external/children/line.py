"""Is the worker's end of a channel to a child. It waits for the child, but not beyond a deadline or the child's end."""

from __future__ import annotations

import select
import socket
import time
from contextlib import ExitStack, suppress
from typing import Any

from jobs.conf import settings
from jobs.worker.external.children.process import ChildProcess
from jobs.worker.external.children.protocol import ChildReady, EndOfRequest

LONGEST_POLL_SECONDS = 86_400.0  # poll() refuses more than 24 days


class ChildLine:
    """Takes over a place in a child. Deadlines are times of the monotonic clock."""

    def __init__(self, child: ChildProcess) -> None:
        self.child = child
        self._thread_id = 0  # in the child
        self._until_ready = ExitStack()
        try:
            self._channel = child.open_channel(self._until_ready)
        except OSError:
            self._until_ready.close()
            child.leave()
            raise

    def wait_until_ready(self) -> None:
        with self._until_ready:
            ready: ChildReady = self.receive(time.monotonic() + settings.WORKER_START_LIMIT.total_seconds())
        self._thread_id = ready.thread_id

    def send(self, request: object) -> bool:
        """Sends a request. Returns False if the child has died."""
        try:
            self._channel.send(request)
        except ConnectionError:
            return False
        return True

    def ring(self) -> None:
        with suppress(OSError):  # the child has ended, or the line is closed
            self._channel.bell.send(b".", socket.MSG_DONTWAIT)

    def wait_for_bell(self, deadline: float) -> None:
        self._poll(self._channel.bell, deadline)

    def has_news_by(self, deadline: float) -> bool:
        """Waits for an object or the child's end. False means that neither had come when the deadline was over."""
        return self._channel.has_buffered() or bool(self._poll(self._channel.data, deadline))

    def receive(self, deadline: float) -> Any:
        """Returns the child's next object. Raises TimeoutError, or EOFError or ConnectionError if it has ended."""
        if not self._channel.has_buffered():
            readable = self._poll(self._channel.data, deadline)
            if not readable:
                raise TimeoutError
            if self._channel.data.fileno() not in readable:  # a fork of the child holds the channel open
                raise EOFError
        received = self._channel.receive()
        if isinstance(received, EndOfRequest):
            self._channel.bell.recv(1)
        return received

    def with_stacks(self, error: Exception) -> Exception:
        """Adds to an error where the task was when the child ended."""
        if stacks := self.child.last_stacks(self._thread_id):
            error.add_note(stacks)
        return error

    def close(self) -> None:
        self._until_ready.close()
        self._channel.close()
        self.child.leave()

    def _poll(self, wanted: socket.socket, deadline: float) -> list[int]:
        poller = select.poll()
        poller.register(wanted, select.POLLIN)
        poller.register(self.child.leader.reports, select.POLLIN)
        while True:
            left = max(deadline - time.monotonic(), 0.0)
            events = poller.poll(1000 * min(left, LONGEST_POLL_SECONDS))
            if events or not left:
                return [file for file, _ in events]
