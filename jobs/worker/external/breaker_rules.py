"""Computes the next state of a circuit breaker from a result, without the database."""

from __future__ import annotations

import random
from collections.abc import Callable
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from jobs.conf import settings

# Counts are halved above this multiple of BREAKER_FAILURES, so that old results do not outweigh recent ones.
MAX_COUNT_FACTOR = 20


@dataclass(frozen=True)
class BreakerRow:
    """A breaker's row. Its circuit is closed while `opened_at` is None. `level` counts the waits so far."""

    failed: int = 0
    succeeded: int = 0
    last_failed_at: datetime | None = None
    opened_at: datetime | None = None
    probe_at: datetime | None = None
    probe_token: int | None = None
    probe_until: datetime | None = None
    level: int = 0

    @property
    def is_open(self) -> bool:
        return self.opened_at is not None

    def may_probe(self, now: datetime) -> bool:
        if self.probe_at is None or now < self.probe_at:
            return False
        return self.probe_until is None or now >= self.probe_until

    def with_probe(self, token: int, now: datetime) -> BreakerRow:
        return replace(self, probe_token=token, probe_until=now + settings.EXTERNAL_TIME_LIMIT)

    def without_probe(self, token: int) -> BreakerRow:
        """Returns the state without the probe's lease, so that another worker can make the probe."""
        return replace(self, probe_token=None, probe_until=None) if self.probe_token == token else self

    def after_success(self, count: int, token: int | None) -> BreakerRow:
        """Returns the state after successes. Only a successful probe, whose `token` this is, closes an open circuit."""
        if self.is_open:
            if token is None or token != self.probe_token:
                return self
            # The level stays until the failure is forgotten, so a circuit that reopens at once waits longer each time.
            return BreakerRow(level=self.level, last_failed_at=self.last_failed_at)
        return replace(self, succeeded=self.succeeded + count)._with_limited_counts() if self.failed else self

    def after_failure(
        self,
        now: datetime,
        retry_after: timedelta,
        token: int | None,
        uniform: Callable[[float, float], float] = random.uniform,
    ) -> BreakerRow:
        """Returns the state after a failure. `token` is that of a failed probe; the service asked for `retry_after`."""
        if self.is_open:
            if token is not None and token == self.probe_token:
                return self._with_wait(now, retry_after, uniform)
            # This effect started before the circuit opened, so only its `retry_after` matters.
            later = max(self.probe_at or now, now + retry_after)
            return replace(self, last_failed_at=now, probe_at=later if retry_after else self.probe_at)
        is_forgotten = self.last_failed_at is not None and now - self.last_failed_at > settings.BREAKER_MEMORY
        state = BreakerRow() if is_forgotten else self
        state = replace(state, failed=state.failed + 1, last_failed_at=now)._with_limited_counts()
        if retry_after or (state.failed >= settings.BREAKER_FAILURES and state.failed >= state.succeeded):
            return replace(state, opened_at=now)._with_wait(now, retry_after, uniform)
        return state

    def _with_wait(self, now: datetime, retry_after: timedelta, uniform: Callable[[float, float], float]) -> BreakerRow:
        longest = min(settings.BREAKER_FIRST_WAIT * 2 ** min(self.level, 30), settings.BREAKER_LONGEST_WAIT)
        return replace(
            self,
            last_failed_at=now,
            probe_at=now + max(longest * uniform(0.5, 1.0), retry_after),
            probe_token=None,
            probe_until=None,
            level=self.level + 1,
        )

    def _with_limited_counts(self) -> BreakerRow:
        if self.failed + self.succeeded <= MAX_COUNT_FACTOR * settings.BREAKER_FAILURES:
            return self
        return replace(self, failed=-(-self.failed // 2), succeeded=self.succeeded // 2)
