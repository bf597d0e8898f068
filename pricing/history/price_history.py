"""Keeps the price history: appends events, rebuilds it from the message log, and removes wrong prices.

Prices become rows of `pricing_pricehistory`, withdrawn and returned offers rows of `pricing_availability`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from django.db import DataError, transaction

from jobs.lib.database import execute, fetch_tuples, run
from jobs.messages import Message, join_bodies
from jobs.queue.message_log import applied_messages
from pricing.constants import LARGEST_PRICE, PRICE_CURRENCY
from pricing.events import (
    LATE_PRICE_OBSERVED,
    LONGEST_ID,
    OFFER_RETURNED,
    OFFER_WITHDRAWN,
    TIME_PATTERN,
    AvailabilityChanged,
    PriceChanged,
)
from pricing.history import daily_store, moved_prices
from pricing.models import MovedPrice, Offer, PriceHistory, RemovedPrice

CONSUMER = moved_prices.CONSUMER
WINES_PER_TRANSACTION = 1_000
AVAILABILITY_TYPES = frozenset({OFFER_WITHDRAWN, OFFER_RETURNED})
# The bodies are one JSON parameter, so that Python need not parse them. The WHERE clauses repeat the rules of
# PriceChanged.parse and AvailabilityChanged.parse; columns are jsonb where the JSON type matters.
PRICE_COLUMNS = "wine_id, merchant_id, price_usd, observed_at, event_id, late"
PRICE_BODIES = """
SELECT body.* FROM jsonb_to_recordset(%(bodies)s::jsonb) AS body (
    event_id jsonb, type text, wine_id jsonb, merchant_id text, new_price_usd jsonb, currency text, occurred_at text)
"""
PRICES = """
SELECT wine_id #>> '{}', left(coalesce(merchant_id, ''), %(longest_id)s), new_price_usd::numeric,
       occurred_at::timestamptz, event_id #>> '{}', coalesce(type = %(late)s, false)
