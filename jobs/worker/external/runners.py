"""Defines what the executor asks of a runner, which performs its effects: in threads, or in child processes."""

from __future__ import annotations

from typing import Any, Protocol

from jobs.worker.external.effects import Effect


class Runner(Protocol):
    """Performs the effects of one consumer. `running` are those that it has begun and that are not collected yet."""

    def free_slots(self, allowed: int) -> int:
        """Returns how many of the effects that the limits allow can start now."""

    def room_to_prefetch(self, free: int, unsettled: int) -> int:
        """Returns how many messages a claim may take beyond the `free` slots."""

    def begin(self, tasks: list[tuple[Effect, Any]]) -> None:
        """Gives each effect a future for what `perform` makes of its task."""

    def note_claim(self, seconds: float) -> None:
        """Notes how long it took to claim and begin the messages of a claim."""

    def requeue_not_begun(self, running: list[Effect]) -> list[Effect]:
        """Requeues the prefetched messages that will not begin here. Returns their effects."""

    def stop_cancelled(self, event_id: str) -> None:
        """Stops the effect of a cancelled message, if it can. Any thread may call it."""

    def look_for_cancelled(self, running: list[Effect]) -> None:
        """Stops the effects whose cancellation has reached us by no notification, if it can."""

    def was_interrupted(self, effect: Effect) -> bool:
        """Returns whether the runner has ended a failed effect for a reason that is not the effect's own."""

    def conclude(self, effect: Effect) -> None:
        """Ends the runner's part in an effect, when the executor has done with it."""

    def find_overdue(self, running: list[Effect]) -> list[Effect]:
        """Returns the effects that have passed their time limit and cannot be stopped."""

    def wait_for_any(self, running: list[Effect], seconds: float) -> None:
        """Waits until an effect is done, at most this many seconds."""

    def wait_for_all(self, running: list[Effect], seconds: float) -> None:
        """Waits about this many seconds for the effects that could be settled together."""

    def stop(self) -> None:
        """Starts no more effects, and ends those that run if it can."""

    def close(self) -> None:
        """Ends what is idle. Call it last."""
