"""Finds and locks the alerts that a batch of events can change."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from decimal import Decimal
from typing import Any, NamedTuple

from django.db.backends.utils import CursorWrapper

from alerts import eligibility
from alerts.cover.countries import AlertWines, Vintages, vintage_ids, wines_of_alerts
from alerts.decide.rules import AlertKind, AlertSnapshot, AlertState
from alerts.models import Alert
from jobs.lib.database import by_index, fetch_tuples, pipelined, run
from jobs.messages import dumps
from pricing.models import Wine
from pricing.vintages import find_other_vintages

# A wine may have a hundred thousand alerts. This many are held in memory at a time, all in one transaction.
CHUNK = 5_000

# Looks up each wine by itself (LIMIT). With EXISTS the planner may read all alerts, and keep that plan.
WINES_WITH_ALERTS = """
SELECT wine.id FROM unnest(%(wines)s::text[]) AS wine (id) CROSS JOIN LATERAL (
    SELECT FROM alerts_alert WHERE wine_id = wine.id AND NOT (state = 'paused') AND deleted_at IS NULL LIMIT 1
) AS alert
"""
# Those of these wines, and of their other vintages, that have an alert for any vintage.
WINES_WITH_VINTAGE_ALERTS = """
SELECT DISTINCT other.id FROM pricing_wine wine, LATERAL (
    SELECT id FROM pricing_wine WHERE family_id = wine.family_id AND size_ml = wine.size_ml OFFSET 0
) other, LATERAL (SELECT FROM alerts_alert WHERE wine_id = other.id AND NOT (vintage_name = '') LIMIT 1) alert
WHERE wine.id = ANY(%(wines)s)
"""
# The alerts with similar wines that may cover one of these wines: as their own, as a similar one that may have been
# merged since, or as another vintage of either.
ALERTS_WITH_SIMILAR_WINES = """
WITH related (id) AS (
    SELECT unnest(%(wines)s::text[]) UNION SELECT other.id FROM pricing_wine wine, LATERAL (
        SELECT id FROM pricing_wine WHERE family_id = wine.family_id AND size_ml = wine.size_ml OFFSET 0
    ) other WHERE wine.id = ANY(%(wines)s)
), ticked (id) AS (
    SELECT id::text FROM related UNION SELECT id FROM pricing_wine WHERE merged_into_id = ANY(ARRAY(TABLE related))
)
SELECT id FROM (
    SELECT id FROM alerts_alert WHERE similar_wine_ids IS NOT NULL AND wine_id = ANY(ARRAY(TABLE related))
    UNION
    SELECT id FROM alerts_alert WHERE similar_wine_ids IS NOT NULL AND similar_wine_ids && ARRAY(TABLE ticked)
) alert WHERE EXISTS (SELECT FROM alerts_alert WHERE similar_wine_ids IS NOT NULL)
"""
# Armed alerts whose target is reached, fired alerts, which may arm, alerts without a target, those for any vintage,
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
SELECT id FROM alerts_alert WHERE wine_id = ANY(%(any_vintage)s) AND NOT (vintage_name = '')
UNION
SELECT id FROM alerts_alert WHERE id = ANY(%(named)s)
ORDER BY id
"""
# Looks up each alert and its owner's address by itself: a hundred thousand people need not be read for each chunk.
# The columns are the fields of LockedAlert.
LOCK = f"""
SELECT alert.id, kind, state, currency, target, low_days, last_notified_price, last_notified_at, snoozed_until,
       snoozed_until_rise, recheck_at, alert.wine_id, merchant_id, includes_untaxed, includes_cases, vintage_name <> ''
FROM alerts_alert alert
WHERE alert.id = ANY(%(ids)s::bigint[]) AND NOT (state = 'paused') AND deleted_at IS NULL
  AND (expires_at IS NULL OR expires_at > %(now)s) AND {eligibility.CONFIRMED_SQL}
ORDER BY alert.id FOR NO KEY UPDATE OF alert
"""  # noqa: S608  (constants)


