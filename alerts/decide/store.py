"""Saves what matching has decided about alerts.

Guarantees one decision and one notification for each alert and event: the schema refuses a second, and events that were
decided before are known beforehand. All of it runs in the transaction of matching, mostly in a pipeline, so that the
server locks and writes one chunk while the next is decided.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from decimal import Decimal
from functools import cache
from typing import Any, NamedTuple

from alerts.decide.replay import EventContext
from alerts.decide.rules import AlertDecision, AlertSnapshot, AlertState, DecisionOutcome, OfferView
from alerts.events import SEND_ALERT_EMAIL
from alerts.found.matches import add_further_vintages
from alerts.models import AlertMatch
from alerts.offer_facts import OfferFacts, original
from alerts.report.deliveries import insert_deliveries, publish_deliveries
from jobs.lib.database import run
from jobs.messages import NewMessage, dumps
from jobs.outbox import follow_up, publish

# Looks up each alert by itself (OFFSET 0). The planner would rather read all decisions on the event each time, among
# them those of the chunks before: five times as slow for a hundred thousand alerts.
FIND_DECIDED = """
SELECT decision.alert_id, decision.event_id FROM unnest(%(alerts)s::bigint[]) AS alert (id) CROSS JOIN LATERAL (
    SELECT alert_id, event_id FROM alerts_decision WHERE alert_id = alert.id AND event_id = ANY(%(events)s) OFFSET 0
) decision
"""
DECISIONS = """
INSERT INTO alerts_decision (alert_id, event_id, outcome, reason, price, merchant_name, offer, wine_id, decided_at)
SELECT alert_id, event_id, outcome, reason, price, merchant_name, offer, wine_id, %(now)s
FROM jsonb_to_recordset(%(decisions)s::jsonb) AS decision (
    alerts bigint[], event_id text, outcome text, reason text, price numeric, merchant_name text, offer jsonb,
    wine_id text),
    unnest(decision.alerts) AS alert_id
