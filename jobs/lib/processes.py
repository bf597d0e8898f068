"""Starts, supervises and stops the processes of the queue.

A process that repeats one step, such as the scheduler and the monitor, uses `run_loop`. A `Supervisor` forks programs
from the loaded code and replaces those that die or hang: a worker, or all programs of a small site. The scheduler forks
a process for each run.
"""

from __future__ import annotations

import atexit
import gc
import os
import random
import select
import signal
import socket
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from types import FrameType
from typing import Protocol, TypeVar

import structlog
from django.conf import settings
from django.db import Error, connections

from jobs.lib.database import Recovery

log = structlog.get_logger(__name__)
T = TypeVar("T")


def process_name() -> str:
    """Returns a name that is unique over all hosts."""
    return f"{socket.gethostname()}:{os.getpid()}"


# --- Loops --------------------------------------------------------------------------------------------------------


class StopSignal:
    """Remembers whether the process was told to stop. Create it in the main thread.

    SIGTERM and SIGINT only set a flag and write a byte to a pipe.
    """

    def __init__(self) -> None:
        self.stopped = False
        self._reader, self._writer = os.pipe()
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


def run_loop(
    step: Callable[[], float],
    stop: StopSignal,
    *,
    on_error: Callable[[], None] = lambda: None,
    heartbeat: Heartbeat | None = None,
) -> None:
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
            on_error()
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


# --- Forked processes ---------------------------------------------------------------------------------------------

POLL_SECONDS = 0.02
STOP_SIGNALS = {signal.SIGTERM, signal.SIGINT, signal.SIGQUIT}


class Forked:
    """A process that does `work` and exits with the code that it returns, or with 1 if it raises.

    It starts at once, as its code is loaded already. It has no database connection of ours, default signal handlers,
    and a session of its own, so that Ctrl-C reaches it only through us. Fork only from a process with one thread: a
    lock that another thread held would stay locked.
    """

    def __init__(self, work: Callable[[], int]) -> None:
        connections.close_all()  # two processes cannot share a session
        sys.stdout.flush()
        sys.stderr.flush()
        self.code: int | None = None
        before = signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)  # until the new process has its own handlers
        self.pid = os.fork()
        if self.pid == 0:
            _run_forked(work)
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


def _run_forked(work: Callable[[], int]) -> None:
    os.setsid()
    for number in (signal.SIGTERM, signal.SIGQUIT, signal.SIGALRM, signal.SIGCHLD):
        signal.signal(number, signal.SIG_DFL)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)
    try:
        code = work()
    except Exception:  # the loop that forked us goes on after errors, and must not do so here
        log.exception("process.failed")
        code = 1
    # A normal exit frees every object, which copies tens of megabytes of the memory that we share with the parent.
    try:
        atexit._run_exitfuncs()  # sends the last notifications and spans
        sys.stdout.flush()
        sys.stderr.flush()
        connections.close_all()
    finally:
        os._exit(code)


# --- The supervisor -----------------------------------------------------------------------------------------------

# The first and the longest delay between restarts. It doubles while a program keeps exiting soon after it starts.
RESTART_SECONDS = (0.1, 5.0)
YOUNG_SECONDS = 10.0
BEAT_SECONDS = 1.0


@dataclass(frozen=True)
class Program:
    """What a supervised process does: `run` sends a heartbeat each second and returns the exit code.

    `once`: it ends by itself, and the programs after it start when it has succeeded.
    """

    name: str
    run: Callable[[Heartbeat], int]
    once: bool = False


class Supervisor:
    """Keeps programs running, each in a process of its own. It does nothing else, so it does not hang.

    After SIGTERM or SIGINT it stops them, the last one first; after SIGQUIT it kills them. A program without heartbeats
    for settings.WORKER_WATCHDOG is killed: it was suspended, or is in a C extension that never returns. `lifeline` is
    the end of a pipe: the supervisor stops when the other end is closed, even if its owner was killed.
    """

    def __init__(self, *programs: Program, lifeline: int | None = None) -> None:
        self._children = [_Child(program) for program in programs]
        self._lifeline = lifeline
        self._is_stopping = self._is_urgent = False
        self._wake_reader, self._wake_writer = os.pipe()
        os.set_blocking(self._wake_writer, False)
        for number in (*STOP_SIGNALS, signal.SIGCHLD):
            signal.signal(number, self._on_signal)

    def run(self) -> int:
        """Returns the exit code: 0 if all programs ended well after they were told to stop."""
        freeze_loaded_objects()
        while not self._is_stopping:
            for child in self._children:
                child.keep_running([self._wake_reader, self._wake_writer, *self._pipes()])
                if child.program.once and not child.has_succeeded:
                    break
            self._wait()
        deadline = time.monotonic() + (settings.WORKER_GRACE + settings.WORKER_WATCHDOG).total_seconds()
        codes = [self._stop(child.process, deadline) for child in reversed(self._children) if child.process]
        # A program that had not set its handlers yet was ended by the signal.
        return next((code for code in codes if code not in (0, -signal.SIGTERM)), 0)

    def _stop(self, process: Forked, deadline: float) -> int:
        process.send(signal.SIGTERM)
        while (code := process.poll()) is None:
            if self._is_urgent or time.monotonic() > deadline:
                process.send(signal.SIGKILL)
            self._wait()
        return code

    def _wait(self) -> None:
        """Waits a second, or until there is a signal or a heartbeat, or a program ends or is due."""
        lifeline = [] if self._lifeline is None else [self._lifeline]
        pause = BEAT_SECONDS if self._is_stopping else min(child.starts_in() for child in self._children)
        readable, _, _ = select.select([self._wake_reader, *lifeline, *self._pipes()], [], [], pause)
        if self._wake_reader in readable:
            os.read(self._wake_reader, 4096)
        if self._lifeline in readable and not os.read(self._lifeline, 4096):
            self._lifeline, self._is_stopping = None, True
        for child in self._children:
            child.check(readable)

    def _pipes(self) -> list[int]:
        return [child.beats for child in self._children if child.beats is not None]

    def _on_signal(self, signum: int, frame: FrameType | None) -> None:
        self._is_stopping = self._is_stopping or signum != signal.SIGCHLD
        self._is_urgent = self._is_urgent or signum == signal.SIGQUIT
        with suppress(BlockingIOError):  # the pipe is full, so the supervisor wakes up anyway
            os.write(self._wake_writer, b".")


