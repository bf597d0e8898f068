"""Appends events to the price history.

Prices become rows of `pricing_pricehistory`, withdrawn and returned offers rows of `pricing_availability`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Any

from django.db import DataError

from jobs.lib.database import run
from jobs.messages import Message, join_bodies
from pricing.constants import CURRENCIES, LARGEST_NATIVE_PRICE, LARGEST_PRICE, PRICE_CURRENCY
from pricing.events import (
    AVAILABILITY_TYPES,
    LATE_TYPES,
    LONGEST_ID,
    OFFER_RETURNED,
    SPECIAL_TERMS,
    AvailabilityChanged,
    PriceChanged,
    on_any_terms,
)
from pricing.terms import KEY_PATTERN
from pricing.times import TIME_PATTERN

# The bodies are one JSON parameter, so that Python need not parse them. The WHERE clauses repeat the rules of
# PriceChanged.parse and AvailabilityChanged.parse; columns are jsonb where the JSON type matters.
TERMS = "CASE WHEN type LIKE %(special)s THEN terms ELSE '' END"
HAS_VALID_TERMS = "CASE WHEN type LIKE %(special)s THEN terms <> '' AND terms ~ %(terms)s ELSE true END"
HAS_NATIVE_PRICE = """CASE WHEN jsonb_typeof(native_price) = 'number'
    THEN native_price::numeric > 0 AND native_price::numeric <= %(largest_native)s
         AND round(native_price::numeric, 2) = native_price::numeric
         AND native_currency = ANY(%(native_currencies)s::text[]) END"""
PRICE_COLUMNS = "wine_id, merchant_id, price_usd, observed_at, event_id, late, terms, native_price, native_currency"
PRICE_BODIES = """
SELECT body.* FROM jsonb_to_recordset(%(bodies)s::jsonb) AS body (
    event_id jsonb, type text, wine_id jsonb, merchant_id text, new_price_usd jsonb, currency text, occurred_at text,
    terms text, native_price jsonb, native_currency text)
"""
PRICES = f"""
SELECT wine_id #>> '{{}}', left(coalesce(merchant_id, ''), %(longest_id)s), new_price_usd::numeric,
       occurred_at::timestamptz, event_id #>> '{{}}', coalesce(type = ANY(%(late)s::text[]), false), {TERMS},
       CASE WHEN {HAS_NATIVE_PRICE} THEN native_price::numeric END,
       CASE WHEN {HAS_NATIVE_PRICE} THEN native_currency ELSE '' END
FROM body
WHERE jsonb_typeof(event_id) = 'string' AND event_id #>> '{{}}' <> ''
  AND jsonb_typeof(wine_id) = 'string' AND length(wine_id #>> '{{}}') BETWEEN 1 AND %(longest_id)s
  AND CASE WHEN jsonb_typeof(new_price_usd) = 'number'
           THEN new_price_usd::numeric > 0 AND new_price_usd::numeric <= %(largest)s
                AND round(new_price_usd::numeric, 2) = new_price_usd::numeric END
  AND currency = %(currency)s AND {HAS_VALID_TERMS}
"""  # noqa: S608  (constants)
# A returned offer has a price, a withdrawn one has none.
AVAILABILITY_COLUMNS = "wine_id, merchant_id, price_usd, observed_at, event_id, terms, is_lapse"
AVAILABILITY_FROM_BODIES = f"""
SELECT wine_id #>> '{{}}', merchant_id #>> '{{}}',
       CASE WHEN type = ANY(%(returned)s::text[]) THEN price_usd::numeric END,
       occurred_at::timestamptz, event_id #>> '{{}}', {TERMS}, coalesce(is_lapse = 'true', false)
FROM jsonb_to_recordset(%(bodies)s::jsonb) AS body (
    event_id jsonb, type text, wine_id jsonb, merchant_id jsonb, price_usd jsonb, currency text, occurred_at text,
    terms text, is_lapse jsonb)
WHERE type = ANY(%(availability)s::text[])
  AND jsonb_typeof(event_id) = 'string' AND event_id #>> '{{}}' <> ''
  AND jsonb_typeof(wine_id) = 'string' AND length(wine_id #>> '{{}}') BETWEEN 1 AND %(longest_id)s
  AND jsonb_typeof(merchant_id) = 'string' AND length(merchant_id #>> '{{}}') BETWEEN 1 AND %(longest_id)s
  AND CASE WHEN jsonb_typeof(price_usd) = 'number'
           THEN price_usd::numeric > 0 AND price_usd::numeric <= %(largest)s
                AND round(price_usd::numeric, 2) = price_usd::numeric END
  AND currency = %(currency)s
  AND occurred_at ~ %(time)s AND {HAS_VALID_TERMS}
"""  # noqa: S608
# Postgres is slow to start a regular expression, so one checks all times of the batch.
APPEND_PRICES = f"""
WITH body AS ({PRICE_BODIES})
INSERT INTO pricing_pricehistory ({PRICE_COLUMNS}) {PRICES}
  AND (SELECT string_agg(concat(occurred_at, ' '), '') ~ %(times)s FROM body)
"""  # noqa: S608  (constants)
APPEND_AVAILABILITY = f"INSERT INTO pricing_availability ({AVAILABILITY_COLUMNS}) {AVAILABILITY_FROM_BODIES}"


def _array(names: Iterable[str]) -> str:
    """Returns the text of an array, which is sent faster than a list."""
    return f"{{{','.join(sorted(names))}}}"


RULES: dict[str, Any] = {
    "late": _array(LATE_TYPES),
    "availability": _array(AVAILABILITY_TYPES),
    "returned": _array(on_any_terms(OFFER_RETURNED)),
    "special": f"%{SPECIAL_TERMS}",
    "terms": KEY_PATTERN,
    "native_currencies": _array(CURRENCIES - {PRICE_CURRENCY}),
    "largest_native": LARGEST_NATIVE_PRICE,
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