"""
# Returns the owners too, since a person gets one email for all alerts that an event meets.
NOTIFICATIONS = """
WITH notification AS (
INSERT INTO alerts_notification (alert_id, event_id, state, currency, old_price, new_price, target, reason,
                                 merchant_name, occurred_at, created_at, was_fired, previous_price, previous_at,
                                 offer, vintage_id)
SELECT alert_id, event_id, 'queued', currency, old_price, price, target, reason, merchant_name, occurred_at, %(now)s,
       was_fired, previous_price, previous_at, offer, vintage_id
FROM jsonb_to_recordset(%(decisions)s::jsonb) AS decision (
    alerts bigint[], event_id text, currency text, old_price numeric, price numeric, target numeric, reason text,
    merchant_name text, occurred_at timestamptz, was_fired boolean, previous_price numeric, previous_at timestamptz,
    offer jsonb, vintage_id text),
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


def find_decided(alert_ids: Sequence[int], event_ids: Sequence[str]) -> dict[int, frozenset[str]]:
    """Returns which of these events were decided before, by alert. Makes no query without events."""
    decided: dict[int, set[str]] = defaultdict(set)
    if event_ids:
        query = {"alerts": list(alert_ids), "events": list(event_ids)}
        for alert_id, event_id in run(FIND_DECIDED, query, keep_plan=False).fetchall():
            decided[alert_id].add(event_id)
    return {alert_id: frozenset(events) for alert_id, events in decided.items()}


class RowKey(NamedTuple):
    event_position: int  # in its batch
    shared: tuple[Any, ...]  # the values that the row's alerts have in common


SharedRows = dict[RowKey, dict[str, Any]]


class NewNotification(NamedTuple):
    """A row of NOTIFICATIONS."""

    id: int
    alert_id: int
    event_id: str
    user_id: int


def _add_alerts(rows: SharedRows, key: RowKey, row: dict[str, Any], alert: AlertSnapshot) -> None:
    rows.setdefault(key, row).setdefault("alerts", []).extend(alert.alert_ids)


def _in_event_order(rows: SharedRows) -> str:
    """Returns the rows as JSON, so that an alert's rows are written in the order of its events."""
    return dumps([rows[key] for key in sorted(rows, key=lambda key: key.event_position)])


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
    _found: list[AlertMatch] = field(default_factory=list)

    def add(self, alert: AlertSnapshot, context: EventContext, decision: AlertDecision, offer: OfferView) -> None:
        """Adds a decision and applies it to the alert, which the next event sees as changed."""
        is_notified = decision.outcome is DecisionOutcome.EMAILED
        shared = (offer, decision.outcome, decision.reason)
        row = {
            "event_id": context.event.event_id,
            "reason": decision.reason,
            "price": offer.price,
            "merchant_name": offer.merchant_name,
        }
        entry: dict[str, Any] = {"outcome": decision.outcome.value, "offer": offer}
        if offer.wine_id not in ("", alert.wine_id):
            entry["wine_id"] = offer.wine_id
        _add_alerts(self._decisions, RowKey(context.position, (*shared, entry.get("wine_id"))), row | entry, alert)
        if is_notified:
            details = {
                "old_price": offer.old_price,
                "occurred_at": offer.occurred_at,
                "currency": alert.currency,
                "target": alert.target,
                "was_fired": alert.state is AlertState.FIRED,
                "previous_price": alert.last_notified_price,
                "previous_at": alert.last_notified_at,
                "offer": offer,
            }
            if offer.wine_id != alert.wine_id:
                details["vintage_id"] = offer.wine_id
            key = RowKey(context.position, (*shared, *details.values()))
            _add_alerts(self._notifications, key, row | details, alert)
            alert.last_notified_price, alert.last_notified_at = offer.price, self.now
        if is_notified or decision.state is not alert.state or decision.recheck_at != alert.recheck_at:
            alert.state, alert.recheck_at = decision.state, decision.recheck_at
            alert.snoozed_until_rise = alert.snoozed_until_rise and decision.state is AlertState.FIRED
            self._changed[alert.first_id] = alert

    def add_found_wine(self, alert: AlertSnapshot, context: EventContext) -> None:
        """Has the wine of an event reported, unless that has happened before."""
        event, merchant_id = context.event, context.key.merchant_id
        self._found += [
            AlertMatch(
                alert_id=pk, wine_id=event.wine_id, found_at=self.now, merchant_id=merchant_id, event_id=event.event_id
            )
            for pk in alert.alert_ids
        ]

    def write(self, describe: Callable[[Collection[OfferView]], Mapping[OfferView, OfferFacts]]) -> None:
        """Makes at most five statements and two that publish. `describe` has what emails say about their offers."""
        notifications: list[NewNotification] = []
        described = describe({row["offer"] for row in self._notifications.values()})
        as_json = cache(OfferFacts.to_json)
        for row in self._decisions.values():
            if facts := as_json(row.pop("offer").facts):
                row["offer"] = facts
        for row in self._notifications.values():
            offer, last = described[row["offer"]], original(row["previous_price"])
            row["offer"] = as_json(offer._replace(last_original=last) if last else offer)
        if self._decisions:
            run(DECISIONS, {"now": self.now, "decisions": _in_event_order(self._decisions)})
        if self._notifications:
            rows = _in_event_order(self._notifications)
            inserted = run(NOTIFICATIONS, {"now": self.now, "decisions": rows}, keep_plan=False)
            notifications = list(map(NewNotification._make, inserted.fetchall()))
            deliveries = insert_deliveries({new.id: new.user_id for new in notifications})
        if self._changed:
            run(ALERTS, {"now": self.now, "alerts": dumps(self._alert_rows())}, keep_plan=False)
        if notifications:  # the server updates the alerts while these are made
            events = {new.id: new.event_id for new in notifications}
            attributes = {id_: follow_up(self.attributes.get(id_, {}), caused_by=id_) for id_ in set(events.values())}
            publish(_email_commands(notifications, attributes))
            publish_deliveries(deliveries, events=events, attributes=attributes)
        if self._found:
            add_further_vintages(self._found)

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
    notifications: Sequence[NewNotification], attributes: Mapping[str, Mapping[str, str]]
) -> list[NewMessage]:
    """Returns one command for each person and event; `also` has the notifications of the person's other alerts."""
    by_email: dict[tuple[int, str], list[NewNotification]] = defaultdict(list)
    for notification in notifications:
        by_email[notification.user_id, notification.event_id].append(notification)
    commands = []
    for first, *others in by_email.values():
        body: dict[str, Any] = {"notification_id": first.id, "alert_id": first.alert_id, "event_id": first.event_id}
        if others:
            body["also"] = [other.id for other in others]
        key = f"alert:{first.alert_id}"
        commands.append(NewMessage(type=SEND_ALERT_EMAIL, key=key, body=body, attributes=attributes[first.event_id]))
    return commands
