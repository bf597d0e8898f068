"""Pings an outside monitor like healthchecks.io: /start, success and /fail, for each job and for our own monitor.

Guarantee: a ping takes at most settings.MONITOR_TIMEOUT and raises no error. Does nothing without MONITOR_PING_URL.
"""

from __future__ import annotations

from jobs.conf import settings
from jobs.lib.database import in_transaction
from jobs.lib.http.client import LateAnswerError, NoAnswerError, request
from jobs.lib.logs import Logger

log = Logger(__name__)


def ping(path: str) -> None:
    """Reports a success with a name as `path`, a start with `name/start`, and a failure with `name/fail`."""
    if not settings.MONITOR_PING_URL:
        return
    assert not in_transaction(), "no call to the outside while a transaction is open"
    try:
        url = f"{settings.MONITOR_PING_URL}/{path}"
        status = request("POST", url, seconds=settings.MONITOR_TIMEOUT.total_seconds()).status
    except LateAnswerError:
        log.warning("monitor.late", path=path)
    except NoAnswerError as error:
        log.warning("monitor.unreachable", path=path, error=str(error))
    else:
        if status >= 300:
            log.warning("monitor.refused", path=path, status=status)
