"""Puts the best wines of a report first. An alert's further wines are only counted, and listed on the site. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping
from datetime import datetime
from decimal import Decimal
from itertools import zip_longest
from typing import NamedTuple

from alerts.constants import WINES_PER_ALERT
from pricing.names.bottle_sizes import BOTTLE_ML

# A report with so many notifications takes no further turn. Its email checks the price of each.
ENOUGH_NOTIFICATIONS = 2_500


class WaitingNotification(NamedTuple):
    """What a report needs to know of a notification."""

    id: int
    alert_id: int
    event_id: str
    created_at: datetime
    old_price: Decimal | None
    new_price: Decimal
    wine_id: str
    wine_name: str
    size_ml: int


def choose_best(rows: Iterable[WaitingNotification], wine_counts: Mapping[int, int]) -> list[WaitingNotification]:
    """Takes a person's best wines from each alert in turn, so that a broad search hides no other.

    `wine_counts` says how many wines each alert has found in all. The narrowest alert goes first. A wine that is left
    out would also be left out among more wines, so a long report can choose again from its choice and its next part.
    """
    by_alert: dict[int, dict[str, list[WaitingNotification]]] = defaultdict(dict)
    for row in sorted(rows, key=_rank):
        by_alert[row.alert_id].setdefault(row.wine_id, []).append(row)

    narrowest_first = sorted(by_alert, key=lambda alert_id: wine_counts[alert_id])
    best_of_each = [list(by_alert[alert_id].values())[:WINES_PER_ALERT] for alert_id in narrowest_first]
    chosen = []
    for turn in zip_longest(*best_of_each):
        for of_wine in filter(None, turn):
            chosen += sorted(of_wine, key=lambda row: -row.id)  # the price check keeps only the newest
        if len(chosen) >= ENOUGH_NOTIFICATIONS:
            break
    return chosen


def _rank(row: WaitingNotification) -> tuple[Decimal, bool, Decimal, str, int]:
    """Puts the biggest drop first, and then the cheapest bottle of 75 cl."""
    share_of_old = min(row.new_price / (row.old_price or row.new_price), Decimal(1))
    return share_of_old, row.size_ml != BOTTLE_ML, row.new_price, row.wine_name, row.id
