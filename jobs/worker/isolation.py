"""Gives messages that were in two crashes a process of their own, so that they harm and hold up nobody else.

A worker has threads and cannot fork safely. So it forks a helper before it starts them. The helper does nothing but
fork one process for each subscription that the worker names, and stops those when the worker ends.
"""

from __future__ import annotations

import os
import select
import signal
import struct
from collections.abc import Callable
from contextlib import suppress
from functools import partial

import structlog

from jobs.conf import settings
from jobs.processes.forks import HURRY_SIGNAL, Forked
from jobs.processes.supervisor import BEAT_SECONDS, Heartbeat

log = structlog.get_logger(__name__)
REQUEST = struct.Struct("h")  # a subscription's id

# Handles the suspects of a subscription until there are none, and returns the exit code.
HandleSuspects = Callable[[int, Heartbeat], int]


class Isolation:
    """The worker's end of the helper. Create it before the process has threads."""

    def __init__(self, handle: HandleSuspects) -> None:
        reader, self._writer = os.pipe()

        def serve() -> int:
            os.close(self._writer)
            return _serve(reader, handle)

        self.helper = Forked(serve)
        os.close(reader)
        os.set_blocking(self._writer, False)

    def request(self, subscription: int) -> None:
        """Asks for a process for a subscription's suspects, unless one is running. Consumers ask at each poll."""
        with suppress(OSError):
            os.write(self._writer, REQUEST.pack(subscription))

    def stop(self) -> None:
        """Lets the isolated processes stop as a worker does. The helper ends after them."""
        self.request(0)


def _serve(requests: int, handle: HandleSuspects) -> int:
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, signal.SIG_IGN)  # the worker tells us, or its end closes the pipe
    running: dict[int, Forked] = {}

    def pass_on(*_: object) -> None:
        for process in running.values():
            if process.code is None:
                with suppress(ProcessLookupError):
                    os.kill(process.pid, HURRY_SIGNAL)

    signal.signal(HURRY_SIGNAL, pass_on)
    while True:
        has_request = bool(select.select([requests], [], [], BEAT_SECONDS)[0])
        for subscription, process in list(running.items()):
            if (code := process.poll()) is not None:
                del running[subscription]
                if code:
                    log.error("isolated.died", exit_code=code, pid=process.pid)
        if has_request:
            (subscription,) = REQUEST.unpack(os.read(requests, REQUEST.size) or REQUEST.pack(0))
            if not subscription:
                break
            if subscription not in running:
                running[subscription] = Forked(partial(handle, subscription, _Alarm(os.getpid())))
    for process in running.values():
        process.send(signal.SIGTERM)
    for process in running.values():
        if not process.ends_within((settings.WORKER_GRACE + settings.WORKER_WATCHDOG).total_seconds()):
            process.send(signal.SIGKILL)
    return 0


class _Alarm(Heartbeat):
    """Stands in for the supervisor: SIGALRM ends an isolated process that is silent for WORKER_WATCHDOG."""

    def __init__(self, helper: int) -> None:
        super().__init__(None)
        self._helper = helper

    def beat(self) -> bool:
        signal.setitimer(signal.ITIMER_REAL, settings.WORKER_WATCHDOG.total_seconds())
        return os.getppid() == self._helper
