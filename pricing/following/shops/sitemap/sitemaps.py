"""Finds a shop's sitemaps and reads the pages that they list (sitemaps.org): XML or text, plain or gzipped."""

from __future__ import annotations

import io
import re
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from typing import NamedTuple
from urllib.parse import urljoin, urlsplit

from django.conf import settings

from pricing.catalogues.readers.product_lists import xml_products
from pricing.fetching.addresses import to_ascii
from pricing.fetching.client import DisallowedError, FetchError, load_robots
from pricing.following.shops.downloader import Downloader
from pricing.following.shops.folders import is_within, market_of
from pricing.following.shops.price_lists import NoPriceListError, host_name, website_of
from pricing.tables.limits import FileLimits, UnreadableFileError
from pricing.tables.text_stream import Text, open_stream

ROBOTS = "/robots.txt"
# Where sitemaps are that robots.txt does not name: those of most systems, PrestaShop, BigCommerce, Magento, WordPress.
USUAL_PATHS = ("/sitemap.xml", "/1_index_sitemap.xml", "/xmlsitemap.php", "/media/sitemap.xml", "/sitemap_index.xml")
MANY_PARTS = 50  # of more, we read only those that are named for products, if any are
MAX_FILES = 500  # a sixth of a host's daily budget
MAX_URL_LENGTH = 500
LIMITS = FileLimits(text_bytes=52_428_800, inflation=1_000, rows=0)  # the size is that of the protocol
_ROOT = re.compile(r"<(?:\w+:)?(urlset|sitemapindex)[\s>]")
_PRODUCT = re.compile(r"produ[ck]t|prodott|/detail/", re.IGNORECASE)


class SitemapEntry(NamedTuple):
    url: str
    lastmod: str
    may_be_product: bool


@dataclass
class Sitemap:
    """The pages of all files, each once, and how many of the files could not be read completely or were left out."""

    pages: dict[str, SitemapEntry] = field(default_factory=dict)
    files: int = 0
    broken: int = 0
    skipped: int = 0


def is_sitemap(body: bytes) -> bool:
    with suppress(UnreadableFileError):
        return bool(_ROOT.search(_open(body).head, 0, 2_000))
    return False


def candidates(home: str) -> list[str]:
    """Returns where a shop's sitemap may be. The address of robots.txt stands for all that it names."""
    folder = urlsplit(home).path.rstrip("/")
    own = [] if "." in folder else [f"{folder}{path}" for path in USUAL_PATHS[: 2 if folder else 0]]
    return [urljoin(home, path) for path in (ROBOTS, *own, *USUAL_PATHS)]


def read_sitemap(downloader: Downloader, url: str, *, folder: str) -> Sitemap:
    """Reads a sitemap with its parts, and returns the pages that are in a folder of its site and that we may read.

    A part that is missing or damaged only counts as broken. Raises NoPriceListError, FetchError or HostBusyError.
    """
    site, robots, sitemap = urljoin(url, "/"), load_robots(url), Sitemap()
    roots = robots.sitemaps if urlsplit(url).path == ROBOTS else [url]
    queue = _choose_parts(sitemap, [_absolute(url, root) for root in roots], queued=[])
    for address in queue:  # which grows
        sitemap.files += 1
        parts = []
        try:
            download = downloader.get(address)
            for is_part, entry in read_entries(download.body or b"", download.url):
                if is_part:
                    parts.append(entry.url)
                elif _belongs(entry.url, site, folder) and robots.allows(entry.url):
                    _add(sitemap, entry)
        except UnreadableFileError:
            sitemap.broken += 1
        except FetchError as error:
            is_forbidden = isinstance(error, DisallowedError) and robots.allows(site)
            if not (error.is_missing or is_forbidden):
                raise
            sitemap.broken += 1
        queue += _choose_parts(sitemap, parts, queued=queue)
    return sitemap


