"""Loads the demo's merchants, wines, price history, exchange rates, users, alerts, cellar and stock.

Loading again adds only what is missing. Existing rows stay unchanged, and a user's alerts and bottles are created only
with the user, so that deleted ones stay deleted.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import ROUND_FLOOR, Decimal
from typing import Any

from django.conf import settings
from django.contrib.auth import get_user_model
from django.contrib.auth.hashers import PBKDF2PasswordHasher
from django.db import transaction
from django.db.models import Min

from alerts.services import AlertRequest, create_alert
from jobs.messages import new_event_id
from pricing.constants import PRICE_CURRENCY
from pricing.countries import ANYWHERE
from pricing.currencies.exchange_rates import latest_rates
from pricing.feeds.credentials import create_key, is_active, revoke
from pricing.history import daily_store, reduction_store
from pricing.listings.identifying.wines import describe
from pricing.models import AnyOffer, ExchangeRate, FeedKey, Merchant, PriceHistory, Wine
from pricing.money.conversion import stated_price
from pricing.money.reference_rates import reference_rates
from pricing.search import index as search_index
from pricing.terms import PLAIN, Terms
from winecellar.demo.data import catalogue
from winecellar.demo.data.catalogue import DemoAlert
from winecellar.demo.data.cellar import add_cellar
from winecellar.demo.data.market import PastPrice, past_prices
from winecellar.purchases.models import Card, Seller, StockItem

HISTORY_SEED = 2017  # a history that ends without a promotion of the wine that the demo opens with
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
        _add_rates(now)
        merchants, wines = _add_merchants(now), _add_wines(now)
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


def _add_rates(now: datetime) -> None:
    """Gives the built-in exchange rates today's date, since the demo downloads none. Other rates stay in force."""
    rates = latest_rates()
    if all(rate.per_eur == reference_rates()[rate.currency].per_eur for rate in rates):
        today = (ExchangeRate(day=now.date(), currency=rate.currency, per_eur=rate.per_eur) for rate in rates)
        ExchangeRate.objects.bulk_create(today, ignore_conflicts=True)


def _add_merchants(now: datetime) -> int:
    existing = set(Merchant.objects.values_list("pk", flat=True))
    missing = [m for m in catalogue.MERCHANTS if m.id not in existing]
    since = now - timedelta(days=365)  # before their past prices, which would otherwise be no moves of the market
    Merchant.objects.bulk_create(
        Merchant(id=m.id, name=m.name, website=m.website, currency=m.currency, country=m.country, created_at=since)
        for m in missing
    )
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
    existing = set(AnyOffer.objects.values_list("wine_id", "merchant_id", "terms"))
    missing = {listing.key for listing in listings} - existing
    history = [
        _history_row(price)
        for price in past_prices(seed=HISTORY_SEED, listings=listings, endings=catalogue.PRICE_ENDINGS, now=now)
        if price.listing.key in missing
    ]
    last_prices = {(row.wine_id, row.merchant_id, row.terms): row for row in history}.values()  # in order of time
    AnyOffer.objects.bulk_create(AnyOffer(**_offer_fields(row, now)) for row in last_prices)
    PriceHistory.objects.bulk_create(history, batch_size=1_000)
    # No events were published for these prices, so the projections are built here.
    changed = sorted({wine_id for wine_id, *_ in missing})
    daily_store.rebuild(changed)
    search_index.rebuild(changed)
    reduction_store.check_wines(changed, now=now)
    return len(last_prices), len(history)


def _history_row(past: PastPrice) -> PriceHistory:
    listing = past.listing
    is_native = listing.currency != PRICE_CURRENCY
    return PriceHistory(
        wine_id=listing.wine_id,
        merchant_id=listing.merchant_id,
        terms=listing.terms,
        price_usd=reference_rates()[listing.currency].to_usd(past.price) or Decimal(0),
        native_price=past.price if is_native else None,
        native_currency=listing.currency if is_native else "",
        observed_at=past.observed_at,
        recorded_at=past.observed_at,
        event_id=new_event_id(),
    )


def _offer_fields(row: PriceHistory, now: datetime) -> dict[str, Any]:
    copied = ("wine_id", "merchant_id", "terms", "price_usd", "native_price", "native_currency", "event_id")
    times = {"occurred_at": row.observed_at, "updated_at": row.observed_at, "seen_at": now}
    return {name: getattr(row, name) for name in copied} | times | {"case_price": _case_price(row)}


def _case_price(row: PriceHistory) -> Decimal | None:
    terms = Terms.parse(row.terms)
    return stated_price(row).amount * terms.bottles if terms.is_case else None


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
            currency=PRICE_CURRENCY,  # that of their alerts and cellar, wherever the browser is
            # Otherwise the first sign-in sets a country, and the cellar no longer shows that night's price changes.
            country=ANYWHERE,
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
    offers = AnyOffer.objects.filter(wine_id=alert.wine_id, terms=PLAIN)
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
            price=stated_price(offer).amount,
            currency=stated_price(offer).currency,
            changed_at=now,
        )
        for merchant in catalogue.MERCHANTS
        for number, offer in enumerate(
            AnyOffer.objects.filter(merchant_id=merchant.id, terms=PLAIN).order_by("wine_id")[:STOCKED_WINES]
        )
        if (offer.wine_id, merchant.id) not in existing
    )
