"""Creates test data: the users alice, bob and charlie, merchants, wines, alerts and prices."""

from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Any

from allauth.mfa.totp.internal.auth import TOTP, generate_totp_secret
from django.db import transaction
from django.utils import timezone

from alerts.models import Alert
from jobs.outbox import publish
from pricing.events import PriceChanged
from pricing.listings.identifying.wines import describe
from pricing.models import AnyOffer, Merchant, Wine
from winecellar.accounts.models import User
from winecellar.accounts.second_factor import has_authenticator_app

NOW = datetime(2026, 3, 14, 9, 12, 4, tzinfo=UTC)
ADDRESS = {
    "name": "Alice Winter",
    "street": "Rebstr. 7",
    "details": "2nd floor",
    "postcode": "10115",
    "city": "Berlin",
    "region": "",
    "country": "DE",
    "phone": "+49 30 1234",
}


def person(name: str = "alice", *, confirmed: bool = True) -> User:
    """Returns the user with this name, and creates it if necessary."""
    email = f"{name}@winecellar.example"
    there = User.objects.filter(email=email).first()
    return there or User.objects.create_user(email, confirmed=confirmed, name=name.title())


def with_app(user: User) -> User:
    """Gives a user a second factor, which the admin requires."""
    if not has_authenticator_app(user):
        TOTP.activate(user, generate_totp_secret())
    return user


def merchant(number: str = "082", name: str = "Merchant X") -> Merchant:
    there = Merchant.objects.filter(pk=f"mch_{number}").first()
    return there or Merchant.objects.create(id=f"mch_{number}", name=name, adds_wines=False)


def wine(number: str = "4417", **fields: Any) -> Wine:
    facts = {
        "name": "Ch. Montrose",
        "producer": "Château Montrose",
        "vintage": 2016,
        "colour": "red",
        "country": "France",
        "region": "Saint-Estèphe",
    }
    there = Wine.objects.filter(pk=f"wn_{number}").first()
    return there or Wine.objects.create(id=f"wn_{number}", **{**facts, **fields})


def described(*wines: Wine) -> None:
    """Lets the matcher and search know these wines, which puts them into their families."""
    with transaction.atomic():
        describe(wines=wines, now=NOW)
    for one in wines:
        one.refresh_from_db()


def alert(target: str | None = "160.00", *, state: str = "armed", owner: str = "alice", **fields: Any) -> Alert:
    amount = None if target is None else Decimal(target)
    notified = {"last_notified_at": NOW, "last_notified_price": amount or Decimal(160)} if state == "fired" else {}
    fields.setdefault("includes_cases", True)
    return Alert.objects.create(
        user=person(owner), wine=fields.pop("wine", None) or wine(), target=amount, state=state, **notified, **fields
    )


def price(
    new: str, *, old: str | None = None, at: Merchant | None = None, of: Wine | None = None, minutes: int = 0
) -> PriceChanged:
    """Writes an offer and publishes its event in one transaction, as the feed does."""
    seller, bottle = at or merchant(), of or wine()
    before = AnyOffer.objects.filter(merchant=seller, wine=bottle, terms="").first()
    event = PriceChanged(
        event_id=_mint(),
        wine_id=bottle.pk,
        wine_name=bottle.full_name,
        merchant_id=seller.pk,
        old_price_usd=Decimal(old) if old else (before.price_usd if before else None),
        new_price_usd=Decimal(new),
        currency="USD",
        occurred_at=NOW + timedelta(minutes=minutes),
    )
    with transaction.atomic():
        Wine.objects.select_for_update(no_key=True).get(pk=bottle.pk)
        AnyOffer.objects.update_or_create(
            merchant=seller,
            wine=bottle,
            terms="",
            defaults={
                "price_usd": event.new_price_usd,
                "occurred_at": event.occurred_at,
                "event_id": event.event_id,
                "seen_at": event.occurred_at,
                "updated_at": timezone.now(),
            },
        )
        publish([event.as_message()])
    return event


def _mint() -> str:
    from jobs.messages import new_event_id

    return new_event_id()
