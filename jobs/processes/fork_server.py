"""Forks processes for a worker, which has threads and connections and so cannot fork safely itself.

Guarantee: each process leads a process group. The whole group is killed when its leader ends, and when the worker ends,
even by SIGKILL.
"""

from __future__ import annotations

import os
import select
import signal
import socket
import struct
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial

from jobs.lib.garbage_collection import freeze_loaded_objects
from jobs.processes.forks import STOP_SIGNALS, Forked

NUMBER = struct.Struct("i")  # what the server reports of a process: first its id, then its exit code
MOST_FILES = 8  # of one request

# What a process does. It gets the file descriptors of its request, and returns the exit code.
Work = Callable[..., int]


class ForkServer:
    """The worker's end of the server."""

    def __init__(self, work: Work) -> None:
        self._work = work
        self._process: Forked | None = None

    def start(self) -> None:
        """Call it before the worker has threads. Fork nothing afterwards: that would hide the worker's end."""
        self._requests, theirs = socket_pair()

        def serve() -> int:
            self._requests.close()
            return _ServerLoop(theirs, self._work).run()

        self._process = Forked(serve)
        theirs.close()

    def has_died(self) -> bool:
        return self._process is not None and self._process.poll() is not None

    def fork(self, *files: int) -> GroupLeader:
        """Starts a process that gets copies of these file descriptors. Raises OSError. Any thread may call it."""
        reports, theirs = socket_pair()
        try:
            with theirs:
                socket.send_fds(self._requests, [b"."], [theirs.fileno(), *files])
            return GroupLeader(reports)
        except OSError:
            reports.close()
            raise


class GroupLeader:
    """A process of the server, as the worker sees it. `reports` becomes readable when its group has been killed."""

    def __init__(self, reports: socket.socket) -> None:
        report = reports.recv(NUMBER.size)
        if not report:
            raise OSError("the fork server could not start a process")
        self.reports = reports
        self.pid: int = NUMBER.unpack(report)[0]

    def ends_within(self, seconds: float) -> bool:
        """Waits until the process has ended, at most this many seconds. Returns whether it has."""
        poller = select.poll()
        poller.register(self.reports, select.POLLIN)
        return bool(poller.poll(1000 * seconds))

    def send(self, number: signal.Signals) -> None:
        """Sends a signal, unless the process has ended."""
        if not self.ends_within(0):
            with suppress(ProcessLookupError):
                os.kill(self.pid, number)

    def kill(self) -> int:
        """Ends the process and its group, if they still run. Returns the exit code, negative for a signal's number."""
        self.send(signal.SIGKILL)
        report = self.reports.recv(NUMBER.size, socket.MSG_PEEK)  # other threads may ask too
        if not report:  # the server itself was killed
            _kill_group(self.pid)
            return -signal.SIGKILL
        return int(NUMBER.unpack(report)[0])


class _ServerLoop:
    """The server's process. It has one thread and no connection, and runs none of the work itself."""

    def __init__(self, requests: socket.socket, work: Work) -> None:
        self._requests = requests
        self._work = work
        self._running: dict[Forked, int] = {}  # with the socket for its reports
        self._wake_reader, self._wake_writer = os.pipe()
        os.set_blocking(self._wake_writer, False)

    def run(self) -> int:
        for number in STOP_SIGNALS:
            signal.signal(number, signal.SIG_IGN)  # systemd sends SIGTERM to all, but the worker has its grace
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.set_wakeup_fd(self._wake_writer, warn_on_full_buffer=False)
        freeze_loaded_objects()
        try:
            self._serve_until_worker_ends()
        finally:
            for process in self._running:
                process.send(signal.SIGKILL)  # it may not have its group yet
                _kill_group(process.pid)
        return 0

    def _serve_until_worker_ends(self) -> None:
        while True:
            readable, _, _ = select.select([self._wake_reader, self._requests.fileno()], [], [])
            if self._wake_reader in readable:
                os.read(self._wake_reader, 4096)
                self._report_ended()
            if self._requests.fileno() in readable:
                request, files, _, _ = socket.recv_fds(self._requests, 1, MOST_FILES)
                if not request:
                    return
                self._start(files[0], files[1:])

    def _start(self, reports: int, files: Sequence[int]) -> None:
        try:
            process = Forked(partial(self._work_in_new_process, reports, files), own_session=False)
        except OSError:  # no memory, or too many processes
            os.close(reports)
        else:
            self._running[process] = reports
            _report(reports, process.pid)
        for file in files:
            os.close(file)

    def _work_in_new_process(self, reports: int, files: Sequence[int]) -> int:
        signal.set_wakeup_fd(-1)
        self._requests.close()
        for file in (self._wake_reader, self._wake_writer, reports, *self._running.values()):
            os.close(file)
        for file in files:
            os.set_inheritable(file, False)
        return self._work(*files)

    def _report_ended(self) -> None:
        for process, reports in list(self._running.items()):
            if (code := process.poll()) is not None:
                del self._running[process]
                _kill_group(process.pid)
                _report(reports, code)
                os.close(reports)


def kill_others_of_our_group() -> bool:
    """Kills all that this process of the server has started, directly or not. Returns whether any of it was left."""
    os.setpgid(0, os.getsid(0))  # the server's group
    had_others = _kill_group(os.getpid())
    os.setpgid(0, 0)
    return had_others


def socket_pair() -> tuple[socket.socket, socket.socket]:
    ours, theirs = socket.socketpair()
    return blocking(ours), blocking(theirs)


def blocking(end: socket.socket) -> socket.socket:
    """Takes away the timeout that a project may have set for all sockets."""
    end.setblocking(True)
    return end


def _report(reports: int, number: int) -> None:
    with suppress(OSError):  # the worker no longer listens
        os.write(reports, NUMBER.pack(number))


def _kill_group(leader: int) -> bool:
    try:
        os.killpg(leader, signal.SIGKILL)
    except (ProcessLookupError, PermissionError):  # none is left, or none that we may kill
        return False
    return True
