"""Compares a shop's list with a few of its pages, since no list says whether its prices are those of visitors.

WooCommerce leaves the VAT out of its list if it locates its visitors, and a Shopify theme can add VAT on pages only.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from decimal import Decimal
from enum import Enum, auto
from typing import Any

from django.db.models.functions import Coalesce

from pricing.fetching.client import Download
from pricing.fetching.hosts import HostBusyError
from pricing.following import labels
from pricing.following.product_pages.product import PageProduct, UnreadablePageError
from pricing.following.product_pages.reader import read_product
from pricing.following.shops.downloader import OPTIONAL_WAIT, Downloader, add_time
from pricing.following.shops.price_lists import ContradictedListError, ListSample, PriceList
from pricing.models import PriceHistory, PriceSource
from pricing.money.tax_rates import find_tax_factor
from pricing.shop_systems import shop_products

USUAL_PAGES = 2  # a third is read unless these say the same
MAX_FACTOR = 2  # a page that is dearer still has the price of a case
_YEAR = re.compile(r"\b(?:19|20)[0-9]{2}\b")
Product = Mapping[str, Any]


class _Verdict(Enum):
    AGREES = auto()
    DEARER = auto()
    UNKNOWN = auto()


class _PageDownloader(Downloader):
    """Adds the time to each address, so that no cache has the page, unless the shop forbids that."""

    def __init__(self, source: PriceSource, *, adds_time: bool) -> None:
        super().__init__(source, "pages")
        self._adds_time = adds_time

    def _download(self, url: str, etag: str) -> Download:
        return super()._download(add_time(url) if self._adds_time else url, etag)


def choose_samples(
    products: Sequence[Product], read_sample: Callable[[Product], ListSample | None], *, title_field: str
) -> list[ListSample]:
    """Returns a product on sale from the beginning, the end and the middle of a list."""
    wines = [each for each in products if _YEAR.search(str(each.get(title_field)))]  # other goods may be free of VAT
    candidates = wines or products
    samples: dict[str, ListSample] = {}
    for part in (candidates, candidates[::-1], candidates[len(candidates) // 2 :]):
        if sample := next((each for each in map(read_sample, part) if each and each.url not in samples), None):
            samples[sample.url] = sample
    return list(samples.values())


def check(source: PriceSource, price_list: PriceList) -> None:
    """Raises ContradictedListError if more pages are dearer than agree. After that, only agreeing pages clear a list.

    Raises FetchError or HostBusyError if the check should continue shortly.
    """
    is_in_doubt = source.is_contradicted and price_list.kind != PriceSource.Kind.SITEMAP
    if price_list.interruption:  # the shop would not send its pages either
        if is_in_doubt:
            raise price_list.interruption
        return

    downloader = _PageDownloader(source, adds_time=price_list.note != labels.LIST_MAY_BE_CACHED)
    verdicts = []
    for sample in price_list.samples:
        page = _read_page(downloader, sample.url)
        verdicts.append(_compare(source, sample, page) if page else _Verdict.UNKNOWN)
        if USUAL_PAGES in (verdicts.count(_Verdict.AGREES), verdicts.count(_Verdict.DEARER)):
            break

    lead = verdicts.count(_Verdict.AGREES) - verdicts.count(_Verdict.DEARER)
    if lead < 0 or (lead == 0 and is_in_doubt):
        raise ContradictedListError(labels.LIST_CONTRADICTED)


def _read_page(downloader: Downloader, url: str) -> PageProduct | None:
    try:
        download = downloader.get_optional(url)
    except HostBusyError as busy:
        if busy.wait <= OPTIONAL_WAIT:
            raise
        return None
    if download is None:
        return None
    content_type = download.headers.get("Content-Type", "")
    try:
        return read_product(download.body or b"", content_type=content_type, url=download.url, may_read_text=True)
    except UnreadablePageError:
        return None


def _compare(source: PriceSource, sample: ListSample, page: PageProduct) -> _Verdict:
    variants = [page.selected] if page.selected else page.variants
    prices = {each.price for each in variants if each.price and each.currency in ("", sample.currency)}
    if not prices:
        return _Verdict.UNKNOWN
    if sample.price in prices or max(prices) < sample.price:
        return _Verdict.AGREES

    lowest = min(prices)
    if lowest in sample.former or not sample.price < lowest < sample.price * MAX_FACTOR:
        return _Verdict.UNKNOWN
    if find_tax_factor(sample.price, lowest):
        return _Verdict.DEARER
    # Without markup, the amount may be no price. And a price that the list once had may have come from a cache.
    if not page.is_marked_up or _was_listed(source, sample, lowest):
        return _Verdict.UNKNOWN
    return _Verdict.DEARER


def _was_listed(source: PriceSource, sample: ListSample, price: Decimal) -> bool:
    if source.merchant_id is None:
        return False
    wines = shop_products.by_system_id(source.merchant_id, [sample.system_id]).values("wine")
    history = PriceHistory.objects.filter(wine__in=wines, merchant_id=source.merchant_id)
    return history.alias(price=Coalesce("native_price", "price_usd")).filter(price=price).exists()
