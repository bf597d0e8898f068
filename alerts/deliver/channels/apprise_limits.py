"""Notices that a service has answered Apprise with its rate limit.

Apprise only returns False then, so users' channels would be turned off for our quota. It names the status in its log
alone, which this module reads. Tests check each service's wording, and pyproject.toml bounds Apprise's major version.
"""

from __future__ import annotations

import logging
import re
import threading
from typing import Any

# ntfy adds two digits of its own to the status, and Prowl's status for its limit is 406.
RATE_LIMIT = re.compile(r"error=429\d{0,2}\.$|Prowl.*error=406\.$")
_this_thread = threading.local()


class ServiceRateLimitError(Exception):
    """The service accepts no more messages from us for now. `retry_after` is in seconds, or 0."""

    def __init__(self, retry_after: float = 0.0) -> None:
        super().__init__()
        self.retry_after = retry_after


def notify(service: Any, *, title: str, text: str) -> bool:
    """Returns whether the service accepted the message. Raises ServiceRateLimitError."""
    pause_between_requests = service.throttle

    def throttle(last_io: Any = None, wait: float | None = None) -> None:
        if wait:  # Apprise would sleep for as long as Discord asks, even for an hour
            _this_thread.limit = ServiceRateLimitError(wait)
            raise _this_thread.limit
        pause_between_requests(last_io)

    service.throttle, _this_thread.limit = throttle, None
    if service.notify(body=text, title=title, body_format="text"):
        return True
    if _this_thread.limit:
        raise _this_thread.limit
    return False


def _read_and_drop(record: logging.LogRecord) -> bool:
    """Keeps Apprise's lines out of our log, since they contain addresses, which are secrets."""
    if RATE_LIMIT.search(record.getMessage()):
        _this_thread.limit = ServiceRateLimitError()
    return False


logging.getLogger("apprise").setLevel(logging.WARNING)
logging.getLogger("apprise").addFilter(_read_and_drop)
