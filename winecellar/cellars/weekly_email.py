"""Reads what the weekly email says of cellars: their value, and what to drink next."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Sequence
from datetime import date, datetime, timedelta
from decimal import Decimal
from typing import NamedTuple

from django.utils import timezone

from alerts.deliver.digest.content import DrinkReminder
from pricing.money.amounts import format_money
from pricing.names.display_names import with_producer
from winecellar.cellars.bottles.bottle_list import HeldBottles
from winecellar.cellars.bottles.browsing import DRINK_NEXT, OVERDUE, choose_bottles, is_overdue, is_ready
from winecellar.cellars.bottles.labels import format_drink_window
from winecellar.cellars.matching.facts import describe_cellars
from winecellar.cellars.models import Cellar, Valuation
from winecellar.cellars.user_cellars import find_cellar_ids
from winecellar.cellars.valuation.values_now import list_values

DAY, WEEK = timedelta(days=1), timedelta(days=7)


class WeeklyCellarValue(NamedTuple):
    """The value of a cellar in its currency. `before` is the same without the week's price changes, or None."""

    currency: str
    value: Decimal
    before: Decimal | None


def weekly_cellar_values(user_ids: Collection[int], *, on: date) -> dict[int, WeeklyCellarValue]:
    """Returns the values by user on a day, or on the day before if that night was missed: 2 queries."""
    cellar_ids = find_cellar_ids(user_ids)
    nights_by_cellar = defaultdict(list)
    for night in Valuation.objects.filter(cellar__in=cellar_ids.values(), day__gt=on - WEEK, day__lte=on):
        nights_by_cellar[night.cellar_id].append(night)
    values = {}
    for user_id, cellar_id in cellar_ids.items():
        nights = nights_by_cellar[cellar_id]
        if nights and nights[-1].day >= on - DAY and nights[-1].bottles:
            last = nights[-1]
            change = _sum_price_changes(nights, last.currency)
            values[user_id] = WeeklyCellarValue(last.currency, last.value, last.value - change if change else None)
    return values


def weekly_price_change(cellar: Cellar, *, on: date) -> Decimal | None:
    """Returns what prices have added to a cellar's value in the last seven nights: 1 query."""
    nights = Valuation.objects.filter(cellar=cellar, day__gt=on - WEEK, day__lte=on)
    return _sum_price_changes(list(nights), cellar.currency)


def _sum_price_changes(nights: Sequence[Valuation], currency: str) -> Decimal | None:
    """Returns None if a night has no record of it, or is in another currency."""
    changes = [night.price_change for night in nights if night.price_change is not None and night.currency == currency]
    return sum(changes, Decimal(0)) if len(changes) == len(nights) else None


def drink_reminders(user_ids: Sequence[int]) -> dict[int, DrinkReminder]:
    """Returns what to drink, by user, for those who want to be reminded: 5 queries and 2 for each of their cellars."""
    cellar_ids = find_cellar_ids(user_ids, only_with_reminder=True)
    if not cellar_ids:
        return {}
    now = timezone.now()
    cellars = Cellar.objects.in_bulk(cellar_ids.values())
    describe_cellars(cellars)
    ready = choose_bottles(cellars, is_ready(now.year), year=now.year, limit=DRINK_NEXT)
    overdue = choose_bottles(cellars, is_overdue(now.year), year=now.year, limit=OVERDUE)
    reminders = {pk: _remind(cellar, ready[pk], overdue[pk], now) for pk, cellar in cellars.items()}
    return {user_id: reminders[pk] for user_id, pk in cellar_ids.items() if pk in reminders}


def _remind(
    cellar: Cellar, ready: Sequence[HeldBottles], overdue: Sequence[HeldBottles], now: datetime
) -> DrinkReminder:
    lines = list_values(cellar, now=now, ids=[row.id for row in (*ready, *overdue)])
    prices = {line.bottle_id: format_money(line.unit_value, cellar.currency) for line in lines if line.unit_value}
    return DrinkReminder(
        ready=[_describe(row, prices.get(row.id, ""), now.year) for row in ready],
        overdue=[_describe(row, prices.get(row.id, ""), now.year) for row in overdue],
    )


def _describe(row: HeldBottles, price: str, year: int) -> str:
    """Returns, for example, “Ch. Montrose 2016: Cellar, A1 · drink by 2040 · $154.00 each”."""
    name = f"{with_producer(row.name, row.producer)} {row.vintage_label}".strip()
    details = (row.place, format_drink_window(row, year), price and f"{price} each")
    return f"{name}: {' · '.join(filter(None, details))}"
