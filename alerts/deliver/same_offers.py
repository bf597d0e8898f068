"""Tells which notifications are about the same offer, so that an email or a summary names it once."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable

from alerts.models import Notification

ReportedOffer = tuple[str, str, str]  # the wine's ID, the shop's name and the terms


def offer_of(notification: Notification) -> ReportedOffer:
    """Leaves out the price, which each alert has in its own currency."""
    return notification.wine_id, notification.merchant_name, notification.facts.terms


def group_by_offer(notifications: Iterable[Notification]) -> list[list[Notification]]:
    """Returns the notifications of each offer, and keeps their order."""
    groups: dict[ReportedOffer, list[Notification]] = defaultdict(list)
    for notification in notifications:
        groups[offer_of(notification)].append(notification)
    return list(groups.values())
