"""Gives matches to an alert for several wines whose last email is remembered only in its own row.

It has moved to the bottle of a pasted page, or was stored with one memory for all its wines. Without matches, it would
report again what its owner knows. So the matches get the prices from before the batch.
"""

from __future__ import annotations

from collections.abc import Collection

from django.db.models import F

from alerts.cover.offers import AlertOffers
from alerts.decide.inputs import WineMemory
from alerts.decide.market import WineMarket
from alerts.decide.memories import MatchKey, MemoryWriter
from alerts.models import Alert, AlertMatch, Notification
from pricing.money.conversion import original_of


def create_first_matches(alert_ids: Collection[int], market: WineMarket) -> None:
    """Does it again until a price has come, since an upgrade may still be giving the wines their families."""
    alerts = Alert.objects.in_bulk(alert_ids)
    offers = AlertOffers(alerts.values())
    last_emails = _find_last_emails(alerts)
    waiting = AlertMatch.objects.filter(alert__in=alerts, recheck_at__isnull=False)
    unreported = {(match.alert_id, match.wine_id): match.recheck_at for match in waiting}
    writer = MemoryWriter(market.now)
    for alert in alerts.values():
        for wine_id in set(offers.wine_ids(alert)):
            email = last_emails.get((alert.pk, wine_id))
            memory = WineMemory()
            if email:
                emailed_price = market.converter.convert(original_of(email.price, email.currency), alert.currency)
                memory = WineMemory(emailed_price=emailed_price, emailed_at=email.created_at)
            memory = memory._replace(recheck_at=unreported.get((alert.pk, wine_id)))
            price = market.best_price_before(offers.shopper(alert), wine_id)
            has_fired = alert.state != Alert.State.ARMED if email else alert.state == Alert.State.FIRED
            is_known = has_fired and memory.recheck_at is None
            if is_known and price and (alert.target is None or price <= alert.target):
                memory = memory._replace(is_met=True, noted_price=price)
            if email or memory.is_met:
                writer.add_match([alert.pk], wine_id, memory, alert.currency)
    writer.write_matches()
    if any(trigger.offer for triggers in market.triggers_by_wine.values() for trigger in triggers):
        Alert.objects.filter(pk__in=alerts).update(matched_email_at=F("last_notified_at"))


def _find_last_emails(alerts: dict[int, Alert]) -> dict[MatchKey, Notification]:
    emails = {}
    for row in Notification.objects.filter(alert__in=alerts, withdrawn=False).select_related("vintage").order_by("pk"):
        row.alert = alerts[row.alert_id]
        emails[row.alert_id, row.current_wine_id] = row
    return emails
