"""Finds and locks the alerts that a batch of events can change."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from decimal import Decimal
from typing import Any

from django.db.backends.utils import CursorWrapper

from alerts.email import eligibility
from alerts.rules import AlertKind, AlertSnapshot, AlertState
from jobs.lib.database import fetch_tuples, run
from jobs.messages import dumps

# A wine may have a hundred thousand alerts. This many are held in memory at a time, all in one transaction.
CHUNK = 5_000

# Armed alerts whose target is reached, fired alerts, which may arm, alerts without a target, and first checks.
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
SELECT id FROM alerts_alert WHERE id = ANY(%(first_checks)s)
ORDER BY id
"""
# Looks up each alert and its owner's address by itself: a hundred thousand people need not be read for each chunk.
# The columns after the merchant are the first fields of AlertSnapshot.
LOCK = f"""
SELECT alert.id, alert.wine_id, merchant_id, kind, state, currency, target, low_days, last_notified_price,
       last_notified_at, snoozed_until, snoozed_until_rise, recheck_at
FROM alerts_alert alert
WHERE alert.id = ANY(%(ids)s::bigint[]) AND NOT (state = 'paused') AND deleted_at IS NULL
  AND (expires_at IS NULL OR expires_at > %(now)s) AND {eligibility.CONFIRMED_SQL}
ORDER BY alert.id FOR NO KEY UPDATE OF alert
"""  # noqa: S608  (constants)

Row = tuple[Any, ...]  # the columns of LOCK


def find_alerts(
    *, lowest_prices: Mapping[tuple[str, str], Decimal], wine_ids: Iterable[str], first_checks: Iterable[int]
) -> list[int]:
    """Returns alert ids in order. `lowest_prices` are by wine and currency, `first_checks` are alert ids."""
    prices = [{"wine_id": wine, "currency": code, "price": price} for (wine, code), price in lowest_prices.items()]
    return [
        alert_id
        for (alert_id,) in fetch_tuples(
            FIND, {"prices": dumps(prices), "wines": list(wine_ids), "first_checks": list(first_checks)}
        )
    ]


def lock_alerts(ids: Sequence[int], *, now: datetime) -> Iterator[list[Row]]:
    """Yields chunks of locked alerts in id order. In a pipeline, the server locks the next chunk meanwhile.

    Skips alerts that are paused, deleted or expired, and those of people who have not confirmed their email address:
    they are checked once it is confirmed.
    """
    chunks = [ids[start : start + CHUNK] for start in range(0, len(ids), CHUNK)]
    pending = [_lock(chunk, now) for chunk in chunks[:1]]
    for number in range(len(chunks)):
        pending += [_lock(chunk, now) for chunk in chunks[number + 1 : number + 2]]
        yield pending.pop(0).fetchall()


def _lock(ids: Sequence[int], now: datetime) -> CursorWrapper:
    return run(LOCK, {"ids": sql_array(ids), "now": now}, keep_plan=False)


def sql_array(ids: Iterable[int]) -> str:
    """Returns ids as the text of an array: binding 5,000 parameters takes longer than running the query."""
    return f"{{{','.join(map(str, ids))}}}"


def group_alerts(rows: Iterable[Row], differences: Mapping[int, Hashable]) -> list[AlertSnapshot]:
    """Groups alerts that differ only in their owners, so that they are decided together.

    `differences` has, by alert id, what else some alerts differ in.
    """
    groups: dict[tuple[Row, Hashable], list[int]] = defaultdict(list)
    for row in rows:
        groups[row[1:], differences.get(row[0])].append(row[0])
    alerts = []
    for ((wine_id, merchant_id, kind, state, *others), _), alert_ids in groups.items():
        alert = AlertSnapshot(AlertKind(kind), AlertState(state), *others)
        alert.wine_id, alert.merchant_id, alert.alert_ids = wine_id, merchant_id, alert_ids
        alerts.append(alert)
    return alerts
