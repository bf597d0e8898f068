"""Reads pages of a shop and stores their products, each page in its own transaction, so that a restart loses nothing.

A page that fails may have lost its product, or the whole shop may be down or refusing us. So its failure is stored only
once another page has shown that the shop works. A product whose price we cannot read is no failure: it is stored with
the reason, and read as often as any other.
"""

from __future__ import annotations

import re
import time
from collections.abc import Iterable
from datetime import datetime, timedelta
from typing import Any

from django.utils import timezone

from pricing import labels
from pricing.corrections.shop_names import remove_shop_name
from pricing.fetching.client import DisallowedError, Download, FetchError, load_robots
from pricing.fetching.hosts import HostBusyError
from pricing.fetching.robots import LONGEST_CRAWL_DELAY
from pricing.following.product_pages.doubts import find_doubt
from pricing.following.product_pages.product import PageProduct, PageTooComplexError, UnreadablePageError
from pricing.following.product_pages.reader import read_product
from pricing.following.shops import woocommerce
from pricing.following.shops.price_lists import NoPriceListError, host_name, website_of
from pricing.following.shops.product_downloads import ProductDownloader
from pricing.following.shops.sitemap.pages import page_key
from pricing.following.shops.sitemap.products import (
    PageListing,
    dump_listings,
    end_listings,
    find_first_readable,
    list_without_prices,
    listing_id,
    load_listings,
    read_listings,
    without_shop_name,
)
from pricing.following.shops.sitemap.sitemaps import is_followed
from pricing.following.shops.sitemap.walk import ProductCopyError, Walk
from pricing.following.shops.woocommerce.page_times import find_written_at
from pricing.models import PriceSource, SitemapPage

MAX_FAILED_PAGES = 3  # in a row, before we test whether the shop works
MAX_FAILURES = 3  # server errors of a page in a row, before its offers end
MAX_PAGE_REFUSALS = 4  # then we go on with another page, since the shop may refuse only this one
FORBIDDEN = (401, 403, 451)
_POST_ID = re.compile(rb"<body\b[^<>]{0,2000}?\bpostid-([0-9]{1,20})")  # WordPress names its ID in a class
PageError = FetchError | UnreadablePageError


