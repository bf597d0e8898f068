"""Finds again the wines that a report only counts, once its email has lost all that it names for their alert.

Counted wines have no notification, so their alert would remember them as reported although no email has told of them.
"""

from __future__ import annotations

from collections.abc import Collection

from django.db.models import Exists, OuterRef
from django.db.models.functions import Coalesce

from alerts import edits, services
from alerts.models import Alert, AlertMatch, Notification

ReportKey = tuple[int, int, int]


def find_counted_wines_again(dropped: Collection[Notification]) -> None:
    """Lets alerts forget such wines, and has them checked. The caller has locked the alerts.

    `dropped` are notifications that have just been taken out of their email or summary.
    """
    counting = [row for row in dropped if row.more_wines and not row.is_outdated and edits.has_counted(row.wine_groups)]
    if not counting:
        return

    waiting = Notification.objects.filter(edits.WAITS_FOR_EMAIL, alert__in={row.alert_id for row in counting})
    still_to_send = set(waiting.values_list("alert", "other_wines", "more_wines"))
    alerts = {row.alert for row in counting if _identify_report(row) not in still_to_send}
    if alerts:
        _forget_counted_wines(alerts)
        services.check_again([alert for alert in alerts if alert.state != Alert.State.PAUSED])


def _identify_report(row: Notification) -> ReportKey:
    """Returns what an alert's notifications in one report have in common."""
    return row.alert_id, row.other_wines, row.more_wines


def _forget_counted_wines(alerts: Collection[Alert]) -> None:
    """Deletes the matches whose last news has no notification of its own."""
    standing = Notification.objects.filter(withdrawn=False).alias(about=Coalesce("vintage", "alert__wine"))
    own = standing.filter(alert=OuterRef("alert"), about=OuterRef("wine"), created_at__gte=OuterRef("reported_at"))
    AlertMatch.objects.filter(~Exists(own), alert__in=alerts, reported_at__isnull=False, recheck_at=None).delete()
