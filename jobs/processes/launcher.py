"""Starts processes for a worker, which has threads and connections and so cannot fork safely itself.

Guarantee: each process leads a process group. The whole group is killed when its leader ends, and when the worker ends,
even by SIGKILL. Only a process that `outlives_worker` is left to end by itself then.
"""

from __future__ import annotations

import os
import pickle
import select
import signal
import socket
import struct
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from jobs.processes import fresh, own_files, start_method
from jobs.processes.subprocesses import STOP_SIGNALS, Subprocess, Work, run_packed

NUMBER = struct.Struct("i")  # what the launcher reports of a process: first its id or 0, then its exit code
MOST_FILES = 8  # of one request
MOST_REQUEST_BYTES = 4096  # what a socket holds on any system
EXIT_SECONDS = 1.0


class LaunchRequest(NamedTuple):
    name: str
    packed_work: bytes  # the launcher may lack the code that it names
    outlives_worker: bool


class Launcher:
    """The worker's end of the launcher. Create it before the worker has threads."""

    def __init__(self) -> None:
        self._requests, theirs = own_files.socket_pair()
        with theirs:
            self._process = Subprocess("launcher", _serve, theirs.fileno(), needs_project=False)
        self.pid = self._process.pid

    def has_died(self) -> bool:
        return self._process.poll() is not None

    def start(self, name: str, work: Work, *files: int, outlives_worker: bool = False) -> GroupLeader:
        """Starts a Subprocess with copies of these file descriptors. Raises OSError. Any thread may call it."""
        reports, theirs = own_files.socket_pair()
        try:
            with theirs:  # until the answer, since macOS can lose a descriptor that is closed on its way
                reports.sendall(pickle.dumps(LaunchRequest(name, fresh.pack(work), outlives_worker)))
                socket.send_fds(self._requests, [b"."], [theirs.fileno(), *files])
                return GroupLeader(self._receive_pid(reports), reports)
        except OSError:
            reports.close()
            raise

    def _receive_pid(self, reports: socket.socket) -> int:
        poller = select.poll()
        poller.register(reports, select.POLLIN)
        poller.register(self._requests, select.POLLIN)  # only the launcher's end makes it readable
        has_answered = reports.fileno() in dict(poller.poll())
        pid: int = NUMBER.unpack(reports.recv(NUMBER.size))[0] if has_answered else 0
        if not pid:
            raise OSError("the launcher could not start a process")
        return pid

    def close(self) -> None:
        """Ends the launcher, as the end of the worker would."""
        with suppress(OSError):
            self._requests.shutdown(socket.SHUT_RDWR)
        self._process.ends_within(EXIT_SECONDS)
        self._requests.close()


class GroupLeader:
    """A process of the launcher, as the worker sees it. `reports` becomes readable when its group has been killed."""

    def __init__(self, pid: int, reports: socket.socket) -> None:
        self.pid = pid
        self.reports = reports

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
        if not report:  # the launcher itself was killed
            _kill_group(self.pid)
            return -signal.SIGKILL
        return int(NUMBER.unpack(report)[0])


def _serve(requests: int) -> int:
    start_method.may_fork()  # decides now: later, an exporter may be waiting for its collector
    return _LauncherLoop(own_files.open_socket(requests)).run()


class _LauncherLoop:
    """The launcher's process. Only exporters have threads or connections in it, and it runs none of the work."""

    def __init__(self, requests: socket.socket) -> None:
        self._requests = requests
        self._running: dict[Subprocess, int] = {}  # with the socket for its reports
        self._outliving: set[Subprocess] = set()
        self._wake_reader, self._wake_writer = own_files.pipe()
        os.set_blocking(self._wake_writer, False)

    def run(self) -> int:
        for number in STOP_SIGNALS:
            signal.signal(number, signal.SIG_IGN)  # systemd sends SIGTERM to all, but the worker has its grace
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.set_wakeup_fd(self._wake_writer, warn_on_full_buffer=False)
        try:
            self._serve_until_worker_ends()
        finally:
            for process in self._running.keys() - self._outliving:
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
                _, files, _, _ = socket.recv_fds(self._requests, 1, MOST_FILES)
                if not files:
                    return
                for file in files:
                    own_files.add(file)
                self._start(files[0], files[1:])

    def _start(self, reports: int, files: Sequence[int]) -> None:
        request: LaunchRequest = pickle.loads(os.read(reports, MOST_REQUEST_BYTES))  # noqa: S301  (from our worker)
        work = partial(run_packed, request.packed_work)
        try:
            process = Subprocess(request.name, work, *files, own_session=request.outlives_worker)
        except OSError:  # no memory, or too many processes
            _report(reports, 0)
            os.close(reports)
        else:
            self._running[process] = reports
            if request.outlives_worker:
                self._outliving.add(process)
            _report(reports, process.pid)
        for file in files:
            os.close(file)

    def _report_ended(self) -> None:
        for process, reports in list(self._running.items()):
            if (code := process.poll()) is not None:
                del self._running[process]
                self._outliving.discard(process)
                _kill_group(process.pid)
                _report(reports, code)
                os.close(reports)


def kill_others_of_our_group() -> bool:
    """Kills all that this process of the launcher has started, directly or not. Returns whether any of it was left."""
    os.setpgid(0, os.getsid(0))  # the launcher's group
    had_others = _kill_group(os.getpid())
    os.setpgid(0, 0)
    return had_others


def _report(reports: int, number: int) -> None:
    with suppress(OSError):  # the worker no longer listens
        os.write(reports, NUMBER.pack(number))


def _kill_group(leader: int) -> bool:
    try:
        os.killpg(leader, signal.SIGKILL)
    except (ProcessLookupError, PermissionError):  # none is left, or none that we may kill
        return False
    return True
