"""Spaces the requests for pages and lists of all Shopify shops, since Shopify counts them together.

A row among the hosts stands for all of them. Its `free_at` is the next start that nobody has taken, and its
`next_start_at` is when the next request that had to leave should come back.
"""

from __future__ import annotations

import re
from datetime import datetime, timedelta
from time import sleep

from django.conf import settings
from django.db import transaction

from jobs.lib import database
from jobs.lib.http.client import RemoteResponse
from pricing.fetching.hosts import HostBusyError
from pricing.models import FetchHost

ALL_SHOPS = "all Shopify shops"  # no host has such a name
SLOW_FACTOR = 3  # of FETCH_PAUSE: fewer than four requests in 20 seconds, the limit that others have met
SLOW_FOR = timedelta(days=1)  # after a refusal
LONGEST_PAUSE = timedelta(minutes=2)  # Shopify asks for one minute. One shop must not stop the others for hours.
SLACK = timedelta(seconds=1)
_IN_BODY = re.compile(rb"Shopify\.(?:shop|currency|theme) ?=")
ADD_ROW = """
INSERT INTO pricing_fetchhost (host, free_at, next_start_at, failures, is_shopify) VALUES (%s, now(), now(), 0, true)
ON CONFLICT (host) DO UPDATE SET is_shopify = true
"""


def is_from_shopify(response: RemoteResponse) -> bool:
    return (
        "shopify" in response.headers.get("Powered-By", "").lower()
        or "X-ShopId" in response.headers
        or response.status == 430
        or response.body.startswith(b"local_rate_limited")
        or bool(_IN_BODY.search(response.body))
    )


def add_host(host: str) -> None:
    """Lets a host share the pace from now on."""
    database.execute(ADD_ROW, [host])


def wait_for_turn() -> None:
    """Waits until a request may start, if it is next in line. Otherwise raises HostBusyError."""
    while True:
        wait, refused_at = _take_turn()
        sleep(wait.total_seconds())
        if FetchHost.objects.filter(host=ALL_SHOPS, refused_at=refused_at).exists():  # no new refusal meanwhile
            return


def _take_turn() -> tuple[timedelta, datetime | None]:
    """Returns the time until our start, and when Shopify last refused a request."""
    with transaction.atomic():
        pace, now = _lock_pace(), database.now()
        is_slow = pace.refused_at is not None and now - pace.refused_at < SLOW_FOR
        gap = settings.FETCH_PAUSE * (SLOW_FACTOR if is_slow else 1)
        start_at = max(pace.free_at, now)
        is_next = start_at - now <= gap + SLACK
        if is_next:
            pace.free_at = start_at + gap
        else:
            start_at = max(start_at, pace.next_start_at)
            pace.next_start_at = start_at + gap
        pace.save(update_fields=["free_at", "next_start_at"])
    if not is_next:
        raise HostBusyError(ALL_SHOPS, start_at - now)
    return start_at - now, pace.refused_at


def slow_down(pause: timedelta) -> None:
    """Pauses all shops after one has refused a request, and keeps longer gaps afterwards."""
    with transaction.atomic():
        pace, now = _lock_pace(), database.now()
        pace.free_at = max(pace.free_at, now + min(pause, LONGEST_PAUSE))
        pace.refused_at = now
        pace.save(update_fields=["free_at", "refused_at"])


def _lock_pace() -> FetchHost:
    database.execute(ADD_ROW, [ALL_SHOPS])  # which locks the row
    return FetchHost.objects.get(host=ALL_SHOPS)
