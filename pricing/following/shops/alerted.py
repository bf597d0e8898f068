"""Finds the listings that people are waiting for, so that they are read more often."""

from __future__ import annotations

from django.db.models import QuerySet

from pricing import callbacks
from pricing.models import Listing


def alerted_listings() -> QuerySet[Listing]:
    """Returns the listings of the wines that active alerts watch, except by a search."""
    return Listing.objects.filter(wine__in=callbacks.wines_with_alerts())


def list_searched_listings(merchant_id: str, *, broadest: int) -> list[str]:
    """Returns the shop's IDs of the listings that searches watch, those of the narrowest search first.

    Leaves out searches that watch more than `broadest` of its wines.
    """
    breadths = callbacks.find_searched_wines(merchant_id)
    wine_ids = [wine_id for wine_id, breadth in breadths.items() if breadth <= broadest]
    listings = Listing.objects.filter(merchant=merchant_id, wine__in=wine_ids).values_list("wine", "source_id")
    ranked = sorted((breadths[wine_id], source_id) for wine_id, source_id in listings)
    return [source_id for _, source_id in ranked]
