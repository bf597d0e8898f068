"""Checks the prices of notifications again before they are sent, unless an earlier attempt may have sent them.

A notification whose alert is still met gets the current price. Any other is withdrawn: it is not sent, its alert's log
says why, and the alert returns to its state before, so that the next price is matched as if nothing had been decided. A
notification that was sent on another channel stays, and only this channel leaves it out.

Usually no price has changed, and nothing is locked or written. Otherwise this locks the alerts, their notifications and
their deliveries, in this order and each by id, before it reads the prices.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime

import structlog
from django.db import transaction
from django.db.models import Q, QuerySet

from alerts import labels
from alerts.decide.engine import load_repeat_rules
from alerts.decide.inputs import OfferNow, WineMemory
from alerts.decide.memories import NOTHING_STORED, MemoryWriter, load_matches
from alerts.decide.rules import AlertDecision, DecisionOutcome, decide
from alerts.deliver.counted_wines import find_counted_wines_again
from alerts.deliver.current_prices import CurrentPrices, read_terms
from alerts.eligibility import is_still_wanted
from alerts.models import Alert, ChannelDelivery, Notification, was_met
from jobs.lib.database import fetch_tuples, run
from jobs.messages import dumps
from pricing.money.amounts import format_price

log = structlog.get_logger(__name__)

# The fields of a notification that describe the offer. The last two change only after its alert was converted.
PRICE_FIELDS = (
    *("new_price", "old_price", "merchant_name", "reason", "occurred_at", "offer", "vintage_id"),
    *("currency", "target"),
)
# `+ 0` keeps the planner from reading the newest notifications of everybody until it finds one of the alert.
NEWEST = """
SELECT newest.id FROM unnest(%s::bigint[]) AS alert (id) CROSS JOIN LATERAL (
    SELECT max(id + 0) AS id FROM alerts_notification WHERE alert_id = alert.id AND NOT withdrawn
    GROUP BY is_found_wine, CASE WHEN is_found_wine THEN vintage_id END
) newest
"""


def check_prices(notifications: Collection[Notification], *, by_email: bool, now: datetime) -> dict[int, str]:
    """Updates the prices of notifications, which must have their alerts loaded.

    Returns those that this channel must skip: the reasons, by their ids. Makes 2 queries if no price has changed.
    `by_email` is whether the channel is email, or a summary; the site shows the price that was emailed.
    """
    if not notifications:
        return {}
    alert_ids = list({row.alert_id for row in notifications})
    newest_ids = {pk for (pk,) in fetch_tuples(NEWEST, [alert_ids])}
    prices = CurrentPrices(notifications, now)
    changed = {}
    for row in notifications:
        has_successor = row.pk not in newest_ids
        if has_successor or _has_new_condition(row) or not prices.is_current(row):
            changed[row.pk] = row
    if not changed:
        return {}
    return _check_again(changed, by_email=by_email, now=now)


def _has_new_condition(row: Notification) -> bool:
    """Returns whether the owner has edited the alert since this notification was decided."""
    return row.is_outdated or row.alert.last_notified_at is None or row.alert.target != row.target


def find_met(notifications: Sequence[Notification], *, now: datetime) -> list[Notification]:
    """Returns the notifications whose alert an offer meets now, with the price of that offer. Writes nothing."""
    met = []
    prices = CurrentPrices(notifications, now)
    for row in notifications:
        offer = prices.wine(row).best
        if offer is None:
            continue
        if row.alert.kind == Alert.Kind.BACK or offer.price <= prices.highest_accepted(row):
            met.append(row)
    prices.load_past(met)
    for row in met:
        prices.set_best_offer(row)
    return met


def withdraw_unwanted(notifications: QuerySet[Notification], *, by_email: bool, now: datetime) -> None:
    """Withdraws those that are no longer wanted, so that a resumed or restored alert finds their news again."""
    unwanted = notifications.filter(~is_still_wanted(now), withdrawn=False)
    if rows := unwanted.select_related("alert").in_bulk():
        _check_again(rows, by_email=by_email, now=now)


def _check_again(originals: Mapping[int, Notification], *, by_email: bool, now: datetime) -> dict[int, str]:
    """Locks the alerts, then checks the notifications against current prices. `originals` get the new prices.

    Matching locks the alerts too. So either it has decided about a new price before, and we see that price, or it
    decides after us, and sees what became of the notification.
    """
    unsent: dict[int, str] = {}
    changes = PriceCheckChanges(MemoryWriter(now))
    with transaction.atomic():
        later_ones = _lock_notifications(originals)
        deliveries = _lock_deliveries(originals)
        checked = list(later_ones)
        prices = CurrentPrices(checked, now)
        prices.load_past(checked)
        memories = _load_memories(checked)
        wanted_ids = _find_wanted(checked, now)
        for row in checked:
            is_off = row.pk not in wanted_ids
            check = _Check(row, memories[row.pk], deliveries[row.pk], later_ones[row], is_off, by_email, now, changes)
            reason = check.decide(prices)
            if reason is None:
                _copy_price(row, to=originals[row.pk])
            else:
                unsent[row.pk] = reason
        changes.write()
        find_counted_wines_again(changes.dropped)
    gone_meanwhile = originals.keys() - {row.pk for row in checked}  # withdrawn or deleted
    return unsent | dict.fromkeys(gone_meanwhile, "")


def _lock_notifications(originals: Mapping[int, Notification]) -> dict[Notification, list[Notification]]:
    """Locks the alerts and their notifications. Returns each original as it is stored now, with those that follow it.

    If an alert reports each of its wines by itself, only notifications about the same wine follow each other.
    """
    alert_ids = {row.alert_id for row in originals.values()}
    locked_alerts = Alert.objects.filter(pk__in=alert_ids).order_by("pk").select_for_update(no_key=True)
    alerts = {alert.pk: alert for alert in locked_alerts}

    own_wines = Notification.objects.filter(pk__in=originals).values("vintage")
    may_follow = Q(is_found_wine=False) | Q(vintage=None) | Q(vintage__in=own_wines)
    rows = Notification.objects.filter(may_follow, alert__in=alerts, pk__gte=min(originals), withdrawn=False)
    sequences: dict[tuple[int, str], list[Notification]] = defaultdict(list)
    for row in rows.order_by("pk").select_for_update(no_key=True):
        row.alert = alerts[row.alert_id]
        wine_id = row.wine_id if row.is_found_wine else ""
        sequences[row.alert_id, wine_id].append(row)

    later_ones = {}
    for sequence in sequences.values():
        for position, row in enumerate(sequence):
            if row.pk in originals:
                later_ones[row] = sequence[position + 1 :]
    return later_ones


def _lock_deliveries(notification_ids: Collection[int]) -> dict[int | None, list[ChannelDelivery]]:
    """Locks the deliveries to webhooks, chats and phones, and returns them by notification."""
    deliveries = ChannelDelivery.objects.filter(notification__in=notification_ids).order_by("pk")
    by_notification: dict[int | None, list[ChannelDelivery]] = defaultdict(list)
    for delivery in deliveries.select_for_update(no_key=True):
        by_notification[delivery.notification_id].append(delivery)
    return by_notification


def _find_wanted(notifications: Sequence[Notification], now: datetime) -> set[int]:
    wanted = Notification.objects.filter(is_still_wanted(now), pk__in=[row.pk for row in notifications])
    return set(wanted.values_list("pk", flat=True))


def _copy_price(row: Notification, *, to: Notification) -> None:
    for name in PRICE_FIELDS:
        setattr(to, name, getattr(row, name))


def _load_memories(notifications: Sequence[Notification]) -> dict[int, WineMemory]:
    """Returns what each one's alert remembers of the wine now, without the prices, by notification."""
    found: dict[int, set[str]] = defaultdict(set)
    for row in notifications:
        if row.is_found_wine:
            found[row.alert_id].add(row.wine_id)
    matches = load_matches(found)
    memories = {}
    for row in notifications:
        stored = matches.get((row.alert_id, row.wine_id), NOTHING_STORED) if row.is_found_wine else row.alert
        memories[row.pk] = WineMemory(
            is_met=was_met(stored.state, stored.known_offer_id),
            emailed_at=stored.last_notified_at,
            recheck_at=stored.recheck_at,
            offer_id=stored.known_offer_id,
        )
    return memories


