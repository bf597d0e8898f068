"""Reads cellars, their bottles and their valuations, for pages, the weekly email and the export."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence, Set
from dataclasses import dataclass
from datetime import UTC, date, datetime, time, timedelta
from decimal import ROUND_HALF_UP, Decimal
from typing import Any, NamedTuple

from django.conf import settings
from django.db.models import F, Q
from django.utils import timezone

from jobs.lib.database import fetch_tuples
from jobs.messages import dumps
from pricing.display_names import with_producer
from pricing.history.chart import PriceChart, draw
from pricing.history.price_steps import PriceStep
from pricing.listings.bottle_sizes import BOTTLE_ML
from pricing.models import Wine
from pricing.search.text import fold
from winecellar.cellars.bottle_list import (
    MAX_SEARCH_WORDS,
    HeldBottles,
    list_ready_bottles,
    name_with_vintage,
    suggest_drink_window,
    vintage_label,
)
from winecellar.cellars.files.parsed_rows import BottleDetails, ConsumptionDetails, Lot
from winecellar.cellars.imports import STORED_DETAILS
from winecellar.cellars.labels import format_drink_window
from winecellar.cellars.models import (
    EXACT_DECIMALS,
    Bottle,
    Cellar,
    Consumption,
    Import,
    Night,
    Valuation,
    ValuationLines,
)
from winecellar.cellars.valuation_rules import (
    CENT,
    USD,
    Amount,
    OfferPrice,
    Source,
    ValuationBasis,
    ValuationLine,
    ValueChange,
    explain_change,
    value_bottle,
)

MAX_REMINDERS = 5
TEN_PLACES = Decimal("0.0000000001")
# Rates are published against the euro. Of each currency the last day counts, however old: a cellar whose currency is no
# longer published is valued at its last rate rather than not at all. The recursion jumps from currency to currency in
# the index, instead of reading all days.
LATEST_RATES = """
WITH RECURSIVE code (currency) AS (
    SELECT min(currency) FROM pricing_exchangerate
    UNION ALL
    SELECT (SELECT min(currency) FROM pricing_exchangerate WHERE currency > code.currency) FROM code
    WHERE code.currency IS NOT NULL
)
SELECT code.currency, latest.per_usd FROM code CROSS JOIN LATERAL (
    SELECT rate.per_eur / dollar.per_eur AS per_usd
    FROM pricing_exchangerate rate JOIN pricing_exchangerate dollar ON dollar.day = rate.day AND dollar.currency = 'USD'
    WHERE rate.currency = code.currency AND rate.day <= %s ORDER BY rate.day DESC LIMIT 1
) latest
"""
# The best current price of each wine, and its last known one. valuation.py has the same rules for a past night.
OFFER_PRICES = f"""
WITH price AS (
    SELECT wine_id, coalesce(round(native_price / (%(rates)s::jsonb ->> native_currency)::numeric, {EXACT_DECIMALS}),
                             price_usd) AS usd,
           coalesce(withdrawn_at, seen_at) AS last_at,
           withdrawn_at IS NULL AND seen_at >= %(fresh_since)s AS is_current
    FROM pricing_offer WHERE wine_id = ANY(%(wines)s)
)
SELECT wine_id, size_ml, min(usd) FILTER (WHERE is_current), (array_agg(usd ORDER BY last_at DESC, usd))[1],
       max(last_at AT TIME ZONE 'UTC')::date
FROM price JOIN pricing_wine ON id = wine_id GROUP BY wine_id, size_ml
"""  # noqa: S608  (constants)


@dataclass(frozen=True, slots=True)
class ValueComparison:
    """The last valuation compared with an earlier one. `change` is None if the causes are unknown."""

    before: Valuation
    difference: Decimal
    change: ValueChange | None


class WeeklyCellarValue(NamedTuple):
    """The value of a cellar in its currency. `before` is that of a week ago; None if it cannot be compared."""

    currency: str
    value: Decimal
    before: Decimal | None


def rates_on(day: date) -> dict[str, Decimal]:
    """Returns the units of each currency for one US dollar: 1 query. Currencies without a rate are absent."""
    rates = {currency: rate.quantize(TEN_PLACES, ROUND_HALF_UP) for currency, rate in fetch_tuples(LATEST_RATES, [day])}
    return {**rates, USD: Decimal(1)}


def find_cellar(user_id: int) -> Cellar | None:
    return Cellar.objects.filter(owner_id=user_id).first()


# --- Valuations ------------------------------------------------------------------------------------------------


def latest_valuations(cellar: Cellar) -> list[Valuation]:
    """Returns the last two valuations in the cellar's currency, the latest first: 1 query, 2 after it was changed."""
    return _convert_valuations(Valuation.objects.filter(cellar=cellar).order_by("-day")[:2], cellar.currency)


