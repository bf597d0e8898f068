"""Declares a handler whose effects a worker performs in child processes."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from typing import Any

from jobs.messages import Message
from jobs.queue.leases import RecordStatement
from jobs.subscriptions import External
from jobs.worker.external.effects import Effect, Stage


@dataclass(frozen=True, kw_only=True)
class InChildren(External):
    """An External handler whose `perform` runs in a child. What that takes and returns must suit pickle.

    record_statement  replaces `record`: returns the SQL for these results, so that settling takes one round trip
    around_record     returns the context manager in which these messages are acknowledged
    threads           how many of the `at_once` effects share a child
    runs_alone        says of what `prepare` returned that it needs a child to itself, whatever `threads` says
    undo_prepare      is called in the transaction that requeues messages whose effects never began
    find_cancelled    returns the event ids of those messages that were cancelled since their claim
    log_failure       logs an error that the child could not log, such as its own death
    conclude          is called after the commit that has acknowledged or dead-lettered a message, with the error if
                      there was one. It runs in the child and the context of `perform`, if those still exist
    needs_conclusion  says of a result whether `conclude` has anything to do. The child waits for the commit then
    """

    record_statement: Callable[[Sequence[Any]], RecordStatement]
    around_record: Callable[[Sequence[Message]], AbstractContextManager[None]]
    threads: int
    runs_alone: Callable[[Any], bool]
    undo_prepare: Callable[[Sequence[Message]], None]
    find_cancelled: Callable[[Sequence[Message]], set[str]]
    log_failure: Callable[[Message, BaseException], None]
    conclude: Callable[[Message, BaseException | None], None]
    needs_conclusion: Callable[[Any], bool]

    def conclude_without_child(self, effect: Effect) -> None:
        """Calls `conclude` for an effect that a thread has performed, as in tests."""
        if not effect.is_over:
            return
        if effect.stage is Stage.FAILED:
            effect.context.run(self.conclude, effect.message, effect.error)
        elif effect.future and self.needs_conclusion(effect.result):
            effect.context.run(self.conclude, effect.message, None)


@dataclass(frozen=True)
class ChildLimits:
    """A child is replaced when it has run so many tasks, or has grown by so many megabytes since its start."""

    tasks: int | None = None
    megabytes: int = 256
