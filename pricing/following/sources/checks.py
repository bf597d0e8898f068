"""Checks a shop: downloads its price list and queues its import, or saves why that was not possible.

Used by the worker and by `manage.py follow_shop`. No transaction is open during a download. A repeated check does no
harm.
"""

from __future__ import annotations

import hashlib
from datetime import datetime, timedelta
from typing import Any

import structlog
from django.conf import settings
from django.db import transaction
from django.utils import timezone

from pricing import labels
from pricing.catalogues import files, row_source
from pricing.catalogues.files import FileTooLargeError
from pricing.catalogues.row_source import FileRefusedError
from pricing.fetching.client import FetchError
from pricing.fetching.hosts import HostBusyError
from pricing.following.shops.price_lists import NoPriceListError, PriceList, ShopFacts
from pricing.following.sources import rates, services, shop_facts
from pricing.following.sources.discovery import find_price_list, read_price_list
from pricing.following.sources.preview import summarize
from pricing.following.sources.services import SourceRefusedError
from pricing.listings import services as listings_services
from pricing.listings.wine_offers import row_time
from pricing.models import CatalogueFile, CataloguePiece, CatalogueSettings, Merchant, PriceSource
from pricing.money.ecb_files import RatesError

log = structlog.get_logger(__name__)
Kind = PriceSource.Kind
NO_LONGER_FOLLOWED = "no longer followed"
LISTINGS_AT_ONCE = 1_000
IMPORT_WAIT = timedelta(seconds=30)


def check_source(source_id: int) -> timedelta | None:
    """Checks a shop, or a new address. Returns the delay before a retry if its host is busy, else None."""
    source = PriceSource.shops.select_related("merchant", "file").filter(pk=source_id).first()
    if source is None or source.paused_at:
        return None
    if source.followed_at and source.merchant and _sends_price_lists(source.merchant):
        source.stopped_at = timezone.now()
        PriceSource.objects.filter(pk=source.pk).update(stopped_at=source.stopped_at, error=labels.SHOP_SENDS_LISTS)
    if source.stopped_at:
        return _end_offers(source, timezone.now())
    try:
        is_stored = CataloguePiece.objects.filter(file=source.file_id).exists()
        found = read_price_list(source, is_stored=is_stored) if source.kind else find_price_list(source)
        if found.kind == Kind.RATES:  # an operator has entered the file's address as that of a shop
            rates.load_rates(source, found, now=timezone.now())
        else:
            _apply_list(source, found, timezone.now())
    except HostBusyError as busy:
        return services.postpone(source, busy)
    except FetchError as error:
        services.save_failure(source, str(error), error)
    except (NoPriceListError, SourceRefusedError, FileRefusedError, FileTooLargeError, RatesError) as error:
        services.save_failure(source, str(error))
    return None


def _apply_list(source: PriceSource, found: PriceList, now: datetime) -> None:
    changes: dict[str, Any] = {
        "etag": found.etag,
        "last_modified": found.last_modified,
        "cached_pages": found.cached_pages,
        "forbidden_since": None,
    }
    if not source.kind:
        changes |= {"kind": found.kind, "url": found.url, "format": found.format, "folder": found.folder}
        changes["merchant"] = source.merchant = services.find_merchant(found)
        source.kind, source.format = found.kind, found.format
    assert source.merchant is not None
    before = source.stated or ShopFacts()
    changes["stated"] = source.stated = shop_facts.complete(found.facts, before, website=source.merchant.website)
    if source.followed_at:
        shop_facts.adopt(source.merchant, source.stated, before)
    changes["early_at"] = None if found.early_in is None else now + found.early_in
    changes["file"] = file = _store(source, found, now)
    if source.followed_at is None:
        changes |= {"preview": summarize(file), "error": ""}
    due_at = services.next_check_at(source, now) if found.due_in is None else now + found.due_in
    changes |= {"checked_at": now, "due_at": due_at, "note": found.note}
    PriceSource.objects.filter(pk=source.pk).update(**changes)
    log.info("source.checked", source=source.pk, kind=source.kind, is_same=found.data is None)


