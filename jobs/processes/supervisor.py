"""Keeps programs running, and replaces those that die or hang: a worker, or all programs of a small site."""

from __future__ import annotations

import os
import random
import select
import signal
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from types import FrameType

from jobs.conf import settings
from jobs.lib.logs import Logger
from jobs.processes import own_files
from jobs.processes.liveness import Liveness, LivenessServer
from jobs.processes.subprocesses import HURRY_SIGNAL, STOP_SIGNALS, Subprocess

log = Logger(__name__)


# The first and the longest delay between restarts. It doubles while a program keeps exiting soon after it starts.
RESTART_SECONDS = (0.1, 5.0)
YOUNG_SECONDS = 10.0
BEAT_SECONDS = 1.0
AFTER_GRACE_SECONDS = 9.0  # for programs to requeue their work. With the default grace, all ends within 30 s
SILENT_SHARE = 1 / 4  # of WORKER_WATCHDOG: a worker that is silent for longer fails its health check
CRASH_LOOP_DEATHS = 3  # in a row, each within YOUNG_SECONDS of the start, or before the first heartbeat
WORKER = "worker"  # the name of the program that health checks are about


@dataclass(frozen=True)
class Program:
    """What a supervised process does: `run` sends a heartbeat each second and returns the exit code.

    `run` has to suit pickle. `once`: it ends by itself, and the programs after it start when it has succeeded.
    `stops_last`: the others need it until they have ended.
    """

    name: str
    run: Callable[[Heartbeat], int]
    once: bool = False
    stops_last: bool = False


class Supervisor:
    """Keeps programs running, each in a process of its own. It does nothing else, so it does not hang.

    After SIGTERM or SIGINT it stops them together, and kills those that outlast their one grace period and
    AFTER_GRACE_SECONDS. A further SIGINT ends the grace of workers, and SIGQUIT kills all. A program without heartbeats
    for settings.WORKER_WATCHDOG is killed: it was suspended, or is in a C extension that never returns. `lifeline` is
    the end of a pipe: the supervisor stops when the other end is closed, even if its owner was killed.
    """

    def __init__(
        self, *programs: Program, lifeline: int | None = None, liveness_server: LivenessServer | None = None
    ) -> None:
        self._children = [_Child(program) for program in programs]
        self._lifeline = lifeline
        self._liveness_server = liveness_server
        self._is_stopping = self._is_hurried = self._is_urgent = False
        self._wake_reader, self._wake_writer = own_files.pipe()
        os.set_blocking(self._wake_writer, False)
        for number in (*STOP_SIGNALS, signal.SIGCHLD):
            signal.signal(number, self._on_signal)

    def run(self) -> int:
        """Returns the exit code: 0 if all programs ended well after they were told to stop."""
        while not self._is_stopping:
            for child in self._children:
                child.keep_running()
                if child.program.once and not child.has_succeeded:
                    break
            self._wait(min(child.starts_in() for child in self._children))
        return self._stop_all()

    def _stop_all(self) -> int:
        deadline = time.monotonic() + settings.WORKER_GRACE.total_seconds() + AFTER_GRACE_SECONDS
        self._stop([child for child in self._children if not child.program.stops_last], deadline)
        self._stop([child for child in self._children if child.program.stops_last], deadline)
        codes = [child.process.code for child in self._children if child.process]
        # A program that had not set its handlers yet was ended by the signal.
        return next((max(code, 1) for code in codes if code and code != -signal.SIGTERM), 0)

    def _stop(self, children: list[_Child], deadline: float) -> None:
        running = {child.process: child.program.name for child in children if child.process}
        for process in running:
            process.send(signal.SIGTERM)
        while running := {process: name for process, name in running.items() if process.poll() is None}:
            left = deadline - time.monotonic()
            for process, name in running.items():
                if self._is_urgent or left <= 0:
                    log.warning(f"{name}.killed", pid=process.pid)
                    process.send(signal.SIGKILL)
                    process.wait()
                elif self._is_hurried:
                    process.send(HURRY_SIGNAL)
            self._wait(min(max(left, 0), BEAT_SECONDS))

    def _wait(self, seconds: float) -> None:
        """Waits until there is a signal or a health check, or a program ends."""
        lifeline = [] if self._lifeline is None else [self._lifeline]
        checks = self._liveness_server.files() if self._liveness_server else []
        readable = self._note_beats_until([self._wake_reader, *lifeline, *checks], seconds)
        if self._wake_reader in readable:
            os.read(self._wake_reader, 4096)
        if self._lifeline in readable and not os.read(self._lifeline, 4096):
            self._lifeline, self._is_stopping = None, True
        for child in self._children:
            child.note_end()
        self._reap_orphans()
        if self._liveness_server:
            self._liveness_server.serve(readable, self._liveness())

    def _note_beats_until(self, files: list[int], seconds: float) -> list[int]:
        """Notes heartbeats until one of `files` is readable, a program closes its pipe, or the time is up.

        Returns the readable files.
        """
        deadline = time.monotonic() + seconds
        pipes = {child.beats: child for child in self._children if child.beats is not None}
        while True:
            left = max(deadline - time.monotonic(), 0)
            readable, _, _ = select.select([*files, *pipes], [], [], left)
            beats = [file for file in readable if file in pipes and os.read(file, 4096)]
            for file in beats:
                pipes[file].note_beat()
            has_only_beats = bool(beats) and beats == readable
            if not has_only_beats or not left:
                return readable

    def _liveness(self) -> Liveness:
        """Returns whether the worker is alive."""
        # The scheduler and the monitor do not count: they are silent while they wait for the database.
        if self._is_stopping:
            return Liveness(True, "is stopping")
        return next(child.liveness() for child in self._children if child.program.name == WORKER)

    def _reap_orphans(self) -> None:
        """Collects the exit codes of orphans. As the first process of a container, we become their parent."""
        if not hasattr(os, "waitid"):  # macOS, where we never do
            return
        ours = {child.process.pid for child in self._children if child.process and child.process.code is None}
        with suppress(ChildProcessError):
            while (ended := os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)) and ended.si_pid not in ours:
                os.waitpid(ended.si_pid, 0)

    def _on_signal(self, signum: int, frame: FrameType | None) -> None:
        self._is_hurried = self._is_hurried or (self._is_stopping and signum == signal.SIGINT)
        self._is_stopping = self._is_stopping or signum != signal.SIGCHLD
        self._is_urgent = self._is_urgent or signum == signal.SIGQUIT
        with suppress(BlockingIOError):  # the pipe is full, so the supervisor wakes up anyway
            os.write(self._wake_writer, b".")