class LockedAlert(NamedTuple):
    """A row of LOCK. AlertSnapshot explains the fields."""

    id: int
    kind: str
    state: str
    currency: str
    target: Decimal | None
    low_days: int | None
    last_notified_price: Decimal | None
    last_notified_at: datetime | None
    snoozed_until: datetime | None
    snoozed_until_rise: bool
    recheck_at: datetime | None
    wine_id: str
    merchant_id: str | None
    includes_untaxed: bool
    includes_cases: bool
    any_vintage: bool

    def without_id(self) -> tuple[Any, ...]:
        return self[1:]

    def to_snapshot(self, alert_ids: list[int]) -> AlertSnapshot:
        return AlertSnapshot(
            kind=AlertKind(self.kind),
            state=AlertState(self.state),
            currency=self.currency,
            target=self.target,
            low_days=self.low_days,
            last_notified_price=self.last_notified_price,
            last_notified_at=self.last_notified_at,
            snoozed_until=self.snoozed_until,
            snoozed_until_rise=self.snoozed_until_rise,
            recheck_at=self.recheck_at,
            wine_id=self.wine_id,
            merchant_id=self.merchant_id,
            includes_untaxed=self.includes_untaxed,
            includes_cases=self.includes_cases,
            any_vintage=self.any_vintage,
            alert_ids=alert_ids,
        )


def find_wines_with_alerts(wine_ids: set[str]) -> tuple[set[str], Vintages, AlertWines]:
    """Returns those of the wines that an alert may be about, and the other wines of these alerts.

    Makes one round trip, and more queries only if there are alerts for any vintage or with similar wines.
    """
    wines = {"wines": list(wine_ids)}
    with pipelined(), by_index():
        own = run(WINES_WITH_ALERTS, wines)
        related = run(WINES_WITH_VINTAGE_ALERTS, wines)
        with_similar = run(ALERTS_WITH_SIMILAR_WINES, wines)
    related_ids = [wine_id for (wine_id,) in related.fetchall()]
    vintages = vintage_ids(find_other_vintages(list(Wine.objects.filter(pk__in=related_ids)))) if related_ids else {}
    similar = wines_of_alerts(list(Alert.live.filter(pk__in=[pk for (pk,) in with_similar.fetchall()])))
    included = {wine_id for others in (*vintages.values(), *similar.values()) for wine_id in others}
    return {wine_id for (wine_id,) in own.fetchall()} | (included & wine_ids), vintages, similar


def find_alerts(
    *,
    lowest_prices: Mapping[tuple[str, str], Decimal],
    wine_ids: Iterable[str],
    any_vintage: Iterable[str],
    named: Iterable[int],
) -> list[int]:
    """Returns alert ids in order. `lowest_prices` are by wine and currency, `named` are alert ids.

    `any_vintage` are the wines whose alerts for any vintage are wanted.
    """
    prices = [{"wine_id": wine, "currency": code, "price": price} for (wine, code), price in lowest_prices.items()]
    values = {"wines": list(wine_ids), "any_vintage": list(any_vintage), "named": list(named)}
    return [alert_id for (alert_id,) in fetch_tuples(FIND, {"prices": dumps(prices), **values})]


def lock_alerts(ids: Sequence[int], *, now: datetime) -> Iterator[list[LockedAlert]]:
    """Yields chunks of locked alerts in id order. In a pipeline, the server locks the next chunk meanwhile.

    Skips alerts that are paused, deleted or expired, and those of people who have not confirmed their email address:
    they are checked once it is confirmed.
    """
    previous = None
    for start in range(0, len(ids), CHUNK):
        current = _lock(ids[start : start + CHUNK], now)
        if previous is not None:
            yield _fetch_alerts(previous)
        previous = current
    if previous is not None:
        yield _fetch_alerts(previous)


def _lock(ids: Sequence[int], now: datetime) -> CursorWrapper:
    return run(LOCK, {"ids": sql_array(ids), "now": now}, keep_plan=False)


def _fetch_alerts(cursor: CursorWrapper) -> list[LockedAlert]:
    return list(map(LockedAlert._make, cursor.fetchall()))


def sql_array(ids: Iterable[int]) -> str:
    """Returns ids as the text of an array: binding 5,000 parameters takes longer than running the query."""
    return f"{{{','.join(map(str, ids))}}}"


def group_alerts(rows: Iterable[LockedAlert], differences: Mapping[int, Hashable]) -> list[AlertSnapshot]:
    """Groups alerts that differ only in their owners, so that they are decided together.

    `differences` has, by alert id, what else some alerts differ in.
    """
    groups: dict[Hashable, list[LockedAlert]] = defaultdict(list)
    for row in rows:
        groups[row.without_id(), differences.get(row.id)].append(row)
    return [alike[0].to_snapshot([row.id for row in alike]) for alike in groups.values()]
