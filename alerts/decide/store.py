"""Saves decisions and notifications.

Guarantees one decision and one notification for each alert and event: the schema refuses a second, and events that were
decided before are left out. All of it runs in the transaction of matching, mostly in a pipeline, so that the
server locks and writes one chunk while the next is decided.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable
from datetime import datetime
from functools import cache
from typing import Any, NamedTuple

from alerts.decide.facts import describe_for_emails, describe_offer
from alerts.decide.inputs import AlertKind, OfferNow, WineMemory, WineNow
from alerts.decide.market import Viewpoint, WineMarket
from alerts.decide.rules import AlertDecision, DecisionOutcome
from alerts.decide.triggers import Occasion
from alerts.decide.watches import Watch
from alerts.offer_facts import original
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
                                 offer, vintage_id, is_found_wine, awaited_merchant_id, report_after,
                                 sort_owner_id, sort_wine_id)
SELECT alert_id, event_id, 'queued', currency, old_price, price, target, reason, merchant_name, occurred_at, %(now)s,
       was_fired, previous_price, previous_at, offer, vintage_id, is_found_wine IS TRUE,
       coalesce(wait ->> 'merchant_id', ''), (wait ->> 'report_after')::timestamptz,
       own.user_id, coalesce(vintage_id, own.wine_id)
FROM jsonb_to_recordset(%(decisions)s::jsonb) AS decision (
    alerts bigint[], event_id text, old_price numeric, price numeric, reason text,
    merchant_name text, occurred_at timestamptz, was_fired boolean, previous_price numeric, previous_at timestamptz,
    offer jsonb, vintage_id text, is_found_wine boolean, wait jsonb),
    unnest(decision.alerts) AS alert_id,
    LATERAL (SELECT currency, target, user_id, wine_id FROM alerts_alert WHERE id = alert_id OFFSET 0) own
RETURNING id, alert_id, event_id, sort_owner_id)
SELECT * FROM notification ORDER BY alert_id, id
"""


SharedRows = dict[tuple[Any, ...], dict[str, Any]]  # by the values that a row's alerts have in common


class NewsOrigin(NamedTuple):
    """The event that has brought a notification, and the merchant to whose list it may belong."""

    event_id: str
    merchant_id: str


class NewsContext(NamedTuple):
    """What decides whether a notification waits.

    `other_email_at` is when its alert, if that is a search, last reported another wine.
    """

    origin: NewsOrigin
    is_alert_pending: bool
    other_email_at: datetime | None


class ReportWait(NamedTuple):
    """The merchant for whose whole list a notification waits, and the earliest time of its report."""

    merchant_id: str
    report_after: datetime


# A notification is stored with its wait, since adding that later would cost more than storing it.
FindWait = Callable[[NewsContext], ReportWait | None]


class NewNotification(NamedTuple):
    """A notification to report. One without a `wait` is reported at once."""

    id: int
    alert_id: int
    event_id: str
    user_id: int
    origin: NewsOrigin
    wait: ReportWait | None


