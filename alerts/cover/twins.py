"""Pairs the alert for a private bottle with its owner's alert for the same wine at all other shops.

An alert hears of one wine, so these are two rows. While they ask for the same, their owner sees them as one.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from django.db.models import OuterRef, Q, Subquery

from alerts.models import Alert
from pricing.models import FollowedBottle


class Twins(NamedTuple):
    for_page: Alert
    for_all_shops: Alert

    @property
    def hidden(self) -> Alert:
        """Returns the one that lists leave out: that for the page, unless only it is met."""
        is_only_page_met = self.for_page.state == Alert.State.FIRED and self.for_all_shops.state != Alert.State.FIRED
        return self.for_all_shops if is_only_page_met else self.for_page


def find_twins(user_id: int) -> list[Twins]:
    """Returns a person's pairs, also deleted ones: 1 query."""
    bottles = FollowedBottle.objects.filter(user=user_id, private_wine__isnull=False).exclude(known_wine_id="")
    alerts = (
        Alert.objects.filter(user=user_id)
        .filter(Q(wine__in=bottles.values("private_wine")) | Q(wine__in=bottles.values("known_wine_id"), merchant=None))
        .annotate(known_wine_id=Subquery(bottles.filter(private_wine=OuterRef("wine")).values("known_wine_id")[:1]))
        .order_by("pk")
    )
    for_all_shops = {_condition(alert, alert.wine_id): alert for alert in alerts if not alert.known_wine_id}
    return [
        Twins(alert, twin)
        for alert in alerts
        if alert.known_wine_id and (twin := for_all_shops.get(_condition(alert, alert.known_wine_id)))
    ]


def with_twins(user_id: int, alert_ids: Iterable[int]) -> set[int]:
    """Returns the IDs with those of their twins. Several pages of one wine share an alert for all shops."""
    ids, pairs = set(alert_ids), find_twins(user_id)
    ids |= {pair.for_all_shops.pk for pair in pairs if pair.for_page.pk in ids}
    return ids | {pair.for_page.pk for pair in pairs if pair.for_all_shops.pk in ids}


def _condition(alert: Alert, wine_id: str | None) -> tuple[object, ...]:
    is_paused = alert.state == Alert.State.PAUSED
    waits_for = alert.target, alert.low_days, alert.kind == Alert.Kind.ANY
    return wine_id, alert.currency, waits_for, alert.expires_at, is_paused, alert.deleted_at
