"""Gives matches to an alert for several wines whose last email is remembered only in its own row.

Its owner has added vintages to an alert for one bottle, or it was stored with one memory for all its wines. Without
matches, it would report again what its owner knows. The offers may be ahead of matching here. That hides no news, since
each event brings the price before it.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime

from django.db.models import F

from alerts.cover.offers import AlertOffers
from alerts.decide.inputs import WineMemory
from alerts.decide.memories import MatchKey, MemoryWriter
from alerts.models import Alert, AlertMatch, Notification


def create_first_matches(alert_ids: Collection[int], *, is_final: bool, now: datetime) -> None:
    """Unless this `is_final`, it is done again next time: an upgrade may still be giving the wines their families."""
    alerts = Alert.objects.in_bulk(alert_ids)
    offers = AlertOffers(alerts.values())
    last_emails = _find_last_emails(alerts)
    waiting = AlertMatch.objects.filter(alert__in=alerts, recheck_at__isnull=False)
    unreported = {(match.alert_id, match.wine_id): match.recheck_at for match in waiting}
    writer = MemoryWriter(now)
    for alert in alerts.values():
        for wine_id in set(offers.wine_ids(alert)):
            email = last_emails.get((alert.pk, wine_id))
            memory = WineMemory(emailed_price=email.price, emailed_at=email.created_at) if email else WineMemory()
            memory = memory._replace(recheck_at=unreported.get((alert.pk, wine_id)))
            best = offers.offers.best(offers.shopper(alert), wine_id)
            has_fired = alert.state != Alert.State.ARMED if email else alert.state == Alert.State.FIRED
            is_known = has_fired and memory.recheck_at is None
            if is_known and best and (alert.target is None or best.price <= alert.target):
                memory = memory._replace(is_met=True, highest=best.price)
            if email or memory.is_met:
                writer.add_match([alert.pk], wine_id, memory, alert.currency)
    writer.write_matches()
    if is_final:
        Alert.objects.filter(pk__in=alerts).update(matched_email_at=F("last_notified_at"))


def _find_last_emails(alerts: dict[int, Alert]) -> dict[MatchKey, Notification]:
    emails = {}
    for row in Notification.objects.filter(alert__in=alerts, withdrawn=False).select_related("vintage").order_by("pk"):
        row.alert = alerts[row.alert_id]
        emails[row.alert_id, row.current_wine_id] = row
    return emails
