"""Starts a process for each run, and ends those that outlive their time."""

from __future__ import annotations

import os
import signal
import time
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import timedelta
from functools import partial

from django.db import OperationalError, connection

from jobs.conf import settings
from jobs.lib.database import leftovers
from jobs.lib.logs import Logger
from jobs.processes import own_files, sigterm
from jobs.processes.subprocesses import Subprocess
from jobs.scheduler import store
from jobs.scheduler.job import Job, Run, load_schedule
from jobs.scheduler.runner import execute_run, may_wait_for_disk, postpone, record_crash
from jobs.slots import SlotOutcome
from jobs.worker import full_disk
from jobs.worker.retries import reason_of

log = Logger(__name__)

NO_CONNECTION = 75  # the exit code of a run that could not begin: EX_TEMPFAIL
DISK_FULL = 74  # that of a run whose result the database had no room for: EX_IOERR


@dataclass
class RunProcess:
    job: Job
    claimed: store.ClaimedRun
    process: Subprocess
    session_tag: str
    started: float = field(default_factory=time.monotonic)


class RunProcesses:
    """Runs each job in a process of its own.

    Such a process can be killed when it hangs, crashes alone, and returns its memory. It renews its own lock, so a run
    that is suspended loses its lock although its scheduler lives, and a run ends when its scheduler dies.
    """

    def __init__(self, *, limit: int) -> None:
        self._limit = limit
        self._running: list[RunProcess] = []

    def has_capacity(self) -> bool:
        return len(self._running) < self._limit

    def is_busy(self) -> bool:
        return bool(self._running)

    def start(self, job: Job, claimed: store.ClaimedRun) -> None:
        tag = leftovers.new_tag("run")
        # Subprocess would close our session, and a new one costs more than most runs. So it does not get to see it.
        session, connection.connection = connection.connection, None
        try:
            if session is not None and not session.closed:
                own_files.add(session.fileno())
            process = Subprocess("run", partial(_execute, claimed, tag))
        finally:
            connection.connection = session
        self._running.append(RunProcess(job, claimed, process, tag))
        log.info("run_process.started", job=job.name, pid=process.pid, slot=claimed.scheduled_for.isoformat())

    def check(self) -> None:
        """Records the crash of processes that ended with an error, and kills those far beyond their time limit."""
        for run in list(self._running):
            code = run.process.poll()
            if code is not None:
                if code == NO_CONNECTION or (code == DISK_FULL and may_wait_for_disk(run.claimed)):
                    postpone(run.claimed)
                elif code:
                    leftovers.end_sessions(run.session_tag)
                    record_crash(run.job, run.claimed, f"its process ended with code {code}")
                self._running.remove(run)
            elif time.monotonic() - run.started > _max_lifetime(run.job).total_seconds():
                log.error("run_process.hung", job=run.job.name, pid=run.process.pid)
                run.process.send(signal.SIGKILL)

    def kill(self, token: int) -> None:
        """Kills the process whose lock expired, since it is suspended or hangs."""
        for run in self._running:
            if run.claimed.token == token:
                run.process.send(signal.SIGKILL)

    def stop(self) -> None:
        """Stops all processes within settings.WORKER_GRACE, kills the rest, and requeues the slots of those killed."""
        for run in self._running:
            run.process.send(signal.SIGTERM)
        deadline = time.monotonic() + settings.WORKER_GRACE.total_seconds()
        for run in self._running:
            if not run.process.ends_within(deadline - time.monotonic()):
                run.process.send(signal.SIGKILL)
                run.process.wait()  # end them all before the database may fail
                with suppress(ProcessLookupError, PermissionError):
                    os.killpg(run.process.pid, signal.SIGKILL)  # its programs would run beside the next attempt
        for run in self._running:
            if run.process.code in (-signal.SIGKILL, -signal.SIGTERM):  # SIGTERM ends one that is still starting
                leftovers.end_sessions(run.session_tag)
                store.requeue(run.claimed, SlotOutcome.WAITING, uses_attempt=False)
                log.warning("run_process.killed", job=run.job.name, pid=run.process.pid)
        self.check()


def _execute(claimed: store.ClaimedRun, session_tag: str) -> int:
    leftovers.tag_sessions(session_tag)
    try:
        connection.ensure_connection()
    except OperationalError as error:
        log.warning("run.not_attempted", job=claimed.job, reason=reason_of(error))
        return NO_CONNECTION
    try:
        return _run_if_ours(load_schedule()[claimed.job], claimed)
    except OperationalError as error:
        if not full_disk.has_caused(error):
            raise
        log.warning("run.result_not_saved", job=claimed.job, reason=reason_of(error))
        return DISK_FULL


def _run_if_ours(job: Job, claimed: store.ClaimedRun) -> int:
    if store.owns_run(claimed):  # otherwise its lock expired before this process started
        run = Run(job, claimed)
        _stop_at_signals(run)
        execute_run(job, run, may_exit=True)
    return 0


def _stop_at_signals(run: Run) -> None:
    """Makes SIGTERM and SIGINT ask the run to stop."""
    # A second signal changes nothing: systemd may send one, and then the scheduler does.

    def ask_to_stop(*_: object) -> None:
        sigterm.note()
        run.stopping = True

    signal.signal(signal.SIGTERM, ask_to_stop)
    signal.signal(signal.SIGINT, ask_to_stop)
    os.register_at_fork(after_in_child=lambda: signal.signal(signal.SIGTERM, signal.SIG_DFL))


def _max_lifetime(job: Job) -> timedelta:
    """Returns when to kill a run's process. Normally the run's own time limit ends it earlier, with a reason."""
    return settings.WORKER_START_LIMIT + job.time_limit + 2 * settings.WORKER_GRACE
