"""The timeline of an event in one subscription, computed from records without a database."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from jobs.event_history.timeline import DeliveryFacts, QueuedDelivery, TimelineState, build_timeline
from jobs.models import AuditEntry, DeadLetter, PastDelivery

T = datetime(2026, 3, 14, 9, 12, 4, tzinfo=UTC)
NOW = T + timedelta(minutes=10)
WEEK = timedelta(days=7)
FACTS = DeliveryFacts(published_at=T, subscribed_at=T - timedelta(days=100))
FAILURE = {"at": (T + timedelta(seconds=2)).isoformat(), "receive": 1, "error_class": "Timeout", "reason": "503"}
QUEUED = QueuedDelivery(1, NOW, 1, T, (FAILURE,), leased=False, visible=True)


def make_dead_letter(**fields: Any) -> DeadLetter:
    facts = {
        "id": 7,
        "message_id": 1,
        "dead_lettered_at": T + timedelta(seconds=5),
        "first_received_at": T,
        "receive_count": 2,
        "error_class": "PermanentError",
        "reason": "no price",
        "failures": [FAILURE, {**FAILURE, "receive": 2}],
        "decision": "",
        "outcome": "",
    }
    return DeadLetter(**{**facts, **fields})


def redriven(**fields: Any) -> DeadLetter:
    return make_dead_letter(decision="redrive", redrive_id=3, sent_at=T + timedelta(minutes=2), **fields)


AUDIT = {7: [AuditEntry(at=T + timedelta(minutes=1), action="redrive", by="dana", note="mended")]}


def present_state(facts: DeliveryFacts, now: datetime = NOW) -> tuple[TimelineState, str]:
    timeline = build_timeline("s", facts, now=now, ledger=WEEK)
    return timeline.state, timeline.summary


@pytest.mark.parametrize(
    ("facts", "state", "words"),
    [
        ({"queued": [replace(QUEUED, failures=(), receive_count=0)]}, TimelineState.AVAILABLE, "Waiting for a worker"),
        (
            {"queued": [replace(QUEUED, leased=True, visible=False)]},
            TimelineState.IN_FLIGHT,
            "is processing it (attempt 1)",
        ),
        ({"queued": [replace(QUEUED, leased=True)]}, TimelineState.REDELIVERED, "stopped responding on attempt 1"),
        ({"queued": [replace(QUEUED, visible=False)]}, TimelineState.REDELIVERED, "waiting for the next attempt"),
        ({"queued": [replace(QUEUED, visible=False, receive_count=0)]}, TimelineState.AVAILABLE, "Delayed"),
        ({"queued": [QUEUED], "paused_at": T}, TimelineState.AVAILABLE, "The subscription is paused"),
        ({"queued": [replace(QUEUED, delivery_id=None)]}, TimelineState.AVAILABLE, "Waiting in a long queue"),
        ({"applied_at": T}, TimelineState.ACKED, "Processed"),
        ({"dead_letters": [make_dead_letter()]}, TimelineState.DEAD_LETTERED, "needs a decision: dead letter 7"),
        (
            {"dead_letters": [make_dead_letter(decision="discard")]},
            TimelineState.DEAD_LETTERED,
            "dead letter 7, which was decided: discarded",
        ),
        ({"dead_letters": [redriven()], "queued": [QUEUED]}, TimelineState.AVAILABLE, "Waiting for a worker"),
        ({"dead_letters": [redriven()], "applied_at": T}, TimelineState.ACKED, "Processed"),
        ({"subscribed_at": None}, TimelineState.UNKNOWN, "no longer exists"),
        ({"subscribed_at": NOW}, TimelineState.UNKNOWN, "created after this message"),
        ({}, TimelineState.UNKNOWN, "Please report this as a bug"),
    ],
)
def test_the_summary_describes_the_present_state(facts: dict[str, Any], state: TimelineState, words: str) -> None:
    found, text = present_state(replace(FACTS, **facts))
    assert (found, words in text) == (state, True), text


def test_events_older_than_the_ledger_are_not_reported_as_lost() -> None:
    assert present_state(FACTS, T + WEEK + timedelta(hours=1)) == (
        TimelineState.ACKED,
        "Processed more than 7 days ago. The exact time is no longer stored.",
    )
    deep = replace(FACTS, queued=[replace(QUEUED, delivery_id=None)])
    assert present_state(deep, T + WEEK + timedelta(hours=1)) == (
        TimelineState.UNKNOWN,
        "Either processed long ago, or still waiting in a long queue.",
    )


def test_the_steps_of_a_redriven_dead_letter_are_in_chronological_order() -> None:
    done = redriven(settled_at=T + timedelta(minutes=3), outcome="applied")
    timeline = build_timeline(
        "s", replace(FACTS, dead_letters=[done], audit=AUDIT, applied_at=T + timedelta(minutes=3)), now=NOW, ledger=WEEK
    )
    assert [(step.state, step.description) for step in timeline.steps] == [
        (TimelineState.IN_FLIGHT, "received by a worker for the first time"),
        (TimelineState.REDELIVERED, "attempt 1 failed: Timeout: 503"),
        (TimelineState.DEAD_LETTERED, "dead letter 7 after 2 attempts: PermanentError: no price"),
        (TimelineState.DECIDED, "redrive by dana: mended"),
        (TimelineState.AVAILABLE, "sent again by redrive 3"),
        (TimelineState.ACKED, "processed"),
        (TimelineState.ACKED, "redrive 3: processed"),
    ]


def test_repeated_deliveries_show_when_they_were_applied_or_suppressed() -> None:
    again = PastDelivery(settled_at=T + timedelta(seconds=9), receive_count=2, first_received_at=T, failures=[FAILURE])
    twin = PastDelivery(settled_at=T + timedelta(seconds=20), suppressed=True, receive_count=1, failures=[])
    timeline = build_timeline(
        "s", replace(FACTS, past=[again, twin], applied_at=T + timedelta(seconds=9)), now=NOW, ledger=WEEK
    )
    assert [step.description for step in timeline.steps] == [
        "received by a worker for the first time",
        "attempt 1 failed: Timeout: 503",
        "processed on attempt 2",
        "received again (attempt 1) and skipped, because it had been processed before",
    ]


def test_a_failure_without_a_readable_time_comes_last() -> None:
    timeline = build_timeline(
        "s", replace(FACTS, queued=[replace(QUEUED, failures=({"receive": 1},))]), now=NOW, ledger=WEEK
    )
    assert [(step.at, step.description) for step in timeline.steps][-1] == (None, "attempt 1 failed: unknown error")
