"""Stores and reads a wine's prices by day. The `analytics-rollup` subscription updates them.

An event that arrives twice or late leaves the rows as if it had arrived once and in time, except for a low at which the
wine could be bought. Updates and rebuilds lock the table before they read, so that neither overwrites the other.
"""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any

from django.db import router, transaction

from jobs.lib.database import by_index, execute, fetch_tuples, pipelined, run
from jobs.messages import Message, dumps
from pricing.events import AVAILABILITY_TYPES, AvailabilityChanged, PriceChanged
from pricing.history.daily_prices import DailyPrices, Day, days_for
from pricing.history.observations import load_observations
from pricing.models import DailyPrice, Wine
from pricing.offers.price_steps import ObservedPrice, PriceOf, in_dollars
from pricing.offers.selectors import load_offers
from pricing.shopper import OfferKey

WINES_PER_TRANSACTION = 1_000
COLUMNS = ("low", "high", "close", "average", "offers")
Days = dict[str, list[Day]]
Observations = dict[str, list[ObservedPrice]]

LOCK_FOR_UPDATE = "LOCK TABLE pricing_dailyprice IN ROW EXCLUSIVE MODE"
LOCK_FOR_REBUILD = "LOCK TABLE pricing_dailyprice IN SHARE ROW EXCLUSIVE MODE"
# For each wine the rows since a day, and the last one before.
READ = """
SELECT d.wine_id, d.day, d.low, d.high, d.close, d.average, d.offers, d.asked::text, d.amounts::text
FROM jsonb_to_recordset(%s::jsonb) AS since (wine_id text, day date)
JOIN pricing_dailyprice d ON d.wine_id = since.wine_id AND d.day >= coalesce(
    (SELECT max(b.day) FROM pricing_dailyprice b WHERE b.wine_id = since.wine_id AND b.day < since.day), since.day)
ORDER BY d.wine_id, d.day
"""
UPSERT = """
INSERT INTO pricing_dailyprice (wine_id, day, low, high, close, average, offers, asked, amounts)
SELECT wine_id, day, low, high, close, average, offers, asked, amounts
FROM jsonb_to_recordset(%s::jsonb) AS d (wine_id text, day date, low numeric, high numeric, close numeric,
                                         average numeric, offers integer, asked jsonb, amounts jsonb)
ON CONFLICT (wine_id, day) DO UPDATE SET low = excluded.low, high = excluded.high, close = excluded.close,
    average = excluded.average, offers = excluded.offers, asked = excluded.asked, amounts = excluded.amounts
"""
ALL_DAYS = "SELECT day, asked::text, amounts::text FROM pricing_dailyprice WHERE wine_id = %s ORDER BY day"


def all_days(wine_id: str, price_of: PriceOf = in_dollars) -> list[Day]:
    """Returns a shopper's best prices on all days of a wine, in order: 1 query. They may be seconds behind."""
    rows = fetch_tuples(ALL_DAYS, [wine_id], using=router.db_for_read(DailyPrice))
    return days_for((Day(day, **_parse_offers(asked, amounts)) for day, asked, amounts in rows), price_of)


def record(messages: Sequence[Message]) -> None:
    """Handles price events, and withdrawn and returned offers. Raises PermanentError for an invalid one."""
    observations: Observations = defaultdict(list)
    for message in messages:
        wine_id, observation = parse_observation(message)
        observations[wine_id].append(observation)
    days, outdated = _read_days(
        {wine_id: min(observation.at for observation in found) for wine_id, found in observations.items()}
    )
    _save(_changed_days(observations, days), outdated)


def rebuild(wine_ids: Sequence[str] | None = None, *, progress: Callable[[int, int], None] | None = None) -> int:
    """Rebuilds the rows of these wines, or of all, from the price history and the offers. Returns their number.

    `progress` receives the number of wines done, and of all.
    """
    wines = sorted(wine_ids) if wine_ids is not None else list(Wine.objects.order_by("pk").values_list("pk", flat=True))
    rows = 0
    for start in range(0, len(wines), WINES_PER_TRANSACTION):
        batch = wines[start : start + WINES_PER_TRANSACTION]
        with transaction.atomic():
            execute(LOCK_FOR_REBUILD)
            DailyPrice.objects.filter(wine__in=batch).delete()
            rows += _save(_changed_days(_read_history(batch), {}))
        if progress:
            progress(start + len(batch), len(wines))
    return rows


