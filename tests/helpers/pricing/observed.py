"""Helpers of the tests of prices: observations, messages as consumers receive them, and the log as it was written."""

from contextlib import AbstractContextManager
from datetime import date, datetime
from decimal import Decimal
from typing import Any
from unittest import mock

from jobs import testing
from jobs.messages import Message, dumps
from pricing.currencies import rate_loading
from pricing.models import AnyOffer, Merchant, Wine
from pricing.money.rates import PublishedRate
from pricing.money.reference_rates import reference_rates
from pricing.price_rules import PriceObservation
from tests.helpers.cast import NOW


def seen(price: str, at: datetime = NOW, wine_id: str = "wn_4417") -> PriceObservation:
    return PriceObservation(wine_id, Decimal(price), at)


def load_rates(day: str, **per_eur: str) -> None:
    """What one euro was worth on that day; the euro's own 1 comes with it."""
    on = date.fromisoformat(day)
    published = [PublishedRate(on, currency, Decimal(rate)) for currency, rate in {"EUR": "1", **per_eur}.items()]
    rate_loading.save_rates(published, source="test")


def as_an_older_release() -> AbstractContextManager[Any]:
    """Within the block there are no reference rates, so prices without a loaded rate are held."""
    return mock.patch.dict(reference_rates(), clear=True)


def make_offer(merchant: Merchant, wine: Wine, price: str = "189.00", at: datetime = NOW) -> AnyOffer:
    return AnyOffer.objects.create(
        merchant=merchant, wine=wine, price_usd=Decimal(price), occurred_at=at, seen_at=at, event_id="evt_first"
    )


def received(body: Any, *, type_: str = "wine.price_changed") -> Message:
    """A message as a subscription is handed it; `body` is JSON text or a value."""
    text = body if isinstance(body, str) else dumps(body)
    return Message(
        id=1,
        message_id=1,
        event_id="evt_1",
        type=type_,
        key="wn_4417",
        body_text=text,
        attributes_text=None,
        published_at_text=NOW.isoformat(),
        receive_count=1,
    )


def published() -> list[dict[str, Any]]:
    """The message log in publication order; numbers of the body as Decimal. Without those about search documents."""
    names = ("id", "event_id", "type", "key", "body", "attributes")
    messages = [message for message in testing.published() if message.type not in {"wine.described", "wine.indexed"}]
    return [{name: getattr(message, name) for name in names} for message in messages]
