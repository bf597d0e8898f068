"""Reads the next pages of a shop, and writes what is known of all its pages as a price list in CSV."""

from __future__ import annotations

import csv
import gzip
import io
import re
from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime, timedelta
from itertools import chain, islice, takewhile

from django.conf import settings
from django.db.models import Count, Q, Sum
from django.utils import timezone

from jobs.lib.time_format import span_in_words
from pricing import labels
from pricing.catalogues.readers.options import Format
from pricing.fetching.client import FetchError, load_robots
from pricing.fetching.hosts import HostBusyError
from pricing.following.product_pages.variants.listing_details import to_title
from pricing.following.shops.downloader import Downloader
from pricing.following.shops.folders import describe_missed_market, market_of
from pricing.following.shops.price_lists import HomePage, Kind, NoPriceListError, PriceList, ShopFacts, website_of
from pricing.following.shops.product_lines import IN_STOCK, SOLD_OUT
from pricing.following.shops.sitemap import sitemaps, walk
from pricing.following.shops.sitemap.pacing import Pacing, pages_a_day
from pricing.following.shops.sitemap.pages import PAGES_AT_ONCE, save_pages
from pricing.following.shops.sitemap.products import listing_id, load_listings
from pricing.following.shops.sitemap.visits import Visits
from pricing.models import CatalogueSettings, PriceSource, SitemapPage

MARKS = re.compile(r"var prestashop\b|/bundles/storefront/|x-magento-init|static\.wixstatic\.com|\.bigcommerce\.com/")
COLUMNS = (
    "id",
    "name",
    "gtin",
    "price",
    "currency",
    "availability",
    "link",
    "image link",
    "producer",
    "category",
    "tax",
    "search tags",
)
_LANGUAGE = re.compile(r"""<html\b[^<>]{0,500}?\blang=["']?([\w-]+)""", re.IGNORECASE)


def find(source: PriceSource, home: HomePage) -> PriceList | None:
    """Reads the sitemap and a sample of its pages."""
    address = website_of(home.url) if home.is_sitemap else home.url
    downloader = Downloader(source)
    for url in [home.url] if home.is_sitemap else sitemaps.candidates(address):
        try:
            sitemap = sitemaps.read_sitemap(downloader, url, folder=market_of(address))
        except FetchError as error:
            is_guess = not (home.is_sitemap or url.endswith(sitemaps.ROBOTS))
            if is_guess and not error.is_refusal:  # firewalls answer in any way for other systems' addresses
                continue
            raise
        if sitemap.pages:
            source.url, source.follows_links = url, False
            source.folder = sitemaps.choose_folder(list(sitemap.pages), address, language=_language_of(home))
            return _check(source, downloader, sitemap)
    return None


def find_by_links(source: PriceSource, home: HomePage) -> PriceList:
    """Reads a sample of the pages that the home page leads to."""
    source.url, source.follows_links = home.url, True
    source.folder = walk.choose_folder(home, language=_language_of(home))
    return _check(source, Downloader(source))


def _language_of(home: HomePage) -> str:
    return found[1].lower() if (found := _LANGUAGE.search(home.text)) else ""


def read(source: PriceSource) -> PriceList:
    return _check(source, Downloader(source))


