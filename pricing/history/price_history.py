"""Appends events to the price history.

Prices become rows of `pricing_pricehistory`, withdrawn and returned offers rows of `pricing_availability`.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from django.db import DataError

from jobs.lib.database import run
from jobs.messages import Message, join_bodies
from pricing.constants import LARGEST_PRICE, PRICE_CURRENCY
from pricing.events import (
    LATE_PRICE_OBSERVED,
    LONGEST_ID,
    OFFER_RETURNED,
    OFFER_WITHDRAWN,
    AvailabilityChanged,
    PriceChanged,
)
from pricing.times import TIME_PATTERN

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