def _store(source: PriceSource, found: PriceList, now: datetime) -> CatalogueFile:
    """Stores the list as a catalogue file, and queues its import if the source is followed."""
    last = source.file
    is_same = last is not None and (found.data is None or hashlib.sha256(found.data).hexdigest() == last.sha256)
    if last is not None and is_same and found.facts.get("currency") in (None, _stated_currency(last)):
        is_preview = last.status == CatalogueFile.Status.UPLOADED and not last.queued
        if last.status not in CatalogueFile.FINISHED and not (is_preview and source.followed_at):
            if source.followed_at and now - last.received_at > settings.CATALOGUE_ORDER_TIMEOUT:
                services.queue_import(last)  # the last command may be a dead letter that was discarded
            return last
        last.settings = _file_settings(source, last.charset)  # the merchant's currency may have been corrected
        if again := files.import_again(last, as_of=now, now=now):
            return again
    assert source.merchant is not None
    assert found.data is not None  # we only ask for changes while we have the content
    file_settings = _file_settings(source, found.charset)
    file = files.receive(
        merchant=source.merchant,
        name=source.address,
        data=[found.data],
        as_of=now,
        send=False,
        by=f"source {source.pk}",
        now=now,
        charset=found.charset,
    )
    file.settings = file_settings
    file.save(update_fields=["settings"])
    if source.followed_at:
        services.queue_import(file)
    return file


def _stated_currency(file: CatalogueFile) -> str | None:
    return (file.settings or {}).get("stated_currency")


def _file_settings(source: PriceSource, charset: str) -> dict[str, Any]:
    """Returns the merchant's settings with those that a followed shop needs. Raises FileRefusedError."""
    stored, _ = CatalogueSettings.objects.select_related("merchant").get_or_create(merchant=source.merchant)
    stored.format = source.format  # a list in another format is refused, not misread
    if source.kind != Kind.FEED:  # these have a format of their own, whatever files the merchant sends
        stored.unit, stored.decimal_sign, stored.columns = CatalogueSettings.Unit.CURRENCY, ".", {}
    if source.kind == Kind.SITEMAP:  # we write this list, and only drop rows whose offers have ended
        stored.delimiter, stored.chosen_columns, stored.smallest_share = ",", {}, 0
    snapshot = row_source.snapshot_settings(stored, charset=charset)
    if currency := (source.stated or {}).get("currency"):
        snapshot["stated_currency"] = currency
        if not source.followed_at:  # the merchant gets it when the shop is followed
            snapshot["file"]["currency"] = currency
    return {**snapshot, "absent": CatalogueSettings.Absent.WITHDRAW, "take_broken": False, "source": source.pk}


def _sends_price_lists(merchant: Merchant) -> bool:
    """Returns whether the merchant sent its last imported file itself."""
    done = CatalogueFile.objects.filter(merchant=merchant, status=CatalogueFile.Status.DONE).order_by("-pk")
    last = done.values_list("settings", flat=True).first()
    return last is not None and "source" not in last


def _end_offers(source: PriceSource, now: datetime) -> timedelta | None:
    """Marks what a shop listed as out of stock after we have stopped following it, unless it has sent newer prices.

    Returns how long to wait if its last list is still being imported.
    """
    file = source.file
    if source.merchant is None or file is None:
        return None
    if services.is_importing(source, now):
        return IMPORT_WAIT
    ours = services.current_listings(source)
    while True:
        source_ids = list(ours.order_by("source_id").values_list("source_id", flat=True)[:LISTINGS_AT_ONCE])
        if not source_ids:
            return None
        with transaction.atomic():
            listings_services.remove_from_file(
                merchant=source.merchant,
                source_ids=source_ids,
                withdrawal_reason=NO_LONGER_FOLLOWED,
                at=row_time(file.as_of, file.rows + 1),
                attributes={},
                now=now,
            )
