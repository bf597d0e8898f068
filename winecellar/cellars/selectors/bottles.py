"""Reads a cellar's bottles with their values."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence, Set
from datetime import date, datetime
from decimal import Decimal
from typing import Any, NamedTuple

from django.conf import settings
from django.utils import timezone

from jobs.lib.database import fetch_tuples
from jobs.messages import dumps
from pricing.currencies.display_currency import latest_converter
from pricing.models import Wine
from pricing.money.conversion import Converted, CurrencyAmount
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.names.display_names import with_producer
from pricing.offers.store import SHOP_OFFERS
from winecellar.cellars.bottle_list import HeldBottles, list_ready_bottles, name_with_vintage, suggest_drink_window
from winecellar.cellars.files.parsed_rows import BottleDetails, ConsumptionDetails, Lot
from winecellar.cellars.import_plan import STORED_DETAILS
from winecellar.cellars.labels import format_drink_window
from winecellar.cellars.models import EXACT_DECIMALS, Bottle, Cellar, Consumption, Import, Valuation, ValuationLines
from winecellar.cellars.selectors.cellars import cellar_id_of, find_cellar_ids, rates_on
from winecellar.cellars.selectors.valuations import convert_valuations, make_line
from winecellar.cellars.valuation_rules import Amount, OfferPrice, Source, ValuationBasis, value_bottle
from winecellar.cellars.value_changes import ValuationLine

MAX_REMINDERS = 5
# The best current price of each wine, or else its last known one. Prices without tax count only if the wine has no
# others. valuation.py has the same rules for a past night.
OFFER_PRICES = f"""
WITH price AS (
    SELECT wine_id, coalesce(round(native_price / (%(rates)s::jsonb ->> native_currency)::numeric, {EXACT_DECIMALS}),
                             price_usd) AS usd,
           coalesce(native_price, price_usd) AS amount, coalesce(nullif(native_currency, ''), 'USD') AS currency,
           coalesce(withdrawn_at, seen_at) AS last_at,
           withdrawn_at IS NULL AND seen_at >= %(fresh_since)s AS is_current,
           is_untaxed = bool_and(is_untaxed) OVER (PARTITION BY wine_id) AS counts
    FROM {SHOP_OFFERS} offer WHERE wine_id = ANY(%(wines)s)
)
SELECT DISTINCT ON (wine_id) wine_id, usd, size_ml,
       CASE WHEN NOT is_current THEN (last_at AT TIME ZONE 'UTC')::date END, amount, currency
FROM price JOIN pricing_wine ON id = wine_id WHERE counts
ORDER BY wine_id, is_current DESC, CASE WHEN NOT is_current THEN last_at END DESC, usd, currency
"""  # noqa: S608  (constants)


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
    stated = {Source.OWN: own, Source.PAID: price}.get(value.source, offer and offer.stated)
    if isinstance(value.amount, Converted) and stated:  # so that the page names the date of the rate
        value.amount.rate = latest_converter().older_rate(stated.currency, basis.currency)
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
        wine_id: OfferPrice(usd, size_ml, seen_on, CurrencyAmount(amount, currency))
        for wine_id, usd, size_ml, seen_on, amount, currency in fetch_tuples(OFFER_PRICES, values)
    }


def drink_reminders(user_ids: Sequence[int]) -> dict[int, list[str]]:
    """Returns the wines to drink next, by user, for those who want to be reminded: 5 queries, or 1 if nobody does."""
    cellar_ids = find_cellar_ids(user_ids, only_with_reminder=True)
    cellars = list(Cellar.objects.filter(pk__in=cellar_ids.values()))
    if not cellars:
        return {}
    now = timezone.now()
    bottles = _list_bottles(cellars, now, {"quantity__gt": 0})
    return {
        user_id: [
            f"{with_producer(bottle.name, bottle.producer)} {bottle.vintage_label}".strip()
            + f": {format_drink_window(bottle, now.year)}"
            for bottle in list_ready_bottles(bottles[cellar_id], now.year)[:MAX_REMINDERS]
        ]
        for user_id, cellar_id in cellar_ids.items()
    }


def list_orders(cellar: Cellar) -> list[Bottle]:
    """Returns the bottles that are not delivered yet: 1 query."""
    return list(Bottle.objects.filter(cellar=cellar, on_order__gt=0))


def find_bottle(cellar: Cellar, bottle_id: int) -> Bottle:
    """Raises Bottle.DoesNotExist, also for other users' bottles. 1 query."""
    return Bottle.objects.select_related("wine", "author").get(pk=bottle_id, cellar=cellar)


def bottles_of_wine(*, user_id: int, wine_id: str) -> list[Bottle]:
    """Returns a user's bottles of a wine, the largest lot first: 1 query."""
    bottles = Bottle.objects.filter(cellar=cellar_id_of(user_id), wine_id=wine_id, quantity__gt=0)
    return list(bottles.order_by("-quantity", "pk").only("quantity", "size_ml", "location"))


def bottle_value_history(bottle: Bottle, cellar: Cellar, *, before: date) -> list[tuple[Valuation, ValuationLine]]:
    """Returns the values of a bottle before a day, in the cellar's currency, the latest first: at most 3 queries.

    Goes back as far as valuation lines are kept.
    """
    rows = ValuationLines.objects.filter(cellar=cellar, day__lt=before, bottle_ids__contains=[bottle.pk]).order_by(
        "-day"
    )
    lines = {row.day: row for row in rows}
    valuations = Valuation.objects.filter(cellar=cellar, day__in=list(lines)).order_by("-day")
    return [
        (valuation, make_line(line, line.bottle_ids.index(bottle.pk), valuation))
        for valuation in convert_valuations(valuations, cellar.currency)
        for line in [lines[valuation.day]]
    ]


class MatchedWines(NamedTuple):
    """The wines of a previewed import, each with its name in the file. The others begin with their index."""

    matches: list[tuple[str, Wine]]
    guesses: list[tuple[int, str, Wine]]
    suggestions: list[tuple[int, str, list[Wine]]]


def list_matched_wines(import_: Import) -> MatchedWines:
    """Returns the wines that a preview has found: 1 query, or none if there are none."""
    links = {(_name_in_file(*bottle), wine_id) for *bottle, wine_id, _ in import_.links}
    wine_ids = {wine_id for _, wine_id in links} | {guess[-1] for guess in import_.guesses}
    suggestions = import_.report.get("suggestions", ())
    wine_ids.update(wine_id for *_, found in suggestions for wine_id in found)
    wines = Wine.objects.defer("names").in_bulk(wine_ids) if wine_ids else {}
    return MatchedWines(
        [(name, wines[wine_id]) for name, wine_id in sorted(links) if wine_id in wines],
        [
            (number, _name_in_file(*bottle), wines[wine_id])
            for number, (*bottle, wine_id) in enumerate(import_.guesses)
            if wine_id in wines
        ],
        [
            (number, _name_in_file(*bottle), [wines[wine_id] for wine_id in found if wine_id in wines])
            for number, (*bottle, found) in enumerate(suggestions)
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
