"""Saves decisions and notifications.

Guarantees one decision and one notification for each alert and event: the schema refuses a second, and events that were
decided before are known beforehand. All of it runs in the transaction of matching, mostly in a pipeline, so that the
server locks and writes one chunk while the next is decided.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from datetime import datetime
from functools import cache
from typing import Any, NamedTuple

from alerts.decide.inputs import OfferAfterEvent, WineCause, WineMemory, WineSituation
from alerts.decide.replay import EventContext
from alerts.decide.rules import AlertDecision
from alerts.decide.watches import Watch
from alerts.offer_facts import OfferFacts, original
from jobs.lib.database import run
from jobs.messages import dumps, new_event_id
from pricing.money.conversion import CurrencyAmount, original_of

DECISIONS = """
INSERT INTO alerts_decision (alert_id, event_id, outcome, reason, price, merchant_name, offer, wine_id, decided_at)
SELECT alert_id, event_id, outcome, reason, price, merchant_name, offer, wine_id, %(now)s
FROM jsonb_to_recordset(%(decisions)s::jsonb) AS decision (
    alerts bigint[], event_id text, outcome text, reason text, price numeric, merchant_name text, offer jsonb,
    wine_id text),
    unnest(decision.alerts) AS alert_id
"""
# Reads each target from its alert, so that alerts with different ones share a row of the JSON.
# Returns the owners too, since a person gets one email for all alerts that an event meets.
NOTIFICATIONS = """
WITH notification AS (
INSERT INTO alerts_notification (alert_id, event_id, state, currency, old_price, new_price, target, reason,
                                 merchant_name, occurred_at, created_at, was_fired, previous_price, previous_at,
                                 offer, vintage_id, is_found_wine)
SELECT alert_id, event_id, 'queued', currency, old_price, price, target, reason, merchant_name, occurred_at, %(now)s,
       was_fired, previous_price, previous_at, offer, vintage_id, is_found_wine IS TRUE
FROM jsonb_to_recordset(%(decisions)s::jsonb) AS decision (
    alerts bigint[], event_id text, old_price numeric, price numeric, reason text,
    merchant_name text, occurred_at timestamptz, was_fired boolean, previous_price numeric, previous_at timestamptz,
    offer jsonb, vintage_id text, is_found_wine boolean),
    unnest(decision.alerts) AS alert_id,
    LATERAL (SELECT currency, target FROM alerts_alert WHERE id = alert_id OFFSET 0) own
RETURNING id, alert_id, event_id)
SELECT notification.id, notification.alert_id, notification.event_id,
       (SELECT user_id FROM alerts_alert WHERE id = notification.alert_id)
FROM notification ORDER BY notification.alert_id, notification.id
"""


class RowKey(NamedTuple):
    event_position: int  # in its batch
    shared: tuple[Any, ...]  # the values that the row's alerts have in common


SharedRows = dict[RowKey, dict[str, Any]]


class NewsOrigin(NamedTuple):
    """The event that has brought a notification, and the merchant to whose list it may belong."""

    event_id: str
    merchant_id: str


class NewNotification(NamedTuple):
    """A notification to report. `other_email_at` is when its alert, if that is a search, last reported another wine."""

    id: int
    alert_id: int
    event_id: str
    user_id: int
    origin: NewsOrigin
    is_alert_pending: bool = False
    other_email_at: datetime | None = None


def _in_event_order(rows: SharedRows) -> str:
    """Returns the rows as JSON, so that an alert's rows are written in the order of its events."""
    return dumps([rows[key] for key in sorted(rows, key=lambda key: key.event_position)])


