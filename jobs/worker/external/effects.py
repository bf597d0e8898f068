"""Defines an external side effect, from its claim until it is settled.

    CLAIMED ──prepare──▶ RUNNING ──perform──▶ FINISHED ──record──▶ acknowledged
       └───────────────────┴──▶ FAILED ──▶ retried or dead-lettered

An effect changes its stage only in memory, and is forgotten only after a commit. So after an error of the database, the
consumer goes on where it was, and nothing that has finished is performed again.
"""

from __future__ import annotations

from concurrent.futures import Future
from contextvars import Context
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Any

from jobs.messages import Message
from jobs.queue.leases import Claim


class Stage(Enum):
    CLAIMED = auto()
    RUNNING = auto()
    FINISHED = auto()  # or no longer wanted, or in the ledger already
    FAILED = auto()


@dataclass(eq=False)
class Effect:
    claim: Claim
    message: Message
    is_probe: bool = False  # of a half-open circuit
    stage: Stage = Stage.CLAIMED
    future: Future[Any] | None = None  # once it has begun
    context: Context = field(default_factory=Context)  # so that it inherits no language or time zone from another
    began_at: float = 0.0
    has_slot: bool = True  # it counts toward `at_once`
    result: Any = None
    error: BaseException | None = None
    until_probe: float = 0.0  # seconds for which its failure has opened the circuit
    alone: bool = False  # `prepare` or `record` has failed for it, and gets it without others from now on
    has_lost_connection: bool = False  # in that `prepare` or `record`
    has_lease: bool = True
    hook_failures: int = 0  # of `on_failure`, which gets a second try after a lost connection
    failed_records: int = 0
    record_at: float = 0.0  # its result or its failure is not recorded before this time
    is_over: bool = False  # we have acknowledged or dead-lettered its message

    def run(self, future: Future[Any]) -> None:
        self.stage, self.future = Stage.RUNNING, future

    def has_begun(self) -> bool:
        return self.future is not None

    def has_just_succeeded(self) -> bool:
        """Returns whether `perform` has returned a result that is not collected yet."""
        if self.stage is not Stage.RUNNING or self.future is None:
            return False
        return self.future.done() and not self.future.cancelled() and self.future.exception() is None

    def finish(self, result: Any = None) -> None:
        self.stage, self.result = Stage.FINISHED, result
        self.alone = self.has_lost_connection = False

    def fail(self, error: BaseException) -> None:
        self.stage, self.error = Stage.FAILED, error


def in_groups(effects: list[Effect], *, across_claims: bool = False) -> list[list[Effect]]:
    """Returns the effects that go to a handler together: those of one claim or partition, unless they go alone."""
    groups: dict[object, list[Effect]] = {}
    for effect in effects:
        shared = effect.claim.partition if across_claims else effect.claim.token
        groups.setdefault(effect if effect.alone else shared, []).append(effect)
    return list(groups.values())
