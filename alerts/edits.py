"""Takes back what an edited alert has found and no longer asks for. services.py calls it with the alert locked.

An outdated notification is neither sent nor repeated in a summary. An alert that *starts anew* also forgets what it has
reported, so its check finds all that meets it now.
"""

from __future__ import annotations

from collections.abc import Collection

from django.db.models import Q, QuerySet

from alerts.cover.searches import list_covered
from alerts.cover.wines import wines_of
from alerts.models import Alert, AlertMatch, ChannelDelivery, Notification, ReportDraft
from jobs.lib.database import run

WAITS_FOR_EMAIL = Q(state__in=[Notification.State.QUEUED, Notification.State.COLLECTED])
WAITS_FOR_CHANNEL = Q(channel_deliveries__state=ChannelDelivery.State.QUEUED)
# Django would load each row first, and a search may have a hundred thousand. The notification of an alert for one
# bottle stays, so that its history says that it was not sent.
DELETE_WAITING = """
DELETE FROM alerts_notification
WHERE alert_id = %s AND report_after IS NOT NULL AND is_found_wine AND coalesce(vintage_id, '') <> ALL(%s::text[])
"""


def start_anew(alert: Alert, *, kept_ids: Collection[str] = ()) -> None:
    """Outdates the alert's notifications and deletes its matches, except those about the wines with `kept_ids`."""
    run(DELETE_WAITING, [alert.pk, list(kept_ids)], keep_plan=False)
    current = Notification.objects.filter(alert=alert, is_outdated=False)
    current.exclude(vintage__in=kept_ids).update(is_outdated=True)
    AlertMatch.objects.filter(alert=alert).exclude(wine__in=kept_ids).delete()


def find_kept_wines(before: Alert, after: Alert) -> set[str]:
    """Returns the wines whose unsent news survives a change of a search's words or filters.

    With a price, the check finds each wine again. Without one, it would miss a drop before a wine's last change.
    """
    has_same_offers = before.shopper("") == after.shopper("") and before.saved_search.low == after.saved_search.low
    if after.target is not None or not has_same_offers or _is_partly_counted(before):
        return set()
    unsent_ids = set(_select_unsent(before).values_list("vintage", flat=True))
    if not unsent_ids:
        return set()
    return unsent_ids.intersection(list_covered(after.saved_search, limit=None))


def must_start_anew(before: Alert, after: Alert) -> bool:
    """Returns whether an alert's unsent news cannot follow a change of its vintages or similar wines."""
    has_other_memory = before.has_matches != after.has_matches  # one bottle has one, and several wines have one each
    if has_other_memory and _select_unsent(before).filter(WAITS_FOR_EMAIL).exists():
        return True
    return bool(_find_dropped_wines(before, after)) and _is_partly_counted(before)


def drop_wines(before: Alert, after: Alert) -> None:
    """Outdates what an alert has found about the vintages and similar wines that it no longer watches."""
    dropped_ids = _find_dropped_wines(before, after)
    dropped = Notification.objects.filter(alert=before, vintage__in=dropped_ids)
    dropped.filter(report_after__isnull=False).delete()
    dropped.update(is_outdated=True)
    AlertMatch.objects.filter(alert=before, wine__in=dropped_ids).delete()


def _find_dropped_wines(before: Alert, after: Alert) -> set[str]:
    """Returns none for an alert without matches, whose notification is checked against all its present wines."""
    if not before.has_matches:
        return set()
    return set(wines_of([before])[before.pk].ids) - set(wines_of([after])[after.pk].ids)


def _is_partly_counted(alert: Alert) -> bool:
    """Returns whether an unsent report may only count some of the alert's wines. We no longer know which they are."""
    unsent = _select_unsent(alert)
    if ReportDraft.objects.filter(owner_id=alert.user_id).exists():
        return unsent.exists()
    return unsent.filter(more_wines__gt=0).exists()


def _select_unsent(alert: Alert) -> QuerySet[Notification]:
    return Notification.objects.filter(WAITS_FOR_EMAIL | WAITS_FOR_CHANNEL, alert=alert, is_outdated=False)
