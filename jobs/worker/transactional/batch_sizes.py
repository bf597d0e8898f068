"""Keeps batches large enough to be cheap, and small enough to end in time."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from jobs.conf import settings
from jobs.messages import Message

# A batch costs as much as some dozen messages. In a stream of small batches a consumer pauses between them, so that
# they grow. A single message, or the first of many, is handled at once. CPU time counts, because on a busy machine or a
# slow disk a batch takes longer but costs no more.
SMALL_BATCH = 200  # messages; the cost of a larger batch hardly counts
SMALL_BATCH_SHARE = 1 / 16  # of a consumer's time may go into small batches
SMALL_BATCH_CREDIT = 0.12  # seconds of small batches that an idle consumer handles without a pause
LONGEST_COUNTED = 0.02  # seconds of one batch; the rest of a longer one is its handler's time

FIRST_BATCH = 25  # messages, while a worker does not know how fast a handler is
MAX_GROWTH = 20  # from one batch to the next
TARGET_SHARE = 0.2  # of HANDLER_TIME_LIMIT: how long a batch should take at most
DEADLINE_SHARE = 0.8  # of HANDLER_TIME_LIMIT: when a batch of several messages is given up


class SmallBatchPauses:
    """Computes the pauses of one consumer between small batches. `now` is the time of a monotonic clock."""

    def __init__(self, now: float) -> None:
        self._credit = SMALL_BATCH_CREDIT
        self._at = now

    def after(self, cpu_seconds: float, now: float) -> float:
        """Returns how long to pause after a small batch that took so much CPU time."""
        earned = SMALL_BATCH_SHARE * (now - self._at)
        self._credit = min(self._credit + earned, SMALL_BATCH_CREDIT) - min(cpu_seconds, LONGEST_COUNTED)
        self._at = now
        return max(-self._credit / SMALL_BATCH_SHARE, 0.0)


class BatchSize:
    """The most messages of one subscription that a consumer takes at once, judging by the speed of its handler."""

    def __init__(self, first: int) -> None:
        self.limit = first

    def record(self, count: int, seconds: float) -> None:
        """Records how long the handler took for so many messages."""
        target = TARGET_SHARE * settings.HANDLER_TIME_LIMIT.total_seconds()
        fitting = count * target / max(seconds, 1e-6)
        if seconds > target:
            self.limit = max(int(fitting), 1)
        else:
            self.limit = max(self.limit, min(math.ceil(fitting), MAX_GROWTH * count))


class SlowBatchError(Exception):
    """The handler would not finish its batch in time. No message is to blame."""


class TimedBatch(list[Message]):
    """The messages for a handler. Once their time is over, taking the next one raises, as does the next statement.

    A handler that has become slow since its last batch is stopped in this way before it counts as hung.
    """

    def __init__(self, messages: Sequence[Message]) -> None:
        super().__init__(messages)
        seconds = DEADLINE_SHARE * settings.HANDLER_TIME_LIMIT.total_seconds()
        self._deadline = time.monotonic() + seconds if len(messages) > 1 else math.inf
        self.was_stopped = False

    def __iter__(self) -> Iterator[Message]:
        for message in super().__iter__():
            if time.monotonic() > self._deadline:
                self._stop()
            yield message

    def before_statement(self, execute: Callable[..., Any], *statement: Any) -> Any:
        """Stops a batch that is past its deadline, as an execute wrapper for Django.

        It raises only once, so that savepoints can be rolled back.
        """
        if not self.was_stopped and time.monotonic() > self._deadline:
            self._stop()
        return execute(*statement)

    def end(self) -> None:
        """Lifts the deadline, for callbacks that run after the commit."""
        self._deadline = math.inf

    def _stop(self) -> None:
        self.was_stopped = True
        raise SlowBatchError
