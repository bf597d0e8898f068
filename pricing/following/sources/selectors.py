"""Reads the followed shops for the operators' pages."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from enum import StrEnum

from django.conf import settings
from django.db.models import Count, Exists, OuterRef, Q

from jobs.failed_work import FailedWork, Work, find_failure
from jobs.lib import database
from jobs.lib.database import fetch_tuples
from jobs.models import Process
from pricing import labels
from pricing.catalogues import files
from pricing.following.shops.alerted import alerted_listings
from pricing.following.sources.services import check_command, has_lost_its_preview, is_importing
from pricing.models import AnyOffer, CatalogueFile, HeldPrice, PriceSource, SavedDownload, SitemapPage
from pricing.models.sources import SourceQuerySet

INDEXING_TIME = timedelta(minutes=1)  # after an import, search has its wines much sooner, or never
UNUSED_WEBHOOK_SHOWN_FOR = timedelta(days=7)
COUNT_WINES = """
SELECT merchant_id, count(DISTINCT wine_id) FROM pricing_anyoffer offer
WHERE merchant_id = ANY(%s) AND withdrawn_at IS NULL GROUP BY merchant_id
"""
Counts = dict[str | None, int]  # by merchant


class ShopState(StrEnum):
    READING = "reading"  # for the preview
    ASKING = "asking"  # which file on its page is the list
    PREVIEW = "preview"
    UNREADABLE = "unreadable"  # there is no preview
    FOLLOWED = "followed"
    WAITING = "waiting"  # its check continues when the shop allows it
    FAILING = "failing"
    PAUSED = "paused"
    STOPPED = "stopped"


@dataclass(frozen=True, slots=True)
class ShopStatus:
    """A source with the number of wines that its merchant has in stock, and of its prices that wait for an operator."""

    source: PriceSource
    wines: int
    held_prices: int
    is_read_early: bool
    failure: FailedWork | None  # of the check for its preview, or of its import

    @property
    def name(self) -> str:
        return self.source.name

    @property
    def state(self) -> ShopState:
        source = self.source
        if source.stopped_at:
            return ShopState.STOPPED
        if source.paused_at:
            return ShopState.PAUSED
        if self.failure:
            return ShopState.FAILING if source.followed_at else ShopState.UNREADABLE
        if source.followed_at and source.resumes_at and not source.failures:
            return ShopState.WAITING
        if source.followed_at:
            return ShopState.FAILING if source.error else ShopState.FOLLOWED
        if source.resumes_at:
            return ShopState.READING
        if source.link_choices:
            return ShopState.ASKING
        if source.error or has_lost_its_preview(source):
            return ShopState.UNREADABLE
        return ShopState.PREVIEW if source.kind else ShopState.READING

    @property
    def state_label(self) -> str:
        return labels.SHOP_STATES[self.state]

    @property
    def next_check(self) -> datetime | None:
        source = self.source
        if self.state not in (ShopState.FOLLOWED, ShopState.WAITING, ShopState.FAILING):
            return None
        if source.resumes_at:
            return source.resumes_at
        return min(filter(None, (source.due_at, source.early_at if self.is_read_early else None)), default=None)


def for_status(sources: SourceQuerySet[PriceSource]) -> SourceQuerySet[PriceSource]:
    """Adds what `with_status` needs."""
    has_unfinished_file = Exists(CatalogueFile.objects.filter(pk=OuterRef("file"), finished_at=None))
    sources = sources.select_related("merchant").defer("cached_pages")
    return sources.annotate(has_unfinished_file=has_unfinished_file)


def shops() -> SourceQuerySet[PriceSource]:
    """Returns shops and links, first those that fail."""
    return (
        for_status(PriceSource.shops.all()).alias(is_well=Q(error="")).order_by("is_well", "merchant__name", "address")
    )


def with_status(sources: Sequence[PriceSource]) -> list[ShopStatus]:
    """Counts the wines and the held prices of rows of `for_status`: up to 3 queries, and more for failures."""
    wines, held = count_offers([source.merchant_id for source in sources if source.merchant_id])
    return describe_sources(sources, wines, held)


def describe_sources(sources: Sequence[PriceSource], wines: Counts, held: Counts) -> list[ShopStatus]:
    """Takes rows of `for_status`, and the results of `count_offers`."""
    read_early = _find_read_early(sources)
    return [
        ShopStatus(
            source=source,
            wines=wines.get(source.merchant_id, 0),
            held_prices=held.get(source.merchant_id, 0),
            is_read_early=source.pk in read_early,
            failure=_find_failure(source),
        )
        for source in sources
    ]


def _find_read_early(sources: Sequence[PriceSource]) -> set[int]:
    """Returns the IDs of those that have an `early_at`, and a wine with an alert: 1 query, if any has that time."""
    source_ids = [source.pk for source in sources if source.early_at]
    if not source_ids:
        return set()
    has_alert = Exists(alerted_listings().filter(merchant=OuterRef("merchant")))
    return set(PriceSource.objects.filter(has_alert, pk__in=source_ids).values_list("pk", flat=True))


def _find_failure(source: PriceSource) -> FailedWork | None:
    if source.followed_at:
        may_import = getattr(source, "has_unfinished_file", False)
        return files.find_import_failure(source.file) if may_import and source.file else None
    has_answer = source.error != labels.INTERNAL_ERROR and bool(source.kind or source.error)
    if has_answer and not source.resumes_at:
        return None
    unchanged = PriceSource.objects.filter(pk=source.pk, checked_at=source.checked_at)
    return find_failure(Work.of_command(check_command(source)), waiting=unchanged)


def count_offers(merchant_ids: list[str]) -> tuple[Counts, Counts]:
    """Returns the wines in stock and the held prices, by merchant."""
    held_prices = HeldPrice.objects.filter(merchant__in=merchant_ids).values_list("merchant").annotate(Count("pk"))
    return dict(fetch_tuples(COUNT_WINES, [merchant_ids])), dict(held_prices)


def has_unused_webhooks(source: PriceSource, now: datetime) -> bool:
    """Returns whether a shop that we still follow has recently had an unused webhook."""
    if source.stopped_at or source.unused_webhook_at is None:
        return False
    return now - source.unused_webhook_at < UNUSED_WEBHOOK_SHOWN_FOR


def count_pages_read(source: PriceSource) -> int:
    """Returns how many pages the shop has sent for the check that is going on."""
    documents = SavedDownload.objects.filter(source=source.pk, error_status=None)
    product_pages = SitemapPage.objects.filter(source=source.pk, read_at__gt=source.checked_at or source.created_at)
    return documents.count() + product_pages.count()


def are_wines_coming(source: PriceSource, now: datetime) -> bool:
    """Returns whether the source's last list is being imported, or search does not have all its wines yet."""
    if source.file is None or not source.followed_at:
        return False
    if source.file.finished_at is None:
        return is_importing(source, now) and not files.find_import_failure(source.file)
    unindexed = AnyOffer.objects.filter(merchant=source.merchant_id, withdrawn_at=None, wine__document=None)
    return now - source.file.finished_at < INDEXING_TIME and unindexed.exists()


def describe_missing_worker() -> str:
    """Returns why a price list that waits for a worker will wait in vain, or ""."""
    if Process.is_worker_running(database.now()):
        return ""
    return labels.NO_WORKER.format(manage=settings.MANAGE_COMMAND)
