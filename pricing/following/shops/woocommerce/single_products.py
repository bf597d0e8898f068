"""Reads single products from the Store API of a WooCommerce shop, as its whole list would show them."""

from __future__ import annotations

import io
import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Any, NamedTuple

from pricing.catalogues.readers.open_catalogue import open_catalogue
from pricing.catalogues.readers.options import Format
from pricing.catalogues.readers.rows import RejectedRow
from pricing.catalogues.rows import row_source
from pricing.catalogues.rows.row_interpreter import interpret
from pricing.fetching.client import Download
from pricing.following.shops import woocommerce
from pricing.following.shops.downloader import Downloader
from pricing.following.shops.price_lists import NoPriceListError, PageCache, pack_products
from pricing.following.shops.woocommerce import price_list, variations
from pricing.models import CatalogueSettings, PriceSource
from pricing.money.number_format import NumberStyle
from pricing.names.listed import ListedPrice

Product = Mapping[str, Any]


class ProductAnswer(NamedTuple):
    """What a shop shows of the products that we have asked for."""

    prices: list[ListedPrice]
    read_at: datetime


class SingleProductDownloader(Downloader):
    """Downloads answers that no cache can have, saves none of them, and counts its `requests`."""

    def __init__(self, source: PriceSource) -> None:
        super().__init__(source, "products")
        self.requests = 0

    def _download(self, url: str, etag: str) -> Download:
        """Asks for the time too, which is no product's ID. A cache may ignore `_`, but not what we ask for."""
        self.requests += 1
        microseconds = time.time_ns() // 1_000
        return super()._download(url.replace("&include=", f"&include={microseconds},"), etag)

    def _save(self, key: str, *, body: bytes | None, details: str, error_status: int | None) -> None:
        """Saves nothing, since a check that has to wait begins again."""


def read(source: PriceSource, downloader: Downloader, system_ids: Sequence[str]) -> ProductAnswer:
    """Asks for at most a page of products and variations.

    Raises FetchError, HostBusyError or UnreadableFileError, and NoPriceListError if the shop ignores which we ask for.
    """
    products = list(_download(source, downloader, system_ids))
    prices = _read_prices(source, products, downloader.began_at)
    return ProductAnswer(prices, downloader.began_at)


def _download(source: PriceSource, downloader: Downloader, system_ids: Collection[str]) -> Iterator[Product]:
    """Yields those of the products that every customer can find. For a variation, only its product tells that."""
    cache = PageCache(downloader)
    parent_ids = variations.find_products(source.merchant_id, system_ids)
    product_ids = {parent_ids.get(system_id, system_id) for system_id in system_ids}
    products = _include(source, cache, price_list.IN_CATALOGUE, product_ids)

    parents = {}
    for product in price_list.Passwords(source.url, downloader).drop_protected(products):
        if product.get("type") == "variable":
            parents[str(product.get("id"))] = product
        elif _system_id(product) in system_ids:
            yield product

    variation_ids = {each for each, parent_id in parent_ids.items() if woocommerce.product_id(parent_id) in parents}
    yield from price_list.complete_variations(_include(source, cache, price_list.VARIATIONS, variation_ids), parents)


def _include(source: PriceSource, cache: PageCache, query: str, system_ids: Collection[str]) -> list[dict[str, Any]]:
    """Returns those of the products that a part of the list has."""
    ids = sorted(filter(None, map(woocommerce.product_id, system_ids)), key=int)
    if not ids:  # an empty parameter would give all products
        return []
    first_page = next(price_list.read_pages(source.url, f"{query}&include={','.join(ids)}", cache))
    if any(_system_id(product) not in system_ids for product in first_page):
        raise NoPriceListError("The shop has sent other products than those that we asked for.")
    return first_page


def _system_id(product: Product) -> str:
    return woocommerce.system_id(str(product.get("id")))


def _read_prices(source: PriceSource, products: Sequence[Product], read_at: datetime) -> list[ListedPrice]:
    """Reads the products with the merchant's settings, like a stored list. Leaves out the unreadable ones."""
    if not products:
        return []
    stored, _ = CatalogueSettings.objects.select_related("merchant").get_or_create(merchant=source.merchant)
    settings = replace(
        row_source.file_settings(stored),
        format=Format.WOOCOMMERCE_JSON,
        unit=CatalogueSettings.Unit.CURRENCY,
        decimal_sign=".",
    )
    data = io.BytesIO(pack_products(iter(products)))
    catalogue = open_catalogue(data, name="", settings=settings, limits=row_source.file_limits(), now=read_at)
    rows = [row for row in catalogue.rows if not isinstance(row, RejectedRow)]
    interpreted = [interpret(row, settings, NumberStyle.of_setting("."), read_at) for row in rows]
    return [price for price in interpreted if isinstance(price, ListedPrice)]
