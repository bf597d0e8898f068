"""Finds the listings that people are waiting for, so that they are read more often."""

from __future__ import annotations

from django.db.models import QuerySet

from pricing import callbacks
from pricing.models import Listing


def alerted_listings() -> QuerySet[Listing]:
    """Returns the listings of the wines that have an active alert."""
    return Listing.objects.filter(wine__in=callbacks.wines_with_alerts())
