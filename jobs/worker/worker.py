"""Runs a worker process with its consumers. `manage.py run_worker` starts one; any number can run on any host.

After SIGTERM or SIGINT it takes no more messages, finishes the running ones within settings.WORKER_GRACE, and exits
with 0. The main thread sends heartbeats to the supervisor, and ends the process if a consumer hangs.
"""

from __future__ import annotations

import os
import select
import signal
import threading
import time
from collections.abc import Callable, Iterable, Sequence
from types import FrameType
from typing import Any

import structlog
from django.conf import settings

from jobs.lib.garbage_collection import freeze_loaded_objects
from jobs.metrics.reporter import KIND, MetricsReporter
from jobs.processes import registry
from jobs.processes.registry import process_name
from jobs.processes.supervisor import Heartbeat
from jobs.queue import Partition
from jobs.queue.declared import ensure_subscriptions
from jobs.queue.notifications import Listener
from jobs.queue.ready import ready_partitions
from jobs.subscriptions import External, Route, load_routes
from jobs.worker import consumers
from jobs.worker.consumers import IsolationLock
from jobs.worker.database_consumer import DatabaseConsumer
from jobs.worker.external_consumer import ExternalConsumer
from jobs.worker.partitions import PartitionTracker
from jobs.worker.poller import Poller

log = structlog.get_logger(__name__)
REPORT_SECONDS = 30
BEAT_SECONDS = 1.0
HUNG, CONSUMER_ENDED = 70, 71  # exit codes: a handler passed its deadline, a consumer ended by itself


class ConsumerGroup:
    """The consumers of all subscriptions with effects in Postgres, or of one with effects outside it."""

    def __init__(
        self,
        subscriptions: dict[int, Route],
        count: int,
        stopping: Callable[[], bool],
        isolation: IsolationLock,
        *,
        pauses: bool,
    ) -> None:
        self.partitions = PartitionTracker()
        self.poller = Poller(self.partitions, subscriptions)
        self.subscriptions = subscriptions
        (first, *_) = subscriptions.values()
        self.consumers: list[DatabaseConsumer | ExternalConsumer] = (
            [ExternalConsumer(self.poller, first, stopping, isolation, pauses=pauses)]
            if isinstance(first.handler, External)
            else [DatabaseConsumer(self.poller, stopping, isolation, pauses=pauses) for _ in range(count)]
        )

    def mark_ready(self, partitions: Iterable[Partition]) -> None:
        self.partitions.mark_ready(p for p in partitions if p.subscription in self.subscriptions)


def groups(
    names: Iterable[str] | None, count: int, stopping: Callable[[], bool], *, pauses: bool = True
) -> list[ConsumerGroup]:
    """Returns the consumers for these subscriptions, by default for all. Raises KeyError for an unknown name."""
    routes = load_routes()
    ids = ensure_subscriptions()
    chosen = [routes[name] for name in (names or routes)]
    effects = {ids[r.name]: r for r in chosen if not isinstance(r.handler, External)}
    externals = [{ids[r.name]: r} for r in chosen if isinstance(r.handler, External)]
    isolation = IsolationLock()
    return [
        ConsumerGroup(subscriptions, count, stopping, isolation, pauses=pauses)
        for subscriptions in [effects, *externals]
        if subscriptions
    ]


