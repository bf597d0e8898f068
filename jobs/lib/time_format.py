"""Reads and formats times and durations for operators' pages, emails and logs. Pure; imports no Django."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

UNITS = (("d", 86_400), ("h", 3_600), ("min", 60), ("s", 1))
UNIT_NAMES = {"d": "day", "h": "hour", "min": "minute", "s": "second", "ms": "millisecond"}


def read_time(text: object) -> datetime | None:
    """Reads a time in ISO 8601. Returns None if it is invalid, has no time zone, or has an implausible year."""
    try:
        time = datetime.fromisoformat(str(text))
    except ValueError:
        return None
    return time if time.tzinfo and 1900 < time.year < 9000 else None


def utc(time: datetime) -> str:
    return f"{time.astimezone(UTC):%Y-%m-%d %H:%M} UTC"


def span(time: timedelta) -> str:
    """Returns at most two units: “26 h 10 min”, “3 d 4 h”, “40 s”; milliseconds below a second."""
    seconds = int(time.total_seconds())
    if seconds < 1:
        return f"{max(time / timedelta(milliseconds=1), 0):.0f} ms"
    for index, (unit, size) in enumerate(UNITS):
        if seconds >= size * (2 if unit == "d" else 1):
            lesser, lesser_size = UNITS[min(index + 1, len(UNITS) - 1)]
            rest = seconds % size // lesser_size
            return f"{seconds // size} {unit}" + (f" {rest} {lesser}" if rest else "")
    raise AssertionError("unreachable")


def span_in_words(time: timedelta) -> str:
    """Returns “5 minutes” or “1 hour 30 minutes”."""
    words = span(time).split()
    numbers, units = words[::2], words[1::2]
    return " ".join(
        f"{number} {UNIT_NAMES[unit]}{'' if number == '1' else 's'}"
        for number, unit in zip(numbers, units, strict=True)
    )
