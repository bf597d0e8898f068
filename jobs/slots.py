"""Defines the states and origins of a scheduled job's slots, for the models and the scheduler's pure rules."""

from enum import StrEnum


class SlotOutcome(StrEnum):
    """The state of a slot. All but the first two are final."""

    WAITING = "waiting"
    RUNNING = "running"
    RAN = "ran"
    FAILED = "failed"
    CRASHED = "crashed"
    SKIPPED = "skipped"
    MISSED = "missed"
    PAUSED = "paused"


class SlotOrigin(StrEnum):
    """Why a slot runs: on schedule, to catch up, or because a person requested it."""

    SLOT = "slot"
    CAUGHT_UP = "caught_up"
    BY_HAND = "by_hand"
