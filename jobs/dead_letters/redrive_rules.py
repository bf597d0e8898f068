"""Decides what a redrive does next: send, wait, stop or finish. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass


@dataclass(frozen=True)
class Send:
    count: int


@dataclass(frozen=True)
class Wait:
    """Waits for the outcome of sent dead letters, or for the next second."""


@dataclass(frozen=True)
class Stop:
    reason: str


@dataclass(frozen=True)
class Finish:
    """All dead letters are sent and settled."""


def next_action(
    counts: Mapping[str, int], *, rate: int, stop_share: float, sample: int, stop_asked_by: str, may_send: bool
) -> Send | Wait | Stop | Finish:
    """Decides how a redrive continues, from the number of dead letters by outcome.

    The first `sample` messages go alone, and the rest waits for their outcome. After that at most two seconds' worth
    are in the queue, so that few have failed again when the redrive stops. Dead letters that were not sent do not
    count: they say nothing about the others. `may_send`: the rate allows a batch now.
    """
    queued, sent, failed = counts.get("queued", 0), counts.get("sent", 0), counts.get("failed_again", 0)
    tried = counts.get("applied", 0) + counts.get("older", 0) + failed
    if stop_asked_by and queued:
        return Stop("an operator asked for it")
    if queued and tried >= sample and failed > stop_share * tried:
        return Stop(f"{failed:,} of the first {tried:,} messages failed again (limit: {stop_share:.0%})")
    if not queued:
        return Wait() if sent else Finish()
    capacity = sample - tried - sent if tried < sample else 2 * rate - sent
    count = min(rate, capacity, queued)
    return Send(count) if may_send and count > 0 else Wait()
