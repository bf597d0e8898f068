"""Keeps the table of a shop's pages in step with its sitemap."""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime, timedelta
from hashlib import blake2b
from urllib.parse import unquote, urlsplit

from django.db import transaction
from django.db.models import Q

from jobs.lib.database import execute
from pricing.following.shops.sitemap.sitemaps import SitemapEntry
from pricing.models import PriceSource, SitemapPage

PAGES_AT_ONCE = 2_000
UNLISTED_RETENTION = timedelta(days=7)  # a sitemap may be incomplete while it is being written
HAS_OFFERS = Q(is_gone=False) & ~Q(products=[])
SAVE = """
INSERT INTO pricing_sitemappage AS page (source_id, url_hash, url, lastmod, is_product, listed_at)
SELECT %(source)s, *, %(now)s FROM unnest(%(keys)s::text[], %(urls)s::text[], %(lastmods)s::text[], %(hints)s::bool[])
ON CONFLICT (source_id, url_hash) DO UPDATE SET
    url = excluded.url, lastmod = excluded.lastmod, listed_at = excluded.listed_at,
    is_changed = page.is_changed OR page.lastmod <> excluded.lastmod AND page.read_at IS NOT NULL
"""


def page_key(url: str) -> str:
    """Identifies a page whatever its scheme, host and final slash are."""
    parts = urlsplit(url)
    return blake2b(f"{unquote(parts.path).rstrip('/')}?{parts.query}".encode(), digest_size=8).hexdigest()


def lock_source(source: PriceSource) -> bool:
    """Keeps a source until the end of the transaction. Returns False if its preview was discarded meanwhile."""
    return bool(PriceSource.objects.select_for_update(no_key=True).filter(pk=source.pk).values_list("pk"))


def save_pages(source: PriceSource, entries: Collection[SitemapEntry], *, most_changes: int, now: datetime) -> None:
    """Adds new pages, and marks as changed those with another date and the products that are no longer listed.

    Some shops give all pages the date of the sitemap. So more than `most_changes` changes are taken for none.
    """
    pages = SitemapPage.objects.filter(source=source)
    by_key = sorted({page_key(entry.url): entry for entry in entries}.items())
    with transaction.atomic():
        if not lock_source(source):
            return
        for start in range(0, len(by_key), PAGES_AT_ONCE):
            chunk = dict(by_key[start : start + PAGES_AT_ONCE])
            urls, lastmods, hints = map(list, zip(*chunk.values(), strict=True))
            columns = {"keys": list(chunk), "urls": urls, "lastmods": lastmods, "hints": hints}
            execute(SAVE, {"source": source.pk, "now": now, **columns})
        if pages.filter(is_changed=True).count() > most_changes:
            pages.filter(is_changed=True).update(is_changed=False)
        pages.filter(HAS_OFFERS, listed_at=source.listed_at or now).update(is_changed=True)
        pages.filter(
            ~HAS_OFFERS, Q(listed_at__lt=now - UNLISTED_RETENTION) | Q(listed_at__lt=now, read_at=None)
        ).delete()
        PriceSource.objects.filter(pk=source.pk).update(listed_at=now, follows_links=False)
    source.listed_at = now
