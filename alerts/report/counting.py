"""Counts the wines that a report does not name, also after some of its alerts were edited or turned off. Pure.

Those wines have no notification any more. So a report divides its wines into groups, by the alerts that have found
them. A group counts as long as one of its alerts is still in the report.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Sequence

from alerts.report.choosing import WaitingNotification

WineGroup = tuple[Sequence[int], int]  # the IDs of some alerts, and how many wines exactly these have found
GroupSizes = dict[str, int]  # of the groups of one alert, by their place in the report


def add_wines(groups: Iterable[WineGroup], rows: Iterable[WaitingNotification]) -> list[WineGroup]:
    """Returns the groups with further wines. `rows` must have all notifications about these wines."""
    alerts_by_wine: dict[str, set[int]] = defaultdict(set)
    for row in rows:
        alerts_by_wine[row.wine_id].add(row.alert_id)

    sizes = Counter({tuple(alert_ids): size for alert_ids, size in groups})
    for finder_ids in alerts_by_wine.values():
        sizes[tuple(sorted(finder_ids))] += 1
    return list(sizes.items())


def count_dropped(groups: Iterable[WineGroup], remaining_ids: set[int]) -> int:
    """Returns the number of wines that none of the remaining alerts has found."""
    return sum(size for alert_ids, size in groups if remaining_ids.isdisjoint(alert_ids))


def split_by_alert(groups: Iterable[WineGroup]) -> dict[int, GroupSizes]:
    by_alert: dict[int, GroupSizes] = defaultdict(dict)
    for place, (alert_ids, size) in enumerate(groups):
        for alert_id in alert_ids:
            by_alert[alert_id][str(place)] = size
    return by_alert


def count_unnamed(remaining: Collection[GroupSizes | None], *, named: int, when_written: int) -> int:
    """Returns how many wines a report has besides those that it names, by the groups of its remaining notifications."""
    sizes: GroupSizes = {}
    for of_alert in remaining:
        if of_alert is None:
            return when_written
        sizes |= of_alert
    # The groups still have a named wine whose sale has ended, and that must not be counted instead.
    return min(when_written, sum(sizes.values()) - named)
