"""Downloads the file at a merchant's link, and finds out whose list it is."""

from __future__ import annotations

import io
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from itertools import islice

from django.utils import timezone

from pricing.catalogues.readers.open_catalogue import open_catalogue
from pricing.catalogues.readers.options import FileSettings
from pricing.catalogues.readers.rows import RawRow, Rows
from pricing.catalogues.rows.row_source import file_limits
from pricing.constants import read_link
from pricing.fetching.client import Download
from pricing.following.links import downloads, file_hosts
from pricing.following.shops.downloader import download_document
from pricing.following.shops.price_lists import (
    Kind,
    PriceList,
    alert_interval,
    host_name,
    website_of,
)
from pricing.models import PriceSource
from pricing.money import ecb_files
from pricing.tables.limits import UnreadableFileError

LINKS_COMPARED = 100


def find_feed(page: Download, url: str) -> PriceList:
    """Returns a document as a price list or as exchange rates. Raises NoPriceListError if it is neither."""
    downloads.require_file(page)
    try:
        ecb_files.read_ecb_file(page.body or b"", today=timezone.now().date())
    except ecb_files.RatesError:
        pass
    else:
        return _to_price_list(page, Kind.RATES, url)

    listed = _to_price_list(page, Kind.FEED, url)
    links: set[str] = set()
    with suppress(UnreadableFileError):  # the preview reports it
        rows = open_rows(page.body or b"", name=listed.file_name, at=timezone.now())
        links.update(row.url for row in islice(rows, LINKS_COMPARED) if isinstance(row, RawRow) and row.url)
    website = _find_website({read_link(link, website=website_of(page.url)) for link in links})
    return replace(listed, website=website, name=host_name(website), links=frozenset(links))


def _find_website(product_links: set[str]) -> str:
    """Returns the site to which all products link, or "". The file's own host may keep the files of anybody."""
    websites = {website_of(link) for link in product_links if link and not file_hosts.is_shared_file(link)}
    return websites.pop() if len(websites) == 1 else ""


def open_rows(data: bytes, *, name: str, at: datetime) -> Rows:
    """Reads a file without any merchant's settings. Raises UnreadableFileError."""
    stream = io.BytesIO(data)
    return open_catalogue(stream, name=name, settings=FileSettings(), limits=file_limits(), now=at).rows


def read_feed(source: PriceSource, url: str, *, is_stored: bool) -> PriceList:
    """Returns a list without data if we still have this address's file, and its server says that it is the same."""
    conditions = {"etag": source.etag, "last_modified": source.last_modified} if is_stored and url == source.url else {}
    download = downloads.download_file if source.is_link else download_document  # exchange rates have their own errors
    page = download(url, **conditions)
    if page.body is None:
        page = replace(page, etag=source.etag, last_modified=source.last_modified)
    return _to_price_list(page, source.kind, url)


def _to_price_list(page: Download, kind: str, url: str) -> PriceList:
    return PriceList(
        kind,
        url,
        "",
        page.body,
        page.etag,
        page.last_modified,
        page.headers.get_content_charset(""),
        file_name=downloads.name_file(page),
        # Asking again costs the shop little if it can answer that nothing has changed.
        early_in=alert_interval(1) if page.etag or page.last_modified else None,
    )
