"""Asks for the reports of notifications that wait, with the command `report_notifications`.

The command only says that something may be ready at a merchant, so a repeated or late one does no harm. Its handler
repeats it while anything waits. Others add a command only if none is queued, so commands that fail do not multiply.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from datetime import datetime, timedelta

from alerts.events import REPORT_NOTIFICATIONS
from alerts.report import store
from jobs.errors import PermanentError
from jobs.lib import database
from jobs.messages import Message, NewMessage
from jobs.outbox import publish
from jobs.queue import progress
from pricing.times import format_time

# For the rest of a list. A long import then sends what it has, in time for the five minutes.
LONGEST_WAIT = timedelta(minutes=3)
# After a search's email, its other wines wait this long. Prices that a shop sends one by one then share an email.
PAUSE = timedelta(minutes=2)
NO_MERCHANT = "none"  # for what the check of an alert finds at any of them
LOOK_AGAIN_SECONDS = 1  # while a list is unfinished
SUBSCRIPTION = "found-wines"
KEY_PREFIX = "merchant:"


def request_reports(merchant_ids: Collection[str]) -> None:
    """Asks for the reports of these merchants, unless a queued command will see what this transaction has written."""
    if merchant_ids:
        queued = progress.hold_queued(SUBSCRIPTION, keys=[KEY_PREFIX + each for each in merchant_ids])
        publish_requests(each for each in merchant_ids if KEY_PREFIX + each not in queued)


def request_all_reports() -> int:
    """Asks for the reports of all merchants at which something waits. Returns their number."""
    merchant_ids = store.find_awaited_merchants()
    request_reports(merchant_ids)
    return len(merchant_ids)


def request_unfinished_reports() -> None:
    """Asks now for the reports that would look at their unfinished lists again in a moment."""
    keys = progress.list_keys_due(SUBSCRIPTION, within=timedelta(seconds=LOOK_AGAIN_SECONDS))
    request_reports([key.removeprefix(KEY_PREFIX) for key in keys])


def publish_requests(merchant_ids: Iterable[str], *, every_seconds: int = 0) -> None:
    """Queues reports of the wines found at these merchants: now, or at the next multiple of `every_seconds`.

    Requests that are due at the same time share a batch, in which those for one merchant become one.
    """
    if chosen := sorted(merchant_ids):
        now = database.now()
        delay = every_seconds - now.timestamp() % every_seconds if every_seconds else 0
        publish([_command(merchant_id, now) for merchant_id in chosen], delay=timedelta(seconds=delay))


def _command(merchant_id: str, now: datetime) -> NewMessage:
    body = {"merchant_id": merchant_id, "step": "import", "since": format_time(now)}  # the schema requires all three
    return NewMessage(type=REPORT_NOTIFICATIONS, key=KEY_PREFIX + merchant_id, body=body)


def read_merchant_id(command: Message) -> str:
    """Raises PermanentError for an invalid command."""
    try:
        return str(command.body["merchant_id"])
    except (KeyError, TypeError) as error:
        raise PermanentError("merchant_id required") from error