def _convert_valuations(valuations: Iterable[Valuation], currency: str) -> list[Valuation]:
    """Converts totals in other currencies, each with the rate of its own night. Leaves out nights without a rate.

    `usd_rate` becomes that of the new currency; `factor` is set for the lines.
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
            row.currency, row.usd_rate, row.value = currency, rate, _round(row.value * row.factor)
        converted.append(row)
    return converted


def _round(amount: Decimal) -> Decimal:
    return amount.quantize(CENT, ROUND_HALF_UP)


def weekly_cellar_values(owner_ids: Collection[int], *, on: date) -> dict[int, WeeklyCellarValue]:
    """Returns the values by owner on a day, or on the day before if that night was missed: 1 query."""
    days = [on - timedelta(days=days_ago) for days_ago in (0, 1, 7, 8)]
    valuations: dict[int, dict[date, Valuation]] = {}
    for valuation in Valuation.objects.filter(cellar__owner__in=owner_ids, day__in=days).select_related("cellar"):
        valuations.setdefault(valuation.cellar.owner_id, {})[valuation.day] = valuation
    values = {}
    for owner_id, by_day in valuations.items():
        now, before = by_day.get(days[0]) or by_day.get(days[1]), by_day.get(days[2]) or by_day.get(days[3])
        if now is not None and now.bottles:
            is_comparable = before is not None and before.currency == now.currency
            values[owner_id] = WeeklyCellarValue(
                now.currency, now.value, before.value if before and is_comparable else None
            )
    return values


def list_valuation_lines(valuation: Valuation) -> list[ValuationLine]:
    """Returns the bottles of a valuation: 1 query. Old ones are deleted, so the list may be empty."""
    lines = ValuationLines.objects.filter(cellar_id=valuation.cellar_id, day=valuation.day).first()
    return [_make_line(lines, index, valuation.factor) for index in range(len(lines.bottle_ids))] if lines else []


def _make_line(lines: ValuationLines, index: int, factor: Decimal) -> ValuationLine:
    value = lines.unit_values[index]
    return ValuationLine(
        lines.bottle_ids[index],
        lines.quantities[index],
        value if value is None or factor == 1 else _round(value * factor),
        Source(lines.sources[index]),
        lines.seen_on[index],
    )


def compare_valuations(now: Valuation, before: Valuation) -> ValueComparison:
    """Explains the difference between two valuations in the same currency: 2 queries."""
    difference = now.value - before.value
    old, new = list_valuation_lines(before), list_valuation_lines(now)
    if (before.bottles and not old) or (now.bottles and not new):
        return ValueComparison(before, difference, None)
    change = explain_change(old, new, rate_before=before.usd_rate, rate_after=now.usd_rate)
    return ValueComparison(before, change.total, change)  # converted totals may differ from it by some cents


def top_movers(change: ValueChange, causes: Iterable[str], limit: int) -> dict[str, list[tuple[Bottle, Decimal]]]:
    """Returns the bottles that each cause changed most, with the amounts: 1 query. Deleted ones are left out."""
    largest = {cause: change.largest(cause, limit) for cause in causes}
    bottles = Bottle.objects.in_bulk({row.bottle_id for rows in largest.values() for row in rows})
    return {
        cause: [(bottles[row.bottle_id], getattr(row, cause)) for row in rows if row.bottle_id in bottles]
        for cause, rows in largest.items()
    }


def value_history(cellar: Cellar, last: Valuation, period: timedelta) -> tuple[PriceChart | None, list[Valuation]]:
    """Returns the chart and the valuations of a period, in the cellar's currency, the latest first: 1 or 2 queries."""
    nights = Valuation.objects.filter(cellar=cellar, day__gt=last.day - period).order_by("-day")
    valuations = _convert_valuations(nights, cellar.currency)
    steps = [
        PriceStep(datetime.combine(valuation.day, time(), UTC), "", valuation.value)
        for valuation in reversed(valuations)
    ]
    has_chart = len(steps) > 1 and any(step.price_usd for step in steps)
    return (draw(steps, since=steps[0].at, until=steps[-1].at) if has_chart else None), valuations


# --- Bottles ---------------------------------------------------------------------------------------------------


VALUED_COLUMNS = ("own_value", "own_currency", "paid", "paid_currency", "wine__colour")


def list_bottles(cellar: Cellar, *, now: datetime, **filters: Any) -> list[HeldBottles]:
    """Returns a cellar's bottles with their current values: 3 queries. Without `filters`, skips empty rows.

    The values follow the rules of the nightly valuation. Bottles without a drinking window get a suggestion.
    """
    return _list_bottles([cellar], now, filters or {"quantity__gt": 0})[cellar.pk]


