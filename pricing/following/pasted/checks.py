"""Reads a page when a user pastes it and then once a day, and records the prices of the bottles followed on it.

A bottle that cannot be found counts as sold out, and its page is still read. Its offer lapses instead if the page
may still sell it at a price that we cannot read, or if the page has not answered for PAGE_GRACE_PERIOD.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta

import structlog
from django.conf import settings
from django.db import transaction
from django.utils import timezone

from pricing import labels
from pricing.feeds.errors import FeedError
from pricing.fetching.client import Download, FetchError
from pricing.fetching.hosts import HostBusyError
from pricing.following.pasted import hosts, older_pins, prices, publishing, services, stored
from pricing.following.pasted.pins import (
    MissingError,
    Pin,
    Reading,
    UnreadPriceError,
    find_variant,
    is_from_text,
    may_have_sold_out,
    narrow,
    note_rivals,
    renew,
)
from pricing.following.pasted.shop_name import forget_shop_name
from pricing.following.product_pages.addresses import options_in
from pricing.following.product_pages.doubts import find_doubt
from pricing.following.product_pages.product import PageProduct, PageTooComplexError, UnreadablePageError, Variant
from pricing.following.product_pages.reader import read_product
from pricing.following.shops.product_downloads import ProductDownloader
from pricing.following.sources import services as sources
from pricing.following.sources import waiting
from pricing.following.sources.retries import has_failed_too_long
from pricing.listings import ending
from pricing.models import FollowedBottle, PastedPage
from pricing.sale_states import EndReason

log = structlog.get_logger(__name__)

GONE = (404, 410)


def read_page(source_id: int) -> timedelta | None:
    """Reads a page, or saves why that was not possible. A repeated reading does no harm.

    Returns how long to wait if the shop asks us to, or other requests come first, else None.
    """
    source = PastedPage.objects.filter(pk=source_id).first()
    if source is None:
        return None
    if source.stopped_at:
        _record(source, MissingError(source.error or labels.PAGE_BLOCKED))
        return None
    try:
        reading, etag = _download(source)
    except HostBusyError as busy:
        return busy.wait
    except (FetchError, UnreadablePageError) as error:
        if isinstance(error, FetchError) and (wait := waiting.wait_once(source, error)):
            return wait
        with transaction.atomic():
            sources.save_failure(source, _describe_error(error), error if isinstance(error, FetchError) else None)
            _end_offers_after(source, error)
        return None
    now = timezone.now()
    with transaction.atomic():
        PastedPage.objects.filter(pk=source.pk).update(
            product=stored.dump(reading),
            etag=etag,
            cached_pages=b"",
            checked_at=now,
            succeeded_at=now,
            due_at=sources.next_check_at(source, now),
            failures=0,
            refusals=0,
            error="",
            forbidden_since=None,
        )
        _record(source, reading)
    log.info("page.read", source=source.pk)
    return None


def last_variant(followed: FollowedBottle) -> Variant | None:
    """Returns the bottle's variant if the last reading of its page has found it."""
    source = followed.source
    if followed.missing_since or source.error or not source.product:
        return None
    with suppress(MissingError):
        return find_variant(stored.load_pin(followed.pin), stored.load_reading(source.product))
    return None


def _download(source: PastedPage) -> tuple[Reading, str]:
    if hosts.is_blocked(source.address):
        raise UnreadablePageError(labels.PAGE_BLOCKED)
    etag = _choose_etag(source)
    with ProductDownloader(source) as downloader:
        page = downloader.get(source.address, etag=etag)
        if (host := sources.host_of(page.url)) != sources.host_of(source.address):
            raise UnreadablePageError(labels.LEADS_ELSEWHERE.format(host=host))
        if hosts.is_blocked(page.url):
            raise UnreadablePageError(labels.PAGE_BLOCKED)
        if page.body is None and etag and source.product:
            return replace(stored.load_reading(source.product), url=page.url), etag
        return Reading(page.url, downloader.read_whole(page, _read)), downloader.etag


def _choose_etag(source: PastedPage) -> str:
    """Returns the ETag to send, or an empty string if the page has to be read again.

    With cached pages, the ETag belongs to them. A reading by an older release may be wrong, and no reading has all
    combinations of options.
    """
    if not source.product or "is_as_marked_up" not in source.product or source.cached_pages:
        return ""
    product = stored.load_reading(source.product).product
    return "" if any(options_in(variant.url) for variant in product.variants) else source.etag


def _read(page: Download) -> PageProduct:
    content_type = page.headers.get("Content-Type", "")
    return read_product(page.body or b"", content_type=content_type, url=page.url, may_read_text=True)


def _describe_error(error: FetchError | UnreadablePageError) -> str:
    """Says what to do next if the shop has denied us access."""
    is_denied = isinstance(error, FetchError) and error.is_denied
    return f"{error} {labels.PAGE_DENIED}" if is_denied else str(error)


