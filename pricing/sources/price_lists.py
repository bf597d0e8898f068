"""Finds and downloads the price list that a shop publishes: a product feed, or the products of its shop system.

Requests are polite (pricing/fetching). A list is complete or an error: if one of its pages fails, or if it is cut off,
nothing of it is used.
"""

from __future__ import annotations

import gzip
import html
import io
import json
import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, NamedTuple
from urllib.parse import urljoin, urlsplit

from django.conf import settings
from django.utils import timezone

from pricing.catalogues.readers.open_catalogue import is_web_page, open_catalogue
from pricing.catalogues.readers.options import FileSettings, Format
from pricing.catalogues.readers.rows import UnreadableCatalogueError
from pricing.catalogues.readers.text_stream import GZIP
from pricing.catalogues.readers.workbook import ZIP
from pricing.catalogues.row_source import file_limits
from pricing.currencies import exchange_rates
from pricing.fetching.client import Download, FetchError, fetch
from pricing.models import PriceSource

Kind = PriceSource.Kind
HEAD_BYTES = 1 << 16  # enough to recognise a web page
MAX_PAGES = 500
SHOPIFY_PAGE, WOOCOMMERCE_PAGE = 250, 100  # the most products that a page can have


class NoPriceListError(Exception):
    """There is no price list at the address, or not the expected one. The message gives the reason."""


class CutOffError(NoPriceListError):
    """The shop has more products than it shows us, or than we read."""

    def __init__(self, count: int) -> None:
        super().__init__(
            f"The list is cut off after {count:,} products, so it was not imported. Instead, follow a collection with"
            " only the shop’s wines, or its product feed."
        )


@dataclass(frozen=True, slots=True)
class PriceList:
    """A downloaded list. Without `data` it is the same as last time.

    `name`, `currency` and `website` are those of the shop, if the list was found for the first time.
    """

    kind: str
    url: str
    format: str
    data: bytes | None
    etag: str = ""
    last_modified: str = ""
    charset: str = ""
    name: str = ""
    currency: str = ""
    website: str = ""
    cached_pages: bytes = b""


class ListPage(NamedTuple):
    """A page of a shop system's list. Without `etag` it is downloaded each time."""

    products: list[dict[str, Any]]
    is_last: bool
    etag: str


class PageCache:
    """Keeps the pages of a list from one check to the next, so that a shop sends only those that have changed.

    Only the ETag is used: a list's Last-Modified need not change when a sale starts or a product is deleted.
    """

    def __init__(self, packed: bytes | memoryview = b"") -> None:
        stored = json.loads(gzip.decompress(packed)) if packed else {}
        self._before = {url: ListPage(*page) for url, page in stored.items()}
        self._now: dict[str, ListPage] = {}

    def read(self, url: str, parse: Callable[[Download], ListPage]) -> ListPage:
        known = self._before.get(url)
        download = _download(url, etag=known.etag if known else "")
        page = known if known and download.body is None else parse(download)
        if page.etag:
            self._now[url] = page
        return page

    def pack(self) -> bytes:
        """Returns the pages that were read, for the next check."""
        return gzip.compress(json.dumps(self._now).encode(), mtime=0)


def find_price_list(address: str) -> PriceList:
    """Returns the list at an address: a feed, or else the products of the Shopify or WooCommerce shop there.

    Raises NoPriceListError, FetchError or HostBusyError.
    """
    page = _download(address)
    head = (page.body or b"")[:HEAD_BYTES].decode(errors="replace")
    if not is_web_page(head) and head.lstrip()[:1] not in ("{", "["):
        return _read_feed(page, address)
    website = website_of(page.url)
    found = _find_shopify(page.url, website, head) or _find_woocommerce(page.url, website, head)
    if found is None:
        raise NoPriceListError(
            "There is no price list here. Enter the address of a Shopify or WooCommerce shop, or of a product feed."
        )
    return replace(found, website=website, name=found.name or _read_site_name(head) or _host_name(website))


def read_price_list(source: PriceSource, *, is_stored: bool) -> PriceList:
    """Downloads the list of a known source. Raises as find_price_list() does.

    `is_stored`: we still have the last feed, so the shop need not send it again.
    """
    if source.kind == Kind.SHOPIFY:
        return _read_shopify(source.url, PageCache(source.cached_pages))
    if source.kind == Kind.WOOCOMMERCE:
        return _read_woocommerce(source.url, PageCache(source.cached_pages))
    conditions = {"etag": source.etag, "last_modified": source.last_modified} if is_stored else {}
    page = _download(source.url, **conditions)
    if page.body is None:
        return PriceList(source.kind, source.url, source.format, None, source.etag, source.last_modified)
    return _to_price_list(page, source.kind, source.url, source.format)


def _download(url: str, **conditions: str) -> Download:
    max_bytes = settings.SOURCE_MAX_BYTES
    return fetch(url, accept="*/*", max_bytes=max_bytes, obeys_robots=True, priority=True, **conditions)


