"""Finds what can still add to a report, so that one list is one email.

    the import       while a file of the merchant is being imported, or has prices that wait for matching
    matching         while it has a message that was published no later than the notification's event
    the search index while one of the merchant's wines is on its way through it. Only people with a search wait for that

Work moves from the import to matching, and from the index to searches. Each pair is read in that order, so nothing
slips between two queries.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from django.db.models import Q, QuerySet

from alerts.models import SearchKey
from alerts.report.store import DueAlert
from jobs.models import LoggedMessage
from jobs.queue import progress
from pricing.events import FILE_ATTRIBUTE, SEVERAL_ATTRIBUTE, WINE_DESCRIBED
from pricing.models import AnyOffer, CatalogueFile, WineDocument

MATCHING, INDEX, SEARCHES = "alert-matching", "search-index", "search-alerts"
STUCK_AFTER = timedelta(minutes=1)  # a wine that has waited for the index so long gets an email of its own
RECENT_FILES = timedelta(hours=1)


@dataclass(frozen=True)
class UnfinishedLists:
    """`matched_until` is when the oldest message that waits for matching was published, or None if none waits."""

    importing_ids: set[str]  # of merchants
    indexing_ids: set[str]  # of merchants
    matched_until: datetime | None

    def select_ready(self, alerts: Sequence[DueAlert]) -> list[DueAlert]:
        """Returns the alerts whose list is finished, or has waited too long."""
        finished = [alert for alert in alerts if alert.merchant_id not in self.importing_ids]
        finished = self._drop_unmatched(finished)
        finished = self._drop_unindexed(finished)
        return sorted({alert for alert in alerts if alert.is_overdue}.union(finished))

    def _drop_unmatched(self, alerts: Sequence[DueAlert]) -> list[DueAlert]:
        events = _select_unmatched({alert.event_id for alert in alerts}, self.matched_until)
        unmatched_ids = set(events.values_list("event_id", flat=True))
        return [alert for alert in alerts if alert.event_id not in unmatched_ids]

    def _drop_unindexed(self, alerts: Sequence[DueAlert]) -> list[DueAlert]:
        in_doubt = [alert for alert in alerts if alert.merchant_id in self.indexing_ids]
        keys = SearchKey.objects.filter(alert__user__in={alert.owner_id for alert in in_doubt})
        searcher_ids = set(keys.values_list("alert__user", flat=True).distinct())
        unindexed = {alert for alert in in_doubt if alert.owner_id in searcher_ids}
        return [alert for alert in alerts if alert not in unindexed]


def find_unfinished(merchant_ids: Collection[str], *, now: datetime) -> UnfinishedLists:
    """Finds the merchants that are still being imported or indexed, and how far matching has come."""
    importing_ids = _find_importing(merchant_ids, now)
    indexing_ids = _find_indexing(set(merchant_ids) - importing_ids)
    return UnfinishedLists(importing_ids, indexing_ids, progress.find_oldest_pending(MATCHING))


def find_partly_matched(event_ids: Collection[str], *, matched_until: datetime | None) -> set[str]:
    """Returns those of the events that belong to a request of which more prices may follow."""
    events = _select_unmatched(event_ids, matched_until).filter(attributes__has_key=SEVERAL_ATTRIBUTE)
    return set(events.values_list("event_id", flat=True))


def _select_unmatched(event_ids: Collection[str], matched_until: datetime | None) -> QuerySet[LoggedMessage]:
    if matched_until is None:
        return LoggedMessage.objects.none()
    return LoggedMessage.objects.filter(event_id__in=event_ids, published_at__gte=matched_until)


def _find_importing(merchant_ids: Collection[str], now: datetime) -> set[str]:
    is_recent = Q(status__in=CatalogueFile.RUNNING) | Q(finished_at__gt=now - RECENT_FILES)
    files = CatalogueFile.objects.filter(is_recent, merchant__in=merchant_ids)
    importing_ids, finished = set(), defaultdict(list)
    for file_id, merchant_id, status in files.values_list("pk", "merchant", "status"):
        if status in CatalogueFile.RUNNING:
            importing_ids.add(merchant_id)
        else:
            finished[merchant_id].append(str(file_id))
    for merchant_id in finished.keys() - importing_ids:
        if progress.has_pending(MATCHING, attribute=FILE_ATTRIBUTE, values=finished[merchant_id]):
            importing_ids.add(merchant_id)
    return importing_ids


def _find_indexing(merchant_ids: Collection[str]) -> set[str]:
    """Returns the merchants of a wine that searches have yet to see. A mere price changes no document's words."""
    if not merchant_ids or not SearchKey.objects.exists():
        return set()
    for_index = progress.list_pending(INDEX, younger_than=STUCK_AFTER)
    wine_ids = {wine_id for _, wine_id in for_index}
    wine_ids -= set(WineDocument.objects.filter(pk__in=wine_ids).values_list("pk", flat=True))
    wine_ids |= {wine_id for type_, wine_id in for_index if type_ == WINE_DESCRIBED}
    wine_ids |= {wine_id for _, wine_id in progress.list_pending(SEARCHES, younger_than=STUCK_AFTER)}
    offers = AnyOffer.objects.filter(merchant__in=merchant_ids, wine__in=wine_ids, withdrawn_at=None)
    return set(offers.values_list("merchant", flat=True).distinct())
