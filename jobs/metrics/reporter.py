"""Reports a worker's heartbeat, current work and counters to the database every second, in a thread of its own.

Guarantee: it never delays or fails a consumer. While the database is unavailable the counts are kept.
"""

from __future__ import annotations

import os
import threading
import time
from collections.abc import Callable, Mapping
from dataclasses import asdict
from pathlib import Path
from typing import Any

from django.db import Error, connection, transaction

from jobs.conf import settings
from jobs.lib.database import Recovery, execute
from jobs.lib.logs import Logger
from jobs.messages import dumps
from jobs.metrics.counters import Counts, worker_counters
from jobs.metrics.queue_sampler import limit_waits
from jobs.processes import registry
from jobs.processes.registry import process_name
from jobs.queue.settle import storable

log = Logger(__name__)
KIND = "worker"
IDLE_SECONDS = 2.0  # between the heartbeats of an idle worker; monitors accept WORKER_SILENT_AFTER

# Both insert in the order of the key, so that two workers cannot deadlock.
ADD_MESSAGE_COUNTS = """
INSERT INTO jobs_minute AS m (minute, subscription_id, part, received, acked, retried, buried)
SELECT date_trunc('minute', at.now), r.subscription, r.part, r.received, r.acked, r.retried, r.dead_lettered
FROM (SELECT statement_timestamp() AS now) at, jsonb_to_recordset(%s::jsonb)
  AS r (subscription smallint, part smallint, received bigint, acked bigint, retried bigint, dead_lettered bigint)
ORDER BY 2, 3
ON CONFLICT (minute, subscription_id, part) DO UPDATE SET
    received = m.received + excluded.received, acked = m.acked + excluded.acked,
    retried = m.retried + excluded.retried, buried = m.buried + excluded.buried
"""
ADD_OCCURRENCES = """
INSERT INTO jobs_occurrence AS o (kind, minute, subscription_id, name, count)
SELECT r.kind, date_trunc('minute', at.now), r.subscription, r.name, r.count
FROM (SELECT statement_timestamp() AS now) at, jsonb_to_recordset(%s::jsonb)
  AS r (kind text, subscription smallint, name text, count bigint)
ORDER BY 1, 2, 3, 4
ON CONFLICT (kind, minute, subscription_id, name) DO UPDATE SET count = o.count + excluded.count
"""


def report_status(current_work: Mapping[str, Any], number: int | None = None) -> None:
    """Records a heartbeat with the current work, then the counts since the last report."""
    requested_at = time.monotonic()
    facts = {**current_work, "memory_bytes": memory_bytes()}
    database_time = registry.record_heartbeat(KIND, process_name(), facts, number)
    worker_counters.set_database_time(database_time, requested_at=requested_at)
    report_counts()


def report_counts() -> None:
    counts = worker_counters.take()
    try:
        if counts:
            add_counts(counts)
    except BaseException:
        worker_counters.restore(counts)
        raise


def add_counts(counts: Counts) -> None:
    """Adds all of a process's counts or none. A crash of the server may lose those of the last moments."""
    messages = [
        {**partition._asdict(), **asdict(message_counts)} for partition, message_counts in counts.messages.items()
    ]
    occurrences = [
        storable({"kind": kind, "subscription": subscription, "name": name, "count": count})
        for (kind, subscription, name), count in counts.occurrences.items()
    ]
    with transaction.atomic():
        limit_waits()
        execute("SET LOCAL synchronous_commit = off")
        if messages:
            execute(ADD_MESSAGE_COUNTS, [dumps(messages)])
        if occurrences:
            execute(ADD_OCCURRENCES, [dumps(occurrences)])


class MetricsReporter(threading.Thread):
    """Reports until it is closed, and calls `get_current_work` for each report.

    `number`: the worker's, from `register_process`.
    """

    def __init__(self, get_current_work: Callable[[], Mapping[str, Any]], number: int) -> None:
        super().__init__(name="reporter", daemon=True)
        self._get_current_work = get_current_work
        self._number = number
        self._closed = threading.Event()
        self._idle_report_at = float("-inf")
        self.busy_since: float | None = None  # during a report, by time.monotonic()

    def run(self) -> None:
        self._recovery = Recovery("reporter")
        while not self._closed.is_set():
            self.busy_since = time.monotonic()
            self._try(self._report)
            self.busy_since = None
            self._closed.wait(settings.METRICS_FLUSH_INTERVAL.total_seconds())
        self._try(report_counts)
        self._try(lambda: registry.unregister_process(KIND, process_name()))
        self._try(connection.close)

    def close(self) -> None:
        """Reports the remaining counts and that the worker ended in an orderly way."""
        self._closed.set()
        self.join(timeout=settings.MONITOR_TIMEOUT.total_seconds())

    def send_heartbeat(self) -> None:
        """Records a heartbeat, on the connection of the calling thread."""
        registry.record_heartbeat(KIND, process_name(), self._get_current_work(), self._number)

    def _report(self) -> None:
        """Reports, unless the worker is idle and has said so a moment ago."""
        work = self._get_current_work()
        is_idle = not work.get("batches") and not worker_counters.has_counts()
        if is_idle and time.monotonic() - self._idle_report_at < IDLE_SECONDS:
            return
        report_status(work, self._number)
        self._idle_report_at = time.monotonic() if is_idle else float("-inf")

    def _try(self, action: Callable[[], object]) -> None:
        try:
            action()
            self._recovery.succeeded()
        except Error as error:
            self._recovery.failed(error)
        except Exception:
            log.exception("reporter.failed")


def memory_bytes() -> int | None:
    """Returns this process's resident memory, or None on systems without /proc."""
    try:
        pages = int(Path("/proc/self/statm").read_text().split()[1])
    except (OSError, ValueError, IndexError):
        return None
    return pages * os.sysconf("SC_PAGE_SIZE")
