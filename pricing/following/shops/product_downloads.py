"""Downloads a product's page and those of its other combinations, for followed shops and pasted pages alike.

If the shop makes us wait in between, the pages so far are kept, and the next attempt continues after them.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import replace
from types import TracebackType
from typing import Self

from pricing import labels
from pricing.fetching.client import MAX_CRAWL_DELAY, DisallowedError, Download, FetchError, OversizedError, fetch
from pricing.fetching.hosts import HostBusyError
from pricing.following.product_pages.product import PageProduct, UnreadablePageError
from pricing.following.product_pages.reader import MAX_BYTES
from pricing.following.product_pages.variants.prestashop_combinations import join_combinations
from pricing.following.shops.downloader import Downloader, add_time
from pricing.following.shops.folders import market_of
from pricing.following.shops.price_lists import host_name
from pricing.models import PriceSource

MAX_ERRORS = 3  # of a product's pages; each doubles the pause for the whole shop
_TIME = re.compile(r"(?<=[?&])_=[0-9]+&|[?&]_=[0-9]+$")
Reader = Callable[[Download], PageProduct]


class ProductDownloader(Downloader):
    """A context manager for one product. `requests` counts its pages, also those of an earlier attempt."""

    def __init__(
        self, source: PriceSource, *, max_crawl_delay: float = MAX_CRAWL_DELAY, adds_time: bool = False
    ) -> None:
        super().__init__(source, "product with the time" if adds_time else "product")
        self._adds_time = adds_time
        self._max_crawl_delay = max_crawl_delay
        self._errors = 0
        self.requests = 1
        self.etag = ""  # for the next reading. That of one combination says nothing about the others

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        has_to_wait = isinstance(error, HostBusyError) or (isinstance(error, FetchError) and error.is_refusal)
        if not has_to_wait:
            self.forget()

    def read_whole(self, page: Download, read: Reader) -> PageProduct:
        """Returns the page's product with all its variants. Raises UnreadablePageError, or what makes us wait."""
        try:
            first, problem = read(page), ""
        except UnreadablePageError as error:
            if not (error.product and error.product.other_combinations):
                raise
            first, problem = error.product, str(error)
        if not first.other_combinations:
            self.etag = page.etag
            return first
        product = join_combinations(first, page.url, lambda url: self._read_other(url, read))
        if not product.variants:
            raise UnreadablePageError(labels.ONLY_DAMAGED)
        if problem and not any(variant.price for variant in product.variants):
            raise UnreadablePageError(problem, product)
        return product

    def _read_other(self, url: str, read: Reader) -> PageProduct | None:
        if self._errors >= MAX_ERRORS:
            return None
        try:
            page = self.get(url)
        except DisallowedError:
            return None
        except FetchError as error:
            if error.is_refusal:
                raise
            self.requests += 1
            self._errors += not error.is_missing
            return None
        self.requests += 1
        if (host_name(page.url), market_of(page.url)) != (host_name(url), market_of(url)):
            return None
        try:
            product: PageProduct | None = read(page)
        except UnreadablePageError as error:
            product = error.product
        return product if product and product.is_marked_up else None

    def _download(self, url: str, etag: str) -> Download:
        if not self._adds_time:
            return self._fetch(url, etag)
        try:
            download = self._fetch(add_time(url), "")
        except FetchError as error:
            if not error.is_denied:
                raise
            self.requests += 1
            return self._fetch(url, "")  # a firewall may only mind the time
        return replace(download, url=_TIME.sub("", download.url))

    def _fetch(self, url: str, etag: str) -> Download:
        try:
            return fetch(
                url,
                accept="text/html",
                max_bytes=MAX_BYTES,
                etag=etag,
                obeys_robots=True,
                priority=True,
                max_crawl_delay=self._max_crawl_delay,
            )
        except OversizedError as error:
            raise FetchError(labels.PAGE_TOO_COMPLEX) from error
