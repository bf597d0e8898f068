"""Decides how many effects a consumer runs at once while connections are short. Pure.

Nobody knows how many connections are ours to take, since web servers and other workers share the limit. So refusals
halve the number, and it grows again step by step.
"""

from __future__ import annotations

import math

HALVING_SECONDS = 3.0  # between two halvings: idle children and threads need two seconds to close their connections
GROWTH_SECONDS = 10.0  # without a refusal, for each step
GROWTH_STEPS = 8  # back to the full number


class ShortageLimit:
    """The limit of one consumer, which otherwise runs `at_once` effects. Times are those of a monotonic clock."""

    def __init__(self, at_once: int) -> None:
        self._at_once = at_once
        self._halved_to = at_once
        self._halved_at = -math.inf

    def note_refusal(self, at: float, *, running: int) -> None:
        if at > self._halved_at + HALVING_SECONDS:
            in_use = min(running, self.concurrency(at) or self._at_once)
            self._halved_to, self._halved_at = max(in_use // 2, 1), at

    def concurrency(self, now: float) -> int | None:
        """Returns how many effects may run at once during a shortage, or None if there is none."""
        steps = int(min((now - self._halved_at) / GROWTH_SECONDS, GROWTH_STEPS))
        allowed = self._halved_to + steps * math.ceil(self._at_once / GROWTH_STEPS)
        return allowed if allowed < self._at_once else None
