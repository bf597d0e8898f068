"""Describes what one subscription did with one event: steps in the order of time, and the present state.

Works on records that are already loaded; makes no queries.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from enum import StrEnum
from typing import TYPE_CHECKING, Any

from jobs.lib.plurals import count_of
from jobs.lib.time_format import read_time

if TYPE_CHECKING:
    from jobs.models import AuditEntry, DeadLetter, PastDelivery

APPLIED = ("applied", "older", "suppressed")  # outcomes of a redrive


class TimelineState(StrEnum):
    PUBLISHED = "published"
    AVAILABLE = "available"
    IN_FLIGHT = "in-flight"
    ACKED = "acked"
    REDELIVERED = "redelivered"
    DEAD_LETTERED = "dead-lettered"
    DECIDED = "decided"
    CANCELLED = "cancelled"
    UNKNOWN = "not known"

    @property
    def label(self) -> str:
        """Returns the state's name on pages. The values are part of the JSON output and of the style sheet."""
        return _STATE_LABELS.get(self, self.value)


_STATE_LABELS = {
    TimelineState.IN_FLIGHT: "in flight",
    TimelineState.ACKED: "acknowledged",
    TimelineState.REDELIVERED: "retried",
    TimelineState.UNKNOWN: "unknown",
}


@dataclass(frozen=True)
class TimelineStep:
    """One step of a timeline, and the dead letter that it is about, if any."""

    at: datetime | None
    state: TimelineState
    description: str
    dead_letter_id: int | None = None


@dataclass(frozen=True)
class QueuedDelivery:
    """A delivery that waits or is in flight. Without an id, it may wait behind those that were read."""

    delivery_id: int | None
    visible_at: datetime
    receive_count: int
    first_received_at: datetime | None
    failures: Sequence[Mapping[str, Any]]
    leased: bool
    visible: bool


@dataclass(frozen=True)
class DeliveryFacts:
    """Everything that is known about one event in one subscription. `audit` has the entries by dead letter id."""

    published_at: datetime
    subscribed_at: datetime | None  # None if the subscription no longer exists
    paused_at: datetime | None = None
    queued: Sequence[QueuedDelivery] = ()
    applied_at: datetime | None = None
    is_task: bool = False
    cancelled_at: datetime | None = None
    past: Sequence[PastDelivery] = ()
    dead_letters: Sequence[DeadLetter] = ()
    audit: Mapping[int, Sequence[AuditEntry]] = field(default_factory=dict)


@dataclass(frozen=True)
class SubscriptionTimeline:
    """One subscription's part of an event's history. `summary` describes the present state in a sentence."""

    subscription: str
    state: TimelineState
    summary: str
    steps: list[TimelineStep] = field(default_factory=list)


def build_timeline(
    subscription: str, facts: DeliveryFacts, *, now: datetime, ledger: timedelta
) -> SubscriptionTimeline:
    """Builds the timeline. `ledger` is how long the ledger is kept."""
    steps = [*_queued_steps(facts.queued), *_past_steps(facts)]
    for dead_letter in facts.dead_letters:
        steps += _dead_letter_steps(dead_letter, facts.audit.get(dead_letter.pk, ()))
    if facts.cancelled_at:
        steps.append(TimelineStep(facts.cancelled_at, TimelineState.CANCELLED, "removed from the queue"))
    # A dead letter without a message id was never published, so nobody received it.
    received = [
        *(delivery.first_received_at for delivery in facts.queued),
        *(delivery.first_received_at for delivery in facts.past),
        *(dead_letter.first_received_at for dead_letter in facts.dead_letters if dead_letter.message_id),
    ]
    if first := min((time for time in received if time), default=None):
        steps.append(TimelineStep(first, TimelineState.IN_FLIGHT, "received by a worker for the first time"))
    steps.sort(key=lambda step: (step.at is None, step.at or now, step.state != TimelineState.IN_FLIGHT))
    return SubscriptionTimeline(subscription, *_present_state(facts, now=now, ledger=ledger), steps)


