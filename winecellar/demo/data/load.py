"""Loads the demo's merchants, wines, price history, users, alerts, cellar and stock into the database.

Loading again adds only what is missing. Existing rows stay unchanged, and a user's alerts and bottles are created only
with the user, so that deleted ones stay deleted.
"""

from __future__ import annotations

import csv
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime, time, timedelta
from decimal import ROUND_FLOOR, Decimal
from pathlib import Path
from typing import Any

from django.conf import settings
from django.contrib.auth import get_user_model
from django.contrib.auth.hashers import PBKDF2PasswordHasher
from django.db import transaction
from django.db.models import Min

from alerts.services import AlertRequest, create_alert
from jobs.messages import new_event_id
from pricing.feeds.credentials import create_key, is_active, revoke
from pricing.history import daily_store, price_drops
from pricing.models import FeedKey, Merchant, Offer, PriceHistory, Wine
from pricing.search import index as search_index
from pricing.wines import describe
from winecellar.cellars import services
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.valuation import value_cellars
from winecellar.demo.data import catalogue
from winecellar.demo.data.catalogue import DemoAlert
from winecellar.demo.data.market import DAYS, past_prices
from winecellar.purchases.models import Card, Seller, StockItem

HISTORY_SEED = 2016
KEY_NOTE = "demo"
STOCKED_WINES = 6  # per merchant
STOCK_QUANTITIES = (3, 6, 12, 24)


class NotInProductionError(Exception):
    """The demo users' passwords are public."""


@dataclass(frozen=True)
class LoadedRows:
    """How many rows this run added."""

    wines: int
    merchants: int
    offers: int
    past_prices: int
    people: int
    alerts: int
    bottles: int


def load_catalogue(*, now: datetime) -> LoadedRows:
    """Adds what is missing, in one transaction. Raises NotInProductionError in production."""
    if settings.PRODUCTION:
        raise NotInProductionError(
            "The demo data has accounts with known passwords, so it is not loaded in production."
        )
    with transaction.atomic():
        merchants, wines = _add_merchants(), _add_wines(now)
        offers, prices = _add_offers(now)
        people, alerts = _add_people(now)
        collector = get_user_model().objects.get(email=catalogue.COLLECTOR.email)
        bottles = add_cellar(user_id=collector.pk, now=now)
        _add_stock(now)
    return LoadedRows(wines, merchants, offers, prices, people, alerts, bottles)


def create_feed_keys(*, now: datetime) -> dict[str, str]:
    """Replaces the merchants' demo feed keys; returns merchant id → key.

    Raises TooManyKeysError if a merchant already has the maximum number of other keys.
    """
    keys: dict[str, str] = {}
    with transaction.atomic():
        for merchant in Merchant.objects.filter(pk__in=[m.id for m in catalogue.MERCHANTS]):
            for old in FeedKey.objects.filter(is_active(now), merchant=merchant, note=KEY_NOTE):
                revoke(old, now=now)
            _, keys[merchant.pk] = create_key(merchant=merchant, note=KEY_NOTE, now=now)
    return keys


def _add_merchants() -> int:
    existing = set(Merchant.objects.values_list("pk", flat=True))
    missing = [m for m in catalogue.MERCHANTS if m.id not in existing]
    Merchant.objects.bulk_create(Merchant(id=m.id, name=m.name, website=m.website) for m in missing)
    return len(missing)


def _add_wines(now: datetime) -> int:
    existing = set(Wine.objects.values_list("pk", flat=True))
    copied = ("id", "name", "producer", "vintage", "size_ml", "colour", "country", "region")
    added = Wine.objects.bulk_create(
        Wine(**{name: getattr(wine, name) for name in copied}) for wine in catalogue.wines() if wine.id not in existing
    )
    describe(wines=added, now=now)
    return len(added)


def _add_offers(now: datetime) -> tuple[int, int]:
    """Returns how many offers and past prices were added."""
    listings = catalogue.listings()
    existing = set(Offer.objects.values_list("wine_id", "merchant_id"))
    missing = {(listing.wine_id, listing.merchant_id) for listing in listings} - existing
    history = [
        PriceHistory(
            wine_id=price.wine_id,
            merchant_id=price.merchant_id,
            price_usd=price.price_usd,
            observed_at=price.observed_at,
            recorded_at=price.observed_at,
            event_id=new_event_id(),
        )
        for price in past_prices(seed=HISTORY_SEED, listings=listings, endings=catalogue.PRICE_ENDINGS, now=now)
        if (price.wine_id, price.merchant_id) in missing
    ]
    last_prices = {(row.wine_id, row.merchant_id): row for row in history}  # in order of time
    Offer.objects.bulk_create(
        Offer(
            wine_id=row.wine_id,
            merchant_id=row.merchant_id,
            price_usd=row.price_usd,
            occurred_at=row.observed_at,
            event_id=row.event_id,
            updated_at=row.observed_at,
            seen_at=now,
        )
        for row in last_prices.values()
    )
    PriceHistory.objects.bulk_create(history, batch_size=1_000)
    # No events were published for these prices, so the projections are built here.
    changed = sorted({wine_id for wine_id, _ in missing})
    daily_store.rebuild(changed)
    search_index.rebuild(changed)
    price_drops.find_biggest_drops(now=now)
    return len(last_prices), len(history)