def _check(source: PriceSource, downloader: Downloader, sitemap: sitemaps.Sitemap | None = None) -> PriceList:
    began_at = timezone.now()
    daily = pages_a_day(load_robots(source.url).crawl_delay)
    pacing, visits = Pacing(source, daily), Visits(source)
    if sitemap is None and pacing.is_pass_due(began_at):
        if source.follows_links:
            walk.Walk(source).begin_pass(began_at)
        else:
            sitemap = sitemaps.read_sitemap(downloader, source.url, folder=source.folder)
    is_saved = source.listed_at is not None and source.listed_at > downloader.began_at  # before the check had to wait
    if sitemap is not None and not is_saved:
        _save_sitemap(source, sitemap, daily)
    read_before = pacing.count_read_since_last_check()
    pause, problem, interruption = timedelta(0), "", None
    try:
        pause, problem = _read_pages(source, pacing, visits, read_before)
    except FetchError as error:
        if not (error.is_refusal and _has_prices_to_show(source, visits)):
            raise
        interruption = error
    _require_products(source, visits)
    now = timezone.now()
    spent = pacing.time_for(read_before + visits.requests + (sitemap.files if sitemap else 0))
    due_at, early_at = pacing.next_checks(not_before=max(began_at + spent, now + pause), now=now)
    missed_market = describe_missed_market(source.address, website_of(source.url) + source.folder)
    return replace(
        list_known(source, visits),
        due_in=due_at - now,
        early_in=early_at - now,
        note=" ".join(filter(None, [missed_market, *_describe_pass(source, pacing, daily), problem])),
        interruption=interruption,
        has_unread_pages=pacing.has_unread_pages(),
    )


def list_known(source: PriceSource, visits: Visits) -> PriceList:
    """Returns the list of what we have last read on each page."""
    now = timezone.now()
    return PriceList(
        Kind.SITEMAP,
        source.url,
        Format.DELIMITED,
        _write_list(source, now),
        charset="utf-8",
        folder=source.folder,
        facts=ShopFacts(delivers_to=list(visits.delivers_to)) if visits.delivers_to else ShopFacts(),
        read_at=now,
        has_unread_pages=bool(source.file and source.file.read_with.has_unread_pages),
        first_readable=sorted(visits.first_readable),
        fresh_ids=_list_fresh_ids(source),
    )


