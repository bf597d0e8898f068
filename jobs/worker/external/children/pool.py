"""Hands the tasks of one subscription to slots, each of which has a thread in the worker and a place in a child.

Guarantee: at most `at_once` tasks run at a time. The slot that was busy last gets the next assignment, so that the
others fall idle and their children end.
"""

from __future__ import annotations

import math
import threading
import time
from collections import deque
from collections.abc import Callable, Collection
from concurrent.futures import Future
from contextlib import suppress
from contextvars import Context
from dataclasses import dataclass, field
from queue import Empty, SimpleQueue
from typing import Any

from jobs.conf import settings
from jobs.errors import StoppedError
from jobs.lib.database.waiting import RefusedConnection
from jobs.messages import Message
from jobs.worker.external.children.handler import InChildren
from jobs.worker.external.children.pace import Pace, TaskTimes
from jobs.worker.external.children.process import EXIT_SECONDS, ChildProcess, StartChild
from jobs.worker.external.children.protocol import ChildAnswer, ConcludeRequest, PerformRequest
from jobs.worker.external.children.slot import ChildSlot
from jobs.worker.failures import note_logged

IDLE_SECONDS = 30.0  # a new child may have to load the project
INTERRUPT_SECONDS = 2.0  # for killed children to end, in Postgres too


@dataclass(eq=False)
class Assignment:
    """A request with a future for each of its tasks. That of a task which never begins is cancelled."""

    request: PerformRequest | ConcludeRequest
    unanswered: deque[tuple[Message, Future[Any]]] = field(default_factory=deque)
    alone: bool = False
    is_late: bool = False  # no further task can begin, so the one that is unanswered runs
    to_stop: set[str] = field(default_factory=set)  # event ids

    @property
    def begin_by(self) -> float:
        return self.request.begin_by if isinstance(self.request, PerformRequest) else math.inf

    def unanswered_ids(self) -> set[str]:
        return {message.event_id for message, _ in self.unanswered.copy()}  # the slot's thread may change it

    def cancel(self, *, keep: int = 0) -> None:
        while len(self.unanswered) > keep:
            _, future = self.unanswered.pop()
            future.cancel()


