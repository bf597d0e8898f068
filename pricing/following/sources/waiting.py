"""Decides how long a check waits for a shop that is busy or refuses us, and tells operators what is happening.

A waiting check holds no thread: it ends, and its command is queued again with the delay that these functions return.
"""

from __future__ import annotations

from datetime import timedelta
from urllib.parse import urlsplit

from django.conf import settings
from django.utils import timezone

from pricing import labels
from pricing.fetching import signing
from pricing.fetching.client import BUSY, FetchError
from pricing.fetching.hosts import HostBusyError, host_key
from pricing.following.sources import services
from pricing.models import FetchHost, PriceSource

MAX_REFUSALS = 5  # without a page in between; then the check has failed
FIRST_WAIT = timedelta(seconds=15)  # if the shop names no time; it doubles with each refusal
LONG_WAIT = timedelta(minutes=10)  # nobody watches a page or a terminal for longer
PAGE_WAIT = timedelta(minutes=2)  # the longest for a pasted page, whose user is waiting


def postpone(source: PriceSource, busy: HostBusyError) -> timedelta:
    """Returns how long a check has to wait for its host. A long wait is explained to operators."""
    if busy.wait > LONG_WAIT and not source.failures and not source.refusals:
        _save_wait(source, busy.wait, error=labels.HOST_PAUSED)
    else:
        _save_wait(source, busy.wait)
    return busy.wait


def wait_after_refusal(source: PriceSource, refusal: FetchError) -> timedelta | None:
    """Returns how long to wait before we ask again. Returns None after lasting refusals, and saves the failure."""
    reason = explain(source, refusal) if takes_long(source, refusal) else str(refusal)
    refusals = min(source.refusals + 1, MAX_REFUSALS)
    PriceSource.objects.filter(pk=source.pk).update(refusals=refusals)
    if refusals == MAX_REFUSALS:
        services.save_failure(source, reason, refusal)
        return None
    wait = timedelta(seconds=refusal.retry_after) or FIRST_WAIT * 2**source.refusals
    _save_wait(source, wait, error=reason)
    return wait


def wait_once(source: PriceSource, error: FetchError) -> timedelta | None:
    """Returns how long to wait for a single page, at its first refusal that names a short time. Otherwise None."""
    wait = timedelta(seconds=error.retry_after)
    if source.refusals or not timedelta(0) < wait <= PAGE_WAIT:
        return None
    PriceSource.objects.filter(pk=source.pk).update(refusals=1)
    return wait


def takes_long(source: PriceSource, refusal: FetchError) -> bool:
    """Returns whether the shop will not be asked again soon after this refusal."""
    return source.refusals + 1 >= MAX_REFUSALS or timedelta(seconds=refusal.retry_after) > LONG_WAIT


def explain(source: PriceSource, refusal: FetchError) -> str:
    """Returns what a shop has answered, why it may do so, and what helps."""
    if refusal.status not in BUSY:
        cause = labels.SHOP_DOWN_OR_LIMITED
    elif FetchHost.objects.filter(host=host_key(urlsplit(source.url or source.address)), is_shopify=True).exists():
        cause = labels.SHOPIFY_LIMITS_SIGNED if signing.public_origin() else labels.SHOPIFY_LIMITS_UNSIGNED
    else:
        cause = labels.SHOP_LIMITS
    remedy = labels.LIMITED_FEED_REMEDY if source.kind == PriceSource.Kind.FEED else labels.LIMITED_SHOP_REMEDY
    return f"{refusal} {cause} {remedy}"


def _save_wait(source: PriceSource, wait: timedelta, **changes: str) -> None:
    """Saves when the check continues, and keeps the scheduled job from queueing another one before that."""
    resumes_at = timezone.now() + wait
    active = PriceSource.objects.filter(pk=source.pk, paused_at=None, stopped_at=None)
    active.update(resumes_at=resumes_at, due_at=resumes_at + settings.SOURCE_QUEUE_TIMEOUT, early_at=None, **changes)
