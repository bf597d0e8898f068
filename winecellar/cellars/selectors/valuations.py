"""Reads a cellar's nightly valuations, and compares its value now with them.

The value now stands for today, so that a page has only one figure for it. Nightly valuations stand for earlier days.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import date, datetime, time, timedelta
from decimal import ROUND_HALF_UP, Decimal
from typing import NamedTuple

from pricing.history.chart_drawing import PriceChart, draw
from pricing.money import CENT
from pricing.money.conversion import Converted
from pricing.offers.price_steps import PriceStep
from winecellar.cellars.bottle_list import HeldBottles
from winecellar.cellars.models import Bottle, Cellar, Night, Valuation, ValuationLines
from winecellar.cellars.selectors.cellars import find_cellar_ids, rates_on
from winecellar.cellars.valuation_rules import USD, Source
from winecellar.cellars.value_changes import BottleChange, ValuationLine, ValueChange, explain_change

NO_BOTTLE = 0


@dataclass(frozen=True, slots=True)
class ValueComparison:
    """The value now compared with a night's. `change` is None if the causes are unknown."""

    before: Valuation
    difference: Decimal
    change: ValueChange | None


class WeeklyCellarValue(NamedTuple):
    """The value of a cellar in its currency. `before` is that of a week ago; None if it cannot be compared."""

    currency: str
    value: Decimal
    before: Decimal | None


def last_valuation(cellar: Cellar, *, before: date) -> Valuation | None:
    """Returns the last valuation before a day, in the cellar's currency: 1 query, 2 after that was changed."""
    nights = Valuation.objects.filter(cellar=cellar, day__lt=before).order_by("-day")[:1]
    return next(iter(convert_valuations(nights, cellar.currency)), None)


def list_valuations(cellar: Cellar, *, before: date, period: timedelta) -> list[Valuation]:
    """Returns the valuations of the period before a day in the same way, the latest first."""
    nights = Valuation.objects.filter(cellar=cellar, day__gte=before - period, day__lt=before).order_by("-day")
    return convert_valuations(nights, cellar.currency)


def convert_valuations(valuations: Iterable[Valuation], currency: str) -> list[Valuation]:
    """Converts totals in other currencies, each with the rate of its own night. Leaves out nights without a rate.

    `usd_rate` becomes that of the new currency; `factor` is set for the lines. Approximate values are Converted.
    """
    rows = list(valuations)
    others = [row.day for row in rows if row.currency != currency]
    nights = Night.objects.filter(day__in=others, rates__has_key=currency).in_bulk() if others else {}
    converted = []
    for row in rows:
        row.factor = Decimal(1)
        if row.currency != currency:
            if row.day not in nights:
                continue
            rate = Decimal(nights[row.day].rates[currency])
            row.factor = rate / row.usd_rate
            row.currency, row.usd_rate, row.value = currency, rate, Converted(_round(row.value * row.factor))
        elif row.is_converted or (row.is_converted is None and currency != USD):  # None: valued in dollars
            row.value = Converted(row.value)
        converted.append(row)
    return converted


def _round(amount: Decimal) -> Decimal:
    return amount.quantize(CENT, ROUND_HALF_UP)


def weekly_cellar_values(user_ids: Collection[int], *, on: date) -> dict[int, WeeklyCellarValue]:
    """Returns the values by user on a day, or on the day before if that night was missed: 2 queries."""
    cellar_ids = find_cellar_ids(user_ids)
    days = [on - timedelta(days=days_ago) for days_ago in (0, 1, 7, 8)]
    valuations: dict[int, dict[date, Valuation]] = {}
    for valuation in Valuation.objects.filter(cellar__in=cellar_ids.values(), day__in=days):
        valuations.setdefault(valuation.cellar_id, {})[valuation.day] = valuation
    values = {}
    for user_id, cellar_id in cellar_ids.items():
        by_day = valuations.get(cellar_id, {})
        now, before = by_day.get(days[0]) or by_day.get(days[1]), by_day.get(days[2]) or by_day.get(days[3])
        if now is not None and now.bottles:
            is_comparable = before is not None and before.currency == now.currency
            values[user_id] = WeeklyCellarValue(
                now.currency, now.value, before.value if before and is_comparable else None
            )
    return values


