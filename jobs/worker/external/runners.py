"""Defines what the executor asks of a runner, which performs its effects: in threads, or in child processes."""

from __future__ import annotations

from typing import Any, Protocol

from jobs.worker.external.effects import Effect


class Runner(Protocol):
    """Performs the effects of one consumer. `running` are those that it has begun and that are not collected yet."""

    def free_slots(self, allowed: int) -> int:
        """Returns how many of the effects that the limits allow can start now."""

    def room_ahead(self, free: int, unsettled: int) -> int:
        """Returns how many messages a claim may take beyond the `free` slots."""

    def begin(self, tasks: list[tuple[Effect, Any]]) -> None:
        """Gives each effect a future for what `perform` makes of its task."""

    def note_claim(self, seconds: float) -> None:
        """Is called after each claim, with the time that it took to claim and begin its messages."""

    def requeue_not_begun(self, running: list[Effect]) -> list[Effect]:
        """Puts the messages back that were claimed ahead and will not begin here. Returns their effects."""

    def stop_cancelled(self, event_id: str) -> None:
        """Stops the effect of a cancelled message, if it can. Any thread may call it."""

    def look_for_cancelled(self, running: list[Effect]) -> None:
        """Stops the effects whose cancellation has reached us by no notification, if it can."""

    def was_interrupted(self, effect: Effect) -> bool:
        """Returns whether the runner has ended a failed effect for a reason that is not the effect's own."""

    def conclude(self, effect: Effect) -> None:
        """Is called when the executor has done with an effect."""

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
