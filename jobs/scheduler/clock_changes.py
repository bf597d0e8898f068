"""Finds the moments that a time on a zone's clocks stands for, also when the clocks change. Pure; imports no Django.

A clock time is a datetime without a zone. A moment is one in UTC.
"""

from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

NEARBY = timedelta(days=2)  # more than any zone's offset plus any change of its clocks


def is_zone(name: str) -> bool:
    try:
        ZoneInfo(name)
    except (KeyError, ValueError, OSError):
        return False
    return True


def moments_of(clock_time: datetime, zone: str, *, longest_gap: timedelta) -> set[datetime]:
    """Returns when a schedule runs for this clock time. `longest_gap` is the longest between its times of day.

    A time that the clocks skip runs later by the length of the jump. A time that they repeat runs the first time. It
    runs again only in a schedule so frequent that it would otherwise pause, such as an hourly one.
    """
    first = clock_time.replace(tzinfo=ZoneInfo(zone), fold=0).astimezone(UTC)
    second = clock_time.replace(tzinfo=ZoneInfo(zone), fold=1).astimezone(UTC)
    return {first, second} if second - first >= longest_gap else {first}


def earliest_moment(clock_time: datetime, zone: str) -> datetime:
    """Returns a moment that neither this clock time nor a later one comes before."""
    as_utc = clock_time.replace(tzinfo=UTC)
    return as_utc - max(_offsets_near(as_utc, zone))


def passed_clock_time(moment: datetime, zone: str) -> datetime:
    """Returns a clock time that is over at this moment, with all earlier ones, and will not come again."""
    return moment.astimezone(UTC).replace(tzinfo=None) + min(_offsets_near(moment, zone))


def _offsets_near(moment: datetime, zone: str) -> list[timedelta]:
    around = (moment - NEARBY, moment + NEARBY)
    return [time.astimezone(ZoneInfo(zone)).utcoffset() or timedelta(0) for time in around]
