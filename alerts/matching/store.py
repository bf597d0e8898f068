"""Runs the SQL of matching: finds and locks the alerts that a batch can change, and saves what was decided about them.

Guarantees one decision and one notification for each alert and event: the schema refuses a second, and events that were
decided before are known beforehand. All of it runs in the transaction of matching, mostly in a pipeline, so that the
server locks and writes one chunk while the next is decided.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from decimal import Decimal
from typing import Any

from django.db.backends.utils import CursorWrapper

from alerts.email import eligibility
from alerts.events import SEND_ALERT_EMAIL, delivery_command
from alerts.matching.replay import EventContext, OfferEvent, Offers
from alerts.rules import AlertDecision, AlertKind, AlertSnapshot, AlertState, DecisionOutcome, OfferView
from jobs.lib.database import fetch_tuples, run
from jobs.messages import NewMessage, dumps
from jobs.outbox import follow_up, publish

# --- The alerts that a batch can change -------------------------------------------------------------------------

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
    return run(LOCK, {"ids": _array(ids), "now": now}, keep_plan=False)


def _array(ids: Iterable[int]) -> str:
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


# --- Decisions --------------------------------------------------------------------------------------------------

# Looks up each alert by itself (OFFSET 0). The planner would rather read all decisions on the event each time, among
# them those of the chunks before: five times as slow for a hundred thousand alerts.
FIND_DECIDED = """
SELECT decision.alert_id, decision.event_id FROM unnest(%(alerts)s::bigint[]) AS alert (id) CROSS JOIN LATERAL (
    SELECT alert_id, event_id FROM alerts_decision WHERE alert_id = alert.id AND event_id = ANY(%(events)s) OFFSET 0
) decision
"""
DECISIONS = """
INSERT INTO alerts_decision (alert_id, event_id, outcome, reason, price, merchant_name, decided_at)
SELECT alert_id, event_id, outcome, reason, price, merchant_name, %(now)s
FROM jsonb_to_recordset(%(decisions)s::jsonb) AS decision (
    alerts bigint[], event_id text, outcome text, reason text, price numeric, merchant_name text),
    unnest(decision.alerts) AS alert_id
"""
# Returns the owners too, since a person gets one email for all alerts that an event meets.
NOTIFICATIONS = """
WITH notification AS (
INSERT INTO alerts_notification (alert_id, event_id, state, currency, old_price, new_price, target, reason,
                                 merchant_name, occurred_at, created_at, was_fired, previous_price, previous_at)
SELECT alert_id, event_id, 'queued', currency, old_price, price, target, reason, merchant_name, occurred_at, %(now)s,
       was_fired, previous_price, previous_at
FROM jsonb_to_recordset(%(decisions)s::jsonb) AS decision (
    alerts bigint[], event_id text, currency text, old_price numeric, price numeric, target numeric, reason text,
    merchant_name text, occurred_at timestamptz, was_fired boolean, previous_price numeric, previous_at timestamptz),
    unnest(decision.alerts) AS alert_id
RETURNING id, alert_id, event_id)
SELECT notification.id, notification.alert_id, notification.event_id,
       (SELECT user_id FROM alerts_alert WHERE id = notification.alert_id)
FROM notification ORDER BY notification.id
"""
# Leaves the columns alone that only people change, such as a snooze or a name.
ALERTS = """
UPDATE alerts_alert SET state = changed.state, snoozed_until_rise = changed.snoozed_until_rise,
    last_notified_at = CASE WHEN changed.notified_price IS NULL THEN last_notified_at ELSE %(now)s END,
    last_notified_price = coalesce(changed.notified_price, last_notified_price), recheck_at = changed.recheck_at
FROM jsonb_to_recordset(%(alerts)s::jsonb) AS changed (
    alerts bigint[], state text, notified_price numeric, snoozed_until_rise boolean, recheck_at timestamptz),
    unnest(changed.alerts) AS alert (id)
