"""Measures time without the periods in which the site did not run. Time in which we did not try counts for nothing."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import datetime, timedelta

Period = tuple[datetime, datetime]


class Downtimes:
    """Periods from and until, in order. Those that overlap are joined."""

    def __init__(self, periods: Iterable[Period] = ()) -> None:
        self.periods: list[Period] = []
        for start, end in sorted(periods):
            if self.periods and start <= self.periods[-1][1]:
                earlier_start, earlier_end = self.periods.pop()
                self.periods.append((earlier_start, max(earlier_end, end)))
            else:
                self.periods.append((start, end))

    @property
    def back_at(self) -> datetime | None:
        """Returns when the last downtime ended."""
        return self.periods[-1][1] if self.periods else None

    def between(self, since: datetime, until: datetime) -> list[Period]:
        """Returns the parts of the periods that lie between two times."""
        parts = ((max(start, since), min(end, until)) for start, end in self.periods)
        return [(start, end) for start, end in parts if start < end]

    def time_off(self, since: datetime, until: datetime) -> timedelta:
        return sum((end - start for start, end in self.between(since, until)), timedelta(0))

    def running_time(self, since: datetime, until: datetime) -> timedelta:
        return until - since - self.time_off(since, until)

    def after(self, since: datetime, running_time: timedelta) -> datetime:
        """Returns the time `running_time` after `since`, without counting downtimes."""
        until = since + running_time
        for start, end in self.periods:
            if start < until and end > since:
                until += end - max(start, since)
        return until

    def before(self, until: datetime, running_time: timedelta) -> datetime:
        """Returns the time `running_time` before `until`, without counting downtimes. Use it for `now - limit`."""
        since = until - running_time
        for start, end in reversed(self.periods):
            if start < until and end > since:
                since -= min(end, until) - start
        return since


NO_DOWNTIMES = Downtimes()
