"""Finds out which kind of price list an address has, and reads a list of a known kind."""

from __future__ import annotations

from dataclasses import replace

from pricing.catalogues.readers.detect_format import is_web_page
from pricing.models import PriceSource
from pricing.sources.price_lists.documents import (
    HEAD_BYTES,
    Kind,
    NoPriceListError,
    PageCache,
    PriceList,
    download_document,
    host_name,
    read_site_name,
    to_price_list,
    website_of,
)
from pricing.sources.price_lists.feeds import read_feed
from pricing.sources.price_lists.shopify import find_shopify, read_shopify
from pricing.sources.price_lists.woocommerce import find_woocommerce, read_woocommerce


def find_price_list(address: str) -> PriceList:
    """Returns the list at an address: a feed, or else the products of the Shopify or WooCommerce shop there.

    Raises NoPriceListError, FetchError or HostBusyError.
    """
    page = download_document(address)
    head = (page.body or b"")[:HEAD_BYTES].decode(errors="replace")
    if not is_web_page(head) and head.lstrip()[:1] not in ("{", "["):
        return read_feed(page, address)
    website = website_of(page.url)
    found = find_shopify(page.url, website, head) or find_woocommerce(page.url, website, head)
    if found is None:
        raise NoPriceListError(
            "There is no price list here. Enter the address of a Shopify or WooCommerce shop, or of a product feed."
        )
    return replace(found, website=website, name=found.name or read_site_name(head) or host_name(website))


def read_price_list(source: PriceSource, *, is_stored: bool) -> PriceList:
    """Downloads the list of a known source. Raises as find_price_list() does.

    `is_stored`: we still have the last feed, so the shop need not send it again.
    """
    if source.kind == Kind.SHOPIFY:
        return read_shopify(source.url, PageCache(source.cached_pages))
    if source.kind == Kind.WOOCOMMERCE:
        return read_woocommerce(source.url, PageCache(source.cached_pages))
    conditions = {"etag": source.etag, "last_modified": source.last_modified} if is_stored else {}
    page = download_document(source.url, **conditions)
    if page.body is None:
        return PriceList(source.kind, source.url, source.format, None, source.etag, source.last_modified)
    return to_price_list(page, source.kind, source.url, source.format)
