"""Evaluates wines whose prices have not changed: for searches, after corrections, and when news has waited."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from datetime import datetime

from django.db import transaction
from django.db.models import Q

from alerts.cover.wines import AlertWines
from alerts.decide.engine import decide_on_alerts
from alerts.decide.triggers import Occasion, Trigger
from alerts.eligibility import is_unexpired
from alerts.models import Alert, AlertMatch
from alerts.report.gathering import WaitRule, pause_those_of, request_reports_of
from jobs.messages import new_event_id

MATCHES_AT_ONCE = 2_000


def decide_and_report(
    triggers: Sequence[Trigger],
    wines: AlertWines,
    *,
    now: datetime,
    paused_user_id: int | None = None,
    edit_counts: Mapping[int, int] | None = None,
) -> None:
    """Evaluates the alerts in `wines` for these triggers. What they find waits for the rest of its list."""
    if not wines:
        return
    find_wait = WaitRule(now).find_wait
    notifications = decide_on_alerts(
        sorted(wines), wines, triggers, now=now, find_wait=find_wait, edit_counts=edit_counts
    )
    if paused_user_id is not None:
        pause_those_of(paused_user_id, notifications, now=now)
    request_reports_of(notifications)


def recheck(wines: AlertWines, occasion: Occasion, *, now: datetime, paused_user_id: int | None = None) -> None:
    triggers = [Trigger(new_event_id(), occasion, alert_id=alert_id) for alert_id in wines]
    decide_and_report(triggers, wines, now=now, paused_user_id=paused_user_id)


@transaction.atomic
def recheck_held_back_wines(*, now: datetime) -> int:
    """Reports news that was held back, if it still stands. Returns the number of wines that it has looked at.

    Takes at most MATCHES_AT_ONCE, and locks their alerts first. If more may follow, the last person's news pauses, so
    that it shares an email with their other wines.
    """
    # The others are checked when they are on again, and that reports all their wines together.
    is_on = Q(alert__state__in=[Alert.State.ARMED, Alert.State.FIRED], alert__deleted_at=None)
    due = AlertMatch.objects.filter(is_on, is_unexpired(now, "alert"), recheck_at__lte=now)
    alert_ids = dict(due.order_by("alert__user_id").values_list("pk", "alert")[:MATCHES_AT_ONCE])
    alerts = Alert.objects.filter(pk__in=set(alert_ids.values())).order_by("pk")
    owner_ids = list(alerts.select_for_update(no_key=True).values_list("user", flat=True))
    is_full = len(alert_ids) == MATCHES_AT_ONCE
    paused_user_id = max(owner_ids, default=None) if is_full else None

    chunk = due.filter(pk__in=alert_ids.keys())
    found: dict[int, list[str]] = defaultdict(list)
    for alert_id, wine_id in chunk.values_list("alert", "wine"):
        found[alert_id].append(wine_id)
    wines = {alert_id: tuple(wine_ids) for alert_id, wine_ids in found.items()}
    recheck(wines, Occasion.RECHECK, now=now, paused_user_id=paused_user_id)
    chunk.update(recheck_at=None)
    return len(alert_ids)
