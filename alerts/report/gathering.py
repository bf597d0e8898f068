"""Gathers a person's notifications into one report: those of a single price at once, and those of a list at its end."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Container, Iterable, Sequence
from datetime import datetime

from alerts.decide.store import NewNotification
from alerts.models import Notification
from alerts.report import waiting
from alerts.report.commands import EventAttributes, PersonsReport, publish_reports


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
    let_wait(later, now=now)


def let_wait(notifications: Sequence[NewNotification], *, now: datetime, paused_user_id: int | None = None) -> None:
    """Lets notifications wait for the rest of their list, and asks for its report.

    Those of `paused_user_id` pause, because the caller has more for that person.
    """
    alike: dict[tuple[str, datetime], list[int]] = defaultdict(list)
    for each in notifications:
        merchant_id = "" if each.is_alert_pending else each.origin.merchant_id
        is_paused = each.user_id == paused_user_id or _pauses(each, now)
        report_after = now + waiting.PAUSE if is_paused else now
        alike[merchant_id or waiting.NO_MERCHANT, report_after].append(each.id)
    for (merchant_id, report_after), ids in alike.items():
        Notification.objects.filter(pk__in=ids).update(awaited_merchant_id=merchant_id, report_after=report_after)
    waiting.request_reports({merchant_id for merchant_id, _ in alike})


def _pauses(notification: NewNotification, now: datetime) -> bool:
    return notification.other_email_at is not None and now - notification.other_email_at < waiting.PAUSE
