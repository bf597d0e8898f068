"""Pauses, resumes and removes a merchant, and takes an operator's word about its lists."""

from __future__ import annotations

from datetime import datetime

from django.db import transaction

from pricing.catalogues import files
from pricing.catalogues.missing import parts
from pricing.catalogues.rows.row_source import is_list_from_link
from pricing.following.sources import services as sources
from pricing.listings import whole_list
from pricing.merchants import labels
from pricing.merchants.statuses import MerchantStatus
from pricing.models import CatalogueFile, CatalogueSettings, Merchant
from pricing.sale_states import EndReason

Offline = CatalogueSettings.Offline
END_REASONS = {Offline.PAUSED: EndReason.SHOP_PAUSED, Offline.REMOVED: EndReason.NO_LONGER_FOLLOWED}


class MerchantActionError(Exception):
    """Nothing has changed. The message says why."""


def pause(status: MerchantStatus, *, now: datetime) -> None:
    """Stops the merchant's checks. A shop's offers last for a week, and those of a list end now."""
    with transaction.atomic():
        if status.source:
            sources.pause(source=status.source, now=now)
        if not status.is_shop:
            _take_offline(status, Offline.PAUSED, now)


def remove(status: MerchantStatus, *, now: datetime) -> None:
    """Stops the merchant's checks, and ends its offers. Its wines, history and answers stay."""
    with transaction.atomic():
        if not status.is_shop:
            _take_offline(status, Offline.REMOVED, now)
        if status.source:
            sources.remove(source=status.source, now=now)


def _take_offline(status: MerchantStatus, offline: Offline, now: datetime) -> None:
    """Raises MerchantActionError."""
    if status.is_importing:
        raise MerchantActionError(labels.STILL_IMPORTING)
    CatalogueSettings.objects.update_or_create(merchant=status.merchant, defaults={"offline": offline})
    whole_list.end_all_offers(merchant=status.merchant, now=now, reason=END_REASONS[offline])


def resume(status: MerchantStatus, *, now: datetime) -> None:
    """Undoes `pause` and `remove`. Raises SourceRefusedError.

    The offers of a shop or a link wait for its check, since it may have other prices by now.
    """
    with transaction.atomic():
        CatalogueSettings.objects.filter(merchant=status.merchant).update(offline="")
        if status.source is None or not (status.is_shop or is_list_from_link(status.source)):
            whole_list.bring_back(merchant=status.merchant, reasons=END_REASONS.values(), now=now)
        if status.source and not sources.resume(source=status.source):
            sources.follow(source=status.source, now=now)


def confirm_list(status: MerchantStatus, *, now: datetime) -> CatalogueFile:
    """Imports the merchant's last list as today's. Raises MerchantActionError."""
    last = status.imported
    assert last is not None
    if status.is_importing:
        raise MerchantActionError(labels.STILL_IMPORTING)
    last.settings = None
    with transaction.atomic():
        file = files.copy(last, as_of=now, now=now, keeps_content=True, is_copy=False)
        if file is None:
            raise MerchantActionError(labels.CONTENT_GONE.format(shop=status.name))
        files.queue_import(file)
    return file


def answer_short_files(merchant: Merchant, short_files: str, *, now: datetime) -> None:
    """Saves whether the merchant's much shorter files are parts. If so, the offers that they lacked return."""
    CatalogueSettings.objects.filter(merchant=merchant).update(short_files=short_files)
    parts.restore(merchant, now=now)
