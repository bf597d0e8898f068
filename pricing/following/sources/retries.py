"""Decides when a source that has failed is tried again, and for how long we have tried it."""

from __future__ import annotations

import random
from collections.abc import Sequence
from datetime import datetime, timedelta

from django.conf import settings

from pricing.fetching.client import FetchError
from pricing.models import PriceSource

# Before SOURCE_RETRY_DELAYS, if nothing answered: a computer that has just woken up may not have its network yet.
# Also if a price waits for the shop's list.
RECONNECT_DELAYS = (timedelta(minutes=2), timedelta(minutes=10))


def retry_delay(source: PriceSource, error: FetchError | None, *, is_list_owed: bool = False) -> timedelta:
    """Returns how long to wait after a failure: longer after each one, and at least as long as the shop asks."""
    is_unreachable = error is not None and error.is_unreachable
    delays = _all_delays() if is_unreachable or is_list_owed else settings.SOURCE_RETRY_DELAYS
    delay = max(_delay_after(source.failures, delays), timedelta(seconds=error.retry_after if error else 0))
    return delay * random.uniform(1.0, 1.2)  # noqa: S311


def has_failed_too_long(source: PriceSource, period: timedelta, *, now: datetime) -> bool:
    """Returns whether a source has failed for this long, and as often as it would have on a site that is always on.

    So a holiday counts against no shop, and a site that runs for an hour a day still notices a dead one.
    """
    since = source.succeeded_at or source.followed_at
    return since is not None and now - since >= period and time_tried(source.failures) >= period


def time_tried(failures: int) -> timedelta:
    """Returns how long so many failures in a row take at least."""
    return sum((_delay_after(earlier, _all_delays()) for earlier in range(failures - 1)), timedelta(0))


def _all_delays() -> Sequence[timedelta]:
    return (*RECONNECT_DELAYS, *settings.SOURCE_RETRY_DELAYS)


def _delay_after(earlier_failures: int, delays: Sequence[timedelta]) -> timedelta:
    return delays[min(earlier_failures, len(delays) - 1)]
