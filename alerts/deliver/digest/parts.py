"""Leaves out of a summary what its reader has turned off: their alerts, or all the rest."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from dataclasses import replace
from typing import NamedTuple

from alerts.deliver.digest.content import Week
from alerts.models import EmailPreference


class WantedParts(NamedTuple):
    has_alerts: bool = True
    has_weekly_summary: bool = True

    def limit(self, week: Week) -> Week:
        """Returns the week without unwanted parts. Reduced wines and near targets come from alerts, and need both."""
        if not (self.has_alerts and self.has_weekly_summary):
            week = replace(week, drops=[], drop_count=0, close=[])
        if not self.has_alerts:
            week = replace(week, fired=[], fired_count=0, surplus_count=0, notifications=[], has_more_wines=False)
        if not self.has_weekly_summary:
            week = replace(week, new=[], reduced=[], cellar=None, drink=[], overdue=[])
        return week


def find_wanted_parts(user_ids: Collection[int]) -> dict[int, WantedParts]:
    """Returns the parts by user, for people who get a summary: 1 query."""
    parts: dict[int, WantedParts] = defaultdict(WantedParts)
    for choice in EmailPreference.objects.filter(pk__in=user_ids):
        parts[choice.pk] = WantedParts(choice.alerts_off_at is None, choice.digest_off_at is None)
    return parts