# --- Feeds ------------------------------------------------------------------------------------------------------


def _read_feed(page: Download, address: str) -> PriceList:
    body = page.body or b""
    try:
        exchange_rates.read_ecb_file(body, today=timezone.now().date())
    except exchange_rates.RatesError:
        pass
    else:
        return _to_price_list(page, Kind.RATES, address, "")
    limits = file_limits()
    name = urlsplit(address).path.rpartition("/")[2]
    try:
        found = open_catalogue(io.BytesIO(body), name=name, settings=FileSettings(), limits=limits, now=timezone.now())
    except UnreadableCatalogueError as error:
        raise NoPriceListError(str(error)) from error
    website = website_of(page.url)
    listed = _to_price_list(page, Kind.FEED, address, found.format)
    return replace(listed, website=website, name=_host_name(website))


def _to_price_list(page: Download, kind: str, url: str, file_format: str) -> PriceList:
    body = page.body or b""
    data = body if body.startswith((GZIP, ZIP)) else gzip.compress(body, mtime=0)
    charset = page.headers.get_content_charset("")
    return PriceList(kind, url, file_format, data, page.etag, page.last_modified, charset)


# --- Shopify: https://shop.example/products.json, also for a collection -----------------------------------------

_COLLECTION = re.compile(r"(?:/[a-z]{2}(?:-[a-z]{2})?)?/collections/[\w%-]+", re.IGNORECASE)
_ACTIVE_CURRENCY = re.compile(r'Shopify\.currency\s*=\s*\{\s*"active"\s*:\s*"([A-Z]{3})"')
# The fields that the reader uses, so that the stored list is small and changes only if they do.
_SHOPIFY_FIELDS: Mapping[str, Any] = {
    **dict.fromkeys(("id", "title", "handle", "vendor", "product_type", "tags")),
    "images": {"src": None},
    "variants": {
        **dict.fromkeys(("id", "option1", "option2", "option3", "barcode", "price", "available")),
        "featured_image": {"src": None},
    },
}


def _find_shopify(address: str, website: str, head: str) -> PriceList | None:
    if "/wp-content/" in head:
        return None
    collection = _COLLECTION.match(urlsplit(address).path)
    url = f"{website}{collection[0] if collection else ''}/products.json"
    found: PriceList | None = _try(lambda: _read_shopify(url, PageCache()))
    if found is None:
        return None
    about = _try(lambda: _parse_json(_download(f"{website}/meta.json")))
    name, currency = (str(about.get(key) or "") if isinstance(about, dict) else "" for key in ("name", "currency"))
    if active := _ACTIVE_CURRENCY.search(head):
        currency = active[1]
    return replace(found, name=name, currency=currency)


def _read_shopify(url: str, cache: PageCache) -> PriceList:
    data = _pack(_shopify_products(url, cache))
    return PriceList(Kind.SHOPIFY, url, Format.SHOPIFY_JSON, data, cached_pages=cache.pack())


def _shopify_products(url: str, cache: PageCache) -> Iterator[Mapping[str, Any]]:
    count = 0
    for number in range(1, MAX_PAGES + 1):
        try:
            page = cache.read(f"{url}?limit={SHOPIFY_PAGE}&page={number}", _parse_shopify_page)
        except FetchError as error:
            if number > 1 and error.status == 400:  # Shopify shows no more than 25,000 products.
                raise CutOffError(count) from error
            raise
        if page.is_last:
            return
        count += len(page.products)
        yield from page.products
    raise CutOffError(count)


def _parse_shopify_page(download: Download) -> ListPage:
    """Reads a page. Any page may have fewer products than it could, so the last one is empty."""
    document = _parse_json(download)
    products = document.get("products") if isinstance(document, dict) else None
    if not isinstance(products, list):
        raise NoPriceListError("The shop no longer publishes a Shopify product list.")
    return ListPage(list(_with_one_picture(_keep(products, _SHOPIFY_FIELDS))), not products, download.etag)


# --- WooCommerce: the Store API, which every shop has since 2021 ------------------------------------------------

_API_LINK = re.compile(r"""<link[^>]+https://api\.w\.org/[^>]+href=["']([^"']+)""", re.IGNORECASE)
_NAMED = {"name": None}
_WOOCOMMERCE_FIELDS: Mapping[str, Any] = {
    **dict.fromkeys(("id", "name", "type", "parent", "variation", "permalink", "global_unique_id")),
    **dict.fromkeys(("is_purchasable", "is_in_stock", "is_on_backorder")),
    "prices": dict.fromkeys(("price", "currency_code", "currency_minor_unit")),
    "images": {"src": None},
    **dict.fromkeys(("categories", "tags", "brands"), _NAMED),
    "attributes": {"name": None, "has_variations": None, "terms": _NAMED},
}
_FROM_PARENT = ("images", "categories", "tags", "brands")  # what variations leave out


