"""Tells by a row's dates whether its sale price counts, whether the row has expired, and when it will. Pure."""

from __future__ import annotations

import re
from datetime import UTC, date, datetime, time, timedelta
from functools import lru_cache

from pricing.catalogues.readers.cells.prices import is_no_price

NO_END = date(2999, 1, 1)


class UnclearDatesError(Exception):
    """The text is not a period: two times, the earlier one first."""


def current_price(regular: str, sale: str, dates: str, now: datetime) -> str:
    """Returns the text of the price that counts at `now`. Raises UnclearDatesError."""
    if not sale or is_no_price(sale):
        return regular
    if not dates:
        return sale
    begins, ends = parse_period(dates)
    return sale if begins <= now < ends else regular


def has_expired(expiry: str, now: datetime) -> bool:
    expires_at = _read_expiry(expiry)
    return expires_at is not None and expires_at <= now


def find_end(*, sale: str, dates: str, expiry: str, now: datetime) -> str:
    """Returns when the price that counts at `now` ends, in ISO 8601, or "". Raises UnclearDatesError."""
    ends = []
    if sale and dates and not is_no_price(sale):
        sale_begins, sale_ends = parse_period(dates)
        if sale_begins <= now < sale_ends:
            ends.append(sale_ends)
    if expires_at := _read_expiry(expiry):
        ends.append(expires_at)
    stated = [end for end in ends if end.year < NO_END.year]
    return min(stated).isoformat() if stated else ""


def _read_expiry(expiry: str) -> datetime | None:
    """Reads Google's `expiration_date`. A date means the midnight that begins it, and any other text nothing."""
    try:
        return _parse_time(expiry.strip(), is_end=False)
    except (ValueError, OverflowError):
        return None


def join_dates(begins: str, ends: str) -> str:
    """Joins two dates, either of which may be missing, to a period in Google's format."""
    return f"{begins or '1900-01-01'}/{ends or NO_END}" if begins or ends else ""


@lru_cache(maxsize=1024)  # the sales of a shop share their dates
def parse_period(dates: str) -> tuple[datetime, datetime]:
    """Returns the beginning and the exclusive end of a period. Raises UnclearDatesError."""
    try:
        begin, end = (part.strip() for part in dates.split("/"))
        begins, ends = _parse_time(begin, is_end=False), _parse_time(end, is_end=True)
    except (ValueError, OverflowError):
        begins, ends = datetime.max.replace(tzinfo=UTC), datetime.min.replace(tzinfo=UTC)
    if begins >= ends:
        message = "Write the dates of a sale as two times with a slash, such as 2030-02-24T13:00Z/2030-02-28T15:30Z."
        raise UnclearDatesError(message)
    return begins, ends


def _parse_time(text: str, *, is_end: bool) -> datetime:
    """Parses a time, or a date, which includes its last day."""
    parsed = datetime.fromisoformat(re.sub(r" ([0-9]):", r" 0\1:", text))  # WooCommerce writes 0:00:00
    if len(text) <= len("2030-02-24"):
        parsed = datetime.combine(parsed, time()) + timedelta(days=is_end)
    return parsed if parsed.tzinfo else parsed.replace(tzinfo=UTC)