class ChildPool:
    """The slots of one consumer. `on_change` is called when the consumer has something to settle, or room for more."""

    def __init__(
        self,
        start_child: StartChild,
        handler: InChildren,
        on_change: Callable[[], None],
        on_refusal: Callable[[RefusedConnection], None],
    ) -> None:
        self._start_child = start_child
        self._handler = handler
        self._on_change = on_change
        self._on_refusal = on_refusal
        self._changed = threading.Condition()
        self._waiting: deque[Assignment] = deque()  # for whichever slot is free first
        self._threads: dict[ChildSlot, threading.Thread] = {}
        self._busy: dict[ChildSlot, Assignment] = {}
        self._idle: dict[ChildSlot, SimpleQueue[Assignment | None]] = {}  # None ends a slot
        self._held: dict[Future[Any], SimpleQueue[bool]] = {}  # slots that wait until their effect is settled
        self._shared_children: list[ChildProcess] = []
        self._choosing_child = threading.Lock()
        self._is_closed = False
        self.pace = Pace()

    def submit(self, assignment: Assignment) -> None:
        with self._changed:
            if self._idle:
                slot, inbox = self._idle.popitem()
                self._busy[slot] = assignment
                inbox.put(assignment)
            elif len(self._threads) < self._handler.at_once:
                self._start_slot(assignment)
            else:
                self._waiting.append(assignment)

    def cancel_late(self) -> None:
        """Cancels the assignments that have found no slot in time."""
        self._cancel_waiting(lambda assignment: assignment.begin_by <= time.monotonic())

    def seconds_until_late(self) -> float:
        with self._changed:
            return min((each.begin_by for each in self._waiting), default=math.inf) - time.monotonic()

    def _cancel_waiting(self, is_unwanted: Callable[[Assignment], bool]) -> None:
        with self._changed:
            unwanted = [assignment for assignment in self._waiting if is_unwanted(assignment)]
            for assignment in unwanted:
                self._waiting.remove(assignment)
                assignment.cancel()
        if unwanted:
            self._on_change()

    def release(self, future: Future[Any], *, conclude: bool) -> bool:
        """Releases the slot that waits for this effect to be settled. Returns False if no slot does."""
        with self._changed:
            verdict = self._held.pop(future, None)
        if verdict:
            verdict.put(conclude)
        return verdict is not None

    def free_slots(self) -> int:
        with self._changed:
            return self._handler.at_once - len(self._threads) + len(self._idle)

    def wait_for(self, assignments: Collection[Assignment], seconds: float) -> None:
        """Waits until no slot is busy with one of these assignments, at most this many seconds."""
        with self._changed:
            self._changed.wait_for(lambda: set(self._busy.values()).isdisjoint(assignments), seconds)

    def stop_task(self, event_id: str) -> None:
        """Keeps a task from beginning, or kills its child as soon as it is known to run. Any thread may call it."""
        with self._changed:
            self._cancel_waiting(lambda assignment: event_id in assignment.unanswered_ids())
            for slot, assignment in self._busy.items():
                if event_id in assignment.unanswered_ids():
                    assignment.to_stop.add(event_id)
                    slot.skip_later_tasks()
                    self._kill_if_unwanted(slot, assignment)

    def _kill_if_unwanted(self, slot: ChildSlot, assignment: Assignment) -> None:
        with self._changed:  # so that the slot gets no other assignment meanwhile
            if assignment.is_late and assignment.to_stop & assignment.unanswered_ids():
                slot.kill_child()

    def interrupt(self) -> None:
        """Cancels what waits, kills what runs, and waits a moment until the futures show that."""
        with self._changed:
            self._cancel_waiting(lambda assignment: True)
            busy = dict(self._busy)
        for slot in busy:  # first all, since they may share children
            slot.is_interrupted = True
        for slot in busy:
            slot.kill_child()
        self.wait_for(list(busy.values()), INTERRUPT_SECONDS)

    def close(self) -> None:
        """Ends the slots, and waits a moment for their children to exit."""
        with self._changed:
            self._is_closed = True
            while self._idle:
                self._idle.popitem()[1].put(None)
            while self._held:
                self._held.popitem()[1].put(False)
            threads = list(self._threads.values())
        deadline = time.monotonic() + EXIT_SECONDS
        for thread in threads:
            thread.join(max(deadline - time.monotonic(), 0.0))

    def _start_slot(self, first: Assignment) -> None:
        slot = ChildSlot(self._enter_child, self._handler.time_limit or settings.EXTERNAL_TIME_LIMIT, self._on_refusal)
        thread = threading.Thread(target=self._serve, args=(slot, first), name="slot", daemon=True)
        thread.start()
        self._threads[slot] = thread
        self._busy[slot] = first

    def _serve(self, slot: ChildSlot, assignment: Assignment | None) -> None:
        """Works through a slot's assignments. It runs in the slot's thread, as do the methods below."""
        while assignment:
            if isinstance(assignment.request, PerformRequest):
                self._perform(slot, assignment, assignment.request)
            else:
                self._conclude(slot, assignment.request)
            if slot.is_spent or assignment.alone:
                slot.close()
            assignment = self._next_assignment(slot)
        slot.close()

    def _perform(self, slot: ChildSlot, assignment: Assignment, request: PerformRequest) -> None:
        def give_up_later_tasks() -> None:
            if len(assignment.unanswered) > 1:
                assignment.cancel(keep=1)
                self._on_change()
            assignment.is_late = True
            self._kill_if_unwanted(slot, assignment)

        times = []
        to_conclude = None
        try:
            for answer in slot.perform(request, give_up_later_tasks, alone=assignment.alone):
                message, future = assignment.unanswered.popleft()
                if answer.awaits_conclusion:
                    to_conclude = (message, future, answer)
                else:
                    future.set_result(answer.result)
                times.append(TaskTimes(answer.seconds, answer.cpu_seconds))
        except Exception as error:
            if assignment.unanswered and not to_conclude:
                message, future = assignment.unanswered.popleft()
                self._log(message, error.with_traceback(None))  # our frames say nothing about the task
                future.set_exception(error)
        assignment.cancel()
        self.pace.note_tasks(times, child_goes_on=not (to_conclude or slot.is_spent), now=time.monotonic())
        if to_conclude:
            self._conclude_when_settled(slot, request.subscription, *to_conclude)

    def _conclude_when_settled(
        self, slot: ChildSlot, subscription: str, message: Message, future: Future[Any], answer: ChildAnswer
    ) -> None:
        """Reports an answer, and gives the child nothing else until the consumer calls `release`."""
        verdict: SimpleQueue[bool] = SimpleQueue()
        with self._changed:
            del self._busy[slot]
            self._held[future] = verdict
            self._changed.notify_all()
            if answer.error:
                error = answer.error.make_copy()
                if not answer.error.is_caused_by_sigterm:
                    note_logged(message, error)  # by the child
                future.set_exception(error)
            else:
                future.set_result(answer.result)
        self._on_change()
        if verdict.get():
            self._conclude(slot, ConcludeRequest(subscription, message, answer.error))

    def _conclude(self, slot: ChildSlot, request: ConcludeRequest) -> None:
        try:
            slot.conclude(request)
        except Exception as error:
            self._log(request.message, error)

    def _log(self, message: Message, error: Exception) -> None:
        if not isinstance(error, StoppedError):
            Context().run(self._handler.log_failure, message, error)  # without the consumer's breadcrumbs

    def _next_assignment(self, slot: ChildSlot) -> Assignment | None:
        """Returns the slot's next assignment, or None when the slot is to end."""
        with self._changed:
            self._busy.pop(slot, None)
            self._changed.notify_all()
            self.cancel_late()
            inbox: SimpleQueue[Assignment | None] = SimpleQueue()
            if self._waiting:
                self._busy[slot] = self._waiting.popleft()
                inbox.put(self._busy[slot])
            elif self._is_closed:
                return None
            else:
                self._idle[slot] = inbox
        self._on_change()
        with suppress(Empty):
            return inbox.get(timeout=IDLE_SECONDS)
        with self._changed:
            if self._idle.pop(slot, None):
                del self._threads[slot]
                return None
        return inbox.get()  # it has just been given one

    def _enter_child(self, alone: bool) -> ChildProcess:
        if alone or self._handler.threads == 1:
            return self._start_child(1)
        with self._choosing_child:
            self._shared_children = [child for child in self._shared_children if not child.is_spent]
            for child in self._shared_children:
                if child.enter():
                    return child
            child = self._start_child(self._handler.threads)
            self._shared_children.append(child)
            return child
