"""Decides about all alerts that a batch of events concerns, in the caller's transaction.

Each event sees the prices up to it, and each alert sees its events in order. A wine with a hundred thousand alerts is
handled in chunks: the server saves one and locks another while the next is decided. Locks the alerts in id order, and
reads offers without locks.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from decimal import Decimal

from django.conf import settings

from alerts.cover.wines import AlertWines
from alerts.decide.candidates import LockedAlert, lock_alerts
from alerts.decide.context import MatchingContext
from alerts.decide.first_matches import create_first_matches
from alerts.decide.inputs import AlertKind, RepeatRules, WineCause
from alerts.decide.memories import MemoryWriter, delete_other_matches
from alerts.decide.replay import EventContext
from alerts.decide.rules import DecisionOutcome, decide
from alerts.decide.store import DecisionWriter, NewNotification
from alerts.decide.watches import Watch, make_watches
from alerts.models import Alert
from jobs.lib.database import pipelined


def load_repeat_rules() -> RepeatRules:
    return RepeatRules(further_fall=settings.ALERT_FURTHER_FALL, cooldown=settings.ALERT_COOLDOWN)


def decide_on_alerts(
    alert_ids: Sequence[int], wines: AlertWines, context: MatchingContext, *, now: datetime
) -> list[NewNotification]:
    """Saves the decisions, and returns the notifications to report. The IDs must be in order.

    `wines` are those of the alerts that are not for one bottle.
    """
    notifications = []
    with pipelined():
        for alerts in lock_alerts(alert_ids, now=now, created_since=context.first_arrival_or_lapse()):
            notifications += _Chunk(context, now).decide(alerts, wines)
    return notifications


class _Chunk:
    def __init__(self, context: MatchingContext, now: datetime) -> None:
        self.context = context
        self.now = now
        self.rules = load_repeat_rules()
        self.decisions = DecisionWriter(now)
        self.memories = MemoryWriter(now)

    def decide(self, alerts: Sequence[LockedAlert], wines: AlertWines) -> list[NewNotification]:
        context = self.context
        self._prepare_matches(alerts, wines)
        watches = make_watches(alerts, wines, context)
        if context.looks:
            watches.sort(key=self._price_at_look)
        planned = [(watch, context.events_for(watch.alert.id, watch.viewpoint)) for watch in watches]
        context.load_lows((watch.viewpoint, events) for watch, events in planned)
        for watch, events in planned:
            self._follow(watch, events)
        notifications = self.decisions.write(context.facts_with_lows)
        self.memories.write()
        return notifications

    def _prepare_matches(self, alerts: Sequence[LockedAlert], wines: AlertWines) -> None:
        """Gives alerts the matches that they lack, and takes those of wines that they no longer watch."""
        if lacking := [alert.id for alert in alerts if alert.lacks_matches]:
            create_first_matches(lacking, is_final=bool(self.context.changed_wine_ids), now=self.now)
        watched = {}
        for alert in alerts:
            looks = self.context.looks.get(alert.id)
            if looks and alert.wine_id and alert.has_matches and looks[0].cause is not WineCause.RECHECK:
                watched[alert.id] = wines.get(alert.id, (alert.wine_id,))
        delete_other_matches(watched)
        self.memories.sum_up(watched)

    def _price_at_look(self, watch: Watch) -> Decimal:
        """A look at several wines has one entry in the history, which is to be about the cheapest."""
        looks = self.context.looks.get(watch.alert.id)
        if not looks or not watch.alert.has_matches:
            return Decimal(0)
        return self.context.situation(looks[0], watch.viewpoint).best_price or Decimal("Infinity")

    def _follow(self, watch: Watch, events: Sequence[EventContext]) -> None:
        """Decides about each event in turn. Each decision changes the memory for the next one."""
        alert, stored, was_pending = watch.alert, watch.memory, watch.is_pending
        for event in events:
            if not _applies(event, watch):
                continue
            wine = self.context.situation(event, watch.viewpoint)
            if wine.is_old_price and watch.is_pending:
                continue  # the check reports all wines at the price
            decision = decide(watch.terms, watch.memory, wine, now=self.now, rules=self.rules)
            if wine.cause is WineCause.CHECK and alert.wine_id:
                watch.is_pending = False
                self.memories.checked.add(alert.id)
            self.decisions.add(watch, event, wine, decision)
            watch.memory = decision.memory
            if watch.terms.snoozed_until_rise and decision.outcome is DecisionOutcome.ARMED and not alert.has_matches:
                watch.terms = watch.terms._replace(snoozed_until_rise=False)

        if alert.has_matches:
            if watch.memory != stored:
                self.memories.add_match(watch.alert_ids, watch.viewpoint.wine_ids[0], watch.memory, alert.currency)
        elif watch.memory != stored or watch.is_pending != was_pending:
            has_risen = alert.snoozed_until_rise and not watch.terms.snoozed_until_rise
            self.memories.add_own(watch.alert_ids, watch.memory, alert.currency, has_risen=has_risen)


def _applies(event: EventContext, watch: Watch) -> bool:
    alert = watch.alert
    if event.event.event_id in watch.decided:
        return False
    if event.cause is WineCause.CHECK:  # one that is queued under the alert's earlier wine is followed by another
        return alert.wine_id is None or (watch.is_pending and event.event.wine_id == alert.wine_id)
    if event.after is None:  # matching/corrections.py adjusts the other alerts
        return alert.has_matches or (alert.target is not None and alert.state == Alert.State.FIRED)
    if not watch.is_pending:
        return True
    if watch.terms.kind is AlertKind.ANY and watch.memory.is_new:
        return watch.terms.is_older_than(event.after.occurred_at)
    # The check sees this price. But it may have passed this wine already, if the alert has several.
    return alert.has_matches