def parse_observation(message: Message) -> tuple[str, ObservedPrice]:
    """Returns the wine and the price in an event. Raises PermanentError for an invalid one."""
    if message.type in AVAILABILITY_TYPES:
        change = AvailabilityChanged.parse(message)
        if not change.offered:
            return change.wine_id, ObservedPrice(change.occurred_at, change.merchant_id, None, terms=change.terms)
        price = (change.price_usd, change.native_price, change.native_currency)
        return change.wine_id, ObservedPrice(change.occurred_at, change.merchant_id, *price, change.terms)
    event = PriceChanged.parse(message)
    price = (event.new_price_usd, event.native_price, event.native_currency)
    return event.wine_id, ObservedPrice(event.occurred_at, event.merchant_id, *price, event.terms)


def _read_history(wine_ids: list[str]) -> Observations:
    """Returns all observations of these wines by time; those of the same time in the order of publication."""
    observations = load_observations(wine_ids, load_offers(wine_ids))
    return {wine_id: sorted(found, key=lambda observation: observation.at) for wine_id, found in observations.items()}


def _changed_days(observations: Observations, days: Days) -> Iterator[tuple[str, Day]]:
    for wine_id in sorted(observations):
        daily_prices = DailyPrices(days.get(wine_id, ()))
        for observation in observations[wine_id]:
            daily_prices.add(observation)
        for day in daily_prices.changed:
            yield wine_id, day


def _read_days(since: Mapping[str, datetime]) -> tuple[Days, set[str]]:
    """Locks the table. Returns the rows of each wine since a time, and the wines with rows that lack amounts."""
    wanted = [{"wine_id": wine_id, "day": at.astimezone(UTC).date()} for wine_id, at in since.items()]
    days: Days = defaultdict(list)
    outdated = set()
    with pipelined(), by_index():
        run(LOCK_FOR_UPDATE, [])
        found = run(READ, [dumps(wanted)])
    for wine_id, *values, asked, amounts in found.fetchall():
        days[wine_id].append(Day(*values, **_parse_offers(asked, amounts)))
        if amounts is None:
            outdated.add(wine_id)
    return days, outdated


def _save(days: Iterable[tuple[str, Day]], outdated: Collection[str] = ()) -> int:
    """Writes rows. Those of `outdated` wines get no amounts, so that the job `history-amounts` rebuilds them."""
    rows = [
        {
            "wine_id": wine_id,
            "day": day.day,
            **{name: getattr(day, name) for name in COLUMNS},
            "asked": {each.merchant_id: [each.at, each.price_usd] for each in day.closes.values() if not each.terms},
            "amounts": None if wine_id in outdated else _dump_amounts(day),
        }
        for wine_id, day in days
    ]
    run(UPSERT, [dumps(rows)])
    return len(rows)


def _dump_amounts(day: Day) -> dict[str, list[list[Any]]]:
    """Returns what `asked` does not say: it has the closes of plain offers in dollars."""
    closes = [each for each in day.closes.values() if each.terms or each.native_currency]
    parts = {"closes": closes, "lows": day.lows.values(), "highs": day.highs.values()}
    return {
        name: [
            [each.at, each.merchant_id, each.price_usd, each.native_price, each.native_currency, each.terms]
            for each in prices
        ]
        for name, prices in parts.items()
        if prices
    }


def _parse_offers(asked: str, amounts: str | None) -> dict[str, Any]:
    """Returns the closes, lows and highs of a row."""
    plain = [[at, merchant_id, price] for merchant_id, (at, price) in json.loads(asked, parse_float=Decimal).items()]
    parts = json.loads(amounts or "{}", parse_float=Decimal)
    # In stored rows `asked` can be newer, so an amount counts only for the price that is there.
    parts["closes"] = [*plain, *(row for row in parts.get("closes", ()) if row[-1] or row[:3] in plain)]
    return {name: _by_offer(rows) for name, rows in parts.items()}


def _by_offer(rows: Iterable[Sequence[Any]]) -> dict[OfferKey, ObservedPrice]:
    prices = (ObservedPrice(datetime.fromisoformat(at), *values) for at, *values in rows)
    return {each.key: each for each in prices}