def _list_bottles(
    cellars: Sequence[Cellar], now: datetime, filters: Mapping[str, Any]
) -> defaultdict[int, list[HeldBottles]]:
    columns = HeldBottles._fields[: HeldBottles._fields.index("unit_value")]
    rows = Bottle.objects.filter(cellar__in=cellars, **filters).order_by("id")
    found = [
        (HeldBottles(*row[: len(columns)]), *row[len(columns) :])
        for row in rows.values_list(*columns, "cellar_id", *VALUED_COLUMNS)
    ]
    rates = rates_on(now.date())
    offers = _find_offer_prices({bottle.wine_id for bottle, *_ in found if bottle.wine_id}, rates, now)
    basis = {each.pk: ValuationBasis(each.currency, rates, each.scales_by_size) for each in cellars}
    bottles: defaultdict[int, list[HeldBottles]] = defaultdict(list)
    for bottle, cellar_id, *amounts in found:
        offer = offers.get(bottle.wine_id or "")
        bottles[cellar_id].append(_value_bottles(bottle, offer, basis[cellar_id], *amounts))
    return bottles


def _value_bottles(
    bottle: HeldBottles,
    offer: OfferPrice | None,
    basis: ValuationBasis,
    own_value: Decimal | None,
    own_currency: str,
    paid: Decimal | None,
    paid_currency: str,
    wine_colour: str | None,
) -> HeldBottles:
    price = Amount(paid, paid_currency) if paid else None
    own = Amount(own_value, own_currency) if own_value else None
    value = value_bottle(basis=basis, size_ml=bottle.size_ml, own=own, offer=offer, paid=price)
    bottle = bottle._replace(
        unit_value=value.amount,
        source=value.source,
        seen_on=value.seen_on,
        unit_paid=basis.convert(price) if price else None,
    )
    if bottle.drink_from is None and bottle.drink_until is None:
        usd = value.amount and value.amount / basis.rates.get(basis.currency, 1) * BOTTLE_ML / bottle.size_ml
        if window := suggest_drink_window(bottle.colour or wine_colour or "", bottle.vintage, usd):
            return bottle._replace(drink_from=window[0], drink_until=window[1], is_suggested=True)
    return bottle


def _find_offer_prices(wine_ids: Set[str], rates: Mapping[str, Decimal], now: datetime) -> dict[str, OfferPrice]:
    """Returns the best current offer of each wine, or else its last known one: 1 query, none without wines."""
    if not wine_ids:
        return {}
    values = {
        "wines": list(wine_ids),
        "rates": dumps({currency: f"{rate:f}" for currency, rate in rates.items()}),
        "fresh_since": now - settings.VALUATION_OFFER_FRESH,
    }
    return {
        wine_id: OfferPrice(last, size_ml, last_on) if best is None else OfferPrice(best, size_ml)
        for wine_id, size_ml, best, last, last_on in fetch_tuples(OFFER_PRICES, values)
    }


def drink_reminders(owner_ids: Sequence[int]) -> dict[int, list[str]]:
    """Returns the wines to drink next, by owner, for those who want to be reminded: 4 queries, or 1 if nobody does."""
    cellars = list(Cellar.objects.filter(owner__in=owner_ids, drink_reminder=True))
    if not cellars:
        return {}
    now = timezone.now()
    bottles = _list_bottles(cellars, now, {"quantity__gt": 0})
    return {
        cellar.owner_id: [
            f"{with_producer(bottle.name, bottle.producer)} {bottle.vintage_label}".strip()
            + f": {format_drink_window(bottle, now.year)}"
            for bottle in list_ready_bottles(bottles[cellar.pk], now.year)[:MAX_REMINDERS]
        ]
        for cellar in cellars
    }


def list_orders(cellar: Cellar) -> list[Bottle]:
    """Returns the bottles that are not delivered yet: 1 query."""
    return list(Bottle.objects.filter(cellar=cellar, on_order__gt=0))


class DiaryEntry(NamedTuple):
    """Bottles that left the cellar. Finished wines that nobody wrote an entry for have no `entry_id` and no date."""

    bottle_id: int
    name: str
    producer: str
    vintage: int | None
    non_vintage: bool
    size_ml: int
    colour: str
    region: str
    country: str
    left: int  # bottles in the cellar
    wine_id: str | None
    entry_id: int | None
    on: date | None
    quantity: int | None
    how: str | None
    rating: int | None
    note: str | None

    @property
    def vintage_label(self) -> str:
        return vintage_label(self.vintage, non_vintage=self.non_vintage)

    @property
    def how_label(self) -> str:
        """Returns what happened to the bottles, unless they were drunk."""
        return Consumption.How(self.how).label if self.how and self.how != Consumption.How.DRUNK else ""


DIARY_BOTTLE = ("name", "producer", "vintage", "non_vintage", "size_ml", "colour", "region", "country", "quantity")
DIARY_ENTRY = tuple(f"consumptions__{name}" for name in ("id", "on", "quantity", "how", "rating", "note"))