def _present_state(facts: DeliveryFacts, *, now: datetime, ledger: timedelta) -> tuple[TimelineState, str]:
    is_forgotten = facts.published_at < now - ledger
    if facts.cancelled_at:
        return TimelineState.CANCELLED, "The task was cancelled."
    if queued := [delivery for delivery in facts.queued if delivery.delivery_id is not None]:
        state, summary = _queued_state(queued[0])
        return state, summary + (" The subscription is paused." if facts.paused_at else "")
    if facts.applied_at is not None:
        return TimelineState.ACKED, "Processed."
    if undecided := [
        dead_letter
        for dead_letter in facts.dead_letters
        if not dead_letter.decision and dead_letter.outcome not in APPLIED
    ]:
        return TimelineState.DEAD_LETTERED, f"Failed, and needs a decision: dead letter {undecided[-1].pk}."
    if facts.dead_letters:
        last = facts.dead_letters[-1]
        result = last.get_outcome_display() if last.outcome else last.get_decision_display()
        return TimelineState.DEAD_LETTERED, f"Failed as dead letter {last.pk}, which was decided: {result}."
    if facts.queued and is_forgotten:
        return TimelineState.UNKNOWN, "Either processed long ago, or still waiting in a long queue."
    if facts.queued:
        return TimelineState.AVAILABLE, "Waiting in a long queue."
    if facts.subscribed_at is None:
        return TimelineState.UNKNOWN, "This subscription no longer exists."
    if facts.subscribed_at > facts.published_at:
        return TimelineState.UNKNOWN, "The subscription was created after this message and did not receive it."
    if facts.is_task:  # only its result says that it was cancelled, and results are deleted
        return TimelineState.UNKNOWN, "The task has succeeded or was cancelled. The details are no longer stored."
    if is_forgotten:
        return TimelineState.ACKED, f"Processed more than {ledger.days} days ago. The exact time is no longer stored."
    return (
        TimelineState.UNKNOWN,
        "This message is neither waiting, nor processed, nor dead-lettered. Please report this as a bug.",
    )


def _queued_state(delivery: QueuedDelivery) -> tuple[TimelineState, str]:
    count = delivery.receive_count
    if delivery.leased and not delivery.visible:
        return TimelineState.IN_FLIGHT, f"A worker is processing it (attempt {count})."
    if delivery.leased:
        return (
            TimelineState.REDELIVERED,
            f"The worker stopped responding on attempt {count}. The message will be retried alone.",
        )
    if delivery.visible:
        return TimelineState.AVAILABLE, "Waiting for a worker."
    if count:
        return TimelineState.REDELIVERED, "Failed, and waiting for the next attempt."
    return TimelineState.AVAILABLE, "Delayed until its scheduled time."


def _queued_steps(queued: Iterable[QueuedDelivery]) -> list[TimelineStep]:
    steps = []
    for delivery in queued:
        steps += _failure_steps(delivery.failures)
        if delivery.delivery_id is None or delivery.visible:
            continue
        if delivery.leased:
            description = f"the lease of attempt {delivery.receive_count} ends"
            steps.append(TimelineStep(delivery.visible_at, TimelineState.IN_FLIGHT, description))
        else:
            steps.append(TimelineStep(delivery.visible_at, TimelineState.AVAILABLE, "available again"))
    return steps


def _past_steps(facts: DeliveryFacts) -> list[TimelineStep]:
    steps = []
    applied = "processed"
    for delivery in facts.past:
        steps += _failure_steps(delivery.failures)
        if delivery.suppressed:
            description = (
                f"received again (attempt {delivery.receive_count}) and skipped, because it had been processed before"
            )
            steps.append(TimelineStep(delivery.settled_at, TimelineState.ACKED, description))
        else:
            applied = f"processed on attempt {delivery.receive_count}"
    if facts.applied_at is not None:
        steps.append(TimelineStep(facts.applied_at, TimelineState.ACKED, applied))
    return steps


def _dead_letter_steps(dead_letter: DeadLetter, audit: Sequence[AuditEntry]) -> list[TimelineStep]:
    attempts = count_of(dead_letter.receive_count, "attempt")
    error = f"{dead_letter.error_class}: {dead_letter.reason}"
    description = f"dead letter {dead_letter.pk} after {attempts}: {error}"
    steps = _failure_steps(dead_letter.failures[:-1])  # the last failure is the one that dead-lettered it
    steps.append(TimelineStep(dead_letter.dead_lettered_at, TimelineState.DEAD_LETTERED, description, dead_letter.pk))
    for entry in audit:
        description = f"{entry.action} by {entry.by}: {entry.note}"
        steps.append(TimelineStep(entry.at, TimelineState.DECIDED, description, dead_letter.pk))
    if dead_letter.sent_at:
        description = f"sent again by redrive {dead_letter.redrive_id}"
        steps.append(TimelineStep(dead_letter.sent_at, TimelineState.AVAILABLE, description, dead_letter.pk))
    if dead_letter.settled_at and dead_letter.outcome:
        state = TimelineState.ACKED if dead_letter.outcome in APPLIED else TimelineState.DEAD_LETTERED
        description = f"redrive {dead_letter.redrive_id}: {dead_letter.get_outcome_display()}"
        steps.append(TimelineStep(dead_letter.settled_at, state, description, dead_letter.pk))
    return steps


def _failure_steps(failures: Iterable[Mapping[str, Any]]) -> list[TimelineStep]:
    steps = []
    for failure in failures:
        reason, error = failure.get("reason") or "", failure.get("error_class") or "unknown error"
        description = f"attempt {failure.get('receive', '?')} failed: {error}{f': {reason}' if reason else ''}"
        steps.append(TimelineStep(read_time(failure.get("at")), TimelineState.REDELIVERED, description))
    return steps
