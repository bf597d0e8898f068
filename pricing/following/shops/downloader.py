"""Downloads the documents of a shop's list, and saves each until the whole list is read.

A check that has to wait, or whose worker stops, simply runs again. It gets the saved answers without asking the shop,
and so continues with the first document that is missing.
"""

from __future__ import annotations

import gzip
import json
import time
from datetime import datetime, timedelta
from email.message import Message
from hashlib import blake2b

from django.conf import settings
from django.utils import timezone

from pricing import labels
from pricing.fetching.client import Download, FetchError, fetch, load_robots
from pricing.fetching.hosts import HostBusyError
from pricing.models import PriceSource, SavedDownload

RETENTION = timedelta(hours=36)  # outlasts the longest Retry-After that we accept
TURN = timedelta(minutes=1)  # then the checks of other shops go first
OPTIONAL_WAIT = timedelta(minutes=2)  # the longest for a document that we can do without


class Downloader:
    """Downloads for one check. With another `label`, it downloads the same addresses anew.

    `began_at` is when the oldest of its documents was downloaded. `note` tells operators of a doubt about them.
    """

    def __init__(self, source: PriceSource, label: str = "") -> None:
        self._source, self._label = source, label
        self._turn_began: float | None = None
        self._keys: list[str] = []
        self.began_at = timezone.now()
        self.note = ""

    def anew(self, label: str) -> Downloader:
        return Downloader(self._source, f"{self._label} {label}")

    def get(self, url: str, *, etag: str = "") -> Download:
        """Returns a document, without a body if it still has the ETag. Raises FetchError or HostBusyError."""
        key = self._key(url, etag)
        self._keys.append(key)
        recent = SavedDownload.objects.filter(source=self._source.pk, read_at__gt=timezone.now() - RETENTION)
        if saved := recent.filter(key=key).first():
            self.began_at = min(self.began_at, saved.read_at)
            return _restore(saved)
        self._limit_turn(url)
        try:
            download = self._download(url, etag)
        except FetchError as error:
            if error.is_missing or error.is_denied:
                self._save_error(key, error)
            raise
        self._save_download(key, download)
        return download

    def get_optional(self, url: str) -> Download | None:
        """Returns None for a document that fails. Raises only its first short refusal, so that we try once more."""
        try:
            return self.get(url)
        except FetchError as error:
            is_short = timedelta(seconds=error.retry_after) <= OPTIONAL_WAIT
            if error.is_refusal and is_short and not self._source.refusals:
                raise
            self._save_as_missing(url, "")
            return None

    def forget(self) -> None:
        """Deletes the documents that it has got, so that they are downloaded again next time."""
        SavedDownload.objects.filter(source=self._source.pk, key__in=self._keys).delete()

    def _forget_errors(self) -> None:
        SavedDownload.objects.filter(source=self._source.pk, key__in=self._keys).exclude(error_status=None).delete()

    def _download(self, url: str, etag: str) -> Download:
        return download_document(url, etag=etag)

    def _key(self, url: str, etag: str) -> str:
        return blake2b(json.dumps([self._label, url, etag]).encode(), digest_size=16).hexdigest()

    def _limit_turn(self, url: str) -> None:
        if self._turn_began is None:
            self._turn_began = time.monotonic()
        elif time.monotonic() - self._turn_began > TURN.total_seconds():
            raise HostBusyError(url, timedelta(0))

    def _save_download(self, key: str, download: Download) -> None:
        body = None if download.body is None else gzip.compress(download.body, compresslevel=1)
        details = [download.etag, download.last_modified, download.url, download.headers.items()]
        self._save(key, body=body, details=json.dumps(details), error_status=None)
        note_progress(self._source)

    def _save_as_missing(self, url: str, etag: str) -> None:
        """Keeps a check that continues from asking for a failing document again."""
        self._save(self._key(url, etag), body=None, details="", error_status=404)

    def _save_error(self, key: str, error: FetchError) -> None:
        self._save(key, body=None, details="", error_status=error.status)

    def _save(self, key: str, *, body: bytes | None, details: str, error_status: int | None) -> None:
        values = {"body": body, "details": details, "error_status": error_status, "read_at": timezone.now()}
        SavedDownload.objects.bulk_create(
            [SavedDownload(source_id=self._source.pk, key=key, **values)],
            update_conflicts=True,
            unique_fields=["source", "key"],
            update_fields=list(values),
        )


def _restore(saved: SavedDownload) -> Download:
    if saved.error_status:
        raise FetchError(labels.describe_http_error(saved.error_status), status=saved.error_status)
    etag, last_modified, url, header_lines = json.loads(saved.details)
    headers = Message()
    for name, value in header_lines:
        headers[name] = value
    body = None if saved.body is None else gzip.decompress(saved.body)
    return Download(body, etag, last_modified, url, headers)


def add_time(url: str) -> str:
    """Returns an address of the page that no cache has, unless robots.txt forbids either."""
    with_time = f"{url}{'&' if '?' in url else '?'}_={time.time_ns() // 1_000}"
    robots = load_robots(url)
    return with_time if robots.allows(url) and robots.allows(with_time) else url


def download_document(url: str, *, etag: str = "", last_modified: str = "") -> Download:
    max_bytes = settings.SOURCE_MAX_BYTES
    return fetch(
        url, accept="*/*", max_bytes=max_bytes, obeys_robots=True, priority=True, etag=etag, last_modified=last_modified
    )


def note_progress(source: PriceSource) -> None:
    """Notes that the shop has sent a page, so that its earlier refusals no longer count as lasting."""
    if source.refusals:
        source.refusals = 0
        PriceSource.objects.filter(pk=source.pk).update(refusals=0)


def forget_downloads(source: PriceSource) -> None:
    """Lets the next check begin with the first page."""
    SavedDownload.objects.filter(source=source.pk).delete()


def delete_old_downloads(now: datetime) -> None:
    SavedDownload.objects.filter(read_at__lt=now - RETENTION).delete()
