"""Finds out why Apprise has not delivered a message: the server's status, its rate limit, or that nothing answered.

Apprise only returns False. It names the status in its log alone, which this module reads. Only that number is kept,
since the lines also quote addresses and answers. Tests check each service's wording, and pyproject.toml bounds
Apprise's major version.
"""

from __future__ import annotations

import logging
import re
import sys
import threading
from typing import Any

import requests
import structlog

from alerts import labels

log = structlog.get_logger(__name__)
STATUS = re.compile(r"error=([2-5][0-9]{2})(?:[0-9]{2})?\.$")  # ntfy adds two digits of its own
HTTP_TOO_MANY_REQUESTS, PROWLS_LIMIT = 429, 406
_this_thread = threading.local()


class NotDeliveredError(Exception):
    """The service has not accepted the message. The text tells the channel's owner why, and has no secret."""


class ServiceRateLimitError(NotDeliveredError):
    """The service accepts no more messages from us for now. `retry_after` is in seconds, or 0."""

    def __init__(self, retry_after: float = 0.0) -> None:
        super().__init__(labels.SERVICE_RATE_LIMIT)
        self.retry_after = retry_after


def notify(service: Any, *, title: str, text: str) -> None:
    """Sends a message. Raises NotDeliveredError."""
    pause_between_requests = service.throttle

    def throttle(last_io: Any = None, wait: float | None = None) -> None:
        if wait:  # Apprise would sleep for as long as Discord asks, even for an hour
            _this_thread.failure = ServiceRateLimitError(wait)
            raise _this_thread.failure
        pause_between_requests(last_io)

    service.throttle, _this_thread.failure = throttle, None
    try:
        if service.notify(body=text, title=title, body_format="text"):
            return
    except ServiceRateLimitError:
        raise
    except Exception as error:  # Apprise fails on some answers, and the error's text may quote them or a password
        log.warning("push.apprise_failed", error=type(error).__name__)
    raise _this_thread.failure or NotDeliveredError(labels.SERVICE_REFUSED)


def _read_and_drop(record: logging.LogRecord) -> bool:
    """Notes the failure that a line reports, and keeps the line out of our log."""
    # A rate limit comes before other failures, since our quota must not turn a user's channel off.
    has_limit = isinstance(getattr(_this_thread, "failure", None), ServiceRateLimitError)
    if not has_limit and (failure := _find_failure(record.getMessage())):
        _this_thread.failure = failure
    return False


def _find_failure(line: str) -> NotDeliveredError | None:
    error = sys.exception()  # Apprise writes the line about a connection while it handles that error
    if isinstance(error, requests.exceptions.SSLError):
        return NotDeliveredError(labels.SERVICE_NOT_ENCRYPTED)
    if isinstance(error, requests.RequestException):
        return NotDeliveredError(labels.SERVICE_SILENT)
    found = STATUS.search(line)
    if found is None:
        return None
    status = int(found[1])
    if status == HTTP_TOO_MANY_REQUESTS or (status == PROWLS_LIMIT and line.startswith("Failed to send Prowl")):
        return ServiceRateLimitError()
    if status < 300:  # Slack refuses with 200
        return NotDeliveredError(f"{describe_status(status)} {labels.SERVICE_REFUSED}")
    return NotDeliveredError(describe_status(status))


def describe_status(status: int) -> str:
    text = labels.SERVER_REDIRECTED if 300 <= status < 400 else labels.SERVER_ANSWERED
    return text.format(status=status)


logging.getLogger("apprise").setLevel(logging.WARNING)
logging.getLogger("apprise").addFilter(_read_and_drop)
