"""Decides whether a slot runs, is skipped or is missed, and whether a failed run is retried. Pure; imports no Django.

The scheduler saves each decision with its reason, so that everybody can see later why a job ran, or did not.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum

from jobs.slots import SlotOrigin, SlotOutcome


class Overlap(StrEnum):
    """What happens to a slot that comes while the job still runs."""

    SKIP = "skip"
    QUEUE = "queue"


@dataclass(frozen=True)
class CatchUp:
    """Which missed slots run later: none of them, the latest one, or each of the last `most`.

    `latest` replaces all earlier slots, so it does not run if a newer slot is on time.
    """

    kind: str
    most: int

    @classmethod
    def skip(cls) -> CatchUp:
        return cls("skip", 0)

    @classmethod
    def latest(cls) -> CatchUp:
        return cls("latest", 1)

    @classmethod
    def each(cls, most: int) -> CatchUp:
        return cls("each", most)

    def __str__(self) -> str:
        return f"each (at most {self.most})" if self.kind == "each" else self.kind


@dataclass(frozen=True)
class PlannedSlot:
    slot: datetime
    outcome: SlotOutcome
    origin: SlotOrigin = SlotOrigin.SLOT
    reason: str = ""


def plan_slots(
    slots: Iterable[datetime],
    *,
    newest: datetime,
    is_on_time: bool,
    caught_up_from: datetime,
    overlap: Overlap,
    catch_up: CatchUp,
    is_paused: bool,
    running: datetime | None,
) -> list[PlannedSlot]:
    """Decides about slots whose time has come.

    `newest`: the newest due slot, which may be on time; all earlier ones are missed. `caught_up_from`: the first slot
    that the catch-up policy may run. `running`: the slot that the job runs now.
    """
    planned = []
    for slot in slots:
        is_missed = slot < newest or not is_on_time
        is_caught_up = slot >= caught_up_from and catch_up.most and (catch_up.kind == "each" or slot == newest)
        if is_paused:
            planned.append(PlannedSlot(slot, SlotOutcome.PAUSED, reason="the job was paused"))
        elif is_missed and not is_caught_up:
            reason = _why_missed(newest, catch_up, is_on_time=is_on_time)
            planned.append(PlannedSlot(slot, SlotOutcome.MISSED, reason=reason))
        elif running is not None and overlap is Overlap.SKIP:
            reason = f"the run of {running:%Y-%m-%d %H:%M} UTC was still running"
            planned.append(PlannedSlot(slot, SlotOutcome.SKIPPED, reason=reason))
        else:
            origin = SlotOrigin.CAUGHT_UP if is_missed else SlotOrigin.SLOT
            planned.append(PlannedSlot(slot, SlotOutcome.WAITING, origin))
    return planned


def _why_missed(newest: datetime, catch_up: CatchUp, *, is_on_time: bool) -> str:
    if catch_up.most == 0:
        return "no scheduler was running; this job does not catch up"
    if catch_up.kind == "latest" and is_on_time:
        return f"no scheduler was running; the run of {newest:%Y-%m-%d %H:%M} UTC replaces it"
    if catch_up.kind == "latest":
        return f"no scheduler was running; the run of {newest:%Y-%m-%d %H:%M} UTC catches up for it"
    return f"no scheduler was running; only the last {catch_up.most} runs are caught up"


def should_retry(
    *, attempt: int, attempts: int, next_slot: datetime, now: datetime, overlap: Overlap, catch_up: CatchUp
) -> bool:
    """Returns whether a slot has another attempt after number `attempt` failed or crashed.

    Once the next slot's time has come, that one replaces it, unless every slot counts.
    """
    if attempt >= attempts:
        return False
    return now < next_slot or not yields_to_later_slot(overlap=overlap, catch_up=catch_up)


def yields_to_later_slot(*, overlap: Overlap, catch_up: CatchUp) -> bool:
    """Returns whether a waiting slot is dropped when a later one is to run."""
    return overlap is Overlap.SKIP and catch_up.kind != "each"