def _choose_parts(sitemap: Sitemap, addresses: list[str], *, queued: list[str]) -> list[str]:
    """Returns the new parts to read, and counts the others. Raises NoPriceListError if there are too many."""
    known = {"", *queued}
    parts = [address for address in dict.fromkeys(addresses) if address not in known]
    if len(parts) > MANY_PARTS:
        named = [part for part in parts if _PRODUCT.search(part.removeprefix(website_of(part)))]
        if named:
            sitemap.skipped += len(parts) - len(named)
            parts = named
    if len(queued) + len(parts) > MAX_FILES:
        raise NoPriceListError(f"The sitemap has more than {MAX_FILES} parts. Enter the address of one of them.")
    return parts


def _add(sitemap: Sitemap, entry: SitemapEntry) -> None:
    sitemap.pages.setdefault(entry.url, entry)
    if len(sitemap.pages) > settings.SITEMAP_MAX_PAGES:
        raise NoPriceListError(
            f"The sitemap lists more than {settings.SITEMAP_MAX_PAGES:,} pages. Enter the address of one language or"
            " department of the shop, or of its product feed."
        )


def _belongs(url: str, site: str, folder: str) -> bool:
    return host_name(url) == host_name(site) and is_within(urlsplit(url).path, folder)


def read_entries(body: bytes, address: str) -> Iterator[tuple[bool, SitemapEntry]]:
    """Yields the entries of a file, and whether they are further files. Raises UnreadableFileError."""
    text = _open(body)
    root = _ROOT.search(text.head, 0, 2_000)
    entries: Iterator[dict[str, str]]
    if root:
        elements = xml_products.read_products(text, elements=("url", "sitemap"), wanted=("loc", "lastmod", "image/loc"))
        entries = (each.texts for each in elements)
    elif text.head.startswith(("http://", "https://")):
        entries = ({"loc": line.strip()} for line in text.lines())
    else:
        raise UnreadableFileError("This is not a sitemap.")
    is_index = root is not None and root[1] == "sitemapindex"
    for texts in entries:
        if url := _absolute(address, texts.get("loc", "")):
            may_be_product = bool("image/loc" in texts or _PRODUCT.search(f"{address} {url}"))
            yield is_index, SitemapEntry(url, texts.get("lastmod", "")[:40], may_be_product)


def _open(body: bytes) -> Text:
    text = open_stream(io.BytesIO(body), encoding="", limits=LIMITS)
    text.head = text.head.lstrip()  # PHP often writes an empty line first, which XML does not allow
    return text


def _absolute(base: str, link: str) -> str:
    """Returns "" for a link that we do not follow."""
    with suppress(ValueError):
        url = to_ascii(urljoin(base, link.partition("#")[0]))
        if link and url.startswith(("http://", "https://")) and urlsplit(url).hostname and len(url) <= MAX_URL_LENGTH:
            return url
    return ""


def choose_folder(urls: list[str], home: str, *, language: str) -> str:
    """Returns the folder to follow: that of the home page if it has pages, and in it only one language or market."""
    paths = [urlsplit(url).path for url in urls]
    folder = urlsplit(home).path.rstrip("/")
    if not any(is_within(path, folder) and path.rstrip("/") != folder for path in paths):
        folder = market_of(home)
    if market_of(folder):
        return folder
    sizes = Counter(market_of(path[len(folder) :]) for path in paths if is_within(path, folder))
    large = [market for market, size in sizes.most_common() if size * 2 >= max(sizes.values())]
    wanted = ("", f"/{language}", f"/{language[:2]}")
    return folder + next((each for each in wanted if each in large), "".join(large[:1]))


def is_followed(url: str, folder: str) -> bool:
    """Returns whether a page is in the folder, and not in another language or market within it."""
    path = urlsplit(url).path
    has_market = market_of(folder) or market_of(folder[folder.rfind("/") :])
    return is_within(path, folder) and bool(has_market or not market_of(path[len(folder) :]))