class Visits:
    """The pages of one check.

    `visited` counts those that we have asked for, `answered` those that the shop has sent, `products` those with a
    product, and `missing` the named ones that have gone. `requests` also counts their other combinations.
    """

    def __init__(self, source: PriceSource) -> None:
        self._source = source
        self._pages = SitemapPage.objects.filter(source=source)
        self._failed: list[tuple[SitemapPage, PageError]] = []
        self._walk = Walk(source) if source.follows_links else None
        self._last_error = ""
        self.visited = self.requests = self.answered = self.missing = self.products = 0
        self.written_at: datetime | None = None  # of the last page, if it says so
        self.delivers_to: set[str] = set()
        self.first_readable: set[str] = set()  # IDs of listings that were on sale before we could read their prices

    def read(self, pages: Iterable[SitemapPage], time_limit: timedelta) -> None:
        """Raises FetchError, NoPriceListError or HostBusyError if the shop as a whole cannot be read now."""
        try:
            self._read_until(pages, time.monotonic() + time_limit.total_seconds())
        except HostBusyError:  # With a long Crawl-delay, no second page can be read.
            self._store_failures()
            raise

    def read_named(self, key: str) -> list[PageListing]:
        """Reads a page that a webhook has named, and returns its listings. Raises FetchError or HostBusyError."""
        self.written_at = None
        page = self._pages.filter(url_hash=key).first()
        if page is None:
            return []
        page.etag = ""  # a cache's “not modified” would not show how old its copy is
        if error := self._visit(page, adds_time=True):
            is_given_up = page.failures >= MAX_FAILURES or isinstance(error, DisallowedError)
            if isinstance(error, FetchError) and not (error.is_missing or is_given_up):
                raise error
            self.missing += 1
            self._store_failure(page, error)
            return []
        page.refresh_from_db()
        return load_listings(page.products, page.taxes, page.doubts, page.tags)

    def describe_obstacle(self) -> str:
        """Returns what may have kept us from the shop's products, or ""."""
        if self._walk and self._walk.has_forbidden_products:
            return labels.LINKS_FORBIDDEN
        return self._last_error and labels.PAGES_UNREAD.format(reason=self._last_error)

    def _read_until(self, pages: Iterable[SitemapPage], deadline: float) -> None:
        for page in pages:
            if (error := self._visit(page)) is None:
                self._store_failures()
            elif self._is_surprising(page, error):
                self._failed.append((page, error))
            else:
                self._store_failure(page, error)
            if len(self._failed) >= MAX_FAILED_PAGES:
                self._test_shop()
            if time.monotonic() > deadline:
                break
        if self._failed and not self.products:
            self._test_shop()
        self._store_failures()

    def _visit(self, page: SitemapPage, *, adds_time: bool = False) -> PageError | None:
        """Stores the page's products, or returns why it has none. Raises if the shop is busy or forbids everything."""
        self.visited += 1
        downloader = ProductDownloader(self._source, max_crawl_delay=LONGEST_CRAWL_DELAY, adds_time=adds_time)
        try:
            with downloader:
                changes = self._read_page(page, downloader)
        except FetchError as error:
            if isinstance(error, DisallowedError) and not load_robots(page.url).allows(website_of(page.url)):
                raise
            if error.is_refusal:
                if self._source.refusals + 1 >= MAX_PAGE_REFUSALS:
                    self._save(page, failures=max(page.failures, 1))
                raise
            if not (error.is_missing or isinstance(error, DisallowedError)):
                self._last_error = str(error)
            return error
        except UnreadablePageError as error:
            return error
        finally:
            self.requests += downloader.requests
        self._save(page, is_product=True, is_gone=False, failures=0, requests=downloader.requests, **changes)
        self.products += 1
        return None

    def _read_page(self, page: SitemapPage, downloader: ProductDownloader) -> dict[str, Any]:
        download = downloader.get(page.url, etag=page.etag if page.doubts == {} and page.system_id is not None else "")
        self.answered += 1
        if self._is_elsewhere(page, download.url):
            raise UnreadablePageError(labels.NO_PRODUCT)
        if download.body is None:
            return {}
        self.written_at = find_written_at(download.body)
        try:
            listings = self._read_listings(page, download, downloader)
        except UnreadablePageError as error:
            if self._walk and not isinstance(error, ProductCopyError):
                self._walk.follow_links(page, download)
            raise
        # Some shops mark up a category as a product, with the range of its prices.
        if self._walk and (self._walk.is_start(page) or not any(listing.is_current for listing in listings)):
            self._walk.follow_links(page, download)
        post_id = _POST_ID.search(download.body)
        system_id = woocommerce.system_id(post_id[1].decode()) if post_id else page.system_id or ""
        return {**dump_listings(listings), "etag": downloader.etag, "system_id": system_id}

    def _read_listings(self, page: SitemapPage, download: Download, downloader: ProductDownloader) -> list[PageListing]:
        before = load_listings(page.products, page.taxes, page.doubts, page.tags)
        try:
            product = downloader.read_whole(download, _read_marked_up)
        except UnreadablePageError as error:
            doubt = find_doubt(error, [listing.name for listing in before])
            if error.product is None or not doubt:
                raise
            before = self._forget_shop_name(page, before, error.product.shop_name)
            return list_without_prices(error.product, download.url, before, doubt=doubt)
        listings = read_listings(product, download.url, self._forget_shop_name(page, before, product.shop_name))
        if self._walk and any(listing.is_current for listing in listings):
            self._walk.refuse_copy(page, product.canonical_url or "")
        self.delivers_to |= product.delivers_to
        self.first_readable |= {listing_id(page.url_hash, each) for each in find_first_readable(before, listings)}
        return listings

    def _forget_shop_name(self, page: SitemapPage, before: list[PageListing], shop_name: str) -> list[PageListing]:
        """Corrects the listings and wines that an earlier reading has named after the shop."""
        ids = [listing_id(page.url_hash, each) for each in before if shop_name and shop_name in each.name]
        if ids and self._source.merchant_id:
            remove_shop_name(shop_name, merchant_id=self._source.merchant_id, source_ids=ids, now=timezone.now())
        return without_shop_name(before, shop_name)

    def _is_elsewhere(self, page: SitemapPage, url: str) -> bool:
        """Returns whether a redirect has led to another site or market, or to a page that we read anyway."""
        if self._walk and self._walk.is_start(page):  # it may be outside the folder, and offer a choice of languages
            return host_name(url) != host_name(page.url)
        if host_name(url) != host_name(page.url) or not is_followed(url, self._source.folder):
            return True
        return page_key(url) != page.url_hash and self._pages.filter(url_hash=page_key(url)).exists()

    def _is_surprising(self, page: SitemapPage, error: PageError) -> bool:
        if isinstance(error, DisallowedError):
            return False
        if isinstance(error, FetchError) and not error.is_missing:
            return True
        return bool(page.products) and not page.is_gone and page.listed_at == self._source.listed_at

    def _test_shop(self) -> None:
        """Reads a page that had a product last time. Raises if that fails too."""
        assert self._source.listed_at is not None  # its pages have been listed
        _, error = self._failed[-1]
        working = self._pages.filter(is_gone=False, failures=0, listed_at=self._source.listed_at).exclude(products=[])
        witness = working.exclude(pk__in=[page.pk for page, _ in self._failed]).order_by("?").first()
        if witness is None:
            if isinstance(error, FetchError) and not (error.is_missing or self.answered):
                raise error
        elif failure := self._visit(witness):
            raise failure if isinstance(failure, FetchError) else NoPriceListError(labels.PAGES_WITHOUT_PRODUCTS)
        self._store_failures()

    def _store_failures(self) -> None:
        while self._failed:
            self._store_failure(*self._failed.pop())

    def _store_failure(self, page: SitemapPage, error: PageError) -> None:
        """Ends the page's offers unless it may work next time. They lapse if we could not see what it shows."""
        is_final = _is_final(error)
        failures = 0 if is_final else min(page.failures + 1, MAX_FAILURES)
        is_gone = is_final or page.is_gone or failures == MAX_FAILURES
        is_product = bool(page.products) or _shows_product(error)
        changes: dict[str, Any]
        if not _hides_page(error):
            changes = {"doubts": {}}
        elif is_gone and not page.is_gone:
            before = load_listings(page.products, page.taxes, page.doubts, page.tags)
            changes = dump_listings(end_listings(before, doubt=str(error)))
        else:
            changes = {"doubts": page.doubts or {}}
        self._save(page, is_product=is_product, is_gone=is_gone, failures=failures, etag="", **changes)

    def _save(self, page: SitemapPage, **changes: Any) -> None:
        self._pages.filter(pk=page.pk).update(read_at=timezone.now(), is_changed=False, **changes)


def _read_marked_up(download: Download) -> PageProduct:
    """Reads the product in a downloaded page.

    Nobody confirms these prices, so only markup counts. Raises UnreadablePageError.
    """
    return read_product(download.body or b"", content_type=download.headers.get("Content-Type", ""), url=download.url)


def _is_final(error: PageError) -> bool:
    """Returns False if another attempt may work."""
    if isinstance(error, FetchError):
        return error.is_missing or error.status in FORBIDDEN or isinstance(error, DisallowedError)
    return not isinstance(error, PageTooComplexError)


def _hides_page(error: PageError) -> bool:
    """Returns whether we have learnt nothing about what the page sells."""
    if isinstance(error, FetchError):
        return not error.is_missing
    return isinstance(error, PageTooComplexError)


def _shows_product(error: PageError) -> bool:
    return isinstance(error, UnreadablePageError) and error.product is not None and error.product.is_marked_up
