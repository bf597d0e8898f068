"""Decides about all alerts that a batch of triggers concerns, in the caller's transaction.

Each alert evaluates each of its wines once, however many events the batch has. A wine with a hundred thousand alerts is
handled in chunks: the server saves one and locks another while the next is decided. Locks the alerts in id order, and
reads their offers only then, so that no alert is decided by older offers than the time before.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from decimal import Decimal

from django.conf import settings

from alerts.cover.wines import AlertWines
from alerts.decide.candidates import LockedAlert, lock_alerts
from alerts.decide.first_matches import create_first_matches
from alerts.decide.inputs import RepeatRules, WineMemory
from alerts.decide.loading import drop_decided, load_market, load_past
from alerts.decide.market import WineMarket
from alerts.decide.memories import MemoryWriter, delete_other_matches
from alerts.decide.store import DecisionWriter, FindWait, NewNotification
from alerts.decide.triggers import Occasion, Trigger
from alerts.decide.watches import Watch, load_watches
from jobs.lib.database import pipelined

PAIRS_AT_ONCE = 10_000  # of an alert and a wine


def load_repeat_rules() -> RepeatRules:
    return RepeatRules(further_fall=settings.ALERT_FURTHER_FALL, cooldown=settings.ALERT_COOLDOWN)


def decide_on_alerts(
    alert_ids: Sequence[int],
    wines: AlertWines,
    triggers: Sequence[Trigger],
    *,
    now: datetime,
    find_wait: FindWait,
    edit_counts: Mapping[int, int] | None = None,
) -> list[NewNotification]:
    """Saves the decisions, and returns the notifications to report. The IDs must be in order.

    `wines` are those of the alerts that are not for one bottle. If they were read before the alerts were locked, pass
    the `edit_counts` of that time.
    """
    notifications, triggers = [], drop_decided(triggers)
    first_lapse = min(
        (trigger.offer.lapsed_at for trigger in triggers if trigger.offer and trigger.offer.lapsed_at), default=None
    )
    with pipelined():
        for locked in lock_alerts(alert_ids, now=now, created_since=first_lapse):
            for alerts in _split_by_pairs(_drop_edited(locked, edit_counts or {}), wines):
                wine_ids = {wine_id for alert in alerts for wine_id in alert.wine_ids(wines)}
                market = load_market(wine_ids, triggers, now=now)
                notifications += _decide_on_chunk(alerts, wines, market, find_wait)
    return notifications


def _drop_edited(alerts: Sequence[LockedAlert], edit_counts: Mapping[int, int]) -> list[LockedAlert]:
    """Leaves out the alerts that were edited after their wines had been read. Their check will see these prices."""
    unedited = []
    for alert in alerts:
        count_before = edit_counts.get(alert.id)
        if count_before is None or count_before == alert.edit_count:
            unedited.append(alert)
    return unedited


def _split_by_pairs(alerts: Sequence[LockedAlert], wines: AlertWines) -> Iterator[list[LockedAlert]]:
    """Yields chunks of about PAIRS_AT_ONCE, since each of many searches can cover all wines of a batch.

    That limits the memory, and between two chunks the worker can give up a slow batch for a smaller one.
    """
    chunk: list[LockedAlert] = []
    pair_count = 0
    for alert in alerts:
        chunk.append(alert)
        pair_count += len(alert.wine_ids(wines))
        if pair_count >= PAIRS_AT_ONCE:
            yield chunk
            chunk, pair_count = [], 0
    if chunk:
        yield chunk


def _decide_on_chunk(
    alerts: Sequence[LockedAlert], wines: AlertWines, market: WineMarket, find_wait: FindWait
) -> list[NewNotification]:
    decisions, memories, rules = DecisionWriter(market, find_wait), MemoryWriter(market.now), load_repeat_rules()
    _prepare_matches(alerts, wines, market, memories)
    watches = load_watches(alerts, wines, market)
    load_past(market, {watch.viewpoint for watch in watches if watch.needs_past(market)})
    if market.triggers_by_alert:  # a check of several wines has one entry in the history, which is about the cheapest
        watches.sort(key=lambda watch: _best_price(watch, market))
    for watch in watches:
        decision = watch.decide(market, rules)
        decisions.add(watch, market.describe(watch.viewpoint), decision)
        _remember(watch, decision.memory, memories)
    notifications = decisions.write()
    memories.write()
    return notifications


def _prepare_matches(
    alerts: Sequence[LockedAlert], wines: AlertWines, market: WineMarket, memories: MemoryWriter
) -> None:
    """Gives alerts the matches that they lack, and takes those of wines that they no longer watch."""
    if lacking := [alert.id for alert in alerts if alert.lacks_matches]:
        create_first_matches(lacking, market)
    watched = {}
    for alert in alerts:
        triggers = market.triggers_by_alert.get(alert.id)
        if triggers and alert.wine_id and alert.has_matches and triggers[0].occasion is not Occasion.RECHECK:
            watched[alert.id] = alert.wine_ids(wines)
    delete_other_matches(watched)
    memories.sum_up(watched)


def _best_price(watch: Watch, market: WineMarket) -> Decimal:
    best = market.describe(watch.viewpoint).best
    return best.price if best else Decimal("Infinity")


def _remember(watch: Watch, memory: WineMemory, memories: MemoryWriter) -> None:
    alert = watch.alert
    is_checked = watch.trigger.occasion is Occasion.CHECK and alert.wine_id is not None
    if is_checked:
        memories.checked.add(alert.id)
    if alert.has_matches and memory != watch.memory:
        memories.add_match(watch.alert_ids, watch.viewpoint.wine_ids[0], memory, alert.currency)
    elif not alert.has_matches and (memory != watch.memory or is_checked):
        memories.add_own(watch.alert_ids, memory, alert.currency)
