"""Sends one request at a time to a child, and watches the time limit of its tasks.

Guarantee: when a task has failed because of its child, that child and all that it had started have been killed,
and its sessions in Postgres have ended.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from datetime import timedelta

from jobs.errors import StoppedError, ThrottledError, TimeLimitError
from jobs.lib.database.waiting import RefusedConnection
from jobs.worker.external.children.line import ChildLine
from jobs.worker.external.children.process import ChildProcess
from jobs.worker.external.children.protocol import (
    ChildAnswer,
    ConcludeRequest,
    EndOfRequest,
    MoreTime,
    PerformRequest,
)

NOT_BEGUN = "the worker was stopped before the task began"


class ChildSlot:
    """A channel to a child, from the first request until `close`. `enter_child(alone)` gives it a place in a child.

    A request raises TimeLimitError or ChildDiedError, StoppedError if the worker has killed the child for another
    reason, and ThrottledError if no child could be started. `on_refusal` is called while a task waits for a connection.
    """

    def __init__(
        self,
        enter_child: Callable[[bool], ChildProcess],
        time_limit: timedelta,
        on_refusal: Callable[[RefusedConnection], None],
    ) -> None:
        self._enter_child = enter_child
        self._time_limit = time_limit
        self._on_refusal = on_refusal
        self._line: ChildLine | None = None
        self.is_interrupted = False  # by the worker's stop: no further request begins

    def perform(self, request: PerformRequest, on_late: Callable[[], None], *, alone: bool) -> Iterator[ChildAnswer]:
        """Sends a request to the child, and yields its answers.

        Calls `on_late` when no task after the next unanswered one can begin any more.
        """
        if alone or self.is_spent:
            self.close()
        line = self._send(request, alone=alone, late_at=request.begin_by, on_late=on_late)
        line.wait_for_bell(request.begin_by)
        for message, _ in request.tasks:
            limit = message.own_time_limit or self._time_limit
            answer = self._next_answer(line, limit, late_at=request.begin_by, on_late=on_late)
            if answer is None:
                return
            yield answer
        self._wait_for_end(line)

    def conclude(self, request: ConcludeRequest) -> None:
        """Asks the child that performed a message to conclude it, even if it is spent, or a new one if it has died."""
        self._wait_for_end(self._send(request, alone=False, late_at=0.0, on_late=lambda: None))

    @property
    def is_spent(self) -> bool:
        return self._line is not None and self._line.child.is_spent

    def skip_later_tasks(self) -> None:
        """Lets the child begin no further task of its request. Any thread may call it."""
        if line := self._line:
            line.ring()

    def kill_child(self) -> None:
        """Kills the slot's child, if it has one. Any thread may call it."""
        if line := self._line:
            line.child.kill()

    def close(self) -> None:
        line, self._line = self._line, None
        if line:
            line.close()

    def _send(
        self, request: PerformRequest | ConcludeRequest, *, alone: bool, late_at: float, on_late: Callable[[], None]
    ) -> ChildLine:
        if self._line and self._line.send(request):
            return self._line
        self.close()  # its child has died while it was idle
        try:
            line = self._line = ChildLine(self._enter_child(alone))
            if not line.has_news_by(late_at):  # a fresh child takes seconds
                on_late()
            line.wait_until_ready()
        except (OSError, EOFError) as error:
            self.close()
            if self.is_interrupted:
                raise StoppedError(NOT_BEGUN) from None
            raise ThrottledError(f"No process could be started for the task: {error!r}") from error
        if self.is_interrupted:
            raise StoppedError(NOT_BEGUN)
        line.send(request)
        return line

    def _wait_for_end(self, line: ChildLine) -> None:
        self._next_answer(line, self._time_limit, late_at=0.0, on_late=lambda: None)

    def _next_answer(
        self, line: ChildLine, limit: timedelta, *, late_at: float, on_late: Callable[[], None]
    ) -> ChildAnswer | None:
        """Returns the child's next answer, or None at the end of the request."""
        deadline = time.monotonic() + limit.total_seconds()
        try:
            while True:
                if not line.has_news_by(late_at):
                    on_late()
                received = line.receive(deadline)
                if isinstance(received, RefusedConnection):
                    self._on_refusal(received)
                elif not isinstance(received, MoreTime):
                    break
                deadline += received.seconds
        except TimeoutError:
            line.child.kill(with_stacks=True)
            line.child.end_sessions()
            raise line.with_stacks(past_time_limit(limit)) from None
        except (EOFError, ConnectionError):
            death = line.child.explain_death()
            line.child.end_sessions()
            if self.is_interrupted:
                raise StoppedError("the worker was stopped before this had ended") from None
            if line.child.was_killed:
                raise StoppedError("another task in the same process was cancelled or passed its time limit") from None
            raise line.with_stacks(death) from None
        if isinstance(received, EndOfRequest):
            if received.is_spent:
                line.child.is_spent = True
            return None
        assert isinstance(received, ChildAnswer)
        return received


def past_time_limit(limit: timedelta) -> TimeLimitError:
    return TimeLimitError(f"The task was ended at its time limit of {limit.total_seconds():g} s.")
