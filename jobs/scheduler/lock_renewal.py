"""Keeps a job's lock while its handler runs."""

from __future__ import annotations

import os
import threading
import time

from django.db import Error, connection

from jobs.conf import settings
from jobs.lib.logs import Logger
from jobs.scheduler import store
from jobs.scheduler.job import Job, Run
from jobs.slots import SlotOutcome

log = Logger(__name__)

EXIT_CODE_OVERTIME = 70
CHECK_SECONDS = 1.0


class LockRenewal:
    """Renews the lock while the handler runs, in a thread with a database connection of its own.

    It stops when this process dies, is suspended, or loses its parent. With `may_exit` it ends the process if the
    handler does not return after its time limit.
    """

    def __init__(self, job: Job, run: Run, *, may_exit: bool) -> None:
        self._job, self._run, self._may_exit = job, run, may_exit
        self._done = threading.Event()
        self._parent = os.getppid()
        self._thread = threading.Thread(target=self._renew_until_done, name=f"lock-{job.name}", daemon=True)

    def __enter__(self) -> None:
        self._thread.start()

    def __exit__(self, *_: object) -> None:
        self._done.set()
        self._thread.join()

    def _renew_until_done(self) -> None:
        interval = self._job.lock_ttl.total_seconds() / 3
        renew_at = time.monotonic() + interval
        try:
            while not self._done.wait(min(CHECK_SECONDS, interval / 2)):
                if self._may_exit and os.getppid() != self._parent:
                    log.error("run.orphaned", job=self._run.job)
                    os._exit(EXIT_CODE_OVERTIME)
                if self._may_exit and -self._run.remaining() > settings.WORKER_GRACE:
                    self._exit_overtime()
                if time.monotonic() >= renew_at and not self._run.lost:
                    renew_at = time.monotonic() + (interval if self._renew() else CHECK_SECONDS)
        finally:
            connection.close()

    def _renew(self) -> bool:
        """Renews the lock. Returns False if the database is unavailable; the lock can expire before the next try."""
        try:
            self._run.lost = not store.renew_lock(self._run.claimed, ttl=self._job.lock_ttl)
        except Error as error:
            log.warning("lock.not_renewed", job=self._run.job, error=type(error).__name__)
            connection.close()
            return False
        return True

    def _exit_overtime(self) -> None:
        reason = f"took longer than its {self._job.time_limit.total_seconds():.0f} s and could not be stopped"
        try:
            store.finish(self._run.claimed, SlotOutcome.FAILED, error_class="TimeLimitError", reason=reason)
        except Error as error:
            log.warning("run.result_not_saved", job=self._run.job, error=type(error).__name__)
        log.error("run.time_limit_exceeded", job=self._run.job)
        os._exit(EXIT_CODE_OVERTIME)
