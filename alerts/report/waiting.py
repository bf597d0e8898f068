"""Lets the report of a merchant's wines wait until all of its list has reached the alerts, so that it is one email.

The command `report_notifications` names the step that it waits for, and is published again until the last has passed.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime, timedelta

from django.db.models import Min, QuerySet
from django.utils import timezone

from alerts.events import REPORT_NOTIFICATIONS
from alerts.models import Notification
from jobs.errors import PermanentError
from jobs.lib import database
from jobs.messages import Message, NewMessage
from jobs.outbox import publish
from jobs.queue.progress import is_behind
from pricing.models import CatalogueFile
from pricing.times import format_time, parse_time

# For all steps together. A long import then sends what it has, in time for the five minutes.
LONGEST_WAIT = timedelta(minutes=3)
# After a search's email, its other wines wait this long. Prices that a shop sends one by one then share an email.
PAUSE = timedelta(minutes=2)
NO_MERCHANT = "none"  # for what the check of an alert finds at any of them
IMPORT = "import"
# The import, and then the subscriptions in the order in which a new wine passes them. A step that is stuck is skipped.
LONGEST_WAITS = {
    IMPORT: LONGEST_WAIT,
    "search-index": timedelta(seconds=60),
    "alert-matching": timedelta(seconds=60),
    "search-alerts": timedelta(seconds=60),
}
STEPS = list(LONGEST_WAITS)
LOOK_AGAIN_SECONDS = 1


@dataclass(frozen=True, slots=True)
class ReportRequest:
    """Asks for the report of the wines that were found at a merchant. It has waited for `step` `since` then."""

    merchant_id: str
    step: str
    since: datetime

    @classmethod
    def parse(cls, message: Message) -> ReportRequest:
        """Raises PermanentError for an invalid command."""
        try:
            request = cls(str(message.body["merchant_id"]), message.body["step"], parse_time(message.body["since"]))
        except (KeyError, TypeError, ValueError) as error:
            raise PermanentError("merchant_id, step and since required") from error
        if request.step not in STEPS:
            raise PermanentError("step not known")
        return request

    def as_message(self) -> NewMessage:
        body = {"merchant_id": self.merchant_id, "step": self.step, "since": format_time(self.since)}
        return NewMessage(type=REPORT_NOTIFICATIONS, key=f"merchant:{self.merchant_id}", body=body)


def request_reports(merchant_ids: Iterable[str], *, every_seconds: int = 0) -> None:
    """Has the wines reported that were found at these merchants: now, or at the next multiple of `every_seconds`."""
    if chosen := sorted(merchant_ids):
        now = database.now()
        _publish([ReportRequest(merchant_id, IMPORT, now) for merchant_id in chosen], every_seconds, now)


def continue_reports(merchant_ids: Iterable[str]) -> None:
    """Has the next people's reports made, for lists that have passed all steps."""
    now, last = database.now(), STEPS[-1]
    _publish([ReportRequest(merchant_id, last, now - LONGEST_WAITS[last]) for merchant_id in merchant_ids], 0, now)


def find_ready(requests: Iterable[ReportRequest]) -> list[str]:
    """Returns the merchants whose wines can be reported. Publishes the requests for the others again."""
    now = database.now()
    furthest: dict[str, ReportRequest] = {}
    for request in sorted(requests, key=lambda each: (-STEPS.index(each.step), each.since)):
        furthest.setdefault(request.merchant_id, request)
    oldest = waiting_notifications().values_list("awaited_merchant_id").annotate(Min("created_at"))
    ready, postponed = [], []
    for merchant_id, created_at in oldest.filter(awaited_merchant_id__in=furthest):
        is_overdue = timezone.now() - created_at >= LONGEST_WAIT
        if not is_overdue and (advanced := _advance(furthest[merchant_id], now)):
            postponed.append(advanced)
        else:
            ready.append(merchant_id)
    _publish(postponed, LOOK_AGAIN_SECONDS, now)
    return ready


def waiting_notifications() -> QuerySet[Notification]:
    return Notification.objects.filter(report_after__isnull=False).order_by()


def _advance(request: ReportRequest, now: datetime) -> ReportRequest | None:
    """Returns the request with the step that it has to wait for, or None if all have passed."""
    since = request.since
    for step in STEPS[STEPS.index(request.step) :]:
        is_waiting = _is_importing(request.merchant_id) if step == IMPORT else is_behind(step, published_before=since)
        if is_waiting and now - since < LONGEST_WAITS[step]:
            return ReportRequest(request.merchant_id, step, since)
        since = database.now()
    return None


def _is_importing(merchant_id: str) -> bool:
    return CatalogueFile.objects.filter(merchant=merchant_id, status__in=CatalogueFile.RUNNING).exists()


def _publish(requests: list[ReportRequest], every_seconds: int, now: datetime) -> None:
    """Requests that are due at the same time share a batch, in which those for one merchant become one."""
    delay = every_seconds - now.timestamp() % every_seconds if every_seconds else 0
    publish([request.as_message() for request in requests], delay=timedelta(seconds=delay))
