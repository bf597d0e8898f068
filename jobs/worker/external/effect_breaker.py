"""Tells a route's circuit breaker how its effects have ended, and keeps the probe of a half-open circuit."""

from __future__ import annotations

from collections.abc import Sequence

from jobs.errors import AwayError, RejectedError, UnknownOutcomeError
from jobs.queue.settle import clean_text
from jobs.worker.external.circuit_breaker import CircuitBreaker, CircuitState
from jobs.worker.external.effects import Effect
from jobs.worker.retries import reason_of, shortest_wait


class EffectBreaker:
    """The circuit breaker of one consumer. Without a name, the circuit is always closed."""

    def __init__(self, name: str | None) -> None:
        self._breaker = CircuitBreaker(name) if name else None
        self._token: int | None = None  # while we may make the one probe

    def state(self) -> CircuitState:
        """Returns which effects may start. While our own probe runs, the circuit is open for us."""
        state = self._breaker.circuit_state() if self._breaker else CircuitState.CLOSED
        return CircuitState.OPEN if state is CircuitState.HALF_OPEN and self._token is not None else state

    def take_probe(self) -> bool:
        """Returns whether our next effect is the probe."""
        self._token = self._breaker.take_probe() if self._breaker else None
        return self._token is not None

    def release_probe(self) -> None:
        """Lets another worker make the probe, if we have it. Call it when no effect of ours will make it."""
        if self._breaker and self._token is not None:
            self._breaker.release(self._token)
            self._token = None

    def report_answers(self, effects: Sequence[Effect]) -> None:
        """Records that the other side has answered these effects."""
        if self._breaker and effects:
            has_probe = any(effect.is_probe for effect in effects)
            self._breaker.succeeded(len(effects), token=self._token if has_probe else None)
            if has_probe:
                self._token = None

    def report_failure(self, effect: Effect, error: BaseException) -> float:
        """Records a failed effect. Returns the seconds until the next probe if the other side is unavailable."""
        if isinstance(error, RejectedError) or not isinstance(error, AwayError | UnknownOutcomeError):
            self.report_answers([effect])
            return 0.0
        if self._breaker is None or (isinstance(error, AwayError) and not error.whole):
            return 0.0
        # No answer counts as a failure of the provider and of the message. Its pause is the message's alone.
        until_probe = self._breaker.failed(
            clean_text(reason_of(error), 2_000),
            retry_after=shortest_wait(error) if isinstance(error, AwayError) else 0.0,
            token=self._token if effect.is_probe else None,
        )
        if effect.is_probe:
            self._token = None
        return until_probe