def _add_people(now: datetime) -> tuple[int, int]:
    """Returns how many users and alerts were added."""
    users = get_user_model().objects
    existing = set(users.values_list("email", flat=True))
    missing = [person for person in catalogue.PEOPLE if person.email not in existing]
    for person in missing:
        user = users.create_user(
            person.email,
            confirmed=True,
            name=person.name,
            is_staff=person.is_operator,
            is_superuser=person.is_operator,
        )
        if person.password:  # the password is public, so its hash need not take a second
            user.password = PBKDF2PasswordHasher().encode(person.password, salt="demo", iterations=1)
            user.save(update_fields=["password"])
        for alert in catalogue.alerts()[person.email]:
            merchant = Merchant.objects.get(pk=alert.merchant_id) if alert.merchant_id else None
            request = AlertRequest(target=_target_price(alert), merchant=merchant)
            create_alert(user=user, wine=Wine.objects.get(pk=alert.wine_id), alert_request=request, now=now)
    return len(missing), sum(len(catalogue.alerts()[person.email]) for person in missing)


def _target_price(alert: DemoAlert) -> Decimal:
    """Returns a target price as people type it: rounded down to $1, or to $0.50 below $100."""
    offers = Offer.objects.filter(wine_id=alert.wine_id)
    if alert.merchant_id:
        offers = offers.filter(merchant_id=alert.merchant_id)
    target: Decimal = offers.aggregate(best=Min("price_usd"))["best"] * alert.fraction
    step = Decimal("1.00") if target >= 100 else Decimal("0.50")
    return (target / step).to_integral_value(ROUND_FLOOR) * step


def _add_stock(now: datetime) -> None:
    """Puts some of each merchant's wines up for sale."""
    Seller.objects.bulk_create(
        Seller(merchant=merchant, orders_to=f"orders@{merchant.pk.replace('_', '-')}.example")
        for merchant in Merchant.objects.filter(pk__in=[m.id for m in catalogue.MERCHANTS], seller=None)
    )
    # The simulated payment provider loses its cards when it stops.
    Card.objects.update(method_id="", label="")
    existing = set(StockItem.objects.values_list("wine_id", "merchant_id"))
    StockItem.objects.bulk_create(
        StockItem(
            merchant_id=merchant.id,
            wine_id=offer.wine_id,
            on_hand=STOCK_QUANTITIES[number % len(STOCK_QUANTITIES)],
            price=offer.price_usd,
            currency="USD",
            changed_at=now,
        )
        for merchant in catalogue.MERCHANTS
        for number, offer in enumerate(
            Offer.objects.filter(merchant_id=merchant.id).order_by("wine_id")[:STOCKED_WINES]
        )
        if (offer.wine_id, merchant.id) not in existing
    )


# --- The demo user's cellar: 90 days of consumption and nightly valuations, through the regular services --------

CELLAR_FILE = Path(__file__).with_name("cellar.csv")
VALUATION_TIME = time(2)
CONSUMED_WINES = {45: "wn_4413", 21: "wn_4714", 2: "wn_4518"}  # days ago → wine
CURRENCY = "USD"


@dataclass(frozen=True, slots=True)
class DemoBottles:
    """Bottles added `days_ago`. `wine_id` is empty for a wine outside the catalogue."""

    days_ago: int
    wine_id: str
    quantity: int
    fields: dict[str, Any]


def add_cellar(*, user_id: int, now: datetime) -> int:
    """Fills the user's cellar unless it exists, so later changes stay. Returns the number of rows added."""
    if Cellar.objects.filter(owner_id=user_id).exists():
        return 0
    pending = sorted(read_bottles(), key=lambda bottles: -bottles.days_ago)
    added = len(pending)
    today = now.astimezone(UTC).date()
    cellar = services.get_or_create_cellar(user_id=user_id, now=now - timedelta(days=DAYS))
    for days_ago in range(DAYS - 1, -1, -1):
        slot = datetime.combine(today - timedelta(days=days_ago), VALUATION_TIME, UTC)
        if slot > now:
            break
        while pending and pending[0].days_ago > days_ago:
            _add_bottles(cellar, pending.pop(0), slot)
        if wine_id := CONSUMED_WINES.get(days_ago):
            _consume_bottle(cellar, wine_id, slot - timedelta(hours=7))
        value_cellars(slot=slot, fenced=transaction.atomic, progress=lambda *_, **__: None, now=slot)
    for bottles in pending:
        _add_bottles(cellar, bottles, now)
    return added


def read_bottles() -> Iterator[DemoBottles]:
    """Reads cellar.csv."""
    with CELLAR_FILE.open(encoding="utf-8", newline="") as lines:
        for row in csv.DictReader(lines):
            fields: dict[str, Any] = {name: row[name] for name in ("name", "location", "bin")}
            fields["purchased_on"] = row["purchased_on"] or None
            for name in ("vintage", "size_ml", "drink_from", "drink_until"):
                fields[name] = int(row[name]) if row[name] else None
            for amount, currency in (("paid", "paid_currency"), ("own_value", "own_currency")):
                fields[amount] = Decimal(row[amount]) if row[amount] else None
                fields[currency] = CURRENCY if row[amount] else ""
            yield DemoBottles(int(row["days_ago"]), row["wine_id"], int(row["quantity"]), fields)


def _add_bottles(cellar: Cellar, bottles: DemoBottles, now: datetime) -> None:
    wine = Wine.objects.get(pk=bottles.wine_id) if bottles.wine_id else None
    fields = dict(bottles.fields)
    if wine is not None:
        copied = ("name", "producer", "vintage", "colour", "country", "region")
        fields.update({name: getattr(wine, name) for name in copied}, non_vintage=wine.vintage is None)
    services.add_bottles(cellar=cellar, quantity=bottles.quantity, details=fields, wine=wine, now=now)


def _consume_bottle(cellar: Cellar, wine_id: str, at: datetime) -> None:
    bottle = Bottle.objects.filter(cellar=cellar, wine_id=wine_id, quantity__gt=0).first()
    assert bottle is not None, "cellar.csv contains every consumed wine"
    services.consume_bottles(cellar=cellar, bottle_id=bottle.pk, quantity=1, how="drunk", on=at.date(), note="", now=at)