FROM body
WHERE jsonb_typeof(event_id) = 'string' AND event_id #>> '{}' <> ''
  AND jsonb_typeof(wine_id) = 'string' AND length(wine_id #>> '{}') BETWEEN 1 AND %(longest_id)s
  AND CASE WHEN jsonb_typeof(new_price_usd) = 'number'
           THEN new_price_usd::numeric > 0 AND new_price_usd::numeric <= %(largest)s
                AND round(new_price_usd::numeric, 2) = new_price_usd::numeric END
  AND currency = %(currency)s
"""
PRICES_FROM_BODIES = f"WITH body AS ({PRICE_BODIES}) {PRICES} AND occurred_at ~ %(time)s"
# A returned offer has a price, a withdrawn one has none.
AVAILABILITY_COLUMNS = "wine_id, merchant_id, price_usd, observed_at, event_id"
AVAILABILITY_FROM_BODIES = """
SELECT wine_id #>> '{}', merchant_id #>> '{}', CASE WHEN type = %(returned)s THEN price_usd::numeric END,
       occurred_at::timestamptz, event_id #>> '{}'
FROM jsonb_to_recordset(%(bodies)s::jsonb) AS body (
    event_id jsonb, type text, wine_id jsonb, merchant_id jsonb, price_usd jsonb, currency text, occurred_at text)
WHERE type IN (%(withdrawn)s, %(returned)s)
  AND jsonb_typeof(event_id) = 'string' AND event_id #>> '{}' <> ''
  AND jsonb_typeof(wine_id) = 'string' AND length(wine_id #>> '{}') BETWEEN 1 AND %(longest_id)s
  AND jsonb_typeof(merchant_id) = 'string' AND length(merchant_id #>> '{}') BETWEEN 1 AND %(longest_id)s
  AND CASE WHEN jsonb_typeof(price_usd) = 'number'
           THEN price_usd::numeric > 0 AND price_usd::numeric <= %(largest)s
                AND round(price_usd::numeric, 2) = price_usd::numeric END
  AND currency = %(currency)s
  AND occurred_at ~ %(time)s
"""
# Postgres is slow to start a regular expression, so one checks all times of the batch.
APPEND_PRICES = f"""
WITH body AS ({PRICE_BODIES})
INSERT INTO pricing_pricehistory ({PRICE_COLUMNS}) {PRICES}
  AND (SELECT string_agg(concat(occurred_at, ' '), '') ~ %(times)s FROM body)
"""  # noqa: S608  (constants)
APPEND_AVAILABILITY = f"INSERT INTO pricing_availability ({AVAILABILITY_COLUMNS}) {AVAILABILITY_FROM_BODIES}"
RULES: dict[str, Any] = {
    "late": LATE_PRICE_OBSERVED,
    "withdrawn": OFFER_WITHDRAWN,
    "returned": OFFER_RETURNED,
    "longest_id": LONGEST_ID,
    "largest": LARGEST_PRICE,
    "currency": PRICE_CURRENCY,
    "time": TIME_PATTERN,
    "times": f"^({TIME_PATTERN.strip('^$')} )*$",
}


# --- Appending -------------------------------------------------------------------------------------------------


def append(messages: Sequence[Message]) -> None:
    """Appends exactly one row per message. Raises PermanentError for the first invalid one, and appends none.

    The caller's transaction also records the messages as processed, so a redelivered event is not appended twice.
    """
    changes = [message for message in messages if message.type in AVAILABILITY_TYPES]
    prices = [message for message in messages if message.type not in AVAILABILITY_TYPES] if changes else messages
    if prices:
        _append(prices, APPEND_PRICES, PriceChanged.parse)
    if changes:
        _append(changes, APPEND_AVAILABILITY, AvailabilityChanged.parse)


def check(message: Message) -> None:
    """Raises PermanentError for a message that `append` would refuse."""
    (AvailabilityChanged if message.type in AVAILABILITY_TYPES else PriceChanged).parse(message)


def _append(messages: Sequence[Message], statement: str, parse: Callable[[Message], object]) -> None:
    try:
        appended = int(run(statement, {"bodies": join_bodies(list(messages)), **RULES}).rowcount)
    except DataError:  # a date that does not exist, such as 30 February
        appended = -1
    if appended != len(messages):
        for message in messages:
            parse(message)  # raises for the invalid one
        raise RuntimeError(f"{len(messages)} valid events, but {appended} rows of history")


# --- Rebuilding ------------------------------------------------------------------------------------------------


# Row by row, as one JSON array holds at most 256 MB. A correction may have given an event to another wine.
LOGGED_BODIES = """
(SELECT CASE WHEN moved.wine_id IS NULL THEN body ELSE body || jsonb_build_object('wine_id', moved.wine_id) END
 AS content FROM applied LEFT JOIN pricing_movedprice moved USING (event_id)
 WHERE NOT EXISTS (SELECT FROM pricing_removedprice WHERE event_id = applied.event_id) {condition} ORDER BY id) logged,
jsonb_to_record(content)
"""


@dataclass(frozen=True)
class Projection:
    """A table, its columns, and the SELECT that derives its rows from message bodies."""

    table: str
    columns: str
    from_bodies: str

    def select(self, condition: str = "") -> str:
        """Derives the rows from the temporary table `applied` instead of a parameter."""
        return self.from_bodies.replace(
            "jsonb_to_recordset(%(bodies)s::jsonb)", LOGGED_BODIES.format(condition=condition)
        )


PROJECTIONS = (
    Projection("pricing_pricehistory", PRICE_COLUMNS, PRICES_FROM_BODIES),
    Projection("pricing_availability", AVAILABILITY_COLUMNS, AVAILABILITY_FROM_BODIES),
)
DELETE = """
DELETE FROM {table}
WHERE wine_id = ANY(%(keys)s::text[] || ARRAY(
        SELECT DISTINCT wine_id::text FROM pricing_movedprice WHERE logged_wine_id = ANY(%(keys)s)))
  AND event_id IN (SELECT event_id FROM applied WHERE key = ANY(%(keys)s))
"""
COMPARE = """
WITH derived ({columns}) AS ({select}),
stored AS (SELECT {columns} FROM {table} WHERE wine_id IN (
    SELECT key FROM applied UNION SELECT wine_id FROM pricing_movedprice JOIN applied USING (event_id))),
log AS (SELECT event_id FROM applied)
SELECT (SELECT count(*) FROM derived),
       (SELECT count(*) FROM derived d WHERE NOT EXISTS (SELECT FROM stored s WHERE s.event_id = d.event_id)),
       (SELECT count(*) FROM stored s JOIN derived d USING (event_id)
         WHERE ({stored_row}) IS DISTINCT FROM ({derived_row})),
       (SELECT count(*) - count(DISTINCT event_id) FROM stored WHERE event_id IN (SELECT event_id FROM log))
         + (SELECT count(*) FROM stored WHERE event_id IN (SELECT event_id FROM log)
              AND event_id NOT IN (SELECT event_id FROM derived)),
       (SELECT count(*) FROM stored WHERE event_id NOT IN (SELECT event_id FROM log))
"""


@dataclass(frozen=True)
class HistoryDifference:
    """Counts the rows in which the history differs from the message log.

    A rebuild adds the `missing`, replaces the `wrong` and deletes the `surplus` rows. Rows `outside` belong to events
    that the log does not hold, because they are older or were applied just now; they stay.
    """

    derived: int
    missing: int
    wrong: int
    surplus: int
    outside: int

    @property
    def any(self) -> bool:
        return bool(self.missing or self.wrong or self.surplus)


@contextmanager
def compare_with_log(*, wines: Sequence[str] | None) -> Iterator[HistoryDifference]:
    """Compares the history of some or all wines with the log. Call `rebuild` within this block to use the same log.

    Workers can append meanwhile: only events that had been applied at the start are compared and rebuilt.
    """
    if wines is not None:  # some of their events may be logged under other wines
        moved = MovedPrice.objects.filter(wine_id__in=wines).values_list("logged_wine_id", flat=True)
        wines = sorted({*wines, *moved.distinct()})
    with applied_messages(CONSUMER, wines):
        counts = []
        for each in PROJECTIONS:
            stored, derived = (", ".join(f"{row}.{name}" for name in each.columns.split(", ")) for row in "sd")
            statement = COMPARE.format(
                table=each.table, columns=each.columns, select=each.select(), stored_row=stored, derived_row=derived
            )
            counts += fetch_tuples(statement, RULES)
        yield HistoryDifference(*map(sum, zip(*counts, strict=True)))


def rebuild(*, progress: Callable[[int, int], None]) -> None:
    """Replaces the rows of the log's events. `progress` receives the number of wines done, and of all."""
    wine_ids = [wine_id for (wine_id,) in fetch_tuples("SELECT DISTINCT key FROM applied ORDER BY key")]
    for start in range(0, len(wine_ids), WINES_PER_TRANSACTION):
        batch = wine_ids[start : start + WINES_PER_TRANSACTION]
        with transaction.atomic():
            moved_prices.lock()
            for each in PROJECTIONS:
                execute(DELETE.format(table=each.table), {"keys": batch})
                insert = f"INSERT INTO {each.table} ({each.columns}) "
                execute(insert + each.select("AND key = ANY(%(keys)s)"), {"keys": batch, **RULES})
        progress(start + len(batch), len(wine_ids))


# --- Removing wrong prices -------------------------------------------------------------------------------------

REMOVED_FIELDS = ("event_id", "wine_id", "merchant_id", "price_usd", "observed_at", "late")


class NotRemovedError(Exception):
    """Nothing was changed. The message says why and what to do."""


def remove_prices(*, wine_id: str, event_ids: Sequence[str], now: datetime) -> list[RemovedPrice]:
    """Removes prices from the history, also for later rebuilds. The message log keeps their events.

    Raises NotRemovedError for an unknown or a current price.
    """
    with transaction.atomic():
        found = PriceHistory.objects.filter(wine=wine_id, event_id__in=event_ids)
        removed = [RemovedPrice(removed_at=now, **row) for row in found.order_by("observed_at").values(*REMOVED_FIELDS)]
        if missing := set(event_ids) - {row.event_id for row in removed}:
            raise NotRemovedError(f"The history of {wine_id} has no price with the event ID {min(missing)}.")
        current = Offer.objects.filter(wine=wine_id, event_id__in=event_ids, withdrawn_at=None).first()
        if current is not None:
            raise NotRemovedError(
                f"{current.event_id} is the current price of {current.merchant_id}. "
                "Ask the merchant to send the right price first."
            )
        RemovedPrice.objects.bulk_create(removed)
        found.delete()
        daily_store.rebuild([wine_id])
    return removed


def restore_prices(*, wine_id: str, event_ids: Sequence[str]) -> list[RemovedPrice]:
    """Puts removed prices back. Raises NotRemovedError for a price that was not removed."""
    with transaction.atomic():
        rows = RemovedPrice.objects.filter(wine_id=wine_id, pk__in=event_ids).select_for_update()
        restored = list(rows.order_by("observed_at"))
        if missing := set(event_ids) - {row.event_id for row in restored}:
            raise NotRemovedError(f"No removed price of {wine_id} has the event ID {min(missing)}.")
        PriceHistory.objects.bulk_create(
            PriceHistory(**{name: getattr(row, name) for name in REMOVED_FIELDS}) for row in restored
        )
        rows.delete()
        daily_store.rebuild([wine_id])
    return restored
