"""Decides which alerts a price event changes (the alert-matching subscription). Handles whole batches.

Decisions, notifications, alerts and email commands commit together with the acknowledgement. Each event sees the prices
up to it, and each alert sees its events in order. A wine with a hundred thousand alerts is handled in chunks: the
server saves one and locks another while the next is decided. Locks the alerts in id order; reads offers without locks.
"""

from __future__ import annotations

from collections.abc import Hashable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from itertools import groupby
from typing import NamedTuple

from django.utils import timezone

from alerts import services
from alerts.cover.countries import AlertWines, Vintages, find_countries
from alerts.decide.candidates import (
    LockedAlert,
    find_alerts,
    find_wines_with_alerts,
    group_alerts,
    lock_alerts,
)
from alerts.decide.context import MatchingContext, load_context, load_repeat_rules
from alerts.decide.last_prices import forget_last_prices, save_last_prices
from alerts.decide.replay import Event, EventContext, FirstCheck, latest_offers, parse_event
from alerts.decide.rules import (
    AlertDecision,
    AlertSnapshot,
    AlertState,
    DecisionOutcome,
    OfferView,
    RepeatRules,
    decide_after_lapse,
    decide_first_check,
    decide_on_offer,
    decide_on_withdrawal,
)
from alerts.decide.store import DecisionWriter, find_decided
from alerts.models import Alert, Notification
from jobs.lib.database import pipelined
from jobs.lib.garbage_collection import gc_disabled
from jobs.messages import Message
from pricing.events import CORRECTION_ATTRIBUTE, WINE_CORRECTED, PriceChanged, lapse_time
from pricing.money.conversion import CurrencyAmount, original_of, stated_price

NO_OFFER = OfferView(price=None, is_current=False, best_price=None)


class LastEmail(NamedTuple):
    merchant_name: str
    price: CurrencyAmount  # as the merchant stated it


def match(messages: Sequence[Message]) -> None:
    """Decides about every alert that these messages can change. Raises PermanentError for an invalid message."""
    if all(message.type != WINE_CORRECTED for message in messages):
        _match_events(messages)
        return
    # The batch is matched in parts, so all of its alerts are locked first, in id order.
    alerts = Alert.objects.filter(wine__in={message.key for message in messages})
    list(alerts.select_for_update(no_key=True).order_by("pk").values_list("pk"))
    for is_correction, part in groupby(messages, key=lambda message: message.type == WINE_CORRECTED):
        if is_correction:
            forget_last_prices({message.key for message in part})
        else:
            _match_events(list(part))


def _match_events(messages: Sequence[Message]) -> None:
    now = timezone.now()
    events = [parse_event(message) for message in messages]
    # Most wines have no alerts, so only their prices are saved. Withdrawals and returns need the previous price.
    wines, vintages, similar = find_wines_with_alerts({event.wine_id for event in events})
    wines |= {event.wine_id for event in events if not isinstance(event, PriceChanged)}
    without_alerts = [event for event in events if event.wine_id not in wines and isinstance(event, PriceChanged)]
    if without_alerts:
        save_last_prices(without_alerts, latest_offers(without_alerts))
    if wines:
        attributes = {message.event_id: message.attributes for message in messages}
        # A price that a correction publishes has not changed. alerts/corrections.py has adjusted the alerts to it.
        changes = (event for event in events if CORRECTION_ATTRIBUTE not in attributes.get(event.event_id, ()))
        _match_alerts([event for event in changes if event.wine_id in wines], vintages, similar, attributes, now=now)


def check_confirmation(message: Message) -> None:
    """Raises PermanentError for a message that `recheck_after_confirmation` would refuse."""
    message.number("user_id")


def recheck_after_confirmation(messages: Sequence[Message]) -> None:
    """Queues checks of the alerts that were waiting for their owners to confirm an email address (alert-waking)."""
    services.recheck_alerts_of({message.number("user_id") for message in messages})


@gc_disabled()
def _match_alerts(
    events: Sequence[Event],
    vintages: Vintages,
    similar: AlertWines,
    attributes: Mapping[str, Mapping[str, str]],
    *,
    now: datetime,
) -> None:
    context = load_context(events, vintages, similar)
    for each in context.events:
        each.lapse_time = lapse_time(attributes.get(each.event.event_id, {}))
    repeat_rules = load_repeat_rules()
    alert_ids = find_alerts(
        lowest_prices=context.lowest_new_prices(),
        wine_ids=context.offer_events,
        any_vintage=vintages,
        named=[*context.first_checks, *similar],
    )
    with pipelined():
        for rows in lock_alerts(alert_ids, now=now):
            _match_chunk(rows, context, similar, DecisionWriter(now, attributes), repeat_rules)
    save_last_prices((event for event in events if not isinstance(event, FirstCheck)), context.offers)


def _match_chunk(
    rows: Sequence[LockedAlert],
    context: MatchingContext,
    similar: AlertWines,
    writer: DecisionWriter,
    repeat_rules: RepeatRules,
) -> None:
    alert_ids = [row.id for row in rows]
    decided = find_decided(alert_ids, context.decided_events)
    last_emails = _load_last_emails(rows, context, similar)
    countries = find_countries(alert_ids, context.conditions.values())
    newer = _find_newer_than_lapses(alert_ids, context)
    differences = _differences(alert_ids, context, decided, last_emails, countries, newer, similar)
    alerts = []
    for alert in group_alerts(rows, differences):
        alert.country = countries.get(alert.first_id, "")
        alert.created_at = newer.get(alert.first_id)
        alert.all_wine_ids = similar.get(alert.first_id, ())
        events = context.events_for(alert)
        if decided_ids := decided.get(alert.first_id):
            events = [replayed for replayed in events if replayed.event.event_id not in decided_ids]
        alerts.append((alert, events))
    context.load_lows(alerts)
    for alert, events in alerts:
        _decide(alert, events, context, writer, last_emails.get(alert.first_id), repeat_rules)
    writer.write(context.facts_with_lows)