class DecisionWriter:
    """Collects and writes the decisions of one chunk. Alerts with the same decision share a row in the statements."""

    def __init__(self, market: WineMarket, find_wait: FindWait) -> None:
        self._market = market
        self._find_wait = find_wait
        # Each table gets rows of its own: writing and parsing their JSON is a large part of the work.
        self._decisions: SharedRows = {}
        self._notifications: SharedRows = {}
        self._used_triggers: set[str] = set()
        self._origins: dict[str, NewsOrigin] = {}  # by the event of the notifications
        self._pending: set[int] = set()
        self._other_emails: dict[int, datetime] = {}

    def add(self, watch: Watch, wine: WineNow, decision: AlertDecision) -> None:
        if not _is_worth_an_entry(watch, wine, decision):
            return
        event_id = watch.trigger.event_id
        if self._takes_event(watch):
            self._add_decision(watch, wine.best, decision)
        elif decision.if_unsent:
            event_id = new_event_id()
        if decision.if_unsent and wine.best:
            self._add_notification(watch, event_id, wine.best, decision.reason, decision.if_unsent)

    def _takes_event(self, watch: Watch) -> bool:
        """Returns whether this decision is saved under its trigger's event.

        An alert has one decision for each event, but its own trigger is one event for all of its wines. The first wine
        takes it. The check of a search keeps it for the number of wines.
        """
        trigger = watch.trigger
        if trigger.alert_id is None:
            return True
        is_search_check = watch.alert.wine_id is None and trigger.occasion is Occasion.CHECK
        is_free = trigger.event_id not in self._used_triggers and not is_search_check
        self._used_triggers.add(trigger.event_id)
        return is_free

    def _add_decision(self, watch: Watch, offer: OfferNow | None, decision: AlertDecision) -> None:
        wine_id = offer.wine_id if offer else watch.trigger.wine_id
        other_wine_id = wine_id if wine_id not in ("", watch.alert.wine_id) else None
        key = (watch.trigger.event_id, offer, decision.outcome, decision.reason, other_wine_id)
        if key not in self._decisions:
            self._decisions[key] = {
                "alerts": [],
                "event_id": watch.trigger.event_id,
                "outcome": decision.outcome.value,
                "reason": decision.reason,
                "price": offer and offer.price,
                "merchant_name": self._merchant_name(offer) if offer else "",
                "offer": offer and describe_offer(self._market, offer).to_json(),
                "wine_id": other_wine_id,
            }
        self._decisions[key]["alerts"] += watch.alert_ids

    def _merchant_name(self, offer: OfferNow) -> str:
        return self._market.stored(offer).conditions.merchant_name

    def _add_notification(self, watch: Watch, event_id: str, offer: OfferNow, reason: str, before: WineMemory) -> None:
        alert, trigger = watch.alert, watch.trigger
        noted = original_of(before.noted_price, alert.currency) if before.noted_price else None
        row: dict[str, Any] = {
            "event_id": event_id,
            "reason": reason,
            "price": offer.price,
            "merchant_name": self._merchant_name(offer),
            "old_price": offer.old_price,
            "occurred_at": offer.occurred_at,
            "was_fired": before.is_met,
            "previous_price": before.emailed_price,
            "previous_at": before.emailed_at,
            "offer": (watch.viewpoint, original(before.emailed_price), noted),
        }
        if offer.wine_id != alert.wine_id:
            row["vintage_id"] = offer.wine_id
        if alert.has_matches:
            row["is_found_wine"] = True
        self._notifications.setdefault(tuple(row.values()), row).setdefault("alerts", []).extend(watch.alert_ids)

        if event_id not in self._origins:
            is_check = trigger.occasion in (Occasion.CHECK, Occasion.RECHECK)
            merchant_id = "" if is_check else (trigger.offer or offer).key.merchant_id
            self._origins[event_id] = NewsOrigin(trigger.event_id, merchant_id)
        if alert.is_pending and not (trigger.occasion is Occasion.CHECK and alert.wine_id):
            self._pending.update(watch.alert_ids)
        elif alert.wine_id is None and alert.emailed_at not in (None, before.emailed_at):
            self._other_emails |= dict.fromkeys(watch.alert_ids, alert.emailed_at)

    def write(self) -> list[NewNotification]:
        """Makes at most three statements."""
        now = self._market.now
        if self._decisions:
            run(DECISIONS, {"now": now, "decisions": dumps(list(self._decisions.values()))})
        if not self._notifications:
            return []
        described = describe_for_emails(self._market, {row["offer"][0] for row in self._notifications.values()})

        @cache
        def as_json(viewpoint: Viewpoint, last: CurrencyAmount | None, noted: CurrencyAmount | None) -> object:
            return described[viewpoint]._replace(last_original=last, highest=noted).to_json()

        for row in self._notifications.values():
            row["offer"] = as_json(*row["offer"])
        return self._write_notifications()

    def _write_notifications(self) -> list[NewNotification]:
        waits: dict[tuple[int, str], ReportWait | None] = {}  # by alert and event
        rows = []
        for row in self._notifications.values():
            origin = self._origins[row["event_id"]]
            by_wait: dict[ReportWait | None, list[int]] = defaultdict(list)
            for alert_id in row["alerts"]:
                news = NewsContext(origin, alert_id in self._pending, self._other_emails.get(alert_id))
                wait = self._find_wait(news)
                waits[alert_id, row["event_id"]] = wait
                by_wait[wait].append(alert_id)
            for wait, alert_ids in by_wait.items():
                rows.append(row | {"alerts": alert_ids, "wait": wait})

        stored = run(NOTIFICATIONS, {"now": self._market.now, "decisions": dumps(rows)}, keep_plan=False).fetchall()
        return [
            NewNotification(pk, alert_id, event_id, user_id, self._origins[event_id], waits[alert_id, event_id])
            for pk, alert_id, event_id, user_id in stored
        ]


def _is_worth_an_entry(watch: Watch, wine: WineNow, decision: AlertDecision) -> bool:
    """Keeps the history to emails, checks, and changes of a best price that meets the alert or has met it.

    That of a search has only the wines that it has reported.
    """
    if decision.if_unsent:
        return True
    trigger, memory = watch.trigger, watch.memory
    if not decision.reason or (watch.alert.wine_id is None and memory.emailed_at is None):
        return False
    if trigger.occasion is not Occasion.OFFER:
        return trigger.occasion in (Occasion.CHECK, Occasion.RECHECK)
    if decision.outcome is DecisionOutcome.ARMED:
        return memory.is_met
    if watch.terms.kind is AlertKind.BACK:
        return not memory.is_met
    return trigger.is_about(wine.best)
