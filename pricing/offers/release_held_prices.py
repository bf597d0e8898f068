"""Releases held prices: one by one when a person confirms them, or all that waited for an exchange rate.

Guarantee: a held price is released or rejected once, and releasing records it like any other observation. Locks the
wines before the held prices, as the intake does.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from itertools import groupby
from typing import Any

from django.db import transaction
from django.db.models import Exists, OuterRef

from pricing.currencies import exchange_rates
from pricing.models import AnyOffer, HeldPrice, Listing, Merchant, Wine
from pricing.offers.services import ObservationResult, UnknownWineError, record_observations
from pricing.price_rules import PRICE_FIELDS, PriceObservation
from pricing.sale_states import EndReason

BATCH_SIZE = 500


def release(*, held_id: int, by: str, now: datetime) -> ObservationResult | None:
    """Records a held price as correct. Returns None if it was released or rejected before. Raises UnknownWineError.

    Uses the last exchange rate, however old; without any rate the price is held again.
    """
    with transaction.atomic():
        held = HeldPrice.objects.select_related("merchant").filter(pk=held_id).first()
        if held is None or not _claim([held]):
            return None
        results = record_observations(
            merchant=held.merchant,
            observations=_observations(held),
            attributes={**held.attributes, "released_by": by},
            now=now,
            trusted=True,
        )
        return results[0]


def release_convertible(*, now: datetime) -> int:
    """Records the prices whose exchange rate is known by now, oldest first, and returns their number.

    A price that is far from the last one is then held as a jump. Prices of retired wines wait, and so do those of
    listings that have sold out meanwhile.
    """
    listings = Listing.objects.filter(merchant=OuterRef("merchant"), wine=OuterRef("wine"))
    is_sold_out = Exists(listings.filter(occurred_at__gt=OuterRef("occurred_at"))) & ~Exists(
        listings.exclude(price=None)
    )
    waiting = HeldPrice.objects.filter(~is_sold_out, cause=HeldPrice.Cause.NO_RATE, wine__retired_at__isnull=True)
    rows = list(waiting.select_related("merchant").order_by("merchant_id", "occurred_at", "id"))
    rates = exchange_rates.find_rates({exchange_rates.rate_key(held) for held in rows})
    convertible = [
        held
        for held in rows
        if held.native_price is not None
        and (rate := rates.get(exchange_rates.rate_key(held)))
        and rate.to_usd(held.native_price) is not None
    ]
    released = 0
    for merchant, group in groupby(convertible, key=lambda held: held.merchant):
        prices = list(group)
        for start in range(0, len(prices), BATCH_SIZE):
            released += _release_batch(merchant, prices[start : start + BATCH_SIZE], now)
    return released


def reject(*, held_id: int) -> bool:
    """Deletes a held price as wrong, so its offer stays unconfirmed. Returns False if it was reviewed before."""
    with transaction.atomic():
        held = HeldPrice.objects.select_for_update().filter(pk=held_id).first()
        if held is None:
            return False
        held.delete()
        of_offer = {"merchant": held.merchant_id, "wine": held.wine_id, "terms": held.terms}
        if not HeldPrice.objects.filter(**of_offer).exists():
            AnyOffer.objects.filter(**of_offer, reason=EndReason.PRICE_HELD).update(reason=EndReason.PRICE_REJECTED)
        return True


def _release_batch(merchant: Merchant, batch: Sequence[HeldPrice], now: datetime) -> int:
    try:
        with transaction.atomic():
            claimed = _claim(batch)
            observations = [(observation, held.attributes) for held in claimed for observation in _observations(held)]
            record_observations(
                merchant=merchant,
                observations=[observation for observation, _ in observations],
                attributes={},
                own_attributes=[attributes for _, attributes in observations],
                now=now,
            )
    except UnknownWineError:  # a wine was retired in the meantime: the whole batch waits for the next run
        return 0
    return len(claimed)


def _claim(batch: Sequence[HeldPrice]) -> list[HeldPrice]:
    """Deletes held prices and returns them, without those that were released or rejected in the meantime."""
    wines = Wine.objects.select_for_update(no_key=True).filter(pk__in={held.wine_id for held in batch}).order_by("id")
    list(wines.values_list("pk"))
    ids = [held.pk for held in batch]
    rows = {held.pk: held for held in HeldPrice.objects.select_for_update().filter(pk__in=ids).order_by("pk")}
    HeldPrice.objects.filter(pk__in=rows).delete()
    return [rows[id_] for id_ in ids if id_ in rows]


def _observations(held: HeldPrice) -> list[PriceObservation]:
    """Returns the price as it was observed, and once more for the last time that it was repeated while held."""
    price: dict[str, Any] = {name: getattr(held, name) for name in PRICE_FIELDS}
    times = [held.occurred_at, *([held.seen_at] if held.seen_at else [])]
    return [
        PriceObservation(held.wine_id, occurred_at=at, terms=held.terms, details=held.offer_details, **price)
        for at in times
    ]
