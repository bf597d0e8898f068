"""Finds out which kind of price list an address has, and reads a list of a known kind."""

from __future__ import annotations

import html
import re
from dataclasses import replace

from pricing.catalogues.readers.detect_format import is_web_page
from pricing.fetching.client import DisallowedError, Download
from pricing.following.shops.price_lists import (
    HomePage,
    NoPriceListError,
    PriceList,
    download_document,
    host_name,
    website_of,
)
from pricing.following.shops.registry import PRICE_LISTS
from pricing.following.shops.sitemap.sitemaps import is_sitemap
from pricing.following.sources.product_feeds import find_feed, read_feed
from pricing.models import PriceSource

HEAD_LENGTH = 1 << 16  # enough to recognize a web page
MAX_HOME_BYTES = 5_000_000
_PAGE_TAG = re.compile(r"<(?:html|head|body)[\s>]", re.IGNORECASE)
_SITE_NAME = re.compile(
    r"""<meta[^<>]{1,200}property=["']og:site_name["'][^<>]{1,200}content=(["'])(.{1,100}?)\1""", re.IGNORECASE
)


def find_price_list(source: PriceSource) -> PriceList:
    """Returns the list at the address of a new source: a feed, or else the products of the shop there.

    Raises NoPriceListError, FetchError or HostBusyError. A shop that is busy or refuses us gets no further request.
    """
    page = download_document(source.address)
    home = HomePage(page.url, _decode(page), is_sitemap(page.body or b""))
    if not (home.is_sitemap or _is_shop(page, home.text[:HEAD_LENGTH])):
        return find_feed(page, source.address)
    problem: Exception = NoPriceListError(
        "There is no price list here. Enter the address of a Shopify or WooCommerce shop, a shop with a sitemap, or a"
        " product feed."
    )
    systems = [PRICE_LISTS[PriceSource.Kind.SITEMAP]] if home.is_sitemap else PRICE_LISTS.values()
    for system in sorted(systems, key=lambda system: not system.MARKS.search(home.text)):
        try:
            found = system.find(source, home)
        except DisallowedError as error:  # robots.txt may allow another list
            problem = error
            continue
        if found:
            website, named = website_of(page.url), _SITE_NAME.search(home.text)
            name = found.name or (html.unescape(named[2]) if named else host_name(website))
            return replace(found, website=website, name=name)
    raise problem


def _decode(page: Download) -> str:
    body = (page.body or b"")[:MAX_HOME_BYTES]
    if body.startswith((b"\xff\xfe", b"\xfe\xff")):
        return body.decode("utf-16", errors="replace")
    try:
        return body.decode("utf-8-sig")
    except UnicodeDecodeError:
        return body.removeprefix(b"\xef\xbb\xbf").decode("cp1252", errors="replace")


def _is_shop(page: Download, head: str) -> bool:
    """Tells a shop's page or product list from a feed. Some servers send their feeds as text/html."""
    is_html = "html" in page.headers.get_content_type() and head.lstrip().startswith("<") and _PAGE_TAG.search(head)
    return bool(is_html) or is_web_page(head) or head.lstrip()[:1] in ("{", "[")


def read_price_list(source: PriceSource, *, is_stored: bool) -> PriceList:
    """Downloads the list of a known source. Raises as find_price_list() does.

    `is_stored`: we still have the last feed, so the shop need not send it again.
    """
    system = PRICE_LISTS.get(source.kind)
    return system.read(source) if system else read_feed(source, is_stored=is_stored)
