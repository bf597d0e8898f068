"""Finds again the wines that an email only counted, if all that it named for their alert have ended before it left.

Counted wines have no notification, so their alert would remember them as reported although nobody has heard of them.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence

from django.db.models import Exists, F, OuterRef
from django.db.models.functions import Coalesce

from alerts import edits, services
from alerts.constants import WINES_PER_ALERT
from alerts.models import Alert, AlertMatch, Notification


def find_counted_wines_again(emails: Sequence[Sequence[int]]) -> None:
    """Lets such alerts begin anew, in the caller's transaction. `emails` has the notifications of each email."""
    all_ids = [pk for ids in emails for pk in ids]
    counting = Notification.objects.filter(pk__in=all_ids, more_wines__gt=0, is_outdated=False).in_bulk()
    alert_ids: set[int] = set()
    for ids in emails:
        alert_ids |= _find_alerts_left_out([counting[pk] for pk in ids if pk in counting])
    if not alert_ids:
        return

    active = Alert.live.filter(pk__in=alert_ids).exclude(state=Alert.State.PAUSED)
    alerts = services.lock_alerts(active)
    for alert in alerts:
        edits.start_anew(alert, kept_ids=_list_named_wines(alert))
    services.check_again(alerts)
    Alert.objects.filter(pk__in=[alert.pk for alert in alerts]).update(edit_count=F("edit_count") + 1)


def _find_alerts_left_out(of_email: Sequence[Notification]) -> set[int]:
    """Returns the alerts that have counted wines in this email, and have lost all named ones to later prices."""
    by_alert: dict[int, list[Notification]] = defaultdict(list)
    for row in of_email:
        by_alert[row.alert_id].append(row)

    alert_ids = set()
    for alert_id, rows in by_alert.items():
        groups = rows[0].wine_groups  # None if all wines of the email are of this alert
        has_counted_wines = groups is None or sum(groups.values()) > WINES_PER_ALERT
        if has_counted_wines and all(row.withdrawn and row.unsent_reason for row in rows):
            alert_ids.add(alert_id)
    return alert_ids


def _list_named_wines(alert: Alert) -> list[str]:
    """Returns the wines whose last news has a notification of its own. These must not be reported again."""
    standing = Notification.objects.filter(alert=alert, withdrawn=False).alias(about=Coalesce("vintage", "alert__wine"))
    latest = standing.filter(about=OuterRef("wine"), created_at__gte=OuterRef("reported_at"))
    return list(AlertMatch.objects.filter(Exists(latest), alert=alert).values_list("wine", flat=True))