def list_valuation_lines(valuation: Valuation) -> list[ValuationLine]:
    """Returns the bottles of a valuation: 1 query. Old ones are deleted, so the list may be empty."""
    lines = ValuationLines.objects.filter(cellar_id=valuation.cellar_id, day=valuation.day).first()
    return [make_line(lines, index, valuation) for index in range(len(lines.bottle_ids))] if lines else []


def make_line(lines: ValuationLines, index: int, valuation: Valuation) -> ValuationLine:
    value, currency = lines.unit_values[index], lines.currencies[index] if lines.currencies else None
    if value is not None and (valuation.factor != 1 or currency not in (None, valuation.currency)):
        value = Converted(_round(value * valuation.factor))
    return ValuationLine(
        lines.bottle_ids[index],
        lines.quantities[index],
        value,
        Source(lines.sources[index]),
        lines.seen_on[index],
        currency,
    )


def compare_with_now(before: Valuation, bottles: Sequence[HeldBottles], *, now: datetime) -> ValueComparison:
    """Explains the difference between a night and the bottles' value now. The causes add up to it: up to 3 queries."""
    new = [ValuationLine(row.id, row.quantity, row.unit_value, row.source, row.seen_on) for row in bottles]
    difference = sum(line.value for line in new) - before.value
    old, rates = list_valuation_lines(before), rates_on(now.date())
    if (before.bottles and not old) or before.currency not in rates:
        return ValueComparison(before, difference, None)
    change = explain_change(old, new, rate_changes=_rate_changes(before, rates, {line.currency for line in old}))
    if rounding := difference - change.total:  # a converted total is not quite the sum of its converted lines
        change = ValueChange((*change.rows, BottleChange(NO_BOTTLE, rate=rounding)))
    return ValueComparison(before, difference, change)


def _rate_changes(
    before: Valuation, rates: Mapping[str, Decimal], currencies: Collection[str | None]
) -> dict[str, Decimal]:
    """Returns by what factor the value of each of these currencies has moved: 1 query if a third one is among them."""
    dollar = rates[before.currency] / before.usd_rate
    others = {code for code in currencies if code and code not in (USD, before.currency)}
    night = Night.objects.filter(day=before.day).first() if others else None
    old = night.rates if night else {}
    moved = {code: dollar * Decimal(old[code]) / rates[code] for code in others if code in old and code in rates}
    return {USD: dollar, **moved, before.currency: Decimal(1)}


def top_movers(change: ValueChange, causes: Iterable[str], limit: int) -> dict[str, list[tuple[Bottle, Decimal]]]:
    """Returns the bottles that each cause changed most, with the amounts: 1 query. Deleted ones are left out."""
    largest = {cause: change.largest(cause, limit) for cause in causes}
    bottles = Bottle.objects.in_bulk({row.bottle_id for rows in largest.values() for row in rows})
    return {
        cause: [(bottles[row.bottle_id], getattr(row, cause)) for row in rows if row.bottle_id in bottles]
        for cause, rows in largest.items()
    }


def draw_values(nights: Sequence[Valuation], value: Decimal, *, now: datetime) -> PriceChart | None:
    """Draws valuations, which are the latest first, and ends with the value now. Days are in the zone of `now`."""
    days = [(datetime.combine(night.day, time(), now.tzinfo), night.value) for night in reversed(nights)]
    today = datetime.combine(now.date(), time(), now.tzinfo)
    steps = [PriceStep(at, "", amount) for at, amount in (*days, (today, value))]
    if not nights or not any(step.price for step in steps):
        return None
    return draw(steps, since=steps[0].at, until=now, has_times=False)