def _save_sitemap(source: PriceSource, sitemap: sitemaps.Sitemap, daily: int) -> None:
    entries = [entry for url, entry in sitemap.pages.items() if sitemaps.is_followed(url, source.folder)]
    if not entries:
        raise NoPriceListError(labels.SITEMAP_EMPTY)
    save_pages(source, entries, most_changes=daily // 2, now=timezone.now())
    counts = {"left_out": len(sitemap.pages) - len(entries), "broken": sitemap.broken, "skipped": sitemap.skipped}
    source.sitemap_note = " ".join(labels.SITEMAP_NOTES[name].format(count=n) for name, n in counts.items() if n)
    PriceSource.objects.filter(pk=source.pk).update(sitemap_note=source.sitemap_note)


def _read_pages(source: PriceSource, pacing: Pacing, visits: Visits, read_before: int) -> tuple[timedelta, str]:
    """Returns how long the shop has to be left alone, and why. Raises if it refuses us, or nothing new was read."""
    count, time_limit = settings.SITEMAP_CHECK if source.followed_at else settings.SITEMAP_SAMPLE
    try:
        visits.read(islice(pacing.next_pages(), max(count - read_before, 0)), time_limit)
        if source.follows_links and not source.followed_at:  # a long menu can fill the whole sample
            count, time_limit = settings.SITEMAP_CHECK
            further = takewhile(lambda _: not _has_prices_to_show(source, visits), pacing.next_pages())
            visits.read(islice(further, count), time_limit)
    except HostBusyError as busy:
        if not (visits.products or (source.followed_at and visits.visited > 1)):
            raise
        return busy.wait, ""
    except (FetchError, NoPriceListError) as error:
        is_refusal = isinstance(error, FetchError) and error.is_refusal
        if is_refusal or not (visits.products and source.followed_at):
            raise
        return settings.SOURCE_RETRY_DELAYS[0], labels.CHECK_CUT_SHORT.format(reason=error)
    return timedelta(0), ""


def _has_prices_to_show(source: PriceSource, visits: Visits) -> bool:
    """Returns whether a check that has to wait has read prices that are neither imported nor in a preview yet."""
    if source.followed_at:
        return visits.products > 0
    return SitemapPage.objects.filter(source=source).exclude(products=[]).exists()


def _describe_pass(source: PriceSource, pacing: Pacing, daily: int) -> Iterator[str]:
    pages = SitemapPage.objects.filter(source=source)
    has_products = Q(is_gone=False) & ~Q(products=[])
    counts = pages.aggregate(
        pages=Count("pk"),
        read=Count("read_at"),
        requests=Sum("requests", default=0),
        unclear=Count("pk", filter=has_products & ~Q(products__contains=[{"is_current": True}])),
    )
    duration = pacing.time_for(counts["requests"])
    unit = timedelta(minutes=1) if duration < timedelta(hours=1) else timedelta(hours=1)
    progress = labels.WALK_PROGRESS if source.follows_links else labels.SITEMAP_PROGRESS
    yield progress.format(**counts, daily=daily, duration=span_in_words(max(round(duration / unit), 1) * unit))
    if counts["unclear"]:
        yield labels.SITEMAP_NOTES["unclear"].format(count=counts["unclear"])
    if postponed := pacing.count_postponed():
        yield labels.SITEMAP_NOTES["postponed"].format(count=postponed)
    yield source.sitemap_note


def _require_products(source: PriceSource, visits: Visits) -> None:
    """Raises NoPriceListError if no page has had a clear price, or has shown that its product is sold out."""
    pages = SitemapPage.objects.filter(source=source)
    is_clear = Q(products__regex=r'"price": "[0-9]') | Q(products__contains=[{"is_current": True}])
    if not pages.filter(is_clear).exists():
        counts = pages.aggregate(pages=Count("pk"), read=Count("read_at"))
        reason = labels.WALK_WITHOUT_PRODUCTS if source.follows_links else labels.SITEMAP_WITHOUT_PRODUCTS
        raise NoPriceListError(visits.describe_obstacle() or reason.format(**counts))


def _list_fresh_ids(source: PriceSource) -> list[str]:
    """Returns the IDs of the listings on the pages that have answered since the last list that was imported."""
    pages = SitemapPage.objects.filter(source=source, failures=0).exclude(products=[])
    last_list = CatalogueSettings.objects.filter(merchant=source.merchant_id).values_list("as_of", flat=True)
    if imported_until := last_list.first():
        pages = pages.filter(read_at__gt=imported_until)
    return [
        listing_id(page.url_hash, each)
        for page in pages.iterator(chunk_size=PAGES_AT_ONCE)
        for each in load_listings(page.products, page.taxes, page.doubts, page.tags)
    ]


def _write_list(source: PriceSource, now: datetime) -> bytes:
    packed = io.BytesIO()
    with io.TextIOWrapper(gzip.GzipFile(fileobj=packed, mode="w", mtime=0), "utf-8", newline="") as text:
        csv.writer(text).writerows(chain([COLUMNS], _rows(source, now)))
    return packed.getvalue()


def _rows(source: PriceSource, now: datetime) -> Iterator[tuple[str, ...]]:
    """Yields a row for each listing. One that is gone is out of stock, so that its offer ends at once.

    One in doubt has no price, so that its offer lapses. So has one that was last read over a week ago, or long before
    the shop was followed, or followed again.
    """
    pages = SitemapPage.objects.filter(source=source).exclude(products=[]).order_by("url_hash")
    fresh_since = max((source.followed_at or now) - source.every, now - settings.SOURCE_GRACE_PERIOD)
    # The merchant's currency is only for shops whose pages never name one.
    names_currency = pages.filter(products__regex=r'"currency": "[A-Z]').exists()
    for page in pages.iterator(chunk_size=PAGES_AT_ONCE):
        is_fresh = page.read_at is not None and page.read_at >= fresh_since
        for each in load_listings(page.products, page.taxes, page.doubts, page.tags):
            if not each.url:  # it was never clear
                continue
            has_price = is_fresh and not each.doubt and (each.currency or not names_currency)
            is_offered = each.is_current and each.in_stock and not page.is_gone
            price = each.price if has_price else ""
            availability = IN_STOCK if is_offered or each.doubt else SOLD_OUT
            offer = (price, each.currency, availability, each.url, each.image_url)
            title = to_title(each.name)
            details = (each.producer, each.category, each.tax, each.tags)
            yield listing_id(page.url_hash, each), title, each.gtin, *offer, *details