class _Child:
    """A program with its current process. Without one, it waits until it starts again."""

    def __init__(self, program: Program) -> None:
        self.program = program
        self.process: Forked | None = None
        self.beats: int | None = None  # the pipe of the heartbeats, while the process runs
        self._starts_at = 0.0  # after it died
        self._started_at = self._last_beat = 0.0
        self._has_begun = False
        self._pause = RESTART_SECONDS[0]

    @property
    def has_succeeded(self) -> bool:
        return self.process is not None and self.process.code == 0

    def starts_in(self) -> float:
        """Returns the seconds until a program that died starts again, at most BEAT_SECONDS."""
        if self.process or not self._starts_at:
            return BEAT_SECONDS
        return min(max(self._starts_at - time.monotonic(), 0), BEAT_SECONDS)

    def keep_running(self, files: Sequence[int]) -> None:
        """Starts the program, and plans its next start after it died. Kills a process that is silent.

        `files` are the supervisor's pipes. While a program had them too, others would not notice that the supervisor
        is gone.
        """
        now = time.monotonic()
        if self.process is None:
            if now >= self._starts_at:
                self._start(files)
        elif self.process.code is None:
            limit = settings.WORKER_WATCHDOG if self._has_begun else settings.WORKER_START_LIMIT
            if now - self._last_beat > limit.total_seconds():
                log.error(f"{self.program.name}.silent", pid=self.process.pid, seconds=round(now - self._last_beat))
                self.process.send(signal.SIGKILL)
        elif not (self.program.once and self.has_succeeded):
            if now - self._started_at > YOUNG_SECONDS:
                self._pause = RESTART_SECONDS[0]
            pause = random.uniform(self._pause / 2, self._pause)  # noqa: S311
            log.error(f"{self.program.name}.died", exit_code=self.process.code, restart_in=round(pause, 2))
            self.process, self._starts_at = None, now + pause
            self._pause = min(2 * self._pause, RESTART_SECONDS[1])

    def _start(self, files: Sequence[int]) -> None:
        beats, beat = os.pipe()

        def run() -> int:
            for file in (*files, beats):
                os.close(file)
            with suppress(OSError):  # the name in `top` and `ps -o comm`, on Linux
                Path("/proc/self/comm").write_text(self.program.name)
            return self.program.run(Heartbeat(beat))

        self.process, self.beats = Forked(run), beats
        os.close(beat)
        self._started_at = self._last_beat = time.monotonic()
        self._has_begun = False

    def check(self, readable: Sequence[int]) -> None:
        """Notes a heartbeat, and the end of the process."""
        if self.process is None or self.beats is None:
            return
        if self.beats in readable and os.read(self.beats, 4096):
            self._last_beat, self._has_begun = time.monotonic(), True
        if self.process.poll() is not None:
            os.close(self.beats)
            self.beats = None


class Heartbeat:
    """A program's end of the pipe. `beat` returns whether the supervisor is still there, or True without one."""

    def __init__(self, fd: int | None) -> None:
        self._fd = fd
        if fd is not None:
            os.set_blocking(fd, False)
            os.set_inheritable(fd, False)

    def beat(self) -> bool:
        if self._fd is None:
            return True
        try:
            os.write(self._fd, b".")
        except BlockingIOError:
            return True  # the supervisor is slow to read
        except OSError:
            return False
        return True

    def beat_in_background(self) -> None:
        """Sends heartbeats from a thread while the program is busy. Exits if the supervisor is gone."""

        def run() -> None:
            while self.beat():
                time.sleep(BEAT_SECONDS)
            os.kill(os.getpid(), signal.SIGKILL)

        threading.Thread(target=run, name="heartbeat", daemon=True).start()


# --- Garbage collection -------------------------------------------------------------------------------------------


@contextmanager
def gc_disabled() -> Iterator[None]:
    """Turns the garbage collector off for a limited amount of work that creates very many small objects.

    All threads wait while it goes through them. Threads that do this at once leave the collector as it was.
    """
    collects = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if collects:
            gc.enable()


def freeze_loaded_objects() -> None:
    """Exempts the loaded code from garbage collection. Call it once, when a long-running process is ready."""
    gc.collect()
    gc.freeze()
