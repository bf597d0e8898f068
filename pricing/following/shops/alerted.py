"""Finds the listings that people are waiting for, so that they are read more often."""

from __future__ import annotations

from datetime import timedelta

from django.db.models import QuerySet

from jobs.lib.database import finishes_in_time
from pricing import callbacks
from pricing.models import Listing

# Comparing a shop with the searches takes longer with each wine that each search finds, so we may have to give up.
RANKING_TIME_LIMIT = timedelta(minutes=2)
SCHEDULING_TIME_LIMIT = timedelta(seconds=5)  # a run of `due-sources` compares several shops


def alerted_listings() -> QuerySet[Listing]:
    """Returns the listings of the wines that active alerts watch, except by a search."""
    return Listing.objects.filter(wine__in=callbacks.wines_with_alerts())


def may_be_searched(merchant_id: str) -> bool:
    """Returns whether a search watches one of the shop's wines, or it takes too long to find out."""
    breadths = _find_searched_wines(merchant_id, time_limit=SCHEDULING_TIME_LIMIT)
    return breadths is None or bool(breadths)


def list_searched_listings(merchant_id: str, *, broadest: int) -> list[str]:
    """Returns the shop's IDs of the listings that searches watch, those of the narrowest search first.

    Leaves out searches that watch more than `broadest` of its wines, and all if comparing them takes too long.
    """
    breadths = _find_searched_wines(merchant_id, time_limit=RANKING_TIME_LIMIT) or {}
    wine_ids = [wine_id for wine_id, breadth in breadths.items() if breadth <= broadest]
    listings = Listing.objects.filter(merchant=merchant_id, wine__in=wine_ids).values_list("wine", "source_id")
    ranked = sorted((breadths[wine_id], source_id) for wine_id, source_id in listings)
    return [source_id for _, source_id in ranked]


def _find_searched_wines(merchant_id: str, *, time_limit: timedelta) -> dict[str, int] | None:
    """Returns the breadth of each wine's narrowest search, or None if the time has run out."""
    breadths: dict[str, int] = {}

    def compare() -> None:
        breadths.update(callbacks.find_searched_wines(merchant_id))

    is_complete = finishes_in_time(f"compare {merchant_id} with searches", compare, limit=time_limit)
    return breadths if is_complete else None