def _find_woocommerce(address: str, website: str, head: str) -> PriceList | None:
    api = _API_LINK.search(head)
    root = urljoin(address, html.unescape(api[1])) if api else f"{website}/wp-json/"
    url = f"{root}wc/store/v1/products"
    found: PriceList | None = _try(lambda: _read_woocommerce(url, PageCache()))
    return found


def _read_woocommerce(url: str, cache: PageCache) -> PriceList:
    data = _pack(_woocommerce_products(url, cache))
    return PriceList(Kind.WOOCOMMERCE, url, Format.WOOCOMMERCE_JSON, data, cached_pages=cache.pack())


def _woocommerce_products(url: str, cache: PageCache) -> Iterator[Mapping[str, Any]]:
    """Yields all products, and then the variations of those that have any."""
    parents: dict[str, dict[str, Any]] = {}
    for product in _woocommerce_pages(url, "", cache):
        if product.get("type") == "variable":
            parents[str(product.get("id"))] = product
        yield product
    for variation in _woocommerce_pages(url, "&type=variation", cache) if parents else ():
        parent = parents.get(str(variation.get("parent")), {})
        inherited = {name: parent[name] for name in _FROM_PARENT if parent.get(name) and not variation.get(name)}
        attributes = parent.get("attributes")
        own = [each for each in attributes if not each.get("has_variations")] if isinstance(attributes, list) else []
        yield {**variation, **inherited, "attributes": own}


def _woocommerce_pages(url: str, query: str, cache: PageCache) -> Iterator[dict[str, Any]]:
    for number in range(1, MAX_PAGES + 1):
        address = f"{url}?per_page={WOOCOMMERCE_PAGE}&page={number}&orderby=id&order=asc{query}"
        page = cache.read(address, partial(_parse_woocommerce_page, number))
        yield from page.products
        if page.is_last:
            return
    raise CutOffError(MAX_PAGES * WOOCOMMERCE_PAGE)


def _parse_woocommerce_page(number: int, download: Download) -> ListPage:
    products = _parse_json(download)
    if not isinstance(products, list):
        raise NoPriceListError("The shop no longer publishes a WooCommerce product list.")
    pages = download.headers.get("X-WP-TotalPages", "")
    is_last = not products or (pages.isdecimal() and number >= int(pages))
    # A full last page keeps its ETag when another page is added after it.
    etag = "" if is_last and len(products) >= WOOCOMMERCE_PAGE else download.etag
    return ListPage(list(_with_one_picture(_keep(products, _WOOCOMMERCE_FIELDS))), is_last, etag)


# --- Documents --------------------------------------------------------------------------------------------------


def _parse_json(page: Download) -> Any:
    try:
        return json.loads(page.body or b"")
    except (ValueError, RecursionError) as error:
        raise NoPriceListError(f"{page.url} did not return valid JSON.") from error


def _try(read: Callable[[], Any]) -> Any:
    """Returns None if the shop has no such list. Raises for temporary errors and for a truncated list."""
    try:
        return read()
    except CutOffError:
        raise
    except NoPriceListError:
        return None
    except FetchError as error:
        if 400 <= error.status < 500 and not error.retry_after:
            return None
        raise


def _keep(value: Any, fields: Mapping[str, Any] | None) -> Any:
    """Returns a JSON value with only these fields, whose own fields are given in the same way."""
    if isinstance(value, list):
        return [_keep(each, fields) for each in value if fields is None or isinstance(each, dict)]
    if isinstance(value, dict) and fields is not None:
        return {name: _keep(value[name], inner) for name, inner in fields.items() if name in value}
    return value


def _with_one_picture(products: list[dict[str, Any]]) -> Iterator[dict[str, Any]]:
    for product in products:
        images = product.get("images")
        yield {**product, "images": images[:1] if isinstance(images, list) else []}


def _pack(products: Iterator[Mapping[str, Any]]) -> bytes:
    """Writes a product on each line. The same products give the same bytes."""
    lines = [json.dumps(product, ensure_ascii=False, sort_keys=True) + "\n" for product in products]
    if not lines:
        raise NoPriceListError("The shop’s product list is empty.")
    return gzip.compress("".join(lines).encode(errors="replace"), mtime=0)


_SITE_NAME = re.compile(r"""<meta[^>]+property=["']og:site_name["'][^>]+content=["']([^"']{1,100})""", re.IGNORECASE)


def _read_site_name(page: str) -> str:
    """Returns the name that a page gives its site, or ""."""
    found = _SITE_NAME.search(page)
    return html.unescape(found[1]).strip() if found else ""


def website_of(url: str) -> str:
    return "{0.scheme}://{0.netloc}".format(urlsplit(url))


def _host_name(website: str) -> str:
    return (urlsplit(website).hostname or "").removeprefix("www.")
