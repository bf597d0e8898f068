"""Gathers a person's notifications into one report: those of a single price at once, and those of a list at its end."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Container, Iterable, Sequence
from datetime import datetime

from django.db.models import Q, QuerySet

from alerts.decide.store import NewNotification
from alerts.models import Alert, Notification
from alerts.report import waiting
from alerts.report.choosing import choose_wines
from alerts.report.commands import EventAttributes, PersonsReport, load_attributes, publish_reports

ROWS_AT_ONCE = 1_000  # and the other rows of their people
PAUSE_ENDS_EVERY_SECONDS = 15


def report_new(
    notifications: Iterable[NewNotification], attributes: EventAttributes, *, single_ids: Container[str], now: datetime
) -> None:
    """Reports the notifications of the events in `single_ids`, each of which is about one wine. The others wait."""
    together: dict[tuple[int, str], list[NewNotification]] = defaultdict(list)
    for notification in notifications:
        together[notification.user_id, notification.origin.event_id].append(notification)
    reports, later = [], []
    for (user_id, event_id), of_person in together.items():
        if event_id in single_ids and not all(each.is_alert_pending or _pauses(each, now) for each in of_person):
            reports.append(PersonsReport(user_id, of_person, is_list=False))
        else:
            later += of_person
    publish_reports(reports, attributes)
    _let_wait(later, now)


def _pauses(notification: NewNotification, now: datetime) -> bool:
    return notification.other_email_at is not None and now - notification.other_email_at < waiting.PAUSE


def _let_wait(notifications: Sequence[NewNotification], now: datetime) -> None:
    alike: dict[tuple[str, datetime], list[int]] = defaultdict(list)
    for each in notifications:
        merchant_id = "" if each.is_alert_pending else each.origin.merchant_id
        alike[merchant_id or waiting.NO_MERCHANT, now + waiting.PAUSE if _pauses(each, now) else now].append(each.id)
    for (merchant_id, report_after), ids in alike.items():
        Notification.objects.filter(pk__in=ids).update(awaited_merchant_id=merchant_id, report_after=report_after)
    waiting.request_reports({merchant_id for merchant_id, _ in alike})


def report_checked(alert_ids: Collection[int]) -> None:
    """Asks for the reports that have waited for the checks of these alerts."""
    if alert_ids:
        of_alerts = waiting.waiting_notifications().filter(alert__in=alert_ids)
        waiting.request_reports(of_alerts.values_list("awaited_merchant_id", flat=True).distinct())


def report_lists(merchant_ids: Collection[str], *, now: datetime) -> None:
    """Reports what has waited for these merchants' lists. A person's paused wines go with those that are due."""
    all_rows = waiting.waiting_notifications().filter(awaited_merchant_id__in=merchant_ids)
    is_being_checked = Q(alert__state=Alert.State.PENDING, created_at__gt=now - waiting.LONGEST_WAIT)
    checked = all_rows.exclude(is_being_checked)
    due = checked.filter(report_after__lte=now)
    owners = list(due.order_by("alert__user").values_list("alert__user", flat=True)[:ROWS_AT_ONCE])
    if owners:
        rows = _take(checked.filter(alert__user__in=set(owners)))
        publish_reports(choose_wines(rows), load_attributes({row.event_id for row in rows}))
    remaining = all_rows.values_list("awaited_merchant_id", flat=True)
    if len(owners) == ROWS_AT_ONCE:
        waiting.continue_reports(remaining.distinct())
    else:
        waiting.request_reports(remaining.distinct(), every_seconds=PAUSE_ENDS_EVERY_SECONDS)


def _take(rows: QuerySet[Notification]) -> list[Notification]:
    """Ends their wait, and returns them with their alerts and wines. Locks the alerts in id order."""
    alert_ids = dict(rows.values_list("pk", "alert"))
    alerts = Alert.objects.filter(pk__in=set(alert_ids.values())).order_by("pk")
    list(alerts.select_for_update(no_key=True).values_list("pk"))
    still_waiting = waiting.waiting_notifications().filter(pk__in=alert_ids)
    taken = list(still_waiting.select_related("alert__wine", "vintage"))
    still_waiting.update(report_after=None)
    return taken
