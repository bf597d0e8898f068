"""Downloads a product feed."""

from __future__ import annotations

import gzip
import io
from contextlib import suppress
from dataclasses import replace
from itertools import islice
from urllib.parse import urlsplit

from django.utils import timezone

from pricing.catalogues.readers.open_catalogue import open_catalogue
from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.readers.rows import RawRow
from pricing.catalogues.rows.row_source import file_limits
from pricing.fetching.client import Download
from pricing.following.shops.downloader import download_document
from pricing.following.shops.price_lists import (
    Kind,
    NoPriceListError,
    PriceList,
    alert_interval,
    host_name,
    website_of,
)
from pricing.models import PriceSource
from pricing.money import ecb_files
from pricing.tables.compression import GZIP
from pricing.tables.limits import UnreadableFileError
from pricing.tables.workbooks.archive import ZIP

LINKS_COMPARED = 100


def find_feed(page: Download, address: str) -> PriceList:
    """Returns a document as a feed or as exchange rates. Raises NoPriceListError if it is neither."""
    body = page.body or b""
    try:
        ecb_files.read_ecb_file(body, today=timezone.now().date())
    except ecb_files.RatesError:
        pass
    else:
        return _to_price_list(page, Kind.RATES, address, "")
    limits = file_limits()
    name = urlsplit(address).path.rpartition("/")[2]
    try:
        found = open_catalogue(io.BytesIO(body), name=name, settings=FileSettings(), limits=limits, now=timezone.now())
    except UnreadableFileError as error:
        raise NoPriceListError(str(error)) from error
    links: set[str] = set()
    with suppress(UnreadableFileError):  # the preview reports it
        links.update(row.url for row in islice(found.rows, LINKS_COMPARED) if isinstance(row, RawRow))
    website = website_of(page.url)
    listed = _to_price_list(page, Kind.FEED, address, found.format)
    return replace(listed, website=website, name=host_name(website), links=frozenset(links - {""}))


def read_feed(source: PriceSource, *, is_stored: bool) -> PriceList:
    conditions = {"etag": source.etag, "last_modified": source.last_modified} if is_stored else {}
    page = download_document(source.url, **conditions)
    if page.body is None:
        page = replace(page, etag=source.etag, last_modified=source.last_modified)
    return _to_price_list(page, source.kind, source.url, source.format)


def _to_price_list(page: Download, kind: str, url: str, file_format: str) -> PriceList:
    data = page.body
    if data is not None and not data.startswith((GZIP, ZIP)):
        data = gzip.compress(data, mtime=0)
    charset = page.headers.get_content_charset("")
    # Asking again costs the shop little if it can answer that nothing has changed.
    early_in = alert_interval(1) if page.etag or page.last_modified else None
    return PriceList(kind, url, file_format, data, page.etag, page.last_modified, charset, early_in=early_in)
