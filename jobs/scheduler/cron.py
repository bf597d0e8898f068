"""Validates cron expressions and computes their slots, with croniter. Pure; imports no Django.

It accepts the usual spellings of a crontab, and gives croniter only numbers. What else croniter takes can surprise:
seconds and years, `l`, `w`, `#`, hashes, random values, day of month OR day of week, and ranges that wrap around.

An expression names times on the clocks of a zone, and slots are in UTC. croniter never sees the zone: the rules for a
change of the clocks are in clock_changes.py.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from datetime import UTC, date, datetime, timedelta
from functools import cache, lru_cache
from itertools import pairwise
from typing import NamedTuple

from croniter import CroniterError, croniter

from jobs.scheduler import clock_changes

MONTHS = (
    *("january", "february", "march", "april", "may", "june"),
    *("july", "august", "september", "october", "november", "december"),
)
WEEKDAYS = ("sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday")
ALIASES = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
}
_ITEM = re.compile(r"(?:(\*)|(\d{1,2}|[a-z]+)(?:-(\d{1,2}|[a-z]+))?)(?:/(\d{1,2}))?", re.ASCII)
_NUMBERS = re.compile(r"[\d,-]+", re.ASCII)
_EVERY = re.compile(r"\*/(\d+)", re.ASCII)
_SHORTEST_MONTH = 28
_INSTANT = timedelta(microseconds=1)
_CLOCK_CHANGE = timedelta(hours=1)


class CronField(NamedTuple):
    name: str
    low: int
    high: int
    words: Sequence[str] = ()  # the names of the values, from `low` on

    @property
    def size(self) -> int:
        return self.high - self.low + 1


MINUTE, HOUR, DAY = CronField("minute", 0, 59), CronField("hour", 0, 23), CronField("day of month", 1, 31)
MONTH, WEEKDAY = CronField("month", 1, 12, MONTHS), CronField("day of week", 0, 6, WEEKDAYS)
FIELDS = (MINUTE, HOUR, DAY, MONTH, WEEKDAY)
LAST_SUNDAY = 7  # its second number, for the end of a range


class BadCronError(ValueError):
    """The expression is not in the accepted subset. The message says which part, and why."""


def validate(expression: str) -> None:
    """Raises BadCronError unless the expression is in the accepted subset."""
    plain = in_numbers(expression)
    _minute, _hour, day, month, weekday = plain.split()
    if day != "*" and weekday != "*":
        raise BadCronError(f"{expression!r}: use either the day of month or the day of week")
    days, has_step = _values(day, DAY), "/" in _split(expression)[2]
    if month == "*" and max(days) > _SHORTEST_MONTH and len(days) < DAY.size and not has_step:
        raise BadCronError(f"{expression!r}: not every month has a day {max(days)}. List the months, or use 28")
    try:
        croniter.expand(plain, strict=True)
    except CroniterError as error:
        raise BadCronError(f"{expression!r}: {error}") from None


@lru_cache(maxsize=1_000)
def in_numbers(expression: str) -> str:
    """Returns the form that is stored, and that croniter reads: `0 8-12/2 * * sat` is `0 8,10,12 * * 6`."""
    return " ".join(_field_in_numbers(text, field) for text, field in zip(_split(expression), FIELDS, strict=True))


def _split(expression: str) -> list[str]:
    text = expression.strip().lower()
    if text.startswith("@") and text not in ALIASES:
        raise BadCronError(f"{expression!r}: write five fields, or one of {', '.join(ALIASES)}")
    fields = ALIASES.get(text, text).split()
    if len(fields) != len(FIELDS):
        raise BadCronError(f"{expression!r}: write five fields, separated by spaces, not {len(fields)}")
    return fields


def _field_in_numbers(text: str, field: CronField) -> str:
    if text in {"*", "*/1"} or (text == "?" and field in (DAY, WEEKDAY)):
        return "*"
    values = _values(text, field)
    every = _EVERY.fullmatch(text)
    is_even_step = every and field in (MINUTE, HOUR) and len(values) > 1 and field.size % int(every[1]) == 0
    if is_even_step or _has_plain_numbers(text, field):
        return text
    return ",".join(map(str, values))


def _has_plain_numbers(text: str, field: CronField) -> bool:
    """Returns whether a field has only numbers and ranges that can be given to croniter as they are."""
    has_last_sunday = field is WEEKDAY and str(LAST_SUNDAY) in text
    if has_last_sunday or not _NUMBERS.fullmatch(text):
        return False
    ranges = [_values_of_item(item, field) for item in text.split(",") if "-" in item]
    return all(len(values) > 1 for values in ranges)  # croniter reads `9-9` as `*`


def _expanded(expression: str) -> list[list[int]]:
    return [_values(text, field) for text, field in zip(in_numbers(expression).split(), FIELDS, strict=True)]


def _values(text: str, field: CronField) -> list[int]:
    values = [value for item in text.split(",") for value in _values_of_item(item, field)]
    if len(values) != len(set(values)):
        raise BadCronError(f"{field.name} {text!r}: a value is listed twice")
    return sorted({value % LAST_SUNDAY for value in values} if field is WEEKDAY else values)


def _values_of_item(item: str, field: CronField) -> range:
    match = _ITEM.fullmatch(item)
    if not match:
        raise _unreadable(item, field)
    star, first, last, step = match.groups()
    begin = field.low if star else _number(first, field)
    end = field.high if star or (step and not last) else _number(last or first, field)
    if field is WEEKDAY and end == 0 < begin:  # as in fri-sun
        end = LAST_SUNDAY
    highest = LAST_SUNDAY if field is WEEKDAY else field.high
    if not field.low <= begin <= end <= highest:
        raise BadCronError(f"{field.name} {item!r}: use values from {field.low} to {highest}, the smaller first")
    if step and not 1 <= int(step) <= field.size:
        raise BadCronError(f"{field.name} {item!r}: use a step from 1 to {field.size}")
    return range(begin, end + 1, int(step or 1))


def _number(text: str, field: CronField) -> int:
    if text.isdecimal():
        return int(text)
    for number, word in enumerate(field.words, field.low):
        if len(text) >= 3 and word.startswith(text):
            return number
    raise _unreadable(text, field)


def _unreadable(text: str, field: CronField) -> BadCronError:
    names = f" names such as {field.words[1][:3]}," if field.words else ""
    return BadCronError(f"{field.name} {text!r}: use numbers,{names} *, ranges (a-b), lists (a,b) and steps (*/n)")


def slots_after(expression: str, after: datetime, zone: str = "UTC") -> Iterator[datetime]:
    """Yields the slots later than `after`, without end."""
    clock_times = croniter(in_numbers(expression), clock_changes.passed_clock_time(after, zone), ret_type=datetime)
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


def latest_slot_since(expression: str, after: datetime, until: datetime, zone: str = "UTC") -> datetime | None:
    """Returns the last slot not later than `until`, if it is later than `after`.

    Mostly there is none. The cache knows that for as long as `after` stays the same.
    """
    if next_slot(expression, after, zone) > until:
        return None
    return latest_slot(expression, until, zone)


def _minute_of(time: datetime) -> datetime:
    """Returns a time in UTC, rounded down to the minute."""
    # Slots are whole minutes, so the answers for a minute can be cached. Scheduler and monitor ask at each step.
    return time.astimezone(UTC).replace(second=0, microsecond=0)


@lru_cache(maxsize=1_000)
def _next_slot(expression: str, minute: datetime, zone: str) -> datetime:
    return next(slots_after(expression, minute, zone))


@lru_cache(maxsize=1_000)
def _latest_slot(expression: str, minute: datetime, zone: str) -> datetime:
    passed = clock_changes.passed_clock_time(minute, zone)
    clock_time = croniter(in_numbers(expression), passed + _INSTANT, ret_type=datetime).get_prev()
    return max(slots_between(expression, clock_changes.earliest_moment(clock_time, zone), minute, zone))


def slots_between(expression: str, first: datetime, last: datetime, zone: str = "UTC") -> Iterator[datetime]:
    """Yields the slots from `first` to `last`, both included."""
    for slot in slots_after(expression, first - _INSTANT, zone):
        if slot > last:
            return
        yield slot


def longest_gap(expression: str, zone: str = "UTC") -> timedelta:
    """Returns the longest time between two successive slots. It is fast, since every command checks it at its start."""
    _minutes, _hours, *days = map(tuple, _expanded(expression))
    gap = _longest_between_times(expression, days_apart=_longest_between_days(*days))
    return gap + _CLOCK_CHANGE if zone != "UTC" and gap > _CLOCK_CHANGE else gap


@cache
def _longest_between_times(expression: str, *, days_apart: timedelta) -> timedelta:
    minutes, hours, *_days = _expanded(expression)
    times = sorted(timedelta(hours=hour, minutes=minute) for hour in hours for minute in minutes)
    return max(later - earlier for earlier, later in pairwise([*times, times[0] + days_apart]))


@cache
def _longest_between_days(days: tuple[int, ...], months: tuple[int, ...], weekdays: tuple[int, ...]) -> timedelta:
    first, cycle = date(2001, 1, 1), timedelta(days=7 * 1461)  # weekdays and leap days repeat after 28 years
    every = (first + timedelta(days=n) for n in range(cycle.days))
    matching = [day for day in every if day.day in days and day.month in months and day.isoweekday() % 7 in weekdays]
    return max(later - earlier for earlier, later in pairwise([*matching, matching[0] + cycle]))