WHERE alerts_alert.id = alert.id
"""


def find_decided(rows: Sequence[Row], event_ids: Sequence[str]) -> dict[int, frozenset[str]]:
    """Returns which of these events were decided before, by alert. Makes no query without events."""
    decided: dict[int, set[str]] = defaultdict(set)
    if event_ids:
        query = {"alerts": [row[0] for row in rows], "events": list(event_ids)}
        for alert_id, event_id in run(FIND_DECIDED, query, keep_plan=False).fetchall():
            decided[alert_id].add(event_id)
    return {alert_id: frozenset(events) for alert_id, events in decided.items()}


# Rows for a table, by what their alerts share. A key begins with the position of the event in its batch.
SharedRows = dict[tuple[Any, ...], dict[str, Any]]


def _add_alerts(rows: SharedRows, key: tuple[Any, ...], row: dict[str, Any], alert: AlertSnapshot) -> None:
    rows.setdefault(key, row).setdefault("alerts", []).extend(alert.alert_ids)


def _in_event_order(rows: SharedRows) -> str:
    """Returns the rows as JSON, so that an alert's rows are written in the order of its events."""
    return dumps([row for _, row in sorted(rows.items(), key=lambda item: item[0][0])])


@dataclass
class DecisionWriter:
    """Collects and writes the decisions of one chunk. `attributes` are those of the events, for the commands.

    A person's alerts that one event meets share an email. Alerts with the same decision share a row in the statements.
    """

    now: datetime
    attributes: Mapping[str, Mapping[str, str]]
    # Each table gets rows of its own: writing and parsing their JSON is a large part of the work.
    _decisions: SharedRows = field(default_factory=dict)
    _notifications: SharedRows = field(default_factory=dict)
    _changed: dict[int, AlertSnapshot] = field(default_factory=dict)  # by the first alert's id

    def add(self, alert: AlertSnapshot, context: EventContext, decision: AlertDecision, offer: OfferView) -> None:
        """Adds a decision and applies it to the alert, which the next event sees as changed."""
        is_notified = decision.outcome is DecisionOutcome.EMAILED
        key = (context.position, offer, decision.outcome, decision.reason)
        row = {
            "event_id": context.event.event_id,
            "reason": decision.reason,
            "price": offer.price,
            "merchant_name": offer.merchant_name,
        }
        _add_alerts(self._decisions, key, row | {"outcome": decision.outcome.value}, alert)
        if is_notified:
            details = {
                "old_price": offer.old_price,
                "occurred_at": offer.occurred_at,
                "currency": alert.currency,
                "target": alert.target,
                "was_fired": alert.state is AlertState.FIRED,
                "previous_price": alert.last_notified_price,
                "previous_at": alert.last_notified_at,
            }
            _add_alerts(self._notifications, (*key, *details.values()), row | details, alert)
            alert.last_notified_price, alert.last_notified_at = offer.price, self.now
        if is_notified or decision.state is not alert.state or decision.recheck_at != alert.recheck_at:
            alert.state, alert.recheck_at = decision.state, decision.recheck_at
            alert.snoozed_until_rise = alert.snoozed_until_rise and decision.state is AlertState.FIRED
            self._changed[alert.alert_ids[0]] = alert

    def write(self) -> None:
        """Makes at most five statements and two that publish, however many alerts there are."""
        notifications: list[tuple[int, int, str, int]] = []
        if self._decisions:
            run(DECISIONS, {"now": self.now, "decisions": _in_event_order(self._decisions)})
        if self._notifications:
            rows = _in_event_order(self._notifications)
            notifications = run(NOTIFICATIONS, {"now": self.now, "decisions": rows}, keep_plan=False).fetchall()
            deliveries = insert_deliveries({pk: user_id for pk, _, _, user_id in notifications})
        if self._changed:
            run(ALERTS, {"now": self.now, "alerts": dumps(self._alert_rows())}, keep_plan=False)
        if notifications:  # the server updates the alerts while these are made
            events = {pk: event_id for pk, _, event_id, _ in notifications}
            attributes = {id_: follow_up(self.attributes.get(id_, {}), caused_by=id_) for id_ in set(events.values())}
            publish(_email_commands(notifications, attributes))
            publish_deliveries(deliveries, events=events, attributes=attributes)

    def _alert_rows(self) -> list[dict[str, Any]]:
        groups: dict[tuple[str, Decimal | None, bool, datetime | None], list[int]] = defaultdict(list)
        for alert in self._changed.values():
            notified_price = alert.last_notified_price if alert.last_notified_at is self.now else None
            groups[alert.state.value, notified_price, alert.snoozed_until_rise, alert.recheck_at] += alert.alert_ids
        return [
            {
                "alerts": alert_ids,
                "state": state,
                "notified_price": notified_price,
                "snoozed_until_rise": until_rise,
                "recheck_at": recheck_at,
            }
            for (state, notified_price, until_rise, recheck_at), alert_ids in groups.items()
        ]


