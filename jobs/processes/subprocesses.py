"""Starts every process of the queue: the supervisor's programs, the scheduler's runs, and what a worker needs.

    start_method   decides between the two ways
    forking        copies this process, which takes milliseconds
    exporters      gives the copy its own connections to Sentry and OpenTelemetry
    fresh          starts a new Python, which has to load the project

Guarantee: either way, a process shares no socket, exit handler or random state with the one that started it.
"""

from __future__ import annotations

import atexit
import os
import pickle
import signal
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NoReturn

import django
from django.apps import apps
from django.core.management import CommandError
from django.db import connections

from jobs.lib import tracing
from jobs.lib.database.process_connections import as_queue_process
from jobs.lib.garbage_collection import loading_code
from jobs.lib.logs import Logger
from jobs.processes import forking, fresh, own_files, start_method

log = Logger(__name__)


POLL_SECONDS = 0.02
STOP_SIGNALS = {signal.SIGTERM, signal.SIGINT, getattr(signal, "SIGQUIT", signal.SIGTERM)}  # Windows lacks SIGQUIT
# Tells a stopping worker to requeue its messages now. Programs without a handler for it ignore it.
HURRY_SIGNAL = getattr(signal, "SIGURG", signal.SIGINT)

# What a process does. It gets the file descriptors that were passed to it, and returns the exit code.
Work = Callable[..., int]
_set_ups: list[bytes] = []  # pickled, so that a process without the project can pass them on


def require_unix() -> None:
    """Raises CommandError on Windows."""
    if not hasattr(os, "setsid"):
        raise CommandError("This command does not run on Windows. Use WSL: https://learn.microsoft.com/windows/wsl/")


def set_up_processes(set_up: Callable[[], object]) -> None:
    """Calls a function that changes this process, and again in each fresh one below it. A fork inherits the change."""
    set_up()
    _set_ups.append(pickle.dumps(set_up))


class Subprocess:
    """A process that calls `work` with `files`, and exits with the code that it returns, or with 1 if it raises.

    `work` has to suit pickle. `name` shows in `top` and `ps`. The process has default signal handlers, and a session of
    its own, so that Ctrl-C reaches it only through us. Without `own_session`, it has only a process group of its own,
    which it can leave. Without `needs_project`, a fresh one does not set Django up.

    Start it from the main thread, and before any other thread of ours. Raises OSError.
    """

    def __init__(
        self, name: str, work: Work, *files: int, own_session: bool = True, needs_project: bool = True
    ) -> None:
        _close_connections()  # two processes cannot share a session
        sys.stdout.flush()
        sys.stderr.flush()
        self.code: int | None = None
        if start_method.may_fork():
            start = partial(forking.fork, partial(_run, name, work, files, own_session), files)
        else:
            load = partial(_work_in_fresh_process, fresh.pack(work), _set_ups, needs_project)
            start = partial(fresh.spawn, name, partial(_run, name, load, files, own_session), files)
        before = signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)  # until the new process has its own handlers
        try:
            self.pid = start()
        finally:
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


def _run(name: str, work: Work, files: tuple[int, ...], own_session: bool) -> NoReturn:
    """Runs the work of a new process and exits, since a fork would otherwise go on with the code of its parent."""
    code = 1
    try:
        if own_session:
            os.setsid()
        else:
            os.setpgid(0, 0)
        with suppress(OSError):  # only Linux has it
            Path("/proc/self/comm").write_text(name)
        for file in files:
            own_files.add(file)
        _reset_signals()
        code = work(*files)
    except SystemExit as request:
        code = _exit_code_of(request)
    except BaseException:
        log.exception("process.failed", process=name)
    finally:
        exit_now(code)


def _reset_signals() -> None:
    signal.set_wakeup_fd(-1)
    for number in (signal.SIGTERM, signal.SIGQUIT, signal.SIGALRM, signal.SIGCHLD, HURRY_SIGNAL):
        signal.signal(number, signal.SIG_DFL)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)


def _work_in_fresh_process(packed_work: bytes, set_ups: list[bytes], needs_project: bool, *files: int) -> int:
    start_method.stay_fresh()
    _set_ups.extend(set_ups)
    if not needs_project:
        return run_packed(packed_work, *files)
    with loading_code():
        django.setup()
    tracing.notice_provider()
    for set_up in set_ups:
        pickle.loads(set_up)()  # noqa: S301  (from the process that started us)
    with as_queue_process():
        return run_packed(packed_work, *files)


def run_packed(packed_work: bytes, *files: int) -> int:
    work: Work = fresh.unpack(packed_work)
    return work(*files)


def _exit_code_of(request: SystemExit) -> int:
    if request.code is None or isinstance(request.code, int):
        return request.code or 0
    sys.stderr.write(f"{request.code}\n")
    return 1


def exit_now(code: int) -> NoReturn:
    """Ends this process after its exit handlers, without waiting for its threads.

    A normal exit also frees every object, which copies tens of megabytes of the memory that a fork shares.
    """
    try:
        atexit._run_exitfuncs()  # sends the last notifications and spans
        sys.stdout.flush()
        sys.stderr.flush()
        _close_connections()
    finally:
        os._exit(code)


def _close_connections() -> None:
    if apps.ready:  # otherwise asking for them would load the settings
        connections.close_all()
