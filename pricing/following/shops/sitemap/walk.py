"""Keeps the table of pages of a shop without a sitemap: each page without a product adds those that it links to.

A link that we miss ends no offer, since a page is read for as long as it sells. Links can be endless, so a walk has a
greatest depth, ends a list whose pages repeat, and reads only so many pages in a pass that lead to no product.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta

from django.conf import settings
from django.db import transaction
from django.db.models import Q

from jobs.lib.database import execute
from pricing import labels
from pricing.fetching.addresses import to_ascii
from pricing.fetching.client import Download, load_robots
from pricing.following.product_pages.addresses import is_same_page, product_number
from pricing.following.product_pages.links import PageLink, read_links
from pricing.following.product_pages.product import PageTooComplexError, UnreadablePageError
from pricing.following.shops.folders import market_of
from pricing.following.shops.price_lists import HomePage, NoPriceListError, host_name
from pricing.following.shops.sitemap import sitemaps
from pricing.following.shops.sitemap.link_rules import choose_links, digest_links
from pricing.following.shops.sitemap.pages import HAS_OFFERS, lock_source, page_key
from pricing.models import PriceSource, SitemapPage

MAX_DEPTH = 8  # links from the home page, without those between the pages of one list
FRUITLESS_SHARE = 0.25  # of the pages of a day, for those that neither show a product nor have led us to one
MAX_FAR_PAGES = 100  # in a pass. A far page was found neither on the home page nor beside a product
MAX_WAITING_FAR_PAGES = 2_000
UNLINKED_RETENTION = timedelta(days=30)  # a pass through the lists of a large shop takes days
SAVE = """
INSERT INTO pricing_sitemappage AS page (source_id, url_hash, url, is_product, depth, lastmod, found_on, listed_at)
SELECT %(source)s, *, '', %(found_on)s, %(listed_at)s
FROM unnest(%(keys)s::text[], %(urls)s::text[], %(hints)s::bool[], %(depths)s::int[])
ON CONFLICT (source_id, url_hash) DO UPDATE SET
    listed_at = excluded.listed_at, depth = least(page.depth, excluded.depth),
    is_product = page.is_product OR excluded.is_product AND page.read_at IS NULL
