"""Checks dead letters that wait for a decision."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING

from jobs.downtime.periods import NO_DOWNTIMES, Downtimes
from jobs.incidents.alarms import Condition, condition
from jobs.lib.time_format import span

if TYPE_CHECKING:
    from django.conf import LazySettings

MAX_COUNTED_DEAD_LETTERS = 1_000  # the query stops counting one after it


@dataclass(frozen=True)
class WaitingDeadLetters:
    """A subscription's undecided dead letters. Quarantined ones count from the end of their quarantine.

    `oldest`: since when the first of those counted waits.
    `origin`: who sent all of them, if that is one. `error`: the most frequent one.
    """

    subscription: str
    count: int
    oldest: datetime | None
    origin: str = ""
    error: str = ""


def check_dead_letters(
    waiting: Iterable[WaitingDeadLetters], now: datetime, settings: LazySettings, downtimes: Downtimes = NO_DOWNTIMES
) -> Iterator[Condition]:
    """Finds undecided dead letters. Failures of one sender in several subscriptions are one problem."""
    waiting = list(waiting)
    by_origin: dict[str, list[WaitingDeadLetters]] = {}
    for group in waiting:
        if group.origin:
            by_origin.setdefault(group.origin, []).append(group)
    shared = {origin: found for origin, found in by_origin.items() if len(found) > 1}
    for origin, found in shared.items():
        yield from _check_undecided(origin, found, now, settings, downtimes)
    for group in waiting:
        for condition_ in _check_undecided(group.subscription, [group], now, settings, downtimes):
            yield replace(condition_, depends_on=frozenset({group.origin} & shared.keys()))


def _check_undecided(
    subject: str, waiting: Sequence[WaitingDeadLetters], now: datetime, settings: LazySettings, downtimes: Downtimes
) -> Iterator[Condition]:
    times = [group.oldest for group in waiting if group.oldest is not None]
    if not times:
        return
    oldest, count = min(times), sum(group.count for group in waiting)
    age, days = now - oldest, settings.DEAD_LETTER_DECIDE_WITHIN_BUSINESS_DAYS
    if count == 1:
        summary = f"1 dead letter has needed a decision for {span(age)}."
    else:
        if any(each.count > MAX_COUNTED_DEAD_LETTERS for each in waiting):
            summary = f"More than {MAX_COUNTED_DEAD_LETTERS:,} dead letters need a decision."
        else:
            summary = f"{count:,} dead letters need a decision."
        summary += f" The oldest has been waiting for {span(age)}."
    subscriptions: dict[str, list[str]] = {}
    for group in waiting:
        if group.error:
            subscriptions.setdefault(group.error, []).append(group.subscription)
    details = "\n".join(f"{', '.join(names)}: {error}" for error, names in subscriptions.items())
    time_to_decide = downtimes.running_time(oldest, now)
    if time_to_decide >= settings.DEAD_LETTER_WARN_AFTER:
        yield condition("dead-letters-waiting", subject, summary, details=details, since=oldest)
    if time_to_decide > settings.DEAD_LETTER_PAGE_AFTER:
        yield condition("dead-letters-undecided", subject, summary, details=details, since=oldest)
    days_off = sum(business_days(*period) for period in downtimes.between(oldest, now))
    if business_days(oldest, now) - days_off > days:
        overdue = f"{summary} The limit is {days:g} business days."
        yield condition("dead-letters-overdue", subject, overdue, details=details, since=oldest)


def business_days(since: datetime, until: datetime) -> float:
    """Returns the days between two times, without Saturdays and Sundays in UTC. Parts of a day count as parts."""
    since, until = since.astimezone(UTC), until.astimezone(UTC)
    total, time = timedelta(0), since
    while time < until:
        midnight = (time + timedelta(days=1)).replace(hour=0, minute=0, second=0, microsecond=0)
        if time.weekday() < 5:
            total += min(midnight, until) - time
        time = midnight
    return total / timedelta(days=1)
