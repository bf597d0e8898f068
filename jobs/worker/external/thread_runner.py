"""Performs effects in threads of the worker. A thread cannot be stopped, so an effect ends at the latest with it."""

from __future__ import annotations

import time
from collections.abc import Callable
from concurrent.futures import ALL_COMPLETED, FIRST_COMPLETED, Executor, wait
from functools import partial
from typing import Any

from jobs.conf import settings
from jobs.lib import contexts, tracing
from jobs.lib.database.waiting import ConnectionWait, RefusedConnection
from jobs.lib.effect_slots import current_effect
from jobs.subscriptions import External
from jobs.worker.external.effect_threads import EffectThreads
from jobs.worker.external.effects import Effect
from jobs.worker.handler_calls import call


class ThreadRunner:
    """The Runner of `External` handlers, and of tasks where there are no children, as in tests.

    `on_change` is called when an effect ends or releases its slot, and `on_settled` when the executor has done with it.
    `on_refusal` is called while an effect waits for a connection.
    """

    def __init__(
        self,
        subscription: str,
        handler: External,
        on_change: Callable[[], None],
        on_refusal: Callable[[RefusedConnection], None],
        *,
        pool: Executor | None = None,
        on_settled: Callable[[Effect], None] = lambda effect: None,
    ) -> None:
        self._subscription = subscription
        self._handler = handler
        self._on_change = on_change
        self._on_refusal = on_refusal
        self._on_settled = on_settled
        self._pool = pool or EffectThreads(subscription)

    def free_slots(self, allowed: int) -> int:
        return allowed

    def room_to_prefetch(self, free: int, unsettled: int) -> int:
        return 0

    def begin(self, tasks: list[tuple[Effect, Any]]) -> None:
        for effect, task in tasks:
            future = self._pool.submit(self._perform, effect, task)
            effect.run(future)
            future.add_done_callback(lambda _: self._on_change())

    def _perform(self, effect: Effect, task: Any) -> Any:
        """Performs an effect, in a thread of the pool."""

        def release_slot() -> None:
            effect.has_slot = False
            self._on_change()

        def note_refusal(refusal: RefusedConnection) -> None:
            effect.began_at += refusal.seconds  # the wait is no part of its time limit
            self._on_refusal(refusal)

        if (early := effect.began_at - time.monotonic()) > 0:
            time.sleep(early)
        perform = tracing.wrap_perform(self._subscription, effect.message, partial(call, self._handler.perform))
        effect.context = contexts.new_context()
        current_effect.on_release = release_slot
        try:
            return effect.context.run(ConnectionWait(note_refusal).call, perform, task)
        finally:
            current_effect.on_release = None

    def note_claim(self, seconds: float) -> None:
        pass

    def requeue_not_begun(self, running: list[Effect]) -> list[Effect]:
        return []

    def stop_cancelled(self, event_id: str) -> None:
        pass

    def look_for_cancelled(self, running: list[Effect]) -> None:
        pass

    def was_interrupted(self, effect: Effect) -> bool:
        return False

    def conclude(self, effect: Effect) -> None:
        self._on_settled(effect)

    def find_overdue(self, running: list[Effect]) -> list[Effect]:
        earliest = time.monotonic() - (self._handler.time_limit or settings.EXTERNAL_TIME_LIMIT).total_seconds()
        return [each for each in running if each.began_at < earliest and each.future and not each.future.done()]

    def wait_for_any(self, running: list[Effect], seconds: float) -> None:
        wait([each.future for each in running if each.future], timeout=seconds, return_when=FIRST_COMPLETED)

    def wait_for_all(self, running: list[Effect], seconds: float) -> None:
        wait([each.future for each in running if each.future], timeout=seconds, return_when=ALL_COMPLETED)

    def stop(self) -> None:
        self._pool.shutdown(wait=False)

    def close(self) -> None:
        self._pool.shutdown(wait=False)