def _end_offers_after(source: PastedPage, error: FetchError | UnreadablePageError) -> None:
    """Counts a failed check, and ends the page's offers if the error calls for it.

    A page that shows something else ends them at once. One “not found” may be a mistake, and a shop may be down.
    """
    shows_something_else = isinstance(error, UnreadablePageError) and not isinstance(error, PageTooComplexError)
    is_gone = isinstance(error, FetchError) and error.status in GONE and source.failures > 0
    source.failures += 1
    if isinstance(error, UnreadablePageError) and (doubt := find_doubt(error, _last_names(source))):
        due_at = sources.next_check_at(source, timezone.now())
        PastedPage.objects.filter(pk=source.pk, due_at__gt=due_at).update(due_at=due_at)
        _record(source, UnreadPriceError(doubt))
    elif shows_something_else or is_gone:
        _record(source, MissingError(str(error)))
    elif has_failed_too_long(source, settings.PAGE_GRACE_PERIOD, now=timezone.now()):
        _lapse(source, str(error))


def _last_names(source: PastedPage) -> list[str]:
    return [stored.load_reading(source.product).product.name] if source.product else []


def _lapse(source: PastedPage, reason: str) -> None:
    with suppress(PastedPage.DoesNotExist):  # deleted during the download
        source, now = services.lock_page(source.pk), timezone.now()
        wines = [prices.wine_of(followed) for followed in source.bottles.select_related("private_wine")]
        if source.merchant:
            wine_ids, seen_before = [wine.pk for wine in wines if wine], now - settings.PAGE_GRACE_PERIOD
            ending.end_unheard(source.merchant, wine_ids, EndReason.PAGE_UNREADABLE, seen_before=seen_before, now=now)
        source.bottles.filter(missing_since=None).update(missing_since=now)
        source.bottles.update(missing_reason=reason)


def _record(source: PastedPage, found: Reading | MissingError) -> None:
    """Records what was read for each of the page's bottles, or the reason why all are missing."""
    with transaction.atomic(), suppress(PastedPage.DoesNotExist):  # deleted during the download
        source, now = services.lock_page(source.pk), timezone.now()
        reasons: dict[str | int, str] = {}
        for followed in source.bottles.select_related("private_wine").order_by("-pk"):
            if isinstance(found, Reading):
                forget_shop_name(followed, found.product.shop_name, now=now)
            key = followed.listing_id or followed.pk  # users share a public listing
            if key not in reasons:
                reasons[key] = _record_bottle(followed, found, now)
            if reasons[key]:
                followed.missing_since, followed.missing_reason = followed.missing_since or now, reasons[key]
            else:
                followed.missing_since, followed.missing_reason, followed.missing_emailed_at = None, "", None
            followed.save(update_fields=["pin", "missing_since", "missing_reason", "missing_emailed_at"])


def _record_bottle(followed: FollowedBottle, found: Reading | MissingError, now: datetime) -> str:
    """Returns why the bottle is missing, or ""."""
    if followed.private_wine and followed.private_wine.retired_at:  # by an operator
        return labels.PAGE_BLOCKED
    was_false_case = isinstance(found, Reading) and older_pins.forget_other_counts(followed, now=now)
    try:
        variant = _find_variant(followed, found, now)
        if not followed.listing_id or publishing.may_be_public(followed):
            with transaction.atomic():
                prices.record_price(followed, variant, now=now, is_later_reading=not was_false_case)
    except (MissingError, FeedError) as error:
        may_be_on_sale = isinstance(error, UnreadPriceError | FeedError)
        prices.end_offer(followed, EndReason.PRICE_UNREADABLE if may_be_on_sale else EndReason.NOT_ON_PAGE, now=now)
        return error.message if isinstance(error, FeedError) else str(error)
    return ""


def _find_variant(followed: FollowedBottle, reading: Reading | MissingError, now: datetime) -> Variant:
    """Returns the bottle's variant. Updates its pin, which the caller saves. Raises MissingError."""
    if isinstance(reading, MissingError):
        raise reading
    pin = stored.load_pin(followed.pin)
    if not is_from_text(pin, reading):
        reading = narrow(pin, reading)
        pin = note_rivals(renew(pin, reading), reading)
        followed.pin = stored.dump(pin)
    variant = find_variant(pin, reading)
    if variant.is_price_unread:
        raise UnreadPriceError(labels.VARIANT_PRICE_UNREAD)
    older_pins.forget_tax_flag(followed, reading, variant)
    older_pins.update_reading(followed, reading, variant)
    if may_have_sold_out(stored.load_pin(followed.pin), reading, variant):
        raise UnreadPriceError(labels.MAYBE_SOLD_OUT)
    error_class = UnreadPriceError if variant.in_stock else MissingError
    if variant.price and pin.variant.price:
        low, high = sorted((variant.price, pin.variant.price))
        if high >= low * settings.PAGE_PRICE_FACTOR:
            raise error_class(labels.PRICE_JUMPED)
    if not prices.is_storable(variant, stored.load_bottle(followed.details), now=now):
        raise error_class(labels.PRICE_OUT_OF_RANGE)
    if pin.is_provisional or (variant.price and not pin.variant.price):
        followed.pin = stored.dump(Pin(reading, variant))
    return variant
