"""Reports what merchants' lists have brought (the found-wines subscription)."""

from __future__ import annotations

from collections.abc import Sequence

from django.utils import timezone

from alerts.events import REPORT_FOUND_WINES
from alerts.matching.rechecks import recheck_held_back_wines
from alerts.report.lists import report_lists
from alerts.report.waiting import read_merchant_id, request_reports
from jobs.messages import Message


def report(messages: Sequence[Message]) -> None:
    """Raises PermanentError for an invalid command."""
    merchant_ids = {read_merchant_id(message) for message in messages}
    if any(message.type == REPORT_FOUND_WINES for message in messages):
        _decide_on_found_wines(merchant_ids)
    else:
        report_lists(merchant_ids, now=timezone.now())


def _decide_on_found_wines(merchant_ids: set[str]) -> None:
    """Decides about the first wines whose recheck is due. The job `alert-snoozes` takes the rest.

    The wines of `report_found_wines` are only due for a recheck, and have no notifications yet.
    """
    recheck_held_back_wines(now=timezone.now())
    request_reports(merchant_ids)
