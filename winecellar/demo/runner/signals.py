"""Waits until something happens, or until Ctrl-C, SIGTERM or a closed terminal ends the demo. Imports nothing slow."""

from __future__ import annotations

import contextlib
import os
import select
import signal
import sys
import time
from collections.abc import Callable
from types import FrameType

from winecellar.demo.runner.processes import SiteProcess

# A signal only sets a flag and wakes `StopRequest.wait`, so that it never interrupts a step halfway. Only the main
# thread may wait.


class StopRequest:
    """Tracks signals to stop the demo. `requested` after one signal, `urgent` after a second one."""

    def __init__(self) -> None:
        self._signals = 0
        self._reader, self._writer = os.pipe()
        os.set_blocking(self._writer, False)

    def install(self) -> None:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, self._on_signal)

    @property
    def requested(self) -> bool:
        return self._signals > 0

    @property
    def urgent(self) -> bool:
        return self._signals > 1

    def wait(self, seconds: float) -> bool:
        """Waits for a signal, at most this long. Returns whether there was one."""
        if not self.requested:
            select.select([self._reader], [], [], seconds)
        return self.requested

    def _on_signal(self, number: int, frame: FrameType | None) -> None:
        self._signals += 1
        with contextlib.suppress(BlockingIOError):  # the pipe is full, so nobody waits
            os.write(self._writer, b".")


class StopRequestedError(Exception):
    """The user wants the demo to end."""


class Waiting:
    """Waits as long as there is no signal and the site runs."""

    def __init__(self, stop: StopRequest, site: SiteProcess) -> None:
        self._stop, self._site = stop, site

    def until(self, condition: Callable[[], bool], *, seconds: float, interval: float = 0.05) -> bool:
        """Returns whether the condition became true in time. Raises StopRequestedError or SiteExitedError."""
        deadline = time.monotonic() + seconds
        while not condition():
            self.check()
            if time.monotonic() > deadline:
                return False
            self._stop.wait(interval)
        return True

    def for_enter(self) -> None:
        """Waits until the user presses Enter. Raises StopRequestedError or SiteExitedError."""
        while not select.select([sys.stdin], [], [], 0.2)[0]:
            self.check()
        sys.stdin.readline()
        self.check()

    def check(self) -> None:
        """Raises StopRequestedError after a signal, and SiteExitedError if the site has stopped."""
        if self._stop.requested:
            raise StopRequestedError
        self._site.check()
