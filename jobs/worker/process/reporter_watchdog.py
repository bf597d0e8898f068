"""Finds out that a worker's open connections hang although new ones work, as behind a pooler that has lost them.

TCP timeouts do not notice that, and only a new worker frees the tasks that wait on such connections. The reporter's
connection stands for all: it is in use every few seconds, and runs none of the project's code.

Guarantee: an outage or a lock replaces no worker, since the heartbeat then fails on a new connection too.
"""

from __future__ import annotations

import threading
import time
from contextlib import suppress

from django.db import Error

from jobs.conf import settings
from jobs.lib.database import close_connection
from jobs.metrics.reporter import MetricsReporter
from jobs.worker.watchdog import Activity

CATCH_UP_SECONDS = 3.0  # at the end of an outage, a new connection may get its answer before the reporter does


class ReporterWatchdog:
    """Sends the heartbeat of a reporter that is stuck on a new connection, as a probe."""

    def __init__(self, reporter: MetricsReporter) -> None:
        self._reporter = reporter
        self._probe: threading.Thread | None = None
        self._probe_activity = Activity()
        self._answered_at = float("-inf")  # of the last probe

    def connections_hang(self) -> bool:
        """Returns whether the worker's connections hang.

        It never waits, since the main thread calls it every second.
        """
        self._probe_activity.cut_if_stuck()
        busy_since = self._reporter.busy_since
        if busy_since is None:
            return False
        stuck_at = busy_since + (settings.VISIBILITY_TIMEOUT + settings.MONITORING_LOCK_LIMIT).total_seconds()
        if self._answered_at > stuck_at:
            return time.monotonic() > self._answered_at + CATCH_UP_SECONDS
        is_probing = self._probe is not None and self._probe.is_alive()
        if time.monotonic() > stuck_at and not is_probing:
            self._probe = threading.Thread(target=self._try_new_connection, name="probe", daemon=True)
            self._probe.start()
        return False

    def _try_new_connection(self) -> None:
        self._probe_activity.start()
        with suppress(Error):
            self._reporter.send_heartbeat()
            self._answered_at = time.monotonic()
        self._probe_activity.stop()
        close_connection()
