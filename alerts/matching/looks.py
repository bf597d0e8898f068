"""Decides about wines by the offers that they have now, outside the order of their prices."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from datetime import datetime

from django.conf import settings
from django.db import transaction

from alerts.cover.wines import AlertWines
from alerts.decide.engine import decide_on_alerts
from alerts.decide.inputs import WineCause
from alerts.decide.loading import load_context
from alerts.decide.replay import Event, Look
from alerts.models import Alert, AlertMatch
from alerts.report.commands import EventAttributes
from alerts.report.gathering import report_new
from jobs.messages import new_event_id


def decide_and_report(
    events: Sequence[Event], wines: AlertWines, attributes: EventAttributes, *, now: datetime
) -> None:
    """Decides about these events for the alerts in `wines`. What they find waits for the rest of its list."""
    if wines:
        context = load_context(events, wines.values(), attributes, in_order=False)
        notifications = decide_on_alerts(sorted(wines), wines, context, now=now)
        report_new(notifications, attributes, single_ids=(), now=now)


def look_at(wines: AlertWines, cause: WineCause, *, now: datetime) -> None:
    decide_and_report([Look(new_event_id(), cause, alert_id=alert_id) for alert_id in wines], wines, {}, now=now)


@transaction.atomic
def recheck_held_back_wines(*, now: datetime) -> int:
    """Reports news that was held back, if it still stands. Returns the number of wines that it has looked at.

    Takes the matches of at most ALERT_WAKE_CHUNK alerts, and locks the alerts first.
    """
    # The check of a pending alert reports all its wines together.
    due = AlertMatch.objects.filter(recheck_at__lte=now).exclude(alert__state=Alert.State.PENDING)
    alerts = Alert.objects.filter(pk__in=due.values("alert")).order_by("pk").select_for_update(no_key=True)
    due = due.filter(alert__in=list(alerts.values_list("pk", flat=True)[: settings.ALERT_WAKE_CHUNK]))
    wines: dict[int, list[str]] = defaultdict(list)
    for alert_id, wine_id in due.values_list("alert", "wine"):
        wines[alert_id].append(wine_id)
    count = due.count()
    look_at({alert_id: tuple(wine_ids) for alert_id, wine_ids in wines.items()}, WineCause.RECHECK, now=now)
    due.update(recheck_at=None)
    return count
