"""Decides from the last tasks how many to prefetch, and how many children to give them to. It reads no clock.

Quick tasks cost less than their claim, so each child gets several at once. Other tasks go to children one by one, and a
small reserve of them keeps the children busy while the worker waits for the database.
"""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Sequence
from statistics import fmean, median_low
from typing import NamedTuple

# A task that has not begun so long after its claim is requeued. With less, a busy host would find no task quick.
PREFETCH_SECONDS = 0.25
PLANNED_SECONDS = PREFETCH_SECONDS / 2  # the work that a child gets at once
QUICK_SECONDS = 0.015  # on average
RECENT_TASKS = 64
RECENT_CLAIMS = 5
RATE_SECONDS = 1.0  # over which the ends of tasks are counted
# In claims, which take two round trips: a task that ends just after a claim is replaced after six.
REPLACEMENT_CLAIMS = 3


class TaskTimes(NamedTuple):
    seconds: float
    cpu_seconds: float


class Pace:
    """Remembers the last tasks and claims of one subscription. Any thread may note tasks."""

    def __init__(self) -> None:
        self._recent: deque[TaskTimes] = deque(maxlen=RECENT_TASKS)
        self._ended_at: deque[float] = deque(maxlen=8 * RECENT_TASKS)
        self._claim_seconds: deque[float] = deque([0.0], maxlen=RECENT_CLAIMS)
        self._in_a_row: deque[TaskTimes] = deque(maxlen=RECENT_TASKS)  # since tasks were last assigned

    def note_tasks(self, times: Sequence[TaskTimes], *, child_goes_on: bool, now: float) -> None:
        """Notes tasks that have ended. `child_goes_on`: their child could have begun another at once."""
        self._recent.extend(times)
        self._ended_at.extend([now] * len(times))
        if child_goes_on:
            self._in_a_row.extend(times)

    def note_claim(self, seconds: float) -> None:
        self._claim_seconds.append(seconds)

    def are_quick(self) -> bool:
        recent = list(self._recent)
        return not recent or _mean_seconds(recent) < QUICK_SECONDS

    def count_batched(self, free_slots: int) -> int:
        """Returns how many quick tasks to prefetch."""
        return count_prefetch(list(self._in_a_row), free_slots)

    def take_batched(self) -> list[TaskTimes]:
        """Returns the tasks that `count_batched` went by, and forgets them: each vouches for one claim."""
        times = list(self._in_a_row)
        self._in_a_row.clear()
        return times

    def count_reserve(self, now: float) -> int:
        """Returns how many tasks end while one is replaced, but no more than would begin in time."""
        per_second = sum(ended_at > now - RATE_SECONDS for ended_at in list(self._ended_at)) / RATE_SECONDS
        claim_seconds = median_low(self._claim_seconds)
        needed = round(per_second * claim_seconds * REPLACEMENT_CLAIMS)
        in_time = round(per_second * (claim_seconds + PLANNED_SECONDS))
        return min(needed, in_time)


def count_prefetch(recent: Sequence[TaskTimes], free_slots: int) -> int:
    """Returns how many tasks would begin in time after those that find a free slot."""
    if not recent:
        return 0
    per_slot = int(PLANNED_SECONDS / _mean_seconds(recent))
    return min(free_slots * per_slot, 2 * len(recent))  # one quick task says little about the next sixty


def count_children(recent: Sequence[TaskTimes], *, tasks: int, free_slots: int, cores: int) -> int:
    """Returns how many of the free slots are worth using for tasks that were prefetched.

    Quick tasks that mostly compute gain nothing from more children than cores, and lose a third by the switches between
    them. Waiting for a core looks like waiting for a server, so a quarter of the recent tasks is evidence enough.
    """
    computing = sum(times.cpu_seconds > times.seconds / 2 for times in recent)
    if not recent or computing < len(recent) / 4:
        return free_slots
    to_begin_in_time = math.ceil(tasks * _mean_seconds(recent) / PLANNED_SECONDS)
    return min(max(cores, to_begin_in_time), free_slots)


def _mean_seconds(recent: Sequence[TaskTimes]) -> float:
    return max(fmean(times.seconds for times in recent), 1e-6)