def _email_commands(
    notifications: Sequence[tuple[int, int, str, int]], attributes: Mapping[str, Mapping[str, str]]
) -> list[NewMessage]:
    """Returns one command for each person and event; `also` has the notifications of the person's other alerts."""
    emails: dict[tuple[int, str], list[tuple[int, int]]] = defaultdict(list)
    for pk, alert_id, event_id, user_id in notifications:
        emails[user_id, event_id].append((pk, alert_id))
    return [
        NewMessage(
            type=SEND_ALERT_EMAIL,
            key=f"alert:{alert_id}",
            body={"notification_id": pk, "alert_id": alert_id, "event_id": event_id}
            | ({"also": [other for other, _ in others]} if others else {}),
            attributes=attributes[event_id],
        )
        for (_, event_id), [(pk, alert_id), *others] in emails.items()
    ]


# --- Deliveries to the owners' channels -------------------------------------------------------------------------

INSERT_DELIVERIES = """
INSERT INTO alerts_channeldelivery (channel_id, notification_id)
SELECT channel.id, notification.id
FROM unnest(%(notifications)s::bigint[], %(owners)s::bigint[]) AS notification (id, user_id)
JOIN alerts_channel channel ON channel.user_id = notification.user_id AND channel.off_at IS NULL
ORDER BY notification.id, channel.id
ON CONFLICT (channel_id, notification_id) DO NOTHING
RETURNING id, channel_id, notification_id
"""


def insert_deliveries(owners: Mapping[int, int]) -> CursorWrapper:
    """Inserts one delivery for each notification and channel of its owner. `owners` are user ids by notification.

    `publish_deliveries` takes the result. They are two steps, since in a pipeline this one does not wait.
    """
    return run(INSERT_DELIVERIES, {"notifications": _array(owners), "owners": _array(owners.values())}, keep_plan=False)


def publish_deliveries(
    inserted: CursorWrapper, *, events: Mapping[int, str], attributes: Mapping[str, Mapping[str, str]]
) -> int:
    """Publishes the commands and returns their number. `events` has the event of each notification."""
    deliveries = inserted.fetchall()
    publish([delivery_command(pk, channel_id, attributes[events[about]]) for pk, channel_id, about in deliveries])
    return len(deliveries)


# --- The last prices that matching has processed ----------------------------------------------------------------

# A redriven event may be older than the last price, which then stays.
SAVE_LAST_PRICES = """
INSERT INTO alerts_seenprice AS last (wine_id, merchant_id, price_usd, withdrawn, occurred_at, event_id, native_price,
                                      native_currency)
SELECT * FROM jsonb_to_recordset(%(offers)s::jsonb) AS offer (
    wine_id text, merchant_id text, price_usd numeric, withdrawn boolean, occurred_at timestamptz, event_id text,
    native_price numeric, native_currency text)
ON CONFLICT (wine_id, merchant_id) DO UPDATE SET
    price_usd = excluded.price_usd, withdrawn = excluded.withdrawn, occurred_at = excluded.occurred_at,
    event_id = excluded.event_id, native_price = excluded.native_price, native_currency = excluded.native_currency
WHERE last.occurred_at <= excluded.occurred_at
"""


def save_last_prices(events: Iterable[OfferEvent], offers: Mapping[str, Offers]) -> None:
    """Saves the offers that these events changed, for the next batch. Those in the database may be ahead of them."""
    rows = [
        {
            "wine_id": wine_id,
            "merchant_id": merchant_id,
            "price_usd": offer.price_usd,
            "withdrawn": offer.withdrawn_at is not None,
            "occurred_at": offer.occurred_at,
            "event_id": offer.event_id,
            "native_price": offer.native_price,
            "native_currency": offer.native_currency,
        }
        for wine_id, merchant_id in sorted({(event.wine_id, event.merchant_id) for event in events})
        for offer in [offers[wine_id][merchant_id]]
    ]
    run(SAVE_LAST_PRICES, {"offers": dumps(rows)})
