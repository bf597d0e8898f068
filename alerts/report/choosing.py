"""Puts the best wines of a report first. An alert's further wines are only counted, and listed on the site."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from decimal import Decimal
from itertools import zip_longest

from alerts.models import Notification
from alerts.report.commands import PersonsReport
from pricing.names.bottle_sizes import BOTTLE_ML

WINES_PER_ALERT = 10  # of one report


def choose_wines(notifications: Sequence[Notification]) -> list[PersonsReport]:
    """Returns a report for each person. Deletes the notifications that are in none."""
    by_person: dict[int, list[Notification]] = defaultdict(list)
    for row in sorted(notifications, key=_rank):
        by_person[row.alert.user_id].append(row)
    reports = []
    by_counts: dict[tuple[int, int], list[int]] = defaultdict(list)
    for user_id, rows in by_person.items():
        chosen = _choose_best(rows)
        total, named = _count_wines(rows), _count_wines(chosen)
        reports.append(PersonsReport(user_id, chosen, is_list=total > 1))
        if total > 1:
            by_counts[total - 1, total - named] += [row.pk for row in chosen]
    for (other_wines, more_wines), ids in by_counts.items():
        Notification.objects.filter(pk__in=ids).update(other_wines=other_wines, more_wines=more_wines)
    chosen_ids = {row.id for report in reports for row in report.notifications}
    if left_out := [row.pk for row in notifications if row.pk not in chosen_ids]:
        Notification.objects.filter(pk__in=left_out).delete()
    return reports


def _rank(row: Notification) -> tuple[Decimal, bool, Decimal, str, int]:
    """Puts the biggest drop first, and then the cheapest bottle of 75 cl."""
    share_of_old = min(row.new_price / (row.old_price or row.new_price), Decimal(1))
    return share_of_old, row.wine.size_ml != BOTTLE_ML, row.new_price, str(row.wine), row.pk


def _choose_best(rows: Iterable[Notification]) -> list[Notification]:
    """Takes the best of a person's sorted wines from each alert in turn, so that a broad search hides no other."""
    by_alert: dict[int, dict[str, list[Notification]]] = defaultdict(dict)
    for row in rows:
        by_alert[row.alert_id].setdefault(row.wine_id, []).append(row)
    narrowest_first = sorted(by_alert.values(), key=len)
    turns = zip_longest(*(list(by_wine.values())[:WINES_PER_ALERT] for by_wine in narrowest_first))
    chosen = []
    for turn in turns:
        for of_wine in filter(None, turn):
            chosen += sorted(of_wine, key=lambda row: -row.pk)  # the price check keeps only the newest
    return chosen


def _count_wines(rows: Iterable[Notification]) -> int:
    return len({row.wine_id for row in rows})
