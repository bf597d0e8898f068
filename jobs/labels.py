"""Provides texts for operators: counts, metrics, the state of subscriptions, and advice about dead letters.

Pure; imports no Django.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import timedelta
from enum import IntEnum

from jobs.lib.time_format import span
from jobs.metrics.calculations import GROWING, PartitionMetrics, SubscriptionMetrics


class HealthLevel(IntEnum):
    """How urgent a state is. The values are also the exit codes of `manage.py status`."""

    FINE = 0
    WARN = 1
    PAGE = 2


@dataclass(frozen=True)
class SubscriptionState:
    level: HealthLevel
    word: str


def subscription_state(
    subscription: SubscriptionMetrics, *, warn_share: float, page_share: float, is_served: bool = True
) -> SubscriptionState:
    """Returns the state of the worst partition. `is_served`: whether a running worker handles the subscription."""
    if subscription.paused_at:
        return SubscriptionState(HealthLevel.WARN, "paused")
    if not is_served:
        return SubscriptionState(HealthLevel.PAGE, "no worker")
    worst = subscription.worst_partition
    level = health_level(worst, subscription.promise, warn_share=warn_share, page_share=page_share)
    if level is HealthLevel.PAGE:
        return SubscriptionState(level, "late")
    if level is HealthLevel.WARN:
        return SubscriptionState(level, "behind")
    if worst.is_cycling and worst.age > timedelta(seconds=30):
        return SubscriptionState(HealthLevel.FINE, "retrying")
    return SubscriptionState(HealthLevel.FINE, "working" if subscription.backlog else "idle")


def health_level(
    partition: PartitionMetrics, promise: timedelta, *, warn_share: float, page_share: float
) -> HealthLevel:
    if partition.waiting >= promise * page_share:
        return HealthLevel.PAGE
    return HealthLevel.WARN if partition.waiting >= promise * warn_share else HealthLevel.FINE


def format_drain_time(time: timedelta) -> str:
    if time == GROWING:
        return "not shrinking"
    return span(time) if time else "–"


def format_seconds(value: float | None) -> str:
    """Returns “340 ms”, “2.1 s” or “4 min 10 s”, and a dash for None."""
    if value is None:
        return "–"
    return f"{value:.1f} s" if 1 <= value < 10 else span(timedelta(seconds=value))


def format_rate(per_minute: float) -> str:
    return f"{per_minute:,.0f}" if per_minute >= 10 or per_minute == 0 else f"{per_minute:.1f}"


# --- The result of a dry run ------------------------------------------------------------------------------------

NONE_UNDECIDED = "None of these needs a decision."
CAN_BE_SENT = "{sendable:,} of {total:,} can be sent."
ALL_READ = "We checked only that the current code can read {them}."
SOME_READ = (
    "We checked only that the current code can read {read:,} of them, and could not check the other {unchecked:,}."
)
NONE_READ = "We could not check {them}."
MAY_FAIL = "{they} may still fail."
TRIES_SAMPLE = "They may still fail, so the redrive tries {sample:,} first and stops if too many fail."
WOULD_FAIL = "{failing:,} would fail again: {reasons}."
SUPERSEDED = "{count:,} superseded: newer data has been processed since."
ALREADY_PROCESSED = "{count:,} already processed: they will be skipped."
OLDER_THAN_LEDGER = "{count:,} too old to tell whether they were processed before: they may be processed a second time."
FOR_NEWER_CODE = "{count:,} for newer code than this: they are sent unchecked and wait for workers that know them."
ALSO_FAILED = (
    "The same messages also failed in {subscriptions}. Select them too, for example by {origin} and time, or decide"
    " about them afterwards."
)

# --- The result of an action on dead letters --------------------------------------------------------------------

ACTIONS_DONE = {
    "redrive": "redriven",
    "readapt": "re-adapted",
    "discard": "discarded",
    "superseded": "discarded as superseded",
    "quarantine": "quarantined",
    "assign": "assigned",
    "reopen": "reopened",
}
NOTHING_CHANGED = "Nothing was changed: no dead letters match, or they already have a decision."
ENDS_QUARANTINE = "This ends the current quarantine of {dead_letters}."
LEAVES_OUT_QUARANTINED = "This leaves out {dead_letters}."
ONE_STAYS_QUARANTINED = "1 dead letter stays quarantined."
STAY_QUARANTINED = "{count:,} dead letters stay quarantined."
HOW_TO_END_QUARANTINE = "To decide about quarantined ones, use --decision quarantine or --ids."
REDRIVE_STARTED = "Redrive {redrive} has started with {total}."
REDRIVE_STARTED_PARTLY = (
    "Redrive {redrive} has started. It sends {sent:,} of {total} and leaves out {left_out:,}: {reasons}."
)

# --- The pages of tasks -----------------------------------------------------------------------------------------

TASK_ACTIONS_DONE = {**ACTIONS_DONE, "redrive": "retried", "cancel": "cancelled", "run-now": "set to run now"}
TASK_NOT_FOUND = "There is no task with this ID. It may have been deleted after it finished."
TASKS_OLDER_THAN_LEDGER = (
    "A task that was enqueued more than {days} days ago may have succeeded since, and would then run a second time."
    " Name the person who agreed to this."
)

# --- What `manage.py dead_letters` recommends -------------------------------------------------------------------

# {selected} names dead letters: “This dead letter”, “3 dead letters from mch_082”.

NEEDS_DECISION = "{selected} needs a decision."
NEED_DECISION = "{selected} need a decision."
NEED_FIX = "{selected} would fail again: {reasons}. Deploy a fix first."
CANNOT_BE_REPAIRED = "{selected} can't be repaired: {reasons}."
ALL_CAN_BE_SENT = "{selected} can be sent. {caveat}"
SOME_CAN_BE_SENT = "{sendable:,} of {selected} can be sent. {caveat} {failing:,} would fail again: {reasons}."
TOO_MANY_TO_CHECK = (
    "At least one of {selected} can be sent, but may still fail. `--dry-run` shows how many, and why any others would"
    " fail again."
)
HOW_TO_LIST = "To see them, run {command}."
HOW_TO_RUN = {
    ("redrive", "one"): "To redrive it, run:",
    ("redrive", "all"): "To redrive them, run:",
    ("redrive", "rest"): "To redrive the rest, run:",
    ("readapt", "one"): "To re-adapt and redrive it, run:",
    ("readapt", "all"): "To re-adapt and redrive them, run:",
    ("readapt", "rest"): "To re-adapt and redrive the rest, run:",
    ("discard", "one"): "To discard it, run:",
    ("discard", "all"): "To discard them, run:",
}
