"""Reads the products of a Shopify shop from https://shop.example/products.json, also those of a collection."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import partial
from typing import Any
from urllib.parse import urlsplit

from pricing.catalogues.readers.options import Format
from pricing.countries import country_name
from pricing.fetching import shopify_pace
from pricing.fetching.client import Download, FetchError
from pricing.fetching.hosts import host_key
from pricing.following import labels
from pricing.following.shops import page_check
from pricing.following.shops.downloader import Downloader
from pricing.following.shops.folders import describe_missed_market, possible_market_of
from pricing.following.shops.price_lists import (
    MAX_PAGES,
    CutOffError,
    HomePage,
    Kind,
    ListPage,
    ListSample,
    NoPriceListError,
    PageCache,
    PriceList,
    alert_interval,
    keep_fields,
    pack_products,
    parse_json,
    probe,
    website_of,
    with_one_picture,
)
from pricing.following.shops.product_lines import get_first, get_text, read_amount
from pricing.following.shops.shopify.market import (
    ShopMarket,
    find_own_country,
    read_market,
    read_market_early,
    recall_own_country,
    sent_market,
    with_country,
)
from pricing.models import PriceSource

MARKS = re.compile(r"cdn\.shopify\.com|/cdn/shop/|\bShopify\.(?:shop|currency|theme)\b")
SHOPIFY_PAGE = 250  # products; the most that a page may have

_COLLECTION = re.compile(r"/collections/[\w%-]+", re.IGNORECASE)
# The fields that the reader uses, so that the stored list is small and changes only if they do.
_SHOPIFY_FIELDS: Mapping[str, Any] = {
    **dict.fromkeys(("id", "title", "handle", "vendor", "product_type", "tags")),
    "images": {"src": None},
    "options": {"name": None},
    "variants": {
        **dict.fromkeys(("id", "option1", "option2", "option3", "barcode", "price", "available")),
        "featured_image": {"src": None},
    },
}


def find(source: PriceSource, home: HomePage) -> PriceList | None:
    market = possible_market_of(home.url)
    collection = _COLLECTION.match(urlsplit(home.url).path, len(market))
    if "-" in market and not possible_market_of(source.address):  # the shop has sent us there for our location
        market = ""
    url = f"{website_of(home.url)}{market}{collection[0] if collection else ''}/products.json"
    if MARKS.search(home.text):
        shopify_pace.add_host(host_key(urlsplit(url)))
    cache = PageCache(Downloader(source))
    country = find_own_country(cache.downloader, url)
    return probe(cache, partial(_read, source.address, url, country, cache, home))


def read(source: PriceSource) -> PriceList:
    """Reads the list again. Raises NoPriceListError if the shop no longer names the currency."""
    shopify_pace.add_host(host_key(urlsplit(source.url)))
    known = (source.stated or {}).get("currency")
    country = recall_own_country(source)
    price_list = _read(source.address, source.url, country, PageCache(Downloader(source), source.cached_pages))
    if known and price_list.facts.get("currency") not in (known, None) and not price_list.interruption:
        # It may have changed while we were reading.
        price_list = _read(source.address, source.url, country, PageCache(Downloader(source, "in the new currency")))
    if price_list.interruption and price_list.facts.get("currency") != known:
        raise price_list.interruption
    if known and "currency" not in price_list.facts:
        raise NoPriceListError("The shop no longer says which currency its prices are in, so they were not imported.")
    return price_list


def _read(address: str, url: str, country: str, cache: PageCache, home: HomePage | None = None) -> PriceList:
    """Reads the list. An incomplete one counts only if the shop has named its market by then.

    `address` is what the operator has entered, and `country` is the one to ask for, if any.
    """
    products: list[dict[str, Any]] = []
    early_market: ShopMarket | None = None
    try:
        for page in _shopify_pages(url, country, cache):
            products += page
            early_market = early_market or read_market_early(cache.downloader, cache.downloads, home, country)
        market = read_market(cache.downloader, cache.downloads, home, country)
    except FetchError as error:
        if early_market is None:
            raise
        market = sent_market(cache.downloads) or early_market
        price_list = _to_price_list(url, cache, products, market, error)
    else:
        price_list = _to_price_list(url, cache, products, market, None)
    notes = [describe_missed_market(address, cache.downloads[0].url)]
    if market.other_country:
        notes.append(labels.OTHER_COUNTRY.format(country=country_name(market.other_country)))
    read_sample = partial(_read_sample, cache.downloads[0].url, country, market.facts.get("currency", ""))
    samples = page_check.choose_samples(products, read_sample, title_field="title")
    return replace(price_list, note=" ".join(filter(None, notes)), samples=samples)


def _read_sample(list_url: str, country: str, currency: str, product: Mapping[str, Any]) -> ListSample | None:
    """Returns a product's first variant, which its page shows, if that is on sale."""
    variant, handle = get_first(product, "variants"), get_text(product, "handle")
    price = read_amount(get_text(variant, "price"))
    if not (handle and price and variant.get("available", True)):
        return None
    url = with_country(f"{website_of(list_url)}{possible_market_of(list_url)}/products/{handle}", country)
    return ListSample(f"shopify/{product.get('id')}/{variant.get('id')}", url, price, currency)


def _to_price_list(
    url: str, cache: PageCache, products: list[dict[str, Any]], market: ShopMarket, interruption: FetchError | None
) -> PriceList:
    if folder := possible_market_of(cache.downloads[0].url):
        products = [{**product, "market": folder} for product in products]
    return PriceList(
        Kind.SHOPIFY,
        url,
        Format.SHOPIFY_JSON,
        pack_products(iter(products)),
        name=market.shop_name,
        facts=market.facts,
        early_in=alert_interval(len(cache.downloads) + 2 + page_check.USUAL_PAGES),
        cached_pages=cache.pack(),
        read_at=cache.downloader.began_at,
        interruption=interruption,
    )


def _shopify_pages(url: str, country: str, cache: PageCache) -> Iterator[list[dict[str, Any]]]:
    count = 0
    for number in range(1, MAX_PAGES + 1):
        try:
            page = cache.read(with_country(f"{url}?limit={SHOPIFY_PAGE}&page={number}", country), _parse_shopify_page)
        except FetchError as error:
            if number > 1 and error.status == 400:  # Shopify shows no more than 25,000 products.
                raise CutOffError(count) from error
            raise
        if page.is_last:
            return
        count += len(page.products)
        yield page.products
    raise CutOffError(count)


def _parse_shopify_page(download: Download) -> ListPage:
    """Reads a page. Any page may have fewer products than it could, so the last one is empty."""
    document = parse_json(download)
    products = document.get("products") if isinstance(document, dict) else None
    if not isinstance(products, list):
        raise NoPriceListError("The shop no longer publishes a Shopify product list.")
    return ListPage(list(with_one_picture(keep_fields(products, _SHOPIFY_FIELDS))), not products, download.etag)
