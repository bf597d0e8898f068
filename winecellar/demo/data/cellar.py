"""Fills the demo user's cellar: 90 days of consumption and nightly valuations, through the regular services."""

from __future__ import annotations

import csv
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime, time, timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any

from django.db import transaction
from django.utils import timezone

from pricing.models import Wine
from winecellar.cellars.bottles import services
from winecellar.cellars.bottles.authors import describe_wine_of
from winecellar.cellars.models import Bottle, Cellar
from winecellar.cellars.note_fields import NoteDetails
from winecellar.cellars.notes.services import add_note
from winecellar.cellars.valuation.nightly import value_cellars
from winecellar.demo.data.market import DAYS

CELLAR_FILE = Path(__file__).with_name("cellar.csv")
VALUATION_TIME = time(2)
# Days ago → the wine, its points and the note.
CONSUMED_WINES = {
    45: ("wn_4413", 91, "Ready now. Decant it for an hour."),
    21: ("wn_4714", 87, "Beginning to fade. Drink the last one soon."),
    2: ("wn_4518", 92, "Lovely with roast chicken."),
}
TASTED_WINES = {80: ("wn_4417", 96), 66: ("wn_4605", 95), 33: ("wn_4710", 93)}  # elsewhere, without a note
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
        if days_ago in CONSUMED_WINES:
            _consume_bottle(cellar, *CONSUMED_WINES[days_ago], slot - timedelta(hours=7))
        value_cellars(slot=slot, fenced=transaction.atomic, progress=lambda *_, **__: None, now=slot)
    for bottles in pending:
        _add_bottles(cellar, bottles, now)
    for days_ago, (wine_id, points) in TASTED_WINES.items():
        _rate_wine(cellar, wine_id, points, now - timedelta(days=days_ago))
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


def _consume_bottle(cellar: Cellar, wine_id: str, points: int, note: str, at: datetime) -> None:
    bottle_id = _find_bottle(cellar, wine_id).pk
    services.consume_bottles(
        cellar=cellar, bottle_id=bottle_id, quantity=1, how="drunk", on=at.date(), rating=points, note=note, now=at
    )


def _rate_wine(cellar: Cellar, wine_id: str, points: int, now: datetime) -> None:
    wine_and_day = describe_wine_of(_find_bottle(cellar, wine_id))
    wine_and_day["on"] = timezone.localdate(now)
    add_note(cellar=cellar, details=NoteDetails(**wine_and_day, rating=points), now=now)


def _find_bottle(cellar: Cellar, wine_id: str) -> Bottle:
    return Bottle.objects.get(cellar=cellar, wine_id=wine_id)
