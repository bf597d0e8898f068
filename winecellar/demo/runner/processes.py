"""Starts and ends the process that runs the demo's site. Imports nothing slow."""

from __future__ import annotations

import fcntl
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import TextIO

from winecellar import embedded_postgres

TAIL_LINES = 12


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
