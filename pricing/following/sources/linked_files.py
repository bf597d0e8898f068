"""Takes the file at a merchant's link as if an operator had uploaded it, whenever its content has changed.

A new edition is published unless it raises a question. An unchanged file confirms nothing, since a merchant that has
moved on to another link often leaves its old file where it was.
"""

from __future__ import annotations

import hashlib
import io
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from django.db import transaction
from django.utils.http import parse_http_date_safe

from pricing.catalogues import files, leases
from pricing.catalogues.answers import column_choices
from pricing.catalogues.missing import missing_rows
from pricing.catalogues.readers.rows import RawRow
from pricing.catalogues.rows.row_source import FileRefusedError, file_limits, imported_files
from pricing.following import labels
from pricing.following.shops.price_lists import NoPriceListError, PriceList
from pricing.following.sources.product_feeds import open_rows
from pricing.listings import whole_list
from pricing.models import CatalogueFile, Merchant, PriceSource
from pricing.previews import drafts, questions
from pricing.sale_states import EndReason
from pricing.tables.limits import UnreadableFileError
from pricing.tables.text_stream import open_texts

OLDEST = timedelta(days=365)  # an older file counts as this old, since its report would be deleted at once
AFTER_LAST_LIST = timedelta(seconds=1)
ENDS_WHILE_UNCHECKED = (EndReason.SHOP_UNREADABLE, EndReason.SHOP_PAUSED, EndReason.NO_LONGER_FOLLOWED)


def store(source: PriceSource, merchant: Merchant, download: PriceList, *, now: datetime) -> CatalogueFile:
    """Stores the downloaded file. We know when one that we have not seen change did so only if its server says it."""
    assert download.data is not None
    as_of = now if source.digest and source.followed_at else _find_last_change(merchant, download, now)
    return files.receive(
        merchant=merchant,
        name=download.file_name,
        data=[download.data],
        as_of=as_of,
        send=False,
        by=f"source {source.pk}",
        now=now,
        charset=download.charset,
        link_id=source.pk,
    )


def _find_last_change(merchant: Merchant, download: PriceList, now: datetime) -> datetime:
    """Returns `now` if a sale has begun or ended since the server's date, as the file is read at its own time."""
    seconds = parse_http_date_safe(download.last_modified)
    changed_at = now if seconds is None else datetime.fromtimestamp(seconds, UTC)
    changed_at = date_after_last_list(merchant, max(changed_at, now - OLDEST), now=now)
    if changed_at < now and hash_content(download, at=changed_at) != hash_content(download, at=now):
        return now
    return changed_at


def date_after_last_list(merchant: Merchant, changed_at: datetime, *, now: datetime) -> datetime:
    """Returns the time of a link's file, which has to replace the merchant's last list."""
    lists = files.select_sent().filter(merchant=merchant) | imported_files(merchant.pk)  # also those of its shop
    last = lists.order_by("-as_of").first()
    earliest = last.after_last_row + AFTER_LAST_LIST if last else changed_at
    return min(max(changed_at, earliest), now)


def hash_content(download: PriceList, *, at: datetime) -> str:
    """Returns a value that changes with the file's cells, and on a date that a row names. Raises NoPriceListError.

    Its bytes would not do, since some services write a workbook anew for each download.
    """
    data, digest = download.data or b"", hashlib.sha256()
    try:
        for text in open_texts(io.BytesIO(data), encoding=download.charset, limits=file_limits()):
            for piece in text.pieces():
                digest.update(piece.encode(errors="replace"))
    except UnreadableFileError as error:
        raise NoPriceListError(str(error)) from error
    with suppress(UnreadableFileError):  # the merchant's settings may make it readable
        for row in open_rows(data, name=download.file_name, at=at):
            if isinstance(row, RawRow):
                digest.update(f"{row.price} {row.availability}\n".encode(errors="replace"))
    return digest.hexdigest()


def take(source: PriceSource, download: PriceList, *, now: datetime) -> None:
    """Takes a download of a followed link. Raises why the merchant's offers do not have its prices."""
    assert source.merchant is not None
    if download.data is None:
        assert source.file is not None  # we only ask for changes while we have the content
        content = files.open_file(source.file).read()
        download = replace(download, data=content, file_name=source.file.name, charset=source.file.charset)
    digest = hash_content(download, at=now)
    if digest == source.digest:
        _follow_up_unchanged(source, now)
    else:
        _take_edition(source, store(source, source.merchant, download, now=now), download, digest)
    _review_last_edition(source, now)


def _follow_up_unchanged(source: PriceSource, now: datetime) -> None:
    """Does what another import of the file would, except that it confirms no price."""
    last = files.select_sent().filter(merchant=source.merchant_id).order_by("-pk").first()
    is_waiting = drafts.select_of_links().filter(link_id=source.pk).exists()
    if last is None or last.link_id != source.pk or last.is_importing or is_waiting:
        return
    if last.status == CatalogueFile.Status.DONE:
        missing_rows.sell_out_missed_twice(last, missed_by=last.as_of, fenced=transaction.atomic, now=now)
    column_choices.read_again_if_outdated(last, now=now)


def _take_edition(source: PriceSource, draft: CatalogueFile, download: PriceList, digest: str) -> None:
    drafts.begin(draft)
    found = drafts.read(draft, counts_offers=False)
    if problem := drafts.find_problem(draft):
        draft.delete()
        raise FileRefusedError(problem)
    has_to_wait = bool(questions.list_new(draft, found)) or (download.chosen_link or {}).get("is_unchecked")

    with transaction.atomic():
        checked = PriceSource.objects.filter(pk=source.pk, digest=source.digest, paused_at=None, stopped_at=None)
        is_wanted = checked.update(file=draft, digest=digest, etag=download.etag, last_modified=download.last_modified)
        if not is_wanted:  # an operator or another check was faster
            draft.delete()
            return
        drafts.select_of_links().filter(link_id=source.pk).exclude(pk=draft.pk).delete()
        if has_to_wait:
            drafts.read_later(draft)  # with its offers
        else:
            CatalogueFile.objects.filter(pk=draft.pk).update(preview=None)
            files.queue_import(draft)


def _review_last_edition(source: PriceSource, now: datetime) -> None:
    """Counts the check as a success if that edition is online. A running import does so when it has finished."""
    assert source.merchant is not None
    if drafts.select_of_links().filter(link_id=source.pk).exists():
        raise NoPriceListError(labels.LIST_WAITS)
    last = files.select_sent().filter(merchant=source.merchant).order_by("-pk").first()
    if last and last.link_id == source.pk and last.is_importing:
        if files.find_import_failure(last):
            files.queue_import(last)
        return
    if last and last.link_id == source.pk and (failure := leases.describe_failure(last)):
        raise FileRefusedError(failure)

    with transaction.atomic():
        followed = PriceSource.objects.filter(pk=source.pk, paused_at=None, stopped_at=None)
        if followed.update(succeeded_at=now, failures=0, error=""):
            whole_list.bring_back(merchant=source.merchant, reasons=ENDS_WHILE_UNCHECKED, now=now)
