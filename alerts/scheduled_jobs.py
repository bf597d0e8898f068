"""Runs the scheduled jobs of alerts. Each works in chunks, and each chunk checks that the run still holds its lock."""

from __future__ import annotations

from datetime import datetime, timedelta
from typing import Any

from django.conf import settings
from django.db.models import QuerySet

from alerts import labels, services
from alerts.eligibility import gets_alert_emails, is_unexpired
from alerts.matching import rechecks
from alerts.models import Alert, Decision, Digest, PageRequest, PendingAlert
from alerts.pasted.scheduled_jobs import stop_unwatched_pages
from alerts.report import waiting
from jobs.downtime.running_time import read_downtimes
from jobs.lib import database
from jobs.scheduler.chunks import Chunks, delete_first
from jobs.scheduler.job import Run
from winecellar.accounts import services as accounts

DELETED_AT_ONCE = 200  # each with some hundred decisions
ROWS_AT_ONCE = 2_000
LONGEST_MONTH = timedelta(days=31)
PEOPLE_AT_ONCE = 100
TIME_FOR_A_CHUNK = timedelta(seconds=30)
PENDING_KEPT = timedelta(days=settings.ACCOUNT_EMAIL_CONFIRMATION_EXPIRE_DAYS + 1)


def end_snoozes(run: Run) -> None:
    """Checks alerts whose snooze has ended, and news that was held back.

    Also checks the alerts for searches after an upgrade that has changed how words are indexed, and asks again for
    reports whose command has become a dead letter.
    """
    chunks = Chunks(run)
    chunks.once(waiting.request_all_reports, of="shops with news to report")
    chunks.repeat(lambda: services.end_snoozes(now=database.now()), of="snoozes ended")
    chunks.repeat(lambda: services.recheck_held_back(now=database.now()), of="alerts checked again")
    chunks.repeat(services.recheck_outdated_searches, of="searches checked again")
    chunks.repeat(lambda: _recheck_wines_in_time(run), of="wines checked again")


def _recheck_wines_in_time(run: Run) -> int:
    """Leaves the rest to the next run if time is short, since a few broad searches can hold back very much."""
    if run.remaining() < TIME_FOR_A_CHUNK:
        return 0
    return rechecks.recheck_held_back_wines(now=database.now())


def purge_deleted(run: Run) -> None:
    """Purges deleted alerts that can no longer be restored, and old alert requests.

    Also stops reading the pages of bottles that no longer have alerts.
    """
    now, downtimes = database.now(), read_downtimes()
    chunks = Chunks(run)
    restorable_from = downtimes.before(now, settings.ALERT_UNDO)
    # Skips locked rows: deleting an account also deletes its alerts.
    expired = Alert.objects.filter(deleted_at__lt=restorable_from).select_for_update(skip_locked=True)
    chunks.delete(expired.order_by("pk"), of="alerts removed", at_once=DELETED_AT_ONCE)
    alert_requests = PendingAlert.objects.filter(created_at__lt=downtimes.before(now, PENDING_KEPT))
    chunks.delete(alert_requests, of="requests removed", at_once=ROWS_AT_ONCE)
    page_requests = PageRequest.objects.filter(created_at__lt=downtimes.before(now, PENDING_KEPT))
    chunks.delete(page_requests, of="requests for pages removed", at_once=ROWS_AT_ONCE)
    chunks.repeat(lambda: stop_unwatched_pages(now=database.now()), of="pages no longer read")


def purge_history(run: Run) -> None:
    """Deletes decisions and summaries once the message log has none of their events, so no replay can repeat them."""
    before = database.now() - settings.MESSAGE_RETENTION - LONGEST_MONTH  # the log is dropped by whole months
    chunks = Chunks(run)
    chunks.repeat(lambda: _delete_oldest(Decision.objects.all(), decided_at__lt=before), of="decisions removed")
    chunks.repeat(lambda: _delete_oldest(Digest.objects.all(), created_at__lt=before), of="summaries removed")


def _delete_oldest(rows: QuerySet[Any], **is_old: datetime) -> int:
    """Looks only at the lowest IDs, since the times have no index. Skips rows that an erasure has locked."""
    lowest = list(rows.order_by("pk").values_list("pk", flat=True)[:ROWS_AT_ONCE])
    old = rows.filter(pk__in=lowest, **is_old).select_for_update(skip_locked=True)
    return delete_first(old, ROWS_AT_ONCE)


def notify_of_retired_wines(run: Run) -> None:
    """Sends one email to each user with alerts for a wine that is no longer listed."""
    Chunks(run).repeat(lambda: _notify_of_retired_wines(now=database.now()), of="people notified of retired wines")


def _notify_of_retired_wines(*, now: datetime) -> int:
    new = Alert.live.filter(wine__retired_at__isnull=False, wine__merged_into=None, retirement_emailed_at=None)
    pairs = new.order_by("user", "wine").values_list("user", "wine").distinct()[:PEOPLE_AT_ONCE]
    for user_id, wine_id in pairs:
        alerts = list(new.filter(user=user_id, wine=wine_id).select_related("wine").select_for_update(of=("self",)))
        ids = [alert.pk for alert in alerts]
        Alert.objects.filter(pk__in=ids).update(retirement_emailed_at=now)
        unexpired = Alert.objects.filter(gets_alert_emails("user"), is_unexpired(now), pk__in=ids)
        if unexpired.exclude(state=Alert.State.PAUSED).exists():
            accounts.notify_of_retired_wine(user_id=user_id, wine=labels.title(alerts[0]))
    return len(pairs)
