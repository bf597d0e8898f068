"""Publishes the events of the broken release that causes the incident."""

from __future__ import annotations

import json
from datetime import UTC, timedelta
from decimal import Decimal

from django.db import transaction
from django.utils import timezone

from jobs.messages import NewMessage, new_event_id
from jobs.outbox import publish
from pricing.events import PRICE_CHANGED
from pricing.feeds import raw_requests
from pricing.feeds.raw_requests import FeedRequest
from pricing.models import AnyOffer, Merchant, RawBody, Wine

# A release of a feed adapter loses new_price_usd and pads the currency. The merchant's requests were valid and are
# stored; the 341 events made of them within twenty minutes break the contract. Three of the requests cannot repair
# their events: two are about another wine, one is no longer stored.
MESSAGES = 341
BROKEN = 3
OLD_PRICE, NEW_PRICE = Decimal("189.00"), Decimal("154.00")


def publish_broken_events(merchant: Merchant, *, count: int = MESSAGES, broken: int = BROKEN) -> list[str]:
    """Publishes the events that the broken release made of the merchant's requests. Returns the event ids in order."""
    now = timezone.now()
    messages = []
    for number, wine in enumerate(_create_wines(count)):
        at = (now - timedelta(minutes=21) + timedelta(minutes=20) * number / count).replace(microsecond=0)
        occurred_at = at.astimezone(UTC).isoformat().replace("+00:00", "Z")
        price = {
            "wine_id": "wn_9999" if number < broken - 1 else wine.pk,
            "price": float(NEW_PRICE),
            "currency": "USD",
            "occurred_at": occurred_at,
        }
        headers = {"content-type": "application/json"}
        request = FeedRequest(merchant, "price-changes", headers, json.dumps(price).encode(), at)
        attributes = raw_requests.save_body(request)
        if number == broken - 1:
            RawBody.objects.filter(pk=attributes["raw_body"]).delete()
        event_id = new_event_id()
        AnyOffer.objects.create(
            merchant=merchant, wine=wine, price_usd=NEW_PRICE, occurred_at=at, seen_at=at, event_id=event_id
        )
        event = {
            "event_id": event_id,
            "type": PRICE_CHANGED,
            "occurred_at": occurred_at,
            "wine_id": wine.pk,
            "wine_name": wine.full_name,
            "merchant_id": merchant.pk,
            "old_price_usd": OLD_PRICE,
            "currency": "USD ",
        }
        messages.append(NewMessage(PRICE_CHANGED, wine.pk, event, event_id=event_id, attributes=attributes))
    with transaction.atomic():
        return publish(messages)


def _create_wines(count: int) -> list[Wine]:
    wines = [
        Wine(
            id=f"wn_{7000 + number}",
            name=f"Château {number}",
            producer=f"Château {number}",
            vintage=2016,
            colour="red",
            country="France",
            region="Saint-Estèphe",
        )
        for number in range(count)
    ]
    Wine.objects.bulk_create(wines, ignore_conflicts=True)
    return wines
