"""Starts and ends the process that runs the demo's site, and waits for it and for signals. Imports nothing slow."""

from __future__ import annotations

import contextlib
import fcntl
import os
import select
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from types import FrameType
from typing import TextIO

from winecellar import embedded_postgres

TAIL_LINES = 12
USUAL_CLUSTER = "demo"


def run_folder() -> Path:
    """Returns the folder for a run's logs and emails: demo/ in the data folder, or below it for another cluster."""
    folder = embedded_postgres.data_folder() / "demo"
    name = embedded_postgres.default().name
    return folder if name == USUAL_CLUSTER or os.environ.get("DATABASE_URL") else folder / name


@contextmanager
def lock_folder(folder: Path) -> Iterator[TextIO | None]:
    """Locks the folder for this demo; yields None if another demo has the lock.

    Processes that inherit the file hold the lock too: those of the site do until they have ended.
    """
    folder.mkdir(parents=True, exist_ok=True)
    with (folder / ".lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            yield None
        else:
            yield lock


class SiteExitedError(Exception):
    """The site stopped by itself. The message has the end of its log."""


class SiteProcess:
    """The process that runs the site under the supervisor of `serve`.

    It stops when its standard input is closed, so it also ends everything if the demo is killed.
    """

    def __init__(self, folder: Path, lock: TextIO) -> None:
        self.folder = folder
        self.log = folder / "site.log"
        self._lock = lock
        self._process: subprocess.Popen[bytes] | None = None

    def start(self, module: str, *arguments: str, environment: Mapping[str, str]) -> None:
        """Runs `python -m MODULE`, which calls `serve` with standard input as its lifeline."""
        with self.log.open("wb") as output:
            self._process = subprocess.Popen(  # noqa: S603
                [sys.executable, "-m", module, *arguments],
                cwd=embedded_postgres.ROOT,
                env={**os.environ, "PYTHONUNBUFFERED": "1", **environment},
                stdin=subprocess.PIPE,
                stdout=output,
                stderr=subprocess.STDOUT,
                pass_fds=[self._lock.fileno()],
                start_new_session=True,  # so that Ctrl-C reaches only the demo
            )

    def tail(self) -> str:
        lines = self.log.read_text(encoding="utf-8", errors="replace").splitlines()
        return f"The end of {self.log}:\n" + "\n".join(lines[-TAIL_LINES:])

    def check(self) -> None:
        """Raises SiteExitedError if the site has stopped by itself."""
        if self._process and self._process.poll() is not None:
            raise SiteExitedError(f"The site stopped by itself (exit code {self._process.returncode}). {self.tail()}")

    def stop(self, may_wait: Callable[[], bool]) -> None:
        """Waits until everything has ended. Lets the supervisor kill its programs as soon as `may_wait` is False."""
        if self._process is None or self._process.stdin is None:
            return
        self._process.stdin.close()
        while self._process.poll() is None and may_wait():
            time.sleep(0.02)
        self._process.send_signal(signal.SIGQUIT)  # does nothing after its end
        self._process.wait()


# --- Ctrl-C, SIGTERM and a closed terminal ----------------------------------------------------------------------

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