def _decide(
    alert: AlertSnapshot,
    events: Sequence[EventContext],
    context: MatchingContext,
    writer: DecisionWriter,
    last_email: LastEmail | None,
    repeat_rules: RepeatRules,
) -> None:
    """Decides about an alert for each event in turn. Each decision changes the alert for the next one."""
    if last_email and alert.last_notified_price is not None and last_email.price.currency != alert.currency:
        alert.last_notified_price = context.converter.convert(last_email.price, alert.currency)
    for event in events:
        offer = context.view_offer(event, alert)
        decision: AlertDecision | None = None
        if isinstance(event.event, FirstCheck):
            in_stock = context.has_offers(event, alert)
            decision = decide_first_check(alert, offer, now=writer.now, repeat_rules=repeat_rules, is_in_stock=in_stock)
        elif event.is_withdrawal:
            best_price = offer.best_price if offer else None
            decision = decide_on_withdrawal(
                alert,
                best_price=best_price,
                is_in_stock=context.has_offers(event, alert),
                is_lapse=event.lapse_time is not None,
            )
        elif offer is None or event.has_price_event:
            continue
        elif event.before and _knew_before_lapse(alert, event):
            price = context.price(event.before, alert.currency)
            decision = decide_after_lapse(alert, offer, lapsed_price=price, now=writer.now, repeat_rules=repeat_rules)
        else:
            is_repeated = event.is_return and offer.price and last_email == _last_email(offer, alert.currency)
            seen = replace(offer, was_emailed=True) if is_repeated else offer
            decision = decide_on_offer(alert, seen, now=writer.now, repeat_rules=repeat_rules)
            if _is_further_vintage(alert, decision, offer, event, context):
                writer.add_found_wine(alert, event)
        if decision is None:
            continue
        offer = offer or NO_OFFER
        writer.add(alert, event, decision, offer)
        if decision.outcome is DecisionOutcome.EMAILED and offer.price is not None:
            last_email = _last_email(offer, alert.currency)


def _is_further_vintage(
    alert: AlertSnapshot,
    decision: AlertDecision | None,
    offer: OfferView,
    event: EventContext,
    context: MatchingContext,
) -> bool:
    """Returns whether one of an alert's several wines has come within its price, while the alert is met.

    That includes the wine that meets it: its email is about the cheapest, which may be another one by then.
    """
    is_met = (decision.state if decision else alert.state) is AlertState.FIRED
    return is_met and len(context.wine_ids(alert)) > 1 and context.is_newly_within(event, alert, offer)


def _knew_before_lapse(alert: AlertSnapshot, event: EventContext) -> bool:
    """Returns whether an offer returns from a lapse that began after the alert was created."""
    return event.lapse_time is not None and (alert.created_at is None or alert.created_at < event.lapse_time)


def _find_newer_than_lapses(alert_ids: Sequence[int], context: MatchingContext) -> dict[int, datetime]:
    """Returns when alerts were created, if that was during a lapse that ends. Without one, it makes no query."""
    times = [each.lapse_time for each in context.events if each.lapse_time and not each.is_withdrawal]
    if not times:
        return {}
    return dict(Alert.objects.filter(pk__in=alert_ids, created_at__gte=min(times)).values_list("pk", "created_at"))


def _last_email(offer: OfferView, currency: str) -> LastEmail:
    assert offer.price is not None
    return LastEmail(offer.merchant_name, original_of(offer.price, currency))


def _differences(
    alert_ids: Sequence[int], context: MatchingContext, *by_alert: Mapping[int, Hashable]
) -> dict[int, Hashable]:
    """Returns what else alerts differ in: these values, and a first check, which no two alerts share."""
    differences: dict[int, Hashable] = {}
    for alert_id in set(context.first_checks).union(*by_alert).intersection(alert_ids):
        first_check = alert_id if alert_id in context.first_checks else None
        differences[alert_id] = (first_check, *(values.get(alert_id) for values in by_alert))
    return differences


def _load_last_emails(
    rows: Sequence[LockedAlert], context: MatchingContext, similar: AlertWines
) -> dict[int, LastEmail]:
    """Returns the alerts' last emails, if a wine is back in stock or a price is converted. Else it makes no query."""
    back_in_stock = {event.event.wine_id for event in context.events if event.is_return}
    back_in_stock |= {wine_id for wine_id, others in context.vintages.items() if not back_in_stock.isdisjoint(others)}
    offers = [offer for of_wine in context.current_offers.values() for offer in of_wine.values()]
    currencies = {stated_price(offer).currency for offer in offers}

    def may_be_back(alert: LockedAlert) -> bool:
        return alert.wine_id in back_in_stock or not back_in_stock.isdisjoint(similar.get(alert.id, ()))

    def may_be_converted(alert: LockedAlert) -> bool:
        return bool(alert.last_notified_price) and currencies != {alert.currency}

    alert_ids = [row.id for row in rows if may_be_back(row) or may_be_converted(row)]
    if not alert_ids:
        return {}
    sent = Notification.objects.filter(alert__in=alert_ids, withdrawn=False, is_found_wine=False)
    newest = (
        sent.order_by("alert_id", "-id")
        .distinct("alert_id")
        .only("alert_id", "merchant_name", "new_price", "currency", "offer")
    )
    return {row.alert_id: LastEmail(row.merchant_name, original_of(row.price, row.currency)) for row in newest}
