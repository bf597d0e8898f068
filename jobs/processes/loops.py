"""Repeats the step of a process, such as the scheduler or the monitor, until a signal stops it."""

from __future__ import annotations

import os
import select
import signal
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Protocol, TypeVar

from django.db import Error

from jobs.conf import settings
from jobs.lib.database import Recovery
from jobs.processes import own_files
from jobs.processes.supervisor import BEAT_SECONDS, Heartbeat

T = TypeVar("T")


class StopSignal:
    """Remembers whether the process was told to stop. Create it in the main thread.

    SIGTERM and SIGINT only set a flag and write a byte to a pipe.
    """

    def __init__(self) -> None:
        self.stopped = False
        self._reader, self._writer = own_files.pipe()
        os.set_blocking(self._writer, False)
        signal.signal(signal.SIGTERM, self._on_signal)
        signal.signal(signal.SIGINT, self._on_signal)

    def wait(self, seconds: float) -> bool:
        """Waits until the timeout or a stop request. Returns whether a stop was requested."""
        if not self.stopped:
            select.select([self._reader], [], [], max(seconds, 0))
        return self.stopped

    def _on_signal(self, signum: int, frame: FrameType | None) -> None:
        self.stopped = True
        os.write(self._writer, b".")


def run_loop(step: Callable[[], float], stop: StopSignal, *, heartbeat: Heartbeat | None = None) -> None:
    """Calls `step` and waits the seconds that it returns, until the process is told to stop. Survives every error.

    SIGALRM ends the process if a step hangs for longer than settings.WORKER_WATCHDOG. The supervisor starts it again.
    It stops if the supervisor that gets its heartbeats is gone.
    """
    heartbeat = heartbeat or Heartbeat(None)
    recovery = Recovery("loop")
    watchdog = settings.WORKER_WATCHDOG.total_seconds()
    while not stop.stopped:
        try:
            signal.setitimer(signal.ITIMER_REAL, watchdog)
            wait = step()
            signal.setitimer(signal.ITIMER_REAL, 0)
            recovery.succeeded()
        except Exception as error:
            signal.setitimer(signal.ITIMER_REAL, 0)
            wait = recovery.failed(error)
        until = time.monotonic() + wait
        while True:
            if not heartbeat.beat() or stop.wait(min(until - time.monotonic(), BEAT_SECONDS)):
                return
            if time.monotonic() >= until:
                break


def retry_until_database_answers(start: Callable[[], T], heartbeat: Heartbeat) -> T:
    """Returns what `start` returns, once the database answers and `migrate` has run."""
    recovery = Recovery("start")
    while True:
        try:
            started = start()
        except Error as error:
            tries_again_at = time.monotonic() + recovery.failed(error)
            while (left := tries_again_at - time.monotonic()) > 0:
                if not heartbeat.beat():
                    sys.exit(1)
                time.sleep(min(left, 1))
        else:
            recovery.succeeded()
            return started


class Stoppable(Protocol):
    stopping: bool


@contextmanager
def stopped_by_signal(work: Stoppable) -> Iterator[None]:
    """Makes the first SIGTERM or SIGINT ask `work` to stop. A second one does what it did before."""
    before = {number: signal.getsignal(number) for number in (signal.SIGTERM, signal.SIGINT)}

    def ask(number: int, frame: FrameType | None) -> None:
        work.stopping = True
        signal.signal(number, before[signal.Signals(number)])

    for number in before:
        signal.signal(number, ask)
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)