def list_diary(cellar: Cellar, search: str = "") -> list[DiaryEntry]:
    """Returns the diary, the latest first: 1 query. Every word of the search must occur."""
    is_finished = Q(consumptions__isnull=False) | Q(quantity=0, on_order=0)
    rows = Bottle.objects.filter(is_finished, cellar=cellar).order_by(
        F("consumptions__on").desc(nulls_last=True), "-consumptions__id", "name", "pk"
    )
    entries = [DiaryEntry(*row) for row in rows.values_list("pk", *DIARY_BOTTLE, "wine_id", *DIARY_ENTRY)]
    words = fold(search).split()[:MAX_SEARCH_WORDS]
    return [entry for entry in entries if _has_words(entry, words)] if words else entries


def _has_words(entry: DiaryEntry, words: list[str]) -> bool:
    texts = (entry.name, entry.producer, entry.vintage_label, entry.region, entry.country, entry.note or "")
    text = fold(" ".join(texts))
    return all(word in text for word in words)


def find_entry(cellar: Cellar, entry_id: int) -> Consumption:
    """Raises Consumption.DoesNotExist, also for other users' entries. 1 query."""
    return Consumption.objects.select_related("bottle").get(pk=entry_id, bottle__cellar=cellar)


def find_bottle(cellar: Cellar, bottle_id: int) -> Bottle:
    """Raises Bottle.DoesNotExist, also for other users' bottles. 1 query."""
    return Bottle.objects.select_related("wine").get(pk=bottle_id, cellar=cellar)


def bottles_of_wine(*, user_id: int, wine_id: str) -> list[Bottle]:
    """Returns a user's bottles of a wine, the largest lot first: 1 query."""
    bottles = Bottle.objects.filter(cellar__owner_id=user_id, wine_id=wine_id, quantity__gt=0)
    return list(bottles.order_by("-quantity", "pk").only("quantity", "size_ml", "location"))


def bottle_value_history(bottle: Bottle, cellar: Cellar) -> list[tuple[Valuation, ValuationLine]]:
    """Returns the values of a bottle in the cellar's currency, the latest first: at most 3 queries.

    Goes back as far as valuation lines are kept.
    """
    rows = ValuationLines.objects.filter(cellar=cellar, bottle_ids__contains=[bottle.pk]).order_by("-day")
    lines = {row.day: row for row in rows}
    valuations = Valuation.objects.filter(cellar=cellar, day__in=list(lines)).order_by("-day")
    return [
        (valuation, _make_line(line, line.bottle_ids.index(bottle.pk), valuation.factor))
        for valuation in _convert_valuations(valuations, cellar.currency)
        for line in [lines[valuation.day]]
    ]


class MatchedWines(NamedTuple):
    """The wines of a previewed import, each with its name in the file. Guesses begin with their index."""

    matches: list[tuple[str, Wine]]
    guesses: list[tuple[int, str, Wine]]


def list_matched_wines(import_: Import) -> MatchedWines:
    """Returns the wines that a preview has found: 1 query, or none if there are none."""
    links = {(_name_in_file(*bottle), wine_id) for *bottle, wine_id, _ in import_.links}
    wine_ids = {wine_id for _, wine_id in links} | {guess[-1] for guess in import_.guesses}
    wines = Wine.objects.defer("names", "words").in_bulk(wine_ids) if wine_ids else {}
    return MatchedWines(
        [(name, wines[wine_id]) for name, wine_id in sorted(links) if wine_id in wines],
        [
            (number, _name_in_file(*bottle), wines[wine_id])
            for number, (*bottle, wine_id) in enumerate(import_.guesses)
            if wine_id in wines
        ],
    )


def _name_in_file(name: str, vintage: int | None, non_vintage: bool, *_: object) -> str:
    return name_with_vintage(name, vintage, non_vintage=non_vintage)


def export_lots(cellar: Cellar) -> Iterator[Lot]:
    """Yields a cellar's bottles and its diary, for our own file format: 2 queries."""
    entries: dict[int, list[ConsumptionDetails]] = {}
    columns = ("bottle_id", *ConsumptionDetails._fields)
    diary = Consumption.objects.filter(bottle__cellar=cellar).order_by("on", "id").values_list(*columns)
    for bottle_id, *entry in diary.iterator():
        entries.setdefault(bottle_id, []).append(ConsumptionDetails(*entry))
    rows = Bottle.objects.filter(cellar=cellar).order_by("id")
    for pk, keys, quantity, on_order, wine_id, *details in rows.values_list(
        "pk", "keys", "quantity", "on_order", "wine_id", *STORED_DETAILS
    ).iterator():
        yield Lot(
            BottleDetails(*details)._replace(wine_id=wine_id or ""), quantity, keys, on_order, entries.get(pk, [])
        )
