"""Removes wrong prices from the history, and restores them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime

from django.db import transaction

from jobs.lib.database import execute
from pricing.history import daily_store, reduction_store
from pricing.history.moved_prices import WinePriceEvent, delete_removed
from pricing.history.price_history import PRICE_COLUMNS
from pricing.models import AnyOffer, PriceHistory, RemovedPrice

REMOVED_FIELDS = PRICE_COLUMNS.split(", ")


class NotRemovedError(Exception):
    """Nothing was changed. The message says why and what to do."""


def remove_prices(*, wine_id: str, event_ids: Sequence[str], now: datetime) -> list[RemovedPrice]:
    """Removes prices from the history, also for later rebuilds. The message log keeps their events.

    Raises NotRemovedError for an unknown or a current price.
    """
    with transaction.atomic():
        found = PriceHistory.objects.filter(wine=wine_id, event_id__in=event_ids)
        if missing := set(event_ids) - set(found.values_list("event_id", flat=True)):
            raise NotRemovedError(f"The history of {wine_id} has no price with the event ID {min(missing)}.")
        current = AnyOffer.objects.filter(wine=wine_id, event_id__in=event_ids, withdrawn_at=None).first()
        if current is not None:
            raise NotRemovedError(
                f"{current.event_id} is the current price of {current.merchant_id}. "
                "Ask the merchant to send the right price first."
            )
        rows = found.order_by("observed_at").values(*REMOVED_FIELDS)
        removed = [RemovedPrice(removed_at=now, **row) for row in rows]
        _remove(removed)
        return removed


def remove_events(events: Iterable[tuple[str, WinePriceEvent]], *, now: datetime) -> None:
    """Removes prices and returns, each with its wine's ID, also if they are still queued. Call it in a transaction."""
    removed = []
    for wine_id, event in events:
        assert event.price_usd is not None
        same = ("event_id", "merchant_id", "terms", "price_usd", "native_price", "native_currency", "late")
        values = {name: getattr(event, name) for name in same}
        removed.append(RemovedPrice(wine_id=wine_id, observed_at=event.at, removed_at=now, **values))
    _remove(removed)


def _remove(removed: Sequence[RemovedPrice]) -> None:
    wine_ids = sorted({row.wine_id for row in removed})
    RemovedPrice.objects.bulk_create(removed, ignore_conflicts=True, batch_size=1_000)
    execute(daily_store.LOCK_FOR_REBUILD)  # as the history's handler does, before it deletes such rows
    delete_removed(wine_ids)
    daily_store.rebuild(wine_ids)
    reduction_store.forget_wines(wine_ids)


def restore_prices(*, wine_id: str, event_ids: Sequence[str]) -> list[RemovedPrice]:
    """Puts removed prices back. Raises NotRemovedError for a price that was not removed."""
    with transaction.atomic():
        rows = RemovedPrice.objects.filter(wine_id=wine_id, pk__in=event_ids).select_for_update()
        restored = list(rows.order_by("observed_at"))
        if missing := set(event_ids) - {row.event_id for row in restored}:
            raise NotRemovedError(f"No removed price of {wine_id} has the event ID {min(missing)}.")
        PriceHistory.objects.bulk_create(
            PriceHistory(**{name: getattr(row, name) for name in REMOVED_FIELDS}) for row in restored
        )
        rows.delete()
        daily_store.rebuild([wine_id])
        reduction_store.forget_wines([wine_id])
    return restored
