"""Gathers a person's notifications into one report: those of a single price at once, and those of a list at its end."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Container, Iterable, Sequence, Set
from datetime import datetime

from django.db.models import Q, QuerySet

from alerts.decide.store import NewNotification
from alerts.models import Alert, Notification
from alerts.report import waiting
from alerts.report.choosing import choose_wines
from alerts.report.commands import EventAttributes, PersonsReport, load_attributes, publish_reports
from alerts.report.unfinished import find_unfinished

ROWS_AT_ONCE = 1_000  # and the other rows of their people
LOOK_AGAIN_SECONDS = 1
PAUSE_ENDS_EVERY_SECONDS = 15


def report_new(
    notifications: Iterable[NewNotification], attributes: EventAttributes, *, single_ids: Container[str], now: datetime
) -> set[str]:
    """Reports the notifications of the events in `single_ids`, each of which is about one wine. The others wait.

    Returns the merchants for whose reports it has asked.
    """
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
    merchant_ids = _let_wait(later, now)
    waiting.request_reports(merchant_ids)
    return merchant_ids


def _pauses(notification: NewNotification, now: datetime) -> bool:
    return notification.other_email_at is not None and now - notification.other_email_at < waiting.PAUSE


def _let_wait(notifications: Sequence[NewNotification], now: datetime) -> set[str]:
    alike: dict[tuple[str, datetime], list[int]] = defaultdict(list)
    for each in notifications:
        merchant_id = "" if each.is_alert_pending else each.origin.merchant_id
        alike[merchant_id or waiting.NO_MERCHANT, now + waiting.PAUSE if _pauses(each, now) else now].append(each.id)
    for (merchant_id, report_after), ids in alike.items():
        Notification.objects.filter(pk__in=ids).update(awaited_merchant_id=merchant_id, report_after=report_after)
    return {merchant_id for merchant_id, _ in alike}


def report_due(*, now: datetime, requested_ids: Set[str]) -> None:
    """Asks for the reports of the other merchants, since a batch of matching may have had the last prices of a list."""
    due = waiting.waiting_notifications().filter(report_after__lte=now)
    merchant_ids = set(due.values_list("awaited_merchant_id", flat=True)[:ROWS_AT_ONCE])
    waiting.request_reports(merchant_ids - requested_ids)


def report_checked(alert_ids: Collection[int]) -> None:
    """Asks for the reports that have waited for the checks of these alerts."""
    if alert_ids:
        of_alerts = waiting.waiting_notifications().filter(alert__in=alert_ids)
        waiting.request_reports(waiting.merchants_of(of_alerts))


def report_lists(merchant_ids: Collection[str], *, now: datetime) -> None:
    """Reports what has waited for these merchants' lists, and asks again for the rest."""
    all_rows = waiting.waiting_notifications().filter(awaited_merchant_id__in=merchant_ids)
    is_being_checked = Q(alert__state=Alert.State.PENDING, created_at__gt=now - waiting.LONGEST_WAIT)
    checked = all_rows.exclude(is_being_checked)
    has_more = _report_finished(checked, now)
    due_ids = waiting.merchants_of(checked.filter(report_after__lte=now))
    waiting.request_reports(due_ids, every_seconds=0 if has_more else LOOK_AGAIN_SECONDS)
    waiting.request_reports(waiting.merchants_of(all_rows) - due_ids, every_seconds=PAUSE_ENDS_EVERY_SECONDS)


def _report_finished(rows: QuerySet[Notification], now: datetime) -> bool:
    """Reports to the next people whose list is finished or has waited too long. Returns whether more people follow.

    A person's paused wines of that merchant go with those that are due.
    """
    due = rows.filter(report_after__lte=now)
    origins = list(due.values_list("awaited_merchant_id", "event_id").distinct())
    if not origins:
        return False
    event_ids = {event_id for _, event_id in origins}
    unfinished = find_unfinished({merchant_id for merchant_id, _ in origins}, event_ids, now=now)
    is_overdue = Q(created_at__lte=now - waiting.LONGEST_WAIT)
    ready = due.filter(is_overdue | ~unfinished.holds_up(), event_id__in=event_ids)
    readers = list(ready.order_by("alert__user").values_list("alert__user", "awaited_merchant_id")[:ROWS_AT_ONCE])
    if readers:
        of_readers = rows.filter(_belongs_to(readers))
        taken = _take(of_readers.filter(is_overdue | ~Q(event_id__in=unfinished.partial_ids)))
        publish_reports(choose_wines(taken), load_attributes({row.event_id for row in taken}))
    return len(readers) == ROWS_AT_ONCE


def _belongs_to(readers: Iterable[tuple[int, str]]) -> Q:
    """Returns the condition for the notifications of these people, each with a merchant."""
    user_ids: dict[str, set[int]] = defaultdict(set)
    for user_id, merchant_id in readers:
        user_ids[merchant_id].add(user_id)
    condition = Q()
    for merchant_id, of_merchant in user_ids.items():
        condition |= Q(awaited_merchant_id=merchant_id, alert__user__in=of_merchant)
    return condition


def _take(rows: QuerySet[Notification]) -> list[Notification]:
    """Ends their wait, and returns them with their alerts and wines. Locks the alerts in id order."""
    alert_ids = dict(rows.values_list("pk", "alert"))
    alerts = Alert.objects.filter(pk__in=set(alert_ids.values())).order_by("pk")
    list(alerts.select_for_update(no_key=True).values_list("pk"))
    still_waiting = waiting.waiting_notifications().filter(pk__in=alert_ids)
    taken = list(still_waiting.select_related("alert__wine", "vintage"))
    still_waiting.update(report_after=None)
    return taken
