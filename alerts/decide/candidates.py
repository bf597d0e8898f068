"""Finds and locks the alerts that a batch of events can change."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from datetime import datetime
from decimal import Decimal
from typing import Any, NamedTuple

from django.db.backends.utils import CursorWrapper

from alerts import eligibility
from alerts.cover.searches import CURRENCIES
from alerts.cover.wines import AlertWines
from alerts.decide.inputs import AlertKind, AlertTerms
from jobs.lib.database import by_index, fetch_tuples, pipelined, run
from jobs.messages import dumps
from pricing.constants import PRICE_CURRENCY
from pricing.currencies.display_currency import latest_converter
from pricing.money.conversion import CurrencyAmount
from pricing.shopper import Shopper
from pricing.times import ALWAYS

# A wine may have a hundred thousand alerts. This many are held in memory at a time, all in one transaction.
CHUNK = 5_000

# In each currency that shops use.
LOWEST_OFFERS = f"""
SELECT wine_id, min(coalesce(native_price, price_usd)), coalesce(nullif(native_currency, ''), '{PRICE_CURRENCY}')
FROM pricing_anyoffer WHERE wine_id = ANY(%(wines)s) AND withdrawn_at IS NULL GROUP BY wine_id, native_currency
"""  # noqa: S608  (constants)
# Armed alerts whose target is reached, fired alerts, which may arm, alerts without a target,
# and those that are named.
FIND = """
SELECT alert.id FROM jsonb_to_recordset(%(prices)s::jsonb) AS new (wine_id text, currency text, price numeric)
JOIN alerts_alert alert ON alert.wine_id = new.wine_id AND alert.state = 'armed'
 AND alert.currency = new.currency AND alert.target >= new.price
WHERE NOT (alert.state = 'paused') AND alert.deleted_at IS NULL
UNION
SELECT id FROM alerts_alert
WHERE wine_id = ANY(%(wines)s) AND state = 'fired' AND NOT (state = 'paused') AND deleted_at IS NULL
UNION
SELECT id FROM alerts_alert WHERE wine_id = ANY(%(wines)s) AND target IS NULL AND state = 'armed' AND deleted_at IS NULL
UNION
SELECT unnest(%(named)s::bigint[])
ORDER BY id
"""
# Alert.has_matches in SQL.
HAS_MATCHES = """(
    kind = 'any' OR target IS NOT NULL AND (wine_id IS NULL OR vintage_name <> '' OR similar_wine_ids IS NOT NULL))"""
# Looks up each alert and its owner's address by itself: a hundred thousand people need not be read for each chunk.
# The columns are the fields of LockedAlert.
LOCK = f"""
SELECT alert.id, edit_count,
       kind, currency, target, (search ->> 'low')::numeric, low_days, snoozed_until, snoozed_until_rise,
       CASE WHEN target IS NULL OR created_at >= %(created_since)s THEN created_at END,
       alert.wine_id, merchant_id, includes_untaxed, includes_cases, search ->> 'shop',
       state, last_notified_price, last_notified_at, highest_price, highest_currency, recheck_at, known_offer_id,
       {HAS_MATCHES}, {HAS_MATCHES} AND wine_id IS NOT NULL AND last_notified_at IS NOT NULL
           AND last_notified_at IS DISTINCT FROM matched_email_at
FROM alerts_alert alert
WHERE alert.id = ANY(%(ids)s::bigint[]) AND NOT (state = 'paused') AND deleted_at IS NULL
  AND (expires_at IS NULL OR expires_at > %(now)s) AND {eligibility.CONFIRMED_SQL}
ORDER BY alert.id FOR NO KEY UPDATE OF alert
"""  # noqa: S608  (constants)


class LockedAlert(NamedTuple):
    """A row of LOCK: the alert's terms, its wine and shopper, and its own memory."""

    id: int
    edit_count: int

    kind: str
    currency: str
    target: Decimal | None
    floor: Decimal | None
    low_days: int | None
    snoozed_until: datetime | None
    snoozed_until_rise: bool
    created_at: datetime | None

    wine_id: str | None
    merchant_id: str | None
    includes_untaxed: bool
    includes_cases: bool
    shop: str | None

    state: str
    emailed_price: Decimal | None
    emailed_at: datetime | None
    highest_price: Decimal | None
    highest_currency: str
    recheck_at: datetime | None
    known_offer_id: str

    has_matches: bool
    lacks_matches: bool

    def shared_columns(self) -> tuple[Any, ...]:
        """Returns what alerts that are decided together have in common: all but the ID and the number of edits."""
        _id, _edit_count, *shared = self
        return tuple(shared)

    @property
    def is_pending(self) -> bool:
        return self.state == "pending"

    def wine_ids(self, wines: AlertWines) -> tuple[str, ...]:
        """Returns the wines that it watches. `wines` are those of the alerts that are not for one bottle."""
        return wines.get(self.id, (self.wine_id,) if self.wine_id else ())

    def terms(self) -> AlertTerms:
        return AlertTerms(
            AlertKind(self.kind),
            self.currency,
            self.target,
            self.floor,
            self.low_days,
            self.snoozed_until,
            self.snoozed_until_rise,
            self.created_at or ALWAYS,
        )

    def shopper(self, country: str) -> Shopper:
        shop = self.shop or ""
        return Shopper(self.currency, country, self.merchant_id, self.includes_untaxed, self.includes_cases, shop)


def find_alerts(wine_ids: Collection[str], *, named: Iterable[int]) -> list[int]:
    """Returns the IDs of the `named` alerts and of those that the offers of these wines may concern, in order."""
    with pipelined(), by_index():
        other_currencies = run(CURRENCIES, [])
        lowest = run(LOWEST_OFFERS, {"wines": list(wine_ids)})
    currencies = [PRICE_CURRENCY, *(currency for (currency,) in other_currencies.fetchall())]
    convert = latest_converter().convert
    prices = [
        {"wine_id": wine_id, "currency": currency, "price": convert(CurrencyAmount(*stated), currency)}
        for wine_id, *stated in lowest.fetchall()
        for currency in currencies
    ]
    values = {"prices": dumps(prices), "wines": list(wine_ids), "named": sql_array(named)}
    return [alert_id for (alert_id,) in fetch_tuples(FIND, values)]


def lock_alerts(ids: Sequence[int], *, now: datetime, created_since: datetime | None) -> Iterator[list[LockedAlert]]:
    """Yields chunks of locked alerts in id order. In a pipeline, the server locks the next chunk meanwhile.

    Skips alerts that are paused, deleted or expired, and those of people who have not confirmed their email address:
    they are checked once it is confirmed. Those with a target have their `created_at` only if they were
    `created_since` a time, so that the others can be decided together.
    """
    previous = None
    for start in range(0, len(ids), CHUNK):
        values = {"ids": sql_array(ids[start : start + CHUNK]), "now": now, "created_since": created_since}
        current = run(LOCK, values, keep_plan=False)
        if previous is not None:
            yield _fetch_alerts(previous)
        previous = current
    if previous is not None:
        yield _fetch_alerts(previous)


def _fetch_alerts(cursor: CursorWrapper) -> list[LockedAlert]:
    return list(map(LockedAlert._make, cursor.fetchall()))


def sql_array(ids: Iterable[int]) -> str:
    """Returns ids as the text of an array: binding 5,000 parameters takes longer than running the query."""
    return f"{{{','.join(map(str, ids))}}}"
