"""Validates cron expressions and computes their slots, with croniter. Pure; imports no Django.

Only a plain subset is accepted. What else croniter takes can surprise: seconds and years, @aliases, `l`, `w`, `#`,
hashes, random values, day of month OR day of week, and ranges that wrap around.

An expression names times on the clocks of a zone, and slots are in UTC. croniter never sees the zone: the rules for a
change of the clocks are in clock_changes.py.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import UTC, date, datetime, timedelta
from functools import cache, lru_cache
from itertools import pairwise

from croniter import CroniterError, croniter

from jobs.scheduler import clock_changes

FIELDS = (("minute", 0, 59), ("hour", 0, 23), ("day of month", 1, 31), ("month", 1, 12), ("day of week", 0, 6))
_ITEM = re.compile(r"(?:(\*)|(\d{1,2})(?:-(\d{1,2}))?)(?:/(\d{1,2}))?", re.ASCII)
_SHORTEST_MONTH = 28
_INSTANT = timedelta(microseconds=1)
_CLOCK_CHANGE = timedelta(hours=1)
_FIELDS_WITH_STEPS = {"minute", "hour"}  # elsewhere the last step before the field starts again would be shorter


class BadCronError(ValueError):
    """The expression is not in the accepted subset. The message says which part, and why."""


def validate(expression: str) -> None:
    """Raises BadCronError unless the expression is in the accepted subset."""
    fields = expression.split(" ")
    if len(fields) != len(FIELDS):
        raise BadCronError(f"{expression!r}: write five fields, separated by single spaces, not {len(fields)}")
    values = _expanded(fields)
    _minute, _hour, day, month, weekday = fields
    if day != "*" and weekday != "*":
        raise BadCronError(f"{expression!r}: use either the day of month or the day of week")
    if day != "*" and month == "*" and max(values[2]) > _SHORTEST_MONTH:
        raise BadCronError(f"{expression!r}: not every month has a day {max(values[2])}. List the months, or use 28")
    try:
        croniter.expand(expression, strict=True)
    except CroniterError as error:
        raise BadCronError(f"{expression!r}: {error}") from None


def _expanded(fields: list[str]) -> list[list[int]]:
    return [_values(text, *field) for text, field in zip(fields, FIELDS, strict=True)]


def _values(text: str, name: str, low: int, high: int) -> list[int]:
    values: list[int] = []
    for item in text.split(","):
        match = _ITEM.fullmatch(item)
        if not match:
            raise BadCronError(f"{name} {item!r}: use numbers, *, ranges (a-b), lists (a,b) and steps (*/n)")
        star, first, last, step = match.groups()
        begin, end = (low, high) if star else (int(first), int(last or first))
        if not low <= begin <= end <= high:
            raise BadCronError(f"{name} {item!r}: use values from {low} to {high}, the smaller first")
        if step is not None and not (
            star and name in _FIELDS_WITH_STEPS and 1 < int(step) <= high and (high + 1) % int(step) == 0
        ):
            raise BadCronError(
                f"{name} {item!r}: use steps only as */n, for minutes and hours, with a divisor of 60 or 24"
            )
        values += range(begin, end + 1, int(step or 1))
    if len(values) != len(set(values)):
        raise BadCronError(f"{name} {text!r}: a value is listed twice")
    return values


def slots_after(expression: str, after: datetime, zone: str = "UTC") -> Iterator[datetime]:
    """Yields the slots later than `after`, without end."""
    clock_times = croniter(expression, clock_changes.passed_clock_time(after, zone), ret_type=datetime)
    gap = _longest_between_times(expression, days_apart=timedelta(days=1))
    pending: set[datetime] = set()  # around a change, slots are not in the order of their clock times
    while True:
        clock_time = clock_times.get_next()
        earliest = clock_changes.earliest_moment(clock_time, zone)
        certain = {slot for slot in pending if slot < earliest}
        yield from sorted(slot for slot in certain if slot > after)
        pending = (pending - certain) | clock_changes.moments_of(clock_time, zone, longest_gap=gap)


def next_slot(expression: str, after: datetime, zone: str = "UTC") -> datetime:
    return _next_slot(expression, _minute_of(after), zone)


def latest_slot(expression: str, until: datetime, zone: str = "UTC", *, back: int = 0) -> datetime:
    """Returns the last slot not later than `until`, or the one `back` slots before it."""
    slot = _latest_slot(expression, _minute_of(until), zone)
    for _ in range(back):
        slot = _latest_slot(expression, _minute_of(slot - _INSTANT), zone)
    return slot


def _minute_of(time: datetime) -> datetime:
    """Slots are whole minutes, so the answers for a minute can be cached. Scheduler and monitor ask at each step."""
    return time.astimezone(UTC).replace(second=0, microsecond=0)


@lru_cache(maxsize=1_000)
def _next_slot(expression: str, minute: datetime, zone: str) -> datetime:
    return next(slots_after(expression, minute, zone))


@lru_cache(maxsize=1_000)
def _latest_slot(expression: str, minute: datetime, zone: str) -> datetime:
    passed = clock_changes.passed_clock_time(minute, zone)
    clock_time = croniter(expression, passed + _INSTANT, ret_type=datetime).get_prev()
    return max(slots_between(expression, clock_changes.earliest_moment(clock_time, zone), minute, zone))


def slots_between(expression: str, first: datetime, last: datetime, zone: str = "UTC") -> Iterator[datetime]:
    """Yields the slots from `first` to `last`, both included."""
    for slot in slots_after(expression, first - _INSTANT, zone):
        if slot > last:
            return
        yield slot


def longest_gap(expression: str, zone: str = "UTC") -> timedelta:
    """Returns the longest time between two successive slots. It is fast, since every command checks it at its start."""
    _minutes, _hours, *days = (tuple(sorted(values)) for values in _expanded(expression.split(" ")))
    gap = _longest_between_times(expression, days_apart=_longest_between_days(*days))
    return gap + _CLOCK_CHANGE if zone != "UTC" and gap > _CLOCK_CHANGE else gap


@cache
def _longest_between_times(expression: str, *, days_apart: timedelta) -> timedelta:
    minutes, hours, *_days = _expanded(expression.split(" "))
    times = sorted(timedelta(hours=hour, minutes=minute) for hour in hours for minute in minutes)
    return max(later - earlier for earlier, later in pairwise([*times, times[0] + days_apart]))


@cache
def _longest_between_days(days: tuple[int, ...], months: tuple[int, ...], weekdays: tuple[int, ...]) -> timedelta:
    first, cycle = date(2001, 1, 1), timedelta(days=7 * 1461)  # weekdays and leap days repeat after 28 years
    every = (first + timedelta(days=n) for n in range(cycle.days))
    matching = [day for day in every if day.day in days and day.month in months and day.isoweekday() % 7 in weekdays]
    return max(later - earlier for earlier, later in pairwise([*matching, matching[0] + cycle]))