"""


class ProductCopyError(UnreadablePageError):
    """The page shows a product that we read at another address."""


def choose_folder(home: HomePage, *, language: str) -> str:
    """Returns the folder to walk in. Raises NoPriceListError if the home page has no link that we can follow."""
    try:
        links = read_links(home.text.encode(), content_type="text/html; charset=utf-8", url=home.url)
    except PageTooComplexError as error:
        raise NoPriceListError(str(error)) from error
    links = [link for link in choose_links(links, home.url) if host_name(link.url) == host_name(home.url)]
    if not links:
        raise NoPriceListError(labels.NO_PRICE_LIST)
    robots = load_robots(home.url)
    if not any(robots.allows(link.url) for link in links):
        raise NoPriceListError(labels.LINKS_FORBIDDEN)
    folder = sitemaps.choose_folder([link.url for link in links], home.url, language=language)
    if folder == market_of(folder):
        return folder
    # A category has a folder too, but its products may be in another.
    telling = [link for link in links if link.may_be_product] or links
    inside = [link for link in telling if sitemaps.is_followed(link.url, folder)]
    return folder if len(inside) * 2 > len(telling) else market_of(home.url)


class Walk:
    def __init__(self, source: PriceSource) -> None:
        self._source = source
        self._pages = SitemapPage.objects.filter(source=source)
        fruitful_keys = self._pages.filter(is_product=True, read_at__isnull=False).values("found_on")
        self._is_fruitful = Q(url_hash__in=fruitful_keys) | Q(url_hash=page_key(source.url))
        self._is_far = ~Q(found_on__in=fruitful_keys) & ~Q(found_on__in=["", page_key(source.url)])
        self.has_forbidden_products = False

    def begin_pass(self, now: datetime) -> None:
        """Makes the home page, the lists and the products due again, and forgets what nothing links to."""
        self._source.listed_at = now
        with transaction.atomic():
            self._save([PageLink(self._source.url)], depths=[0], found_on="")
            self._pages.filter(url_hash=page_key(self._source.url)).update(is_changed=True)
            self._pages.filter(HAS_OFFERS).update(listed_at=now)
            self._pages.filter(listed_at__lt=now - UNLINKED_RETENTION).delete()
            PriceSource.objects.filter(pk=self._source.pk).update(listed_at=now, follows_links=True, sitemap_note="")

    def follow_links(self, page: SitemapPage, download: Download) -> None:
        """Adds the pages that a page links to. Raises PageTooComplexError."""
        content_type = download.headers.get("Content-Type", "")
        found = read_links(download.body or b"", content_type=content_type, url=download.url)
        chosen, robots = choose_links(found, download.url), load_robots(self._source.url)
        self.has_forbidden_products |= any(link.may_be_product and not robots.allows(link.url) for link in chosen)
        links = self._keep_allowed(chosen)
        digest = digest_links(links, download.url)
        if self._pages.filter(links_digest=digest, pk__lt=page.pk).exists():
            links = []
        elif page.depth >= MAX_DEPTH:
            links = [link for link in links if link.is_paging]
        elif self._is_astray(page):
            links = [link for link in links if link.is_paging or link.may_be_product]
        depths = [page.depth if link.is_paging else page.depth + 1 for link in links]
        if self._pages.count() < settings.SITEMAP_MAX_PAGES:
            self._save(links, depths=depths, found_on=page.url_hash)
        self._pages.filter(pk=page.pk).update(links_digest=digest)

    def is_start(self, page: SitemapPage) -> bool:
        return page.url_hash == page_key(self._source.url)

    def refuse_copy(self, page: SitemapPage, canonical_url: str) -> None:
        """Raises ProductCopyError and adds the canonical page, if a new page is the same at another address.

        Some shops name their home page or another vintage as canonical, so both must have the same name or number.
        """
        links = self._keep_allowed([PageLink(to_ascii(canonical_url), may_be_product=True)])
        key = page_key(canonical_url)
        if page.products or self.is_start(page) or not links or key in (page.url_hash, page_key(self._source.url)):
            return
        is_same = (
            is_same_page(canonical_url, page.url) or product_number(canonical_url) == product_number(page.url) != ""
        )
        if is_same and not self._pages.filter(url_hash=key, is_gone=True).exists():
            self._save(links, depths=[page.depth], found_on=page.found_on)
            raise ProductCopyError(labels.NO_PRODUCT)

    def within_limits(self, daily: int) -> Q:
        """Returns which pages this pass may still read.

        Known products and the lists that had them have no limit. The end of the share is kept for the likeliest pages.
        """
        read = self._pages.filter(read_at__gte=self._source.listed_at)
        fruitless = read.filter(is_product=False).exclude(self._is_fruitful)
        used = fruitless.count() / (daily * FRUITLESS_SHARE)
        is_proven = self._is_fruitful | Q(is_product=True, read_at__isnull=False)
        is_new_and_near = Q(read_at=None) & ~self._is_far
        if used >= 1:
            return is_proven
        if used >= 3 / 4:
            return is_proven | is_new_and_near
        if used >= 1 / 2:
            return is_proven | is_new_and_near | Q(is_product=True)
        if fruitless.filter(self._is_far).count() >= MAX_FAR_PAGES:
            return ~(self._is_far & Q(is_product=False, read_at=None))
        return Q()

    def _is_astray(self, page: SitemapPage) -> bool:
        """Returns whether it is a far page, and enough of them are waiting."""
        far = self._pages.filter(self._is_far)
        return far.filter(pk=page.pk).exists() and far.filter(read_at=None).count() >= MAX_WAITING_FAR_PAGES

    def _keep_allowed(self, links: Sequence[PageLink]) -> list[PageLink]:
        robots, host = load_robots(self._source.url), host_name(self._source.url)
        return [
            link
            for link in links
            if host_name(link.url) == host
            and len(link.url) <= sitemaps.MAX_URL_LENGTH
            and sitemaps.is_followed(link.url, self._source.folder)
            and robots.allows(link.url)
        ]

    def _save(self, links: Sequence[PageLink], *, depths: Sequence[int], found_on: str) -> None:
        by_key = {page_key(link.url): (link, depth) for link, depth in zip(links, depths, strict=True)}
        values = {
            "source": self._source.pk,
            "found_on": found_on,
            "listed_at": self._source.listed_at,
            "keys": list(by_key),
            "urls": [link.url for link, _ in by_key.values()],
            "hints": [link.may_be_product for link, _ in by_key.values()],
            "depths": [depth for _, depth in by_key.values()],
        }
        with transaction.atomic():
            if lock_source(self._source):
                execute(SAVE, values)
