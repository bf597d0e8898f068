"""Runs a worker process with its consumers. `manage.py run_worker` starts one; any number can run on any host.

After SIGTERM or SIGINT it takes no more messages, finishes what it can within settings.WORKER_GRACE, and requeues the
rest without using an attempt. A second Ctrl-C ends that grace. The main thread sends heartbeats to the supervisor,
and stops the worker if a handler or its connections hang.
"""

from __future__ import annotations

import math
import os
import select
import signal
import threading
import time
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from types import FrameType
from typing import Any

from jobs.conf import settings
from jobs.lib.database import Recovery, close_connection
from jobs.lib.garbage_collection import freeze_loaded_objects
from jobs.lib.logs import Logger
from jobs.metrics.reporter import KIND, MetricsReporter
from jobs.processes import registry, sigterm
from jobs.processes.launcher import Launcher
from jobs.processes.registry import process_name
from jobs.processes.subprocesses import HURRY_SIGNAL
from jobs.processes.supervisor import BEAT_SECONDS, Heartbeat
from jobs.queue import Partition
from jobs.queue.notifications import Listener
from jobs.worker.consumers import Consumer, Host, Mode
from jobs.worker.external.children.handler import ChildLimits
from jobs.worker.external.children.process import ChildProcess
from jobs.worker.poller import PollThread
from jobs.worker.process.groups import groups
from jobs.worker.process.isolation import Isolation
from jobs.worker.process.reporter_watchdog import ReporterWatchdog

log = Logger(__name__)
REPORT_SECONDS = 30
HURRY_SECONDS = 0.1  # how soon a stopping worker notices that it should hurry
LAST_ROUND_SECONDS = 1.5  # after the grace, for what consumers are just doing
REQUEUE_SECONDS = 4.0  # after that
# The grace of a worker that has to be replaced. It is short, because no new worker starts meanwhile.
FAULT_GRACE_SECONDS = 3.0
ISOLATED_IDLE_POLLS = 3  # an isolated process ends after so many poll intervals without a suspect
# Exit codes: not all could be requeued, a handler or connection hangs, a consumer or the launcher ended by itself.
NOT_REQUEUED, HUNG, CONSUMER_ENDED = 1, 70, 71


