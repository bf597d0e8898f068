"""Learns how many connections a mail server allows, from its refusals. Pure; pool.py calls it under its lock.

Like Postfix's own client, it gives way at once and asks for more slowly.
"""

from __future__ import annotations

import math

EMAILS_PER_STEP = 20  # after this many accepted emails, the server is asked for one more connection
# A worker gets no connection while other workers have them all. The pause keeps its failures from opening the circuit
# breaker: they stay fewer than the others' successes, and five of them take longer than a connection stays idle.
PAUSE_SECONDS = 2.0


class AdaptiveLimit:
    """The connections that the server seems to allow. There is no limit until it refuses one."""

    def __init__(self) -> None:
        self._allowed = math.inf
        self._accepted = 0  # emails since the limit last changed
        self._paused_until = -math.inf

    def has_room(self, in_use: int, *, at_most: int) -> bool:
        """Returns whether another connection may be used. `at_most` is the operator's limit, or 0 for none."""
        if at_most and in_use >= at_most:
            return False
        return in_use < self._allowed

    def seconds_to_pause(self, now: float) -> float:
        return max(self._paused_until - now, 0.0)

    def note_refused(self, *, remaining: int, now: float) -> None:
        """Lowers the limit to the connections that remain. If there are none, it allows one after a pause."""
        self._accepted = 0
        if remaining:
            self._allowed = min(self._allowed, remaining)
        else:
            self._allowed = 1
            self._paused_until = now + PAUSE_SECONDS

    def note_accepted(self) -> None:
        self._accepted += 1
        if self._accepted == EMAILS_PER_STEP:
            self._accepted = 0
            self._allowed += 1
