"""Reads pages of a shop and stores their products, each page in its own transaction, so that a restart loses nothing.

A page that fails may have lost its product, or the whole shop may be down or refusing us. So its failure is stored only
once another page has shown that the shop works.
"""

from __future__ import annotations

import time
from collections.abc import Iterable
from datetime import timedelta
from typing import Any

from django.utils import timezone

from pricing import labels
from pricing.fetching.client import DisallowedError, FetchError, fetch, load_robots
from pricing.fetching.hosts import HostBusyError
from pricing.fetching.robots import LONGEST_CRAWL_DELAY
from pricing.following.product_pages.product import PageTooComplexError, UnreadablePageError
from pricing.following.product_pages.reader import MAX_BYTES, read_product
from pricing.following.shops.downloader import note_progress
from pricing.following.shops.price_lists import NoPriceListError, host_name, website_of
from pricing.following.shops.sitemap.pages import page_key
from pricing.following.shops.sitemap.products import dump_listings, has_read_attributes, load_listings, read_listings
from pricing.following.shops.sitemap.sitemaps import is_followed
from pricing.models import PriceSource, SitemapPage

MAX_DOUBTS = 3  # failures in a row, before we test whether the shop works
MAX_FAILURES = 3  # server errors of a page in a row, before its offers end
MAX_PAGE_REFUSALS = 4  # then we go on with another page, since the shop may refuse only this one
FORBIDDEN = (401, 403, 451)
PageError = FetchError | UnreadablePageError


class Visits:
    """The pages of one check. `answered` counts those that the shop has sent, `products` those with a product."""

    def __init__(self, source: PriceSource) -> None:
        self._source = source
        self._pages = SitemapPage.objects.filter(source=source)
        self._doubts: list[tuple[SitemapPage, PageError]] = []
        self.requests = self.answered = self.products = 0
        self.delivers_to: set[str] = set()

    def read(self, pages: Iterable[SitemapPage], time_limit: timedelta) -> None:
        """Raises FetchError, NoPriceListError or HostBusyError if the shop as a whole cannot be read now."""
        try:
            self._read_until(pages, time.monotonic() + time_limit.total_seconds())
        except HostBusyError:  # With a long Crawl-delay, no second page can be read.
            self._store_doubts()
            raise

    def _read_until(self, pages: Iterable[SitemapPage], deadline: float) -> None:
        for page in pages:
            if (error := self._visit(page)) is None:
                self._store_doubts()
            elif self._is_surprising(page, error):
                self._doubts.append((page, error))
            else:
                self._store_failure(page, error)
            if len(self._doubts) >= MAX_DOUBTS:
                self._test_shop()
            if time.monotonic() > deadline:
                break
        if self._doubts and not self.products:
            self._test_shop()
        self._store_doubts()

    def _visit(self, page: SitemapPage) -> PageError | None:
        """Stores the page's products, or returns why it has none. Raises if the shop is busy or forbids everything."""
        self.requests += 1
        try:
            changes = self._read_page(page)
        except FetchError as error:
            if isinstance(error, DisallowedError) and not load_robots(page.url).allows(website_of(page.url)):
                raise
            if error.is_refusal:
                if self._source.refusals + 1 >= MAX_PAGE_REFUSALS:
                    self._save(page, failures=max(page.failures, 1))
                raise
            return error
        except UnreadablePageError as error:
            return error
        self._save(page, is_product=True, is_gone=False, failures=0, **changes)
        self.products += 1
        return None

    def _read_page(self, page: SitemapPage) -> dict[str, Any]:
        download = fetch(
            page.url,
            accept="text/html",
            max_bytes=MAX_BYTES,
            etag=page.etag if has_read_attributes(page.taxes) else "",
            obeys_robots=True,
            priority=True,
            max_crawl_delay=LONGEST_CRAWL_DELAY,
        )
        self.answered += 1
        note_progress(self._source)
        if self._is_elsewhere(page, download.url):
            raise UnreadablePageError(labels.NO_PRODUCT)
        if download.body is None:
            return {}
        product = read_product(download.body, content_type=download.headers.get("Content-Type", ""), url=download.url)
        if not product.is_marked_up:
            raise UnreadablePageError(labels.NO_PRODUCT)
        self.delivers_to |= product.delivers_to
        listings = read_listings(product, download.url, load_listings(page.products, page.taxes))
        return {**dump_listings(listings), "etag": download.etag}

    def _is_elsewhere(self, page: SitemapPage, url: str) -> bool:
        """Returns whether a redirect has led to another site or market, or to a page that we read anyway."""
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
        assert self._source.listed_at is not None  # the pages come from its sitemap
        _, error = self._doubts[-1]
        working = self._pages.filter(is_gone=False, failures=0, listed_at=self._source.listed_at).exclude(products=[])
        witness = working.exclude(pk__in=[page.pk for page, _ in self._doubts]).order_by("?").first()
        if witness is None:
            if isinstance(error, FetchError) and not (error.is_missing or self.answered):
                raise error
        elif failure := self._visit(witness):
            raise failure if isinstance(failure, FetchError) else NoPriceListError(labels.PAGES_WITHOUT_PRODUCTS)
        self._store_doubts()

    def _store_doubts(self) -> None:
        while self._doubts:
            self._store_failure(*self._doubts.pop())

    def _store_failure(self, page: SitemapPage, error: PageError) -> None:
        if isinstance(error, FetchError):
            is_final = error.is_missing or error.status in FORBIDDEN or isinstance(error, DisallowedError)
        else:
            is_final = not isinstance(error, PageTooComplexError)
        failures = 0 if is_final else min(page.failures + 1, MAX_FAILURES)
        is_gone = is_final or page.is_gone or failures == MAX_FAILURES
        is_product = bool(page.products) or str(error) in (labels.NO_PRICE, labels.ONLY_DAMAGED)
        self._save(page, is_product=is_product, is_gone=is_gone, failures=failures, etag="")

    def _save(self, page: SitemapPage, **changes: Any) -> None:
        self._pages.filter(pk=page.pk).update(read_at=timezone.now(), is_changed=False, **changes)