class Worker:
    """A worker process. `run` returns the exit code; threads of effects that were requeued may still run then."""

    def __init__(
        self,
        names: Iterable[str] | None = None,
        heartbeat: Heartbeat | None = None,
        mode: Mode = Mode.WORKER,
        limits: ChildLimits | None = None,
    ) -> None:
        self._names = sorted(names) if names else None
        self._limits = limits or ChildLimits()
        self._host = Host(mode, self._isolate, start_child=self._start_child)
        self._groups = groups(self._names, settings.WORKER_CONSUMERS if mode is Mode.WORKER else 1, self._host)
        self._launcher = Launcher()
        self._isolation = Isolation(self._launcher, partial(_handle_suspects, self._limits))
        self._interrupts = 0  # how often Ctrl-C was pressed
        self._is_hurried = False  # the grace is cut short
        self._heartbeat = heartbeat or Heartbeat(None)
        self._progress = (0, time.monotonic())  # the number applied, and since when
        self._last_busy = (0, time.monotonic())  # the number claimed, and when it last had a message
        self._wake_reader, self._wake_writer = os.pipe()
        os.set_blocking(self._wake_writer, False)

    def run(self) -> int:
        signal.signal(signal.SIGTERM, self._on_signal)
        signal.signal(signal.SIGINT, self._on_signal)
        signal.signal(HURRY_SIGNAL, self._hurry)
        number = registry.register_process(KIND, process_name(), self._role())
        close_connection()  # this thread needs it no more
        is_worker = self._host.mode is Mode.WORKER
        listens = settings.WORKER_LISTEN and is_worker
        listener = Listener(self._on_notification, self._on_cancellation) if listens else None
        if listener:
            listener.start()
        reporter = MetricsReporter(self._current_work, number)
        reporter.start()
        if select.select([self._wake_reader], [], [], 0)[0]:  # told to stop meanwhile, so it must claim nothing
            self._host.stopping.set()
        for group in self._groups:
            group.start(number)
        if is_worker:
            PollThread([group.poller for group in self._groups], self._host.stopping).start()
        freeze_loaded_objects()
        self._heartbeat.beat()  # the supervisor expects one each second from now on
        names = sorted(route.name for group in self._groups for route in group.subscriptions.values())
        log.info("worker.started" if is_worker else "isolated.started", subscriptions=names)
        fault = self._supervise(ReporterWatchdog(reporter))
        unsettled = self._stop(after_fault=bool(fault))
        for group in self._groups:
            group.close()
        self._launcher.close()
        if not fault:  # otherwise the process stays listed as one that has died
            reporter.close()
            if listener:
                listener.close()
        log.info("worker.stopped" if is_worker else "isolated.stopped", applied=self._applied(), unsettled=unsettled)
        return fault or (NOT_REQUEUED if unsettled else 0)

    def _supervise(self, watchdog: ReporterWatchdog) -> int:
        """Runs until the process should stop. Returns 0, or the exit code if a fault is the reason."""
        reported, report_at = 0, time.monotonic() + REPORT_SECONDS
        while not select.select([self._wake_reader], [], [], BEAT_SECONDS)[0]:
            if not self._heartbeat.beat():
                log.error("worker.orphaned")
                break
            if self._hangs(watchdog):
                return HUNG
            self._isolation.check()
            if self._launcher.has_died() or any(group.has_lost_consumer() for group in self._groups):
                log.error("consumer.ended")
                return CONSUMER_ENDED
            if self._host.mode is Mode.ISOLATED and self._idle_polls() > ISOLATED_IDLE_POLLS:
                break
            for group in self._groups:
                group.adjust_spares()
            if time.monotonic() > report_at:
                report_at += REPORT_SECONDS
                if self._applied() != reported:
                    reported = self._applied()
                    log.info("worker.progress", applied=reported)
        return 0

    def _hangs(self, watchdog: ReporterWatchdog) -> bool:
        """Frees the consumers that are stuck. Returns whether only a new process can help."""
        for consumer in self._threads():
            if hung := consumer.find_hung():
                log.error("handler.hung", event_id=hung)
                return True
            consumer.activity.cut_if_stuck()
        if watchdog.connections_hang():
            log.error("connections.hung")
            return True
        return False

    def _stop(self, *, after_fault: bool) -> list[str]:
        """Waits for the consumers, then requeues what they still have. Returns the threads that could not."""
        grace = min(settings.WORKER_GRACE.total_seconds(), FAULT_GRACE_SECONDS if after_fault else math.inf)
        log.info("worker.stopping", grace_seconds=grace)
        ends_at = time.monotonic() + grace
        self._host.stopping.set()
        self._isolation.stop()
        for group in self._groups:
            group.partitions.wake()
        threads = self._threads()
        working = [thread for consumer, thread in threads.items() if not consumer.activity.find_hung()]
        while join(working, min(HURRY_SECONDS, ends_at - time.monotonic()), self._watch):
            if self._is_hurried or time.monotonic() >= ends_at:
                break
        if not after_fault:  # or systemd would kill its processes while they requeue
            self._wait_for_isolated(until=ends_at + 2 * LAST_ROUND_SECONDS)
        self._host.grace_over.set()
        join(working, LAST_ROUND_SECONDS, self._heartbeat.beat)
        # In new threads, because a consumer's own may be in a handler, and because the database may not answer.
        done: list[Consumer] = []
        helpers = {
            consumer: threading.Thread(target=_requeue_unfinished, args=(consumer, done), daemon=True)
            for consumer in threads
            if not consumer.is_idle()
        }
        for helper in helpers.values():
            helper.start()
        join(list(helpers.values()), REQUEUE_SECONDS, self._heartbeat.beat)
        return [threads[consumer].name for consumer in helpers if consumer not in done]

    def _wait_for_isolated(self, *, until: float) -> None:
        while self._isolation.check() and time.monotonic() < until:
            if self._is_hurried:
                self._isolation.send(HURRY_SIGNAL)
            time.sleep(HURRY_SECONDS)

    def _watch(self) -> None:
        self._heartbeat.beat()
        for consumer in self._threads():
            consumer.activity.cut_if_stuck()

    def _start_child(self, threads: int) -> ChildProcess:
        return ChildProcess(self._launcher, self._limits, threads)

    def _isolate(self, subscription: int) -> None:
        for group in self._groups:
            if self._host.mode is Mode.WORKER and subscription in group.subscriptions:
                self._isolation.request(group.subscriptions[subscription].name)

    def _idle_polls(self) -> float:
        """Returns for how many poll intervals the consumers have had no message."""
        claimed = sum(consumer.claimed for consumer in self._threads())
        if claimed != self._last_busy[0] or any(consumer.current_work() for consumer in self._threads()):
            self._last_busy = (claimed, time.monotonic())
        return float((time.monotonic() - self._last_busy[1]) / settings.WORKER_POLL_INTERVAL.total_seconds())

    def _threads(self) -> dict[Consumer, threading.Thread]:
        return {consumer: thread for group in self._groups for consumer, thread in group.threads.items()}

    def _on_signal(self, signum: int, frame: FrameType | None) -> None:
        if signum == signal.SIGTERM:
            sigterm.note()
        self._interrupts += signum == signal.SIGINT
        if self._interrupts > 1:
            self._is_hurried = True
        os.write(self._wake_writer, b".")

    def _hurry(self, signum: int, frame: FrameType | None) -> None:
        if self._host.stopping.is_set():
            self._is_hurried = True

    def _on_notification(self, partitions: set[Partition]) -> None:
        for group in self._groups:
            group.mark_ready(partitions)

    def _on_cancellation(self, event_id: str) -> None:
        for group in self._groups:
            group.stop_cancelled(event_id)
        log.debug("worker.heard_cancellation", event_id=event_id)

    def _current_work(self) -> dict[str, Any]:
        """Returns what operators see of this worker."""
        applied = self._applied()
        if applied != self._progress[0]:
            self._progress = (applied, time.monotonic())
        batches = [work for consumer in self._threads() if (work := consumer.current_work())]
        quiet_seconds = round(time.monotonic() - self._progress[1], 1)
        return {"batches": batches, "applied": applied, "quiet_seconds": quiet_seconds, **self._role()}

    def _role(self) -> dict[str, Any]:
        """Returns the facts that say whether this process needs a replacement if it dies, and which."""
        only = {"subscriptions": self._names} if self._names else {}
        return {"isolated": self._host.mode is Mode.ISOLATED, **only}

    def _applied(self) -> int:
        return sum(group.applied for group in self._groups)


def _handle_suspects(limits: ChildLimits, subscription: str, heartbeat: Heartbeat) -> int:
    """Handles a subscription's suspects, in an isolated process. Returns the exit code."""
    return Worker([subscription], heartbeat, Mode.ISOLATED, limits).run()


def _requeue_unfinished(consumer: Consumer, done: list[Consumer]) -> None:
    recovery, deadline = Recovery("requeue"), time.monotonic() + REQUEUE_SECONDS
    while time.monotonic() < deadline:
        try:
            consumer.requeue_unfinished()
        except Exception as error:
            time.sleep(recovery.failed(error))
        else:
            done.append(consumer)
            close_connection()
            return


def join(threads: Sequence[threading.Thread], seconds: float, meanwhile: Callable[[], object]) -> list[str]:
    """Waits for all threads to end, at most this many seconds. Returns the names of those that have not."""
    deadline = time.monotonic() + seconds
    for thread in threads:
        while thread.is_alive() and (left := deadline - time.monotonic()) > 0:
            meanwhile()
            thread.join(min(BEAT_SECONDS, left))
    return [thread.name for thread in threads if thread.is_alive()]
