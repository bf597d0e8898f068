"""Decides what follows an attempt to deliver on a channel. Pure functions.

A person's broken receiver is not our failure: it never causes a dead letter or an alarm. Nor is our downtime
their failure: a delivery is tried for as long as its delays add up to, however long the site was off meanwhile.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import timedelta
from enum import StrEnum


class AttemptResult(StrEnum):
    DELIVERED = "delivered"
    GONE = "gone"  # the receiver answered 410: it wants nothing more
    FAILED = "failed"  # no answer, a refusal, or an address that we do not connect to
    POSTPONED = "postponed"  # not attempted, since the channel failed a moment ago
    UNREADABLE = "unreadable"  # no SECRET_KEY decrypts the address or the secret


@dataclass(frozen=True, slots=True)
class ChannelResult:
    """The result of one attempt to notify a channel.

    `message` is for the owner, without addresses or secrets. `retry_after` is in seconds, as the receiver asked.

    `may_have_happened`: the attempt failed, but the receiver may have accepted the notification.
    `is_rate_limit`: it failed because we send too much, so it says nothing about the channel.
    """

    result: AttemptResult
    message: str = ""
    retry_after: float = 0.0
    may_have_happened: bool = False
    is_rate_limit: bool = False


@dataclass(frozen=True, slots=True)
class DeliveryEnd:
    """The delivery ends. `off_because` is set if the channel is switched off with it."""

    is_delivered: bool
    off_because: str = ""


@dataclass(frozen=True, slots=True)
class DeliveryRetry:
    """The decision to try a delivery again.

    `delay` is in seconds. A postponed delivery does not count as an attempt, nor does one just after a downtime.
    """

    delay: float
    counts: bool = True


GONE = "The receiver answered “410 Gone”, so we stopped sending."
UNREADABLE = "We can no longer read its address. Remove the channel and add it again."
FAILING = "The last {count} notifications could not be delivered. Last error: {error}"


@dataclass(frozen=True, slots=True)
class ChannelRetryLimits:
    """The limits for retrying a channel.

    `delays` are the waits after each failed attempt; after the last one the delivery is given up.
    """

    delays: Sequence[timedelta]
    longest_wait: timedelta
    give_ups: int


@dataclass(frozen=True, slots=True)
class DeliveryTimes:
    """For how long the site was `running` and `off` since a delivery was created.

    `waking`: for how long the site has been back, if that is so short that it may have no network yet.
    """

    running: timedelta = timedelta(0)
    off: timedelta = timedelta(0)
    waking: timedelta | None = None


ALWAYS_ON = DeliveryTimes()


def decide_next(
    outcome: ChannelResult,
    *,
    tries: int,
    given_up: int,
    wait: float,
    limits: ChannelRetryLimits,
    uniform: Callable[[float, float], float],
    times: DeliveryTimes = ALWAYS_ON,
) -> DeliveryEnd | DeliveryRetry:
    """Decides after an attempt. `tries` are the earlier attempts.

    `given_up` is how many notifications in a row the channel has failed to accept, and `wait` how many seconds it still
    pauses.
    """
    match outcome.result:
        case AttemptResult.DELIVERED:
            return DeliveryEnd(is_delivered=True)
        case AttemptResult.GONE:
            return DeliveryEnd(is_delivered=False, off_because=GONE)
        case AttemptResult.UNREADABLE:
            return DeliveryEnd(is_delivered=False, off_because=UNREADABLE)
        case AttemptResult.POSTPONED:
            # Spread, so that the postponed deliveries do not all arrive with the first retry.
            return DeliveryRetry(wait + uniform(1.0, 10.0), counts=False)
    asks_for_pause = outcome.retry_after or outcome.is_rate_limit
    if times.waking is not None and limits.delays and not asks_for_pause:
        # As long as the site has been back, so the waits double.
        return DeliveryRetry(max(times.waking, limits.delays[0]).total_seconds(), counts=False)
    next_delay = _find_delay(tries, limits.delays, times)
    if next_delay is None:
        is_failing = not outcome.is_rate_limit and given_up + 1 >= limits.give_ups
        reason = FAILING.format(count=given_up + 1, error=outcome.message) if is_failing else ""
        return DeliveryEnd(is_delivered=False, off_because=reason)
    delay = next_delay.total_seconds()
    retry_after = min(outcome.retry_after, limits.longest_wait.total_seconds())
    return DeliveryRetry(max(retry_after, uniform(delay, 1.5 * delay)))


def _find_delay(tries: int, delays: Sequence[timedelta], times: DeliveryTimes) -> timedelta | None:
    """Returns the wait before the next attempt, or None. After the last delay, makes up for what downtimes took."""
    if tries < len(delays):
        return delays[tries]
    owed = min(sum(delays, timedelta(0)) - times.running, times.off)
    return min(owed, delays[-1]) if owed > timedelta(0) else None
