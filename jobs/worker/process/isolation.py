"""Gives messages that were in two crashes a process of their own, so that they harm and hold up nobody else.

There is at most one such process for each subscription of a worker. If the worker dies, they stop in an orderly way,
so that its crash costs their messages nothing.
"""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Callable
from functools import partial

from jobs.conf import settings
from jobs.lib.logs import Logger
from jobs.processes.launcher import GroupLeader, Launcher
from jobs.processes.supervisor import Heartbeat

log = Logger(__name__)

# Handles the suspects of the named subscription until there are none, and returns the exit code. It has to suit pickle.
HandleSuspects = Callable[[str, Heartbeat], int]


class Isolation:
    """The isolated processes of a worker. Any thread may call its methods."""

    def __init__(self, launcher: Launcher, handle: HandleSuspects) -> None:
        self._launcher = launcher
        self._handle = handle
        self._running: dict[str, GroupLeader] = {}
        self._lock = threading.Lock()
        self._is_stopping = False

    def request(self, subscription: str) -> None:
        """Starts a process for a subscription's suspects, unless one is running. Consumers ask at each poll."""
        self.check()
        with self._lock:
            if subscription in self._running or self._is_stopping:
                return
            work = partial(_run, self._handle, subscription, self._launcher.pid)
            try:
                self._running[subscription] = self._launcher.start("isolated", work, outlives_worker=True)
            except OSError as error:
                log.warning("isolated.not_started", subscription=subscription, reason=str(error))

    def check(self) -> bool:
        """Logs the processes that have died. Returns whether any is still running."""
        with self._lock:
            for subscription, process in list(self._running.items()):
                if process.ends_within(0):
                    del self._running[subscription]
                    if code := process.kill():
                        log.error("isolated.died", exit_code=code, pid=process.pid)
                    process.reports.close()
            return bool(self._running)

    def stop(self) -> None:
        """Lets the processes stop as a worker does."""
        self._is_stopping = True
        self.send(signal.SIGTERM)

    def send(self, number: signal.Signals) -> None:
        with self._lock:
            for process in self._running.values():
                process.send(number)


def _run(handle: HandleSuspects, subscription: str, launcher_pid: int) -> int:
    return handle(subscription, _Alarm(launcher_pid))


class _Alarm(Heartbeat):
    """Stands in for the supervisor: SIGALRM ends an isolated process that is silent for WORKER_WATCHDOG."""

    def __init__(self, launcher_pid: int) -> None:
        super().__init__(None)
        self._launcher_pid = launcher_pid

    def beat(self) -> bool:
        signal.setitimer(signal.ITIMER_REAL, settings.WORKER_WATCHDOG.total_seconds())
        return os.getppid() == self._launcher_pid  # the launcher ends with its worker
