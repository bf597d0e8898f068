"""Removes wrong prices from the history, and restores them."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from django.db import transaction

from pricing.history import daily_store, reduction_store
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
        removed = [RemovedPrice(removed_at=now, **row) for row in found.order_by("observed_at").values(*REMOVED_FIELDS)]
        if missing := set(event_ids) - {row.event_id for row in removed}:
            raise NotRemovedError(f"The history of {wine_id} has no price with the event ID {min(missing)}.")
        current = AnyOffer.objects.filter(wine=wine_id, event_id__in=event_ids, withdrawn_at=None).first()
        if current is not None:
            raise NotRemovedError(
                f"{current.event_id} is the current price of {current.merchant_id}. "
                "Ask the merchant to send the right price first."
            )
        RemovedPrice.objects.bulk_create(removed)
        found.delete()
        daily_store.rebuild([wine_id])
        reduction_store.forget_wines([wine_id])
    return removed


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
