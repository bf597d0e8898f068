"""Prices relative to today, for pages that show the last week and the last 90 days."""

from datetime import datetime, timedelta
from decimal import Decimal
from types import SimpleNamespace
from typing import Any

from django.db import transaction
from django.utils import timezone

from jobs.messages import new_event_id
from pricing.history import daily_store, reduction_store
from pricing.models import AnyOffer, Arrival, Availability, Merchant, PriceHistory, Wine
from pricing.search import index as search_index
from tests.helpers.cast import merchant, wine


def days_ago(days: float) -> datetime:
    return timezone.now() - timedelta(days=days)


def asked(price: str, *, days: float, by: Merchant, of: Wine, late: bool = False) -> None:
    """One row of history."""
    PriceHistory.objects.create(
        wine=of,
        merchant_id=by.pk,
        price_usd=Decimal(price),
        observed_at=days_ago(days),
        event_id=new_event_id(),
        late=late,
    )


def offered(price: str, *, days: float, by: Merchant, of: Wine) -> AnyOffer:
    """What a merchant asks since then, in the books and in the history."""
    asked(price, days=days, by=by, of=of)
    at = days_ago(days)
    return AnyOffer.objects.create(
        merchant=by, wine=of, price_usd=Decimal(price), occurred_at=at, seen_at=timezone.now(), event_id=new_event_id()
    )


def arrived(price: str, *, days: float, by: Merchant, of: Wine) -> AnyOffer:
    """The same for a wine that the merchant has newly put on sale."""
    Arrival.objects.create(wine=of, merchant=by, arrived_at=days_ago(days))
    return offered(price, days=days, by=by, of=of)


def left(merchant_number: str, *, days: float) -> AnyOffer:
    """The merchant has not offered Montrose since then, in the offers and in the history."""
    offer = AnyOffer.objects.get(wine=wine(), merchant=merchant(merchant_number))
    offer.withdrawn_at = days_ago(days)
    offer.save(update_fields=["withdrawn_at"])
    Availability.objects.create(
        wine=offer.wine, merchant_id=offer.merchant_id, observed_at=offer.withdrawn_at, event_id=new_event_id()
    )
    return offer


def came_back(offer: AnyOffer, *, days: float) -> None:
    """At the price it had."""
    offer.withdrawn_at, offer.occurred_at = None, days_ago(days)
    offer.save(update_fields=["withdrawn_at", "occurred_at"])
    Availability.objects.create(
        wine=offer.wine,
        merchant_id=offer.merchant_id,
        price_usd=offer.price_usd,
        observed_at=offer.occurred_at,
        event_id=new_event_id(),
    )


def project() -> None:
    """What the subscriptions would have made of it by now."""
    search_index.rebuild()
    daily_store.rebuild()


def refresh_price_drops() -> None:
    """Runs the scheduled job that finds the reduced wines."""
    run: Any = SimpleNamespace(
        fenced=transaction.atomic, progress=lambda *_, **__: None, remaining=lambda: timedelta.max
    )
    reduction_store.refresh(run)


def fill_cellar() -> None:
    montrose, bandol = (
        wine(),
        wine("2", name="Bandol Rosé", producer="Domaine Tempier", vintage=2022, region="Provence"),
    )
    x, y = merchant(), merchant("083", "La Cave du Pont")
    asked("170.00", days=120, by=x, of=montrose)
    asked("150.00", days=60, by=x, of=montrose)
    asked("171.00", days=30, by=x, of=montrose)
    asked("149.00", days=20, by=y, of=montrose)
    asked("9.00", days=15, by=x, of=montrose, late=True)
    offered("160.00", days=3, by=x, of=montrose)
    offered("168.00", days=10, by=y, of=montrose)
    assert not bandol.all_offers.exists()
    project()
