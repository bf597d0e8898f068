"""Pings an outside monitor like healthchecks.io: /start, success and /fail for each job, and success for our monitor.

Guarantee: a ping takes at most settings.MONITOR_TIMEOUT and raises no error. Does nothing without MONITOR_PING_URL.
"""

from __future__ import annotations

from http import HTTPStatus

from jobs.conf import settings
from jobs.lib.database import in_transaction
from jobs.lib.http.client import LateAnswerError, NoAnswerError, request
from jobs.lib.logs import Logger

log = Logger(__name__)
MONITOR_SLUG = "watchman"  # the one check that has to exist. Those of jobs are optional
REFUSALS: dict[int, str] = {
    HTTPStatus.NOT_FOUND: "The ping key is wrong, or no check has the slug {slug}.",
    HTTPStatus.CONFLICT: "Several checks have the slug {slug}.",
}


def ping(path: str) -> str:
    """Reports a success with a name as `path`, a start with `name/start`, and a failure with `name/fail`.

    Logs and returns what went wrong, or else returns an empty text. That a job has no check is not wrong.
    """
    if not settings.MONITOR_PING_URL:
        return ""
    assert not in_transaction(), "no call to the outside while a transaction is open"
    try:
        url = f"{settings.MONITOR_PING_URL}/{path}"
        status = request("POST", url, seconds=settings.MONITOR_TIMEOUT.total_seconds()).status
    except LateAnswerError:
        log.warning("monitor.late", path=path)
        return "The outside monitor did not answer in time."
    except NoAnswerError as error:
        log.warning("monitor.unreachable", path=path, error=str(error))
        return f"The outside monitor cannot be reached. {error}"
    if status < HTTPStatus.MULTIPLE_CHOICES:
        return ""
    if status == HTTPStatus.NOT_FOUND and path != MONITOR_SLUG:
        return ""
    reason = _explain_refusal(status, slug=path.partition("/")[0])
    log.warning("monitor.refused", path=path, status=status, reason=reason)
    return reason


def _explain_refusal(status: int, *, slug: str) -> str:
    refusal = f"The outside monitor refused the ping with status {status}."
    if status in REFUSALS:
        return f"{refusal} {REFUSALS[status].format(slug=slug)}"
    return refusal