class DecisionWriter:
    """Collects and writes the decisions of one chunk. Alerts with the same decision share a row in the statements."""

    def __init__(self, now: datetime) -> None:
        self._now = now
        # Each table gets rows of its own: writing and parsing their JSON is a large part of the work.
        self._decisions: SharedRows = {}
        self._notifications: SharedRows = {}
        self._used_looks: set[str] = set()
        self._origins: dict[str, NewsOrigin] = {}  # by the event of the notifications
        self._pending: set[int] = set()
        self._other_emails: dict[int, datetime] = {}

    def add(self, watch: Watch, event: EventContext, wine: WineSituation, decision: AlertDecision) -> None:
        """Call it before the watch gets its new memory."""
        if not _is_worth_an_entry(watch, wine, decision):
            return
        event_id = event.event.event_id
        if self._takes_event(watch, event):
            self._add_decision(watch, event, wine, decision)
        elif decision.if_unsent:
            event_id = new_event_id()
        if decision.if_unsent and wine.offer:
            self._add_notification(watch, event, event_id, wine.offer, decision.reason, decision.if_unsent)

    def _takes_event(self, watch: Watch, event: EventContext) -> bool:
        """An alert has one decision for each event, but its own look is one event for all of its wines.

        The first wine takes it. The check of a search keeps it for the number of wines.
        """
        if event.alert_id is None:
            return True
        is_search_check = watch.alert.wine_id is None and event.cause is WineCause.CHECK
        is_free = event.event.event_id not in self._used_looks and not is_search_check
        self._used_looks.add(event.event.event_id)
        return is_free

    def _add_decision(self, watch: Watch, event: EventContext, wine: WineSituation, decision: AlertDecision) -> None:
        offer = wine.offer
        wine_id = offer.wine_id if offer else event.event.wine_id
        other_wine_id = wine_id if wine_id not in ("", watch.alert.wine_id) else None
        key = RowKey(event.position, (offer, decision.outcome, decision.reason, other_wine_id))
        if key not in self._decisions:
            self._decisions[key] = {
                "alerts": [],
                "event_id": event.event.event_id,
                "outcome": decision.outcome.value,
                "reason": decision.reason,
                "price": offer and offer.price,
                "merchant_name": offer.merchant_name if offer else "",
                "offer": offer and offer.facts.to_json(),
                "wine_id": other_wine_id,
            }
        self._decisions[key]["alerts"] += watch.alert_ids

    def _add_notification(
        self, watch: Watch, event: EventContext, event_id: str, offer: OfferAfterEvent, reason: str, before: WineMemory
    ) -> None:
        alert = watch.alert
        row: dict[str, Any] = {
            "event_id": event_id,
            "reason": reason,
            "price": offer.price,
            "merchant_name": offer.merchant_name,
            "old_price": offer.old_price,
            "occurred_at": offer.occurred_at,
            "was_fired": before.is_met,
            "previous_price": before.emailed_price,
            "previous_at": before.emailed_at,
            "offer": (offer, original(before.emailed_price), _stated_highest(before, alert.currency)),
        }
        if offer.wine_id != alert.wine_id:
            row["vintage_id"] = offer.wine_id
        if alert.has_matches:
            row["is_found_wine"] = True
        key = RowKey(event.position, tuple(row.values()))
        self._notifications.setdefault(key, row).setdefault("alerts", []).extend(watch.alert_ids)

        if event_id not in self._origins:
            is_check = event.cause in (WineCause.CHECK, WineCause.RECHECK)
            merchant_id = "" if is_check else event.key.merchant_id or offer.merchant_id
            self._origins[event_id] = NewsOrigin(event.event.event_id, merchant_id)
        if watch.is_pending:
            self._pending.update(watch.alert_ids)
        elif other_email_at := watch.other_email_at:
            self._other_emails |= dict.fromkeys(watch.alert_ids, other_email_at)

    def write(
        self, describe: Callable[[Collection[OfferAfterEvent]], Mapping[OfferAfterEvent, OfferFacts]]
    ) -> list[NewNotification]:
        """Makes at most two statements. `describe` has what emails say about their offers."""
        if self._decisions:
            run(DECISIONS, {"now": self._now, "decisions": _in_event_order(self._decisions)})
        if not self._notifications:
            return []
        described = describe({row["offer"][0] for row in self._notifications.values()})

        @cache
        def as_json(offer: OfferAfterEvent, last: CurrencyAmount | None, highest: CurrencyAmount | None) -> object:
            return described[offer]._replace(last_original=last, highest=highest).to_json()

        for row in self._notifications.values():
            row["offer"] = as_json(*row["offer"])
        values = {"now": self._now, "decisions": _in_event_order(self._notifications)}
        return [
            NewNotification(
                id=pk,
                alert_id=alert_id,
                event_id=event_id,
                user_id=user_id,
                origin=self._origins[event_id],
                is_alert_pending=alert_id in self._pending,
                other_email_at=self._other_emails.get(alert_id),
            )
            for pk, alert_id, event_id, user_id in run(NOTIFICATIONS, values, keep_plan=False).fetchall()
        ]


def _is_worth_an_entry(watch: Watch, wine: WineSituation, decision: AlertDecision) -> bool:
    """Keeps the history of a search to the wines that it has reported, and leaves out looks that find nothing."""
    if decision.if_unsent:
        return True
    if wine.cause in (WineCause.COVERED, WineCause.CORRECTION) or not decision.reason:
        return False
    return watch.alert.wine_id is not None or watch.memory.emailed_at is not None


def _stated_highest(memory: WineMemory, currency: str) -> CurrencyAmount | None:
    if memory.highest is None or memory.highest == memory.emailed_price:
        return None
    return original_of(memory.highest, currency)