class Worker:
    """A worker process. `run` returns the exit code: 0 after an orderly stop, 1 if the grace ran out."""

    def __init__(self, names: Iterable[str] | None = None, heartbeat: Heartbeat | None = None) -> None:
        self._names = sorted(names) if names else None
        self._stopped = threading.Event()
        self._groups = groups(self._names, settings.WORKER_CONSUMERS, self._stopped.is_set)
        self._heartbeat = heartbeat or Heartbeat(None)
        self._progress = (0, time.monotonic())  # the number applied, and since when
        self._wake_reader, self._wake_writer = os.pipe()
        os.set_blocking(self._wake_writer, False)

    def run(self) -> int:
        signal.signal(signal.SIGTERM, self._on_signal)
        signal.signal(signal.SIGINT, self._on_signal)
        number = registry.register_process(KIND, process_name())
        for group in self._groups:
            group.poller.worker_number = number
            # Only one group reads the whole table. External effects have far fewer deliveries to skip.
            group.poller.needs_starting_marks = isinstance(group.consumers[0], DatabaseConsumer)
        listener = Listener(self._on_notification) if settings.WORKER_LISTEN else None
        if listener:
            listener.start()
        reporter = MetricsReporter(self._current_work, number)
        reporter.start()
        threads = [
            threading.Thread(
                target=consumers.run,
                args=(consumer, group.partitions, self._stopped),
                name=f"consumer-{i}",
                daemon=True,
            )
            for group in self._groups
            for i, consumer in enumerate(group.consumers)
        ]
        for thread in threads:
            thread.start()
        freeze_loaded_objects()
        self._heartbeat.beat()  # the supervisor expects one each second from now on
        log.info("worker.started", subscriptions=sorted(r.name for g in self._groups for r in g.subscriptions.values()))
        self._work(threads)
        log.info("worker.stopping", grace_seconds=settings.WORKER_GRACE.total_seconds())
        self._stopped.set()
        for group in self._groups:
            group.partitions.wake()
        hung = join(threads, settings.WORKER_GRACE.total_seconds(), self._heartbeat.beat)
        if listener:
            listener.close()
        reporter.close()
        log.info("worker.stopped", applied=self._applied(), hung=hung)
        return 1 if hung else 0

    def _work(self, threads: list[threading.Thread]) -> None:
        """Runs until the process should stop. Ends the process if the supervisor is gone or a consumer hangs."""
        reported, report_at = 0, time.monotonic() + REPORT_SECONDS
        while not select.select([self._wake_reader], [], [], BEAT_SECONDS)[0]:
            if not self._heartbeat.beat():
                log.error("worker.orphaned")
                return
            for group in self._groups:
                for consumer in group.consumers:
                    if hung := consumer.find_hung():
                        log.error("handler.hung", event_id=hung)
                        os._exit(HUNG)
            if not all(thread.is_alive() for thread in threads):
                log.error("consumer.ended")
                os._exit(CONSUMER_ENDED)
            if time.monotonic() > report_at:
                report_at += REPORT_SECONDS
                if self._applied() != reported:
                    reported = self._applied()
                    log.info("worker.progress", applied=reported)

    def _on_signal(self, signum: int, frame: FrameType | None) -> None:
        os.write(self._wake_writer, b".")

    def _on_notification(self, partitions: set[Partition]) -> None:
        for group in self._groups:
            group.mark_ready(partitions)

    def _current_work(self) -> dict[str, Any]:
        """Returns what operators see of this worker."""
        applied = self._applied()
        if applied != self._progress[0]:
            self._progress = (applied, time.monotonic())
        batches = [work for group in self._groups for consumer in group.consumers if (work := consumer.current_work())]
        quiet_seconds = round(time.monotonic() - self._progress[1], 1)
        only = {"subscriptions": self._names} if self._names else {}
        return {"batches": batches, "applied": applied, "quiet_seconds": quiet_seconds, **only}

    def _applied(self) -> int:
        return sum(consumer.applied for group in self._groups for consumer in group.consumers)


def join(threads: Sequence[threading.Thread], seconds: float, meanwhile: Callable[[], object]) -> list[str]:
    """Waits for all threads to end, at most this many seconds. Returns the names of those that have not."""
    deadline = time.monotonic() + seconds
    for thread in threads:
        while thread.is_alive() and (left := deadline - time.monotonic()) > 0:
            meanwhile()
            thread.join(min(BEAT_SECONDS, left))
    return [thread.name for thread in threads if thread.is_alive()]


def drain(names: Iterable[str] | None = None, *, seconds: float = 60.0) -> int:
    """Handles messages in the calling thread until none is available, and returns their number.

    For tests and for `run_worker --until-empty`. It does not wait for retries. Raises TimeoutError after `seconds`.
    """
    deadline = time.monotonic() + seconds
    all_groups = groups(names, 1, lambda: False, pauses=False)
    subscriptions = [subscription for group in all_groups for subscription in group.subscriptions]
    while True:
        ready = {subscription for subscription, _ in ready_partitions(subscriptions, {})}
        busy = [group for group in all_groups if ready & group.subscriptions.keys()]
        for group in busy:
            group.poller.poll(now=True)
        claimed = [_run_until_idle(group, deadline) for group in busy]
        if not any(claimed):
            break
    for group in all_groups:
        if isinstance(group.consumers[0], ExternalConsumer):
            group.consumers[0].executor.close()
    return sum(consumer.applied for group in all_groups for consumer in group.consumers)


def _run_until_idle(group: ConsumerGroup, deadline: float) -> bool:
    """Runs the group's only consumer until it is idle. Returns whether it claimed anything."""
    (consumer,) = group.consumers
    before = consumer.claimed
    while True:
        if time.monotonic() > deadline:
            raise TimeoutError("the queue did not empty in time")
        wait = consumer.run_once()
        if wait and consumer.is_idle():
            return consumer.claimed > before
        if wait:
            group.partitions.wait_for_work(min(wait, 0.1))
