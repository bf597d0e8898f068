"""Forks a process from the loaded code: the supervisor for each program, the scheduler for each run."""

from __future__ import annotations

import atexit
import os
import signal
import sys
import time
from collections.abc import Callable
from typing import NoReturn

import structlog
from django.core.management import CommandError
from django.db import connections

log = structlog.get_logger(__name__)


POLL_SECONDS = 0.02
STOP_SIGNALS = {signal.SIGTERM, signal.SIGINT, getattr(signal, "SIGQUIT", signal.SIGTERM)}  # Windows lacks SIGQUIT
# Tells a stopping worker to give its messages back now. Programs without a handler for it ignore it.
HURRY_SIGNAL = getattr(signal, "SIGURG", signal.SIGINT)


def require_fork() -> None:
    """Raises CommandError on a system without fork."""
    if not hasattr(os, "fork"):
        raise CommandError("This command needs fork. Run it on Linux, in WSL or in a container.")


class Forked:
    """A process that does `work` and exits with the code that it returns, or with 1 if it raises.

    It starts at once, as its code is loaded already. It has no database connection of ours, default signal handlers,
    and a session of its own, so that Ctrl-C reaches it only through us. Fork only from a process with one thread: a
    lock that another thread held would stay locked.

    Without `own_session`, it has only a process group of its own, which it can leave.
    """

    def __init__(self, work: Callable[[], int], *, own_session: bool = True) -> None:
        connections.close_all()  # two processes cannot share a session
        sys.stdout.flush()
        sys.stderr.flush()
        self.code: int | None = None
        before = signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)  # until the new process has its own handlers
        self.pid = os.fork()
        if self.pid == 0:
            _run_forked(work, own_session)
        signal.pthread_sigmask(signal.SIG_SETMASK, before)

    def poll(self) -> int | None:
        """Returns the exit code, negative for a signal's number, or None while the process runs."""
        if self.code is None:
            pid, status = os.waitpid(self.pid, os.WNOHANG)
            if pid:
                self.code = os.waitstatus_to_exitcode(status)
        return self.code

    def wait(self) -> int:
        """Waits until the process has ended and returns its exit code."""
        while (code := self.poll()) is None:
            time.sleep(POLL_SECONDS)
        return code

    def ends_within(self, seconds: float) -> bool:
        """Waits until the process has ended, at most this many seconds. Returns whether it has."""
        deadline = time.monotonic() + seconds
        while self.poll() is None and time.monotonic() < deadline:
            time.sleep(POLL_SECONDS)
        return self.code is not None

    def send(self, number: signal.Signals) -> None:
        """Sends a signal, unless the process has ended."""
        if self.poll() is None:
            os.kill(self.pid, number)


def _run_forked(work: Callable[[], int], own_session: bool) -> None:
    if own_session:
        os.setsid()
    else:
        os.setpgid(0, 0)
    for number in (signal.SIGTERM, signal.SIGQUIT, signal.SIGALRM, signal.SIGCHLD, HURRY_SIGNAL):
        signal.signal(number, signal.SIG_DFL)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)
    try:
        code = work()
    except Exception:  # the loop that forked us goes on after errors, and must not do so here
        log.exception("process.failed")
        code = 1
    # A normal exit frees every object, which copies tens of megabytes of the memory that we share with the parent.
    exit_now(code)


def exit_now(code: int) -> NoReturn:
    """Ends this process after its exit handlers, without waiting for its threads."""
    try:
        atexit._run_exitfuncs()  # sends the last notifications and spans
        sys.stdout.flush()
        sys.stderr.flush()
        connections.close_all()
    finally:
        os._exit(code)
