"""Reads the Retry-After header of an HTTP answer. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from http.client import HTTPMessage

LONGEST_RETRY_AFTER = 86_400.0  # enough for a daily quota; a server's mistake must not stop all email for a year
_SECONDS = re.compile(r"[0-9]+(?:\.[0-9]+)?")  # Shopify writes 2.0


def parse_retry_after(headers: Mapping[str, str] | HTTPMessage, now: datetime | None = None) -> float:
    """Returns the seconds that a Retry-After header names as a number or a date, or 0 if it is missing or invalid."""
    text = headers.get("Retry-After", "").strip()
    if _SECONDS.fullmatch(text):
        return min(float(text), LONGEST_RETRY_AFTER)
    try:
        at = parsedate_to_datetime(text)
    except (ValueError, TypeError, IndexError):
        return 0.0
    if at.tzinfo is None:
        at = at.replace(tzinfo=UTC)
    return min(max((at - (now or datetime.now(UTC))).total_seconds(), 0.0), LONGEST_RETRY_AFTER)