@dataclass
class _Check:
    """The check of one notification.

    `stored` is what its alert remembers of the wine now. `later` are the notifications that have followed it.
    """

    row: Notification
    stored: WineMemory
    deliveries: Sequence[ChannelDelivery]
    later: Sequence[Notification]
    is_off: bool
    by_email: bool
    now: datetime
    changes: PriceCheckChanges

    def decide(self, prices: CurrentPrices) -> str | None:
        """Returns why the notification is not sent, or None if it is sent. It then has the current price."""
        row = self.row
        if self.later:
            if not self.was_sent and self.later[0].previous_at == row.created_at:
                self._pass_previous_state_to(self.later[0])
            return self._skip("" if self.is_off else labels.NEWER_PRICE_BY_THEN)
        if row.is_outdated or self.stored.emailed_at is None:  # the owner has changed the alert, which is checked anew
            return self._skip("")
        if row.alert.snoozed_until_rise:  # withdrawing would end the snooze
            return ""
        before = prices.memory_before(row)
        # The wine has left the alert since, and its return is news too. If a channel has sent the drop, the return
        # gets its own notification, which all channels send.
        if self.stored.has_unsent_news and not self.was_sent:
            before = before._replace(is_met=False)
        if self.is_off:
            return self._withdraw("", before)
        return self._apply_alert_rule(prices, before)

    def _apply_alert_rule(self, prices: CurrentPrices, before: WineMemory) -> str | None:
        """Decides again with the current offers, as if the notification did not exist. Returns the same as `decide`."""
        row = self.row
        alert = self.row.alert
        wine = prices.wine(row)
        decision = decide(read_terms(alert), before, wine, now=self.now, rules=load_repeat_rules())
        if wine.best is None:
            return self._withdraw(labels.OUT_OF_STOCK_BY_THEN, decision.memory)
        if decision.outcome is DecisionOutcome.EMAILED:
            if not prices.is_current(row):
                prices.set_best_offer(row)
                self._save_price(wine.best, decision)
            return None
        reason = labels.PRICE_BY_THEN.format(price=format_price(wine.best.price, alert.currency))
        if decision.outcome is DecisionOutcome.NOT_EMAILED:
            reason = f"{reason} {decision.reason}".strip()
        return self._withdraw(reason, decision.memory)

    @property
    def was_sent(self) -> bool:
        """Returns whether the notification was sent, or may have been, on any channel."""
        by_email = self.row.open_attempts > 0 or self.row.state == Notification.State.SENT
        return by_email or any(
            delivery.open_attempts or delivery.state == ChannelDelivery.State.DELIVERED for delivery in self.deliveries
        )

    def _save_price(self, offer: OfferNow, decision: AlertDecision) -> None:
        row = self.row
        row.old_price = None
        row.reason = decision.reason
        row.occurred_at = offer.occurred_at
        if self.by_email or not self.was_sent:
            self.changes.notifications[row.pk] = row
            self.changes.add_memory(row, decision.memory._replace(emailed_at=self.stored.emailed_at))

    def _withdraw(self, reason: str, memory: WineMemory) -> str:
        """Skips the notification. If no channel has sent it, the alert returns to `memory`."""
        if memory.is_met and self.stored.is_met:
            memory = memory._replace(offer_id=self.stored.offer_id)
        elif memory.is_met:  # the wine has risen or sold out since, which has ended the drop
            memory = memory._replace(is_met=False, offer_id="", recheck_at=None)
        if not self.was_sent:
            self.changes.add_memory(self.row, memory)
        return self._skip(reason)

    def _skip(self, reason: str) -> str:
        """Withdraws the notification if no channel has sent it. Otherwise skips only its email."""
        row = self.row
        log.info("notification.not_sent", notification_id=row.pk, alert_id=row.alert_id, reason=reason)
        if not self.was_sent:
            for delivery in self.deliveries:
                if delivery.state == ChannelDelivery.State.QUEUED:
                    delivery.state = ChannelDelivery.State.UNWANTED
                    delivery.settled_at = self.now
                    delivery.answer = reason[:120]
                    self.changes.deliveries[delivery.pk] = delivery
            row.withdrawn = True
        elif not self.by_email:
            return reason
        if row.state in (Notification.State.QUEUED, Notification.State.COLLECTED):
            self.changes.dropped.append(row)
        row.state = Notification.State.UNWANTED
        row.settled_at = self.now
        row.unsent_reason = reason[:200]
        self.changes.notifications[row.pk] = row
        return reason

    def _pass_previous_state_to(self, next_row: Notification) -> None:
        """Passes this notification's previous alert state to the next one, which assumed that this one was sent."""
        before = self.row.facts
        own = next_row.facts
        noted = before.highest if next_row.was_fired else own.highest or before.highest
        next_row.was_fired &= self.row.was_fired  # a rise between the two stays a reason
        next_row.previous_price = self.row.previous_price
        next_row.previous_at = self.row.previous_at
        next_row.offer = own._replace(last_original=self.row.stated_previous_price, highest=noted).to_json()
        self.changes.notifications[next_row.pk] = next_row


