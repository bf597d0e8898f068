"""Decides from the last tasks how many to claim ahead, and how many children to give them to. Pure."""

from __future__ import annotations

import math
from collections.abc import Sequence
from statistics import fmean
from typing import NamedTuple

# A task that has not begun so long after its claim is put back. With less, a busy host would find no task quick.
AHEAD_SECONDS = 0.25
PLANNED_SECONDS = AHEAD_SECONDS / 2  # the work that a child gets at once


class TaskTimes(NamedTuple):
    seconds: float
    cpu_seconds: float


def count_ahead(recent: Sequence[TaskTimes], free_slots: int) -> int:
    """Returns how many tasks would begin in time after those that find a free slot."""
    if not recent:
        return 0
    per_slot = int(PLANNED_SECONDS / _mean_seconds(recent))
    return min(free_slots * per_slot, 2 * len(recent))  # one quick task says little about the next sixty


def count_children(recent: Sequence[TaskTimes], *, tasks: int, free_slots: int, cores: int) -> int:
    """Returns how many of the free slots are worth using for tasks that were claimed ahead.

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
