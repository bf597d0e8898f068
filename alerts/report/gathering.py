"""Gathers a person's notifications into one report: those of a single price at once, and those of a list at its end."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Container, Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime

from alerts.decide.store import NewNotification, NewsContext, ReportWait
from alerts.models import Notification
from alerts.report import waiting
from alerts.report.commands import EventAttributes, PersonsReport, publish_reports


@dataclass(frozen=True)
class WaitRule:
    """Says whether a new notification waits for a report. Each of the events in `single_ids` is about one wine."""

    now: datetime
    single_ids: Container[str] = ()

    def find_wait(self, news: NewsContext) -> ReportWait | None:
        if news.is_alert_pending:
            return ReportWait(waiting.NO_MERCHANT, self.now)
        merchant_id = news.origin.merchant_id or waiting.NO_MERCHANT
        if news.other_email_at is not None and self.now - news.other_email_at < waiting.PAUSE:
            return ReportWait(merchant_id, self.now + waiting.PAUSE)
        if news.origin.event_id in self.single_ids:
            return None
        return ReportWait(merchant_id, self.now)


def report_new(notifications: Iterable[NewNotification], attributes: EventAttributes) -> None:
    """Reports the notifications that do not wait, each with its owner's others of that event. Asks for the rest."""
    together: dict[tuple[int, str], list[NewNotification]] = defaultdict(list)
    for notification in notifications:
        together[notification.user_id, notification.origin.event_id].append(notification)

    reports = []
    joining_ids = []
    later = []
    for (user_id, _), of_person in together.items():
        if all(each.wait for each in of_person):
            later += of_person
        else:
            reports.append(PersonsReport(user_id, of_person, is_list=False))
            joining_ids += [each.id for each in of_person if each.wait]

    if joining_ids:
        Notification.objects.filter(pk__in=joining_ids).update(awaited_merchant_id="", report_after=None)
    publish_reports(reports, attributes)
    request_reports_of(later)


def request_reports_of(notifications: Iterable[NewNotification]) -> None:
    waiting.request_reports({each.wait.merchant_id for each in notifications if each.wait})


def pause_those_of(user_id: int, notifications: Sequence[NewNotification], *, now: datetime) -> None:
    """Lets a person's waiting notifications pause, because the caller has more for that person."""
    ids = [each.id for each in notifications if each.user_id == user_id]
    Notification.objects.filter(pk__in=ids).update(report_after=now + waiting.PAUSE)