@dataclass
class PriceCheckChanges:
    """The rows that a price check has changed. `dropped` are the notifications that it has taken out of emails."""

    memories: MemoryWriter
    notifications: dict[int, Notification] = field(default_factory=dict)
    deliveries: dict[int, ChannelDelivery] = field(default_factory=dict)
    dropped: list[Notification] = field(default_factory=list)

    def add_memory(self, row: Notification, memory: WineMemory) -> None:
        if row.is_found_wine:
            self.memories.add_match([row.alert_id], row.wine_id, memory, row.alert.currency)
        else:
            self.memories.add_own([row.alert_id], memory, row.alert.currency)

    def write(self) -> None:
        fields = (*PRICE_FIELDS, "state", "settled_at", "withdrawn", "unsent_reason", "was_fired", "previous_price")
        _save_columns("alerts_notification", self.notifications.values(), [*fields, "previous_at"])
        self.memories.write()
        _save_columns("alerts_channeldelivery", self.deliveries.values(), ["state", "settled_at", "answer"])


SAVE_COLUMNS = """
UPDATE {table} stored SET {assignments} FROM jsonb_populate_recordset(NULL::{table}, %s::jsonb) changed
WHERE stored.id = changed.id
"""


def _save_columns(table: str, rows: Collection[Notification | ChannelDelivery], columns: Sequence[str]) -> None:
    """Saves these columns in one statement. `bulk_update` would take an email with 5,000 wines past its time limit."""
    if not rows:
        return
    changed = []
    for row in rows:
        changed.append({name: getattr(row, name) for name in ("id", *columns)})
    assignments = ", ".join(f"{name} = changed.{name}" for name in columns)
    run(SAVE_COLUMNS.format(table=table, assignments=assignments), [dumps(changed)], keep_plan=False)