class _Child:
    """A program with its current process. Without one, it waits until it starts again."""

    def __init__(self, program: Program) -> None:
        self.program = program
        self.process: Subprocess | None = None
        self.beats: int | None = None  # the pipe of the heartbeats, while the process runs
        self._starts_at = 0.0  # after it died
        self._started_at = self._last_beat = 0.0
        self._has_begun = False
        self._pause = RESTART_SECONDS[0]
        self._early_deaths = 0

    @property
    def has_succeeded(self) -> bool:
        return self.process is not None and self.process.code == 0

    def liveness(self) -> Liveness:
        now = time.monotonic()
        is_running = self.process is not None and self.process.code is None
        is_established = is_running and self._last_beat - self._started_at > YOUNG_SECONDS
        if self._early_deaths >= CRASH_LOOP_DEATHS and not is_established:
            return Liveness(False, "keeps dying soon after its start")
        if not is_running:
            return Liveness(False, "is not running")
        if not self._has_begun:  # until WORKER_START_LIMIT, when it is killed. That counts as an early death
            return Liveness(True, "is starting")
        if now - self._last_beat > SILENT_SHARE * settings.WORKER_WATCHDOG.total_seconds():
            return Liveness(False, f"has sent no heartbeat for {now - self._last_beat:.0f} s")
        return Liveness(True, "is alive")

    def starts_in(self) -> float:
        """Returns the seconds until a program that died starts again, at most BEAT_SECONDS."""
        if self.process or not self._starts_at:
            return BEAT_SECONDS
        return min(max(self._starts_at - time.monotonic(), 0), BEAT_SECONDS)

    def keep_running(self) -> None:
        """Starts the program, and plans its next start after it died. Kills a process that is silent."""
        now = time.monotonic()
        if self.process is None:
            if now >= self._starts_at:
                self._start()
        elif self.process.code is None:
            limit = settings.WORKER_WATCHDOG if self._has_begun else settings.WORKER_START_LIMIT
            if now - self._last_beat > limit.total_seconds():
                log.error(f"{self.program.name}.silent", pid=self.process.pid, seconds=round(now - self._last_beat))
                self.process.send(signal.SIGKILL)
        elif not (self.program.once and self.has_succeeded):
            if self._has_begun and now - self._started_at > YOUNG_SECONDS:
                self._pause, self._early_deaths = RESTART_SECONDS[0], 0
            else:
                self._early_deaths += 1
            pause = random.uniform(self._pause / 2, self._pause)  # noqa: S311
            log.error(f"{self.program.name}.died", exit_code=self.process.code, restart_in=round(pause, 2))
            self.process, self._starts_at = None, now + pause
            self._pause = min(2 * self._pause, RESTART_SECONDS[1])

    def _start(self) -> None:
        self.beats, beat = own_files.pipe()
        self.process = Subprocess(self.program.name, partial(_run_program, self.program), beat)
        os.close(beat)
        self._started_at = self._last_beat = time.monotonic()
        self._has_begun = False

    def note_beat(self) -> None:
        self._last_beat, self._has_begun = time.monotonic(), True

    def note_end(self) -> None:
        """Closes the pipe of a process that has ended."""
        if self.process is None or self.beats is None:
            return
        if self.process.poll() is not None:
            os.close(self.beats)
            self.beats = None


def _run_program(program: Program, beat: int) -> int:
    return program.run(Heartbeat(beat))


class Heartbeat:
    """A program's end of the pipe. `beat` returns whether the supervisor is still there, or True without one."""

    def __init__(self, fd: int | None) -> None:
        self._fd = fd
        if fd is not None:
            os.set_blocking(fd, False)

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
