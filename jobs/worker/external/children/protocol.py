"""Defines what the worker and a child send to each other.

    worker                  child
                       ◀──  ChildReady
    PerformRequest     ──▶
                       ◀──  a ChildAnswer for each task that has begun, then EndOfRequest
    ConcludeRequest    ──▶
                       ◀──  EndOfRequest

While a task waits for a database, the child sends a RefusedConnection for each try, which also counts as MoreTime.

Switching between processes costs more than a quick task. So a request can have several tasks, and the worker sleeps
until the child rings a bell. Each answer is written at once all the same, so that a crash loses none. If the worker
rings, the child begins no further task of the request.
"""

from __future__ import annotations

import pickle
import select
import socket
from typing import Any, NamedTuple

from jobs.messages import Message
from jobs.worker.error_copies import ErrorDescription

# The byte that comes with a new channel, and says where the child serves it.
IN_MAIN_THREAD, IN_NEW_THREAD = b"m", b"t"
# Makes a child write the stacks of its threads and die, even inside C. Tasks have no use for it, and it dumps no core.
TIME_LIMIT_SIGNAL = "SIGVTALRM"  # by name, since Windows lacks it
HEADER_BYTES = 8  # before each object: its size
READ_BYTES = 2**16


class ChildReady(NamedTuple):
    thread_id: int


class PerformRequest(NamedTuple):
    """The first task begins in any case. Each other begins only if the answer before it was written by `begin_by`.

    That is a time of the monotonic clock, which all processes share. Afterwards, the worker can tell from the answers
    which tasks will never begin, whatever the child is doing.
    """

    subscription: str
    tasks: list[tuple[Message, Any]]  # with what `prepare` has returned
    begin_by: float


class ConcludeRequest(NamedTuple):
    """A child that has just performed this message has the context and the error still, and needs no description."""

    subscription: str
    message: Message
    error: ErrorDescription | None


class ChildAnswer(NamedTuple):
    result: Any
    error: ErrorDescription | None
    awaits_conclusion: bool  # the child begins no further task of this request
    seconds: float
    cpu_seconds: float


class MoreTime(NamedTuple):
    """May come before an answer: moves the end of the task's time limit, for an import or for cleaning up."""

    seconds: float


class EndOfRequest(NamedTuple):
    is_spent: bool  # the child is to be replaced


class ChildChannel:
    """One end of two sockets: `data` carries pickled objects, and `bell` one byte for each request.

    Its methods raise ConnectionError or EOFError if the other end is gone.
    """

    def __init__(self, data: socket.socket, bell: socket.socket) -> None:
        self.data = data
        self.bell = bell
        self._buffer = bytearray()

    def send(self, value: object) -> None:
        self.data.sendall(encode(value))

    def has_rung(self) -> bool:
        """Returns whether the other end has rung since the last call, without waiting."""
        try:
            return bool(self.bell.recv(READ_BYTES, socket.MSG_DONTWAIT))
        except BlockingIOError:
            return False

    def has_buffered(self) -> bool:
        """Returns whether an object has begun to arrive, even if `data` is not readable."""
        return bool(self._buffer)

    def stays_silent_for(self, seconds: float) -> bool:
        poller = select.poll()
        poller.register(self.data, select.POLLIN)
        return not (self._buffer or poller.poll(1000 * seconds))

    def receive(self) -> Any:
        size = int.from_bytes(self._read(HEADER_BYTES))
        return pickle.loads(self._read(size))  # noqa: S301  (the other end is a process of ours)

    def close(self) -> None:
        self.data.close()
        self.bell.close()

    def _read(self, size: int) -> bytearray:
        while len(self._buffer) < size:
            part = self.data.recv(READ_BYTES)
            if not part:
                raise EOFError
            self._buffer += part
        wanted = self._buffer[:size]
        del self._buffer[:size]
        return wanted


def encode(value: object) -> bytes:
    pickled = pickle.dumps(value, pickle.HIGHEST_PROTOCOL)
    return len(pickled).to_bytes(HEADER_BYTES) + pickled
