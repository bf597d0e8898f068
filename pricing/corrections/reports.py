"""Stores users' reports that a shop's price is for a different wine, and operators' decisions against a correction."""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime

from pricing.models import LikelyDuplicate, WrongWineReport


def report(*, user_id: int, wine_id: str, merchant_id: str, now: datetime) -> None:
    """Stores a report, unless the user has made it already."""
    row = WrongWineReport(user_id=user_id, wine_id=wine_id, merchant_id=merchant_id, created_at=now)
    WrongWineReport.objects.bulk_create([row], ignore_conflicts=True)


def dismiss_reports(*, wine_id: str, merchant_id: str) -> int:
    """Deletes the reports about a shop's price, which is right. Returns their number."""
    return WrongWineReport.objects.filter(wine=wine_id, merchant=merchant_id).delete()[0]


def dismiss_duplicates(*, ids: Collection[int], now: datetime) -> int:
    """Marks pairs as different wines, so that they are not suggested again. Returns their number."""
    return LikelyDuplicate.objects.filter(pk__in=ids, dismissed_at=None).update(dismissed_at=now)
