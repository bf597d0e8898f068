"""Takes the effects of an InChildren handler through their stages, and claims ahead while they are quick.

A claim costs as much as dozens of quick tasks. So it takes more than there are free slots, as pace.py decides from the
tasks since the last claim. What has not begun after AHEAD_SECONDS is put back for any worker, uncharged.

Guarantee: only a first receive is claimed ahead, and only if another would follow it. So if the worker dies, a message
that has only waited here does not become a dead letter for that.
"""

from __future__ import annotations

import os
import threading
import time
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, cast

from django.db import transaction

from jobs.errors import StoppedError
from jobs.messages import Message
from jobs.processes.fork_server import ForkServer
from jobs.queue import leases, settle
from jobs.queue.notifications import notify_workers
from jobs.subscriptions import Route
from jobs.worker import failures
from jobs.worker.children import pace
from jobs.worker.children.handler import InChildren
from jobs.worker.children.pool import Assignment, ChildPool
from jobs.worker.children.protocol import ConcludeRequest, PerformRequest
from jobs.worker.effects import Effect, Stage, in_groups
from jobs.worker.error_copies import describe
from jobs.worker.external_executor import ExternalExecutor
from jobs.worker.watchdog import Activity

CORES = os.cpu_count() or 1
MOST_CLAIMED = 64  # with those that run. If the worker dies, each of them loses a receive and waits for its lease


class ChildExecutor(ExternalExecutor):
    """The effects of one consumer, performed in children."""

    handler: InChildren

    def __init__(self, route: Route, activity: Activity, on_change: Callable[[], None], server: ForkServer) -> None:
        super().__init__(route, cast(InChildren, route.handler), activity, on_change, pauses=True)
        self._children = ChildPool(server, self.handler, self._note_change)
        self._has_changed = threading.Event()
        self._last_assignments: list[Assignment] = []
        self._before_claim: list[pace.TaskTimes] = []

    def free_slots(self, concurrency: int | None) -> int:
        return min(super().free_slots(concurrency), self._children.free_slots())

    def room_ahead(self, free: int, concurrency: int | None) -> int:
        if concurrency is not None or self.route.receive_limit == 1:
            return 0
        wanted = pace.count_ahead(list(self._children.recent), free)
        return max(min(wanted, MOST_CLAIMED - self.count - free), 0)

    def add(self, claim: leases.Claim, *, is_probe: bool) -> None:
        super().add(claim, is_probe=is_probe)
        self._before_claim = list(self._children.recent)
        self._children.recent.clear()

    def advance(self) -> int:
        self._put_back_not_begun()
        ended = super().advance()
        self._look_for_cancelled()
        return ended

    def stop_cancelled(self, event_id: str) -> None:
        self._children.stop_task(event_id)

    def _look_for_cancelled(self) -> None:
        """Finds the cancellations whose notification did not arrive: their leases could not be renewed."""
        if lost := [effect.message for effect in self._in(Stage.RUNNING) if not effect.has_lease]:
            for event_id in self.handler.find_cancelled(lost):
                self.stop_cancelled(event_id)

    def _begin(self, tasks: list[tuple[Effect, Any]]) -> None:
        """Deals the tasks out to the free slots like cards, so that they begin in the order of the claim."""
        ordinary = []
        self._last_assignments = []
        for effect, task in tasks:
            if self.handler.threads > 1 and self.handler.runs_alone(task):
                self._last_assignments.append(self._assign([(effect, task)], alone=True))
            else:
                ordinary.append((effect, task))
        hands = self._count_hands([effect for effect, _ in ordinary])
        self._last_assignments += [self._assign(ordinary[first::hands]) for first in range(hands)]

    def _count_hands(self, effects: list[Effect]) -> int:
        free = max(self._children.free_slots(), 1)
        if len(effects) <= free or not all(self._may_wait(effect.message) for effect in effects):
            return min(len(effects), free)
        return pace.count_children(self._before_claim, tasks=len(effects), free_slots=free, cores=CORES)

    def _may_wait(self, message: Message) -> bool:
        return message.receive_count == 1 and self.route.receive_limit_of(message) > 1

    def _assign(self, tasks: list[tuple[Effect, Any]], *, alone: bool = False) -> Assignment:
        begin_by = time.monotonic() + pace.AHEAD_SECONDS
        request = PerformRequest(self.route.name, [(effect.message, task) for effect, task in tasks], begin_by)
        futures: dict[Effect, Future[Any]] = {effect: Future() for effect, _ in tasks}
        assignment = Assignment(request, deque((effect.message, future) for effect, future in futures.items()), alone)
        self._children.submit(assignment)
        for effect, future in futures.items():
            effect.run(future)
        return assignment

    def _put_back_not_begun(self) -> None:
        not_begun = [effect for effect in self._in(Stage.RUNNING) if effect.future and effect.future.cancelled()]
        for group in in_groups(not_begun):
            claim, messages = group[0].claim, [effect.message for effect in group]
            with transaction.atomic():
                lost = len(messages) - settle.put_back(claim, messages, charged=False)
                if not lost or lost == len(self.handler.find_cancelled(messages)):  # no other worker has one
                    self.handler.undo_prepare(messages)
            self._forget(group)
            notify_workers([claim.partition])

    def _settle_failed(self, effect: Effect) -> None:
        was_interrupted = effect.future is not None and isinstance(effect.future.exception(), StoppedError)
        if was_interrupted:
            failures.give_back(effect.claim, self.route, effect.message, effect.error)
            self._forget([effect])
        else:
            super()._settle_failed(effect)

    def _conclude(self, effect: Effect) -> None:
        if effect.future and self._children.release(effect.future, conclude=effect.is_over):
            return
        if effect.is_over and effect.stage is Stage.FAILED and effect.error:  # no child knows of this error
            self._children.submit(Assignment(ConcludeRequest(self.route.name, effect.message, describe(effect.error))))

    def _overdue(self) -> list[Effect]:
        return []  # their slots end them

    def _stop_effects(self) -> None:
        self._children.interrupt()
        self._put_back_not_begun()

    def wait_for_any(self, seconds: float) -> None:
        self._has_changed.wait(seconds)
        self._has_changed.clear()

    def wait_for_all(self, seconds: float) -> None:
        """Waits for the effects of the last claim, and longer if it has claimed ahead."""
        is_ahead = self.count > self.handler.at_once
        self._children.wait_for(self._last_assignments, max(seconds, pace.PLANNED_SECONDS) if is_ahead else seconds)
        self._last_assignments = []

    def close(self) -> None:
        self._children.close()

    def _note_change(self) -> None:
        self._has_changed.set()
        self._on_change()
