"""Turns the wines that a person's alerts have found into notifications, and one email (the found-wines subscription).

Each wine is compared with its alert once more, at its price of now. The best wines of each alert get a notification,
and the others are only counted and listed on the site. Locks the alerts in id order, and then their matches.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Sequence
from datetime import datetime, timedelta
from decimal import Decimal
from itertools import zip_longest
from typing import NamedTuple

from django.db.models import Exists, OuterRef, Q, QuerySet
from django.utils import timezone

from alerts.cover.countries import find_countries
from alerts.decide.context import MatchingContext, load_current, load_repeat_rules
from alerts.decide.replay import FirstCheck
from alerts.decide.rules import AlertSnapshot, AlertState, DecisionOutcome, OfferView, decide_on_offer
from alerts.eligibility import is_still_wanted
from alerts.events import SEND_FOUND_WINES_EMAIL
from alerts.found.matches import MatchWriter, snapshot_for, update_states
from alerts.models import Alert, AlertMatch, Notification
from alerts.offer_facts import OfferFacts, original
from alerts.report.deliveries import insert_deliveries, publish_deliveries
from alerts.report.waiting import ReportRequest, find_ready, importing_files, request_reports
from jobs.messages import Message, NewMessage, new_event_id
from jobs.outbox import follow_up, publish
from pricing.money.conversion import original_of
from pricing.names.bottle_sizes import BOTTLE_ML

NOTIFICATIONS_PER_ALERT = 10  # of one email
ROWS_AT_ONCE = 1_000  # and the other rows of their people
# After an email, what is found waits this long. Prices that a shop sends one by one then share the next email.
PAUSE = timedelta(minutes=2)
PAUSE_ENDS_EVERY_SECONDS = 15


class ReportedWine(NamedTuple):
    """A wine to notify its alert's owner of. `before` is the alert as it knew the wine until now."""

    row: AlertMatch
    before: AlertSnapshot
    offer: OfferView
    price: Decimal
    reason: str

    @property
    def rank(self) -> tuple[Decimal, bool, Decimal, str]:
        """Puts the biggest drop first, and then the cheapest bottle of 75 cl."""
        last_price = self.before.last_notified_price if self.before.state is AlertState.FIRED else None
        share_of_last = self.price / last_price if last_price else Decimal(1)
        return share_of_last, self.row.wine.size_ml != BOTTLE_ML, self.price, self.row.wine_id


def report(messages: Sequence[Message]) -> None:
    """Reports the wines that were found at the merchants of these commands, as far as their lists are complete."""
    merchant_ids = find_ready(map(ReportRequest.parse, messages))
    if not merchant_ids:
        return
    now = timezone.now()
    found = AlertMatch.objects.filter(is_still_wanted(now), found_at__isnull=False)
    found = found.exclude(alert__wine=None, alert__state=Alert.State.PENDING)  # its check asks again when it ends
    at_merchants = found.filter(merchant_id__in=merchant_ids)
    due = at_merchants.filter(_is_due(now)).order_by("alert__user")
    owners = list(due.values_list("alert__user", flat=True)[:ROWS_AT_ONCE])
    if owners:
        unfinished = importing_files().exclude(merchant__in=merchant_ids).values("merchant")
        _report_rows(_lock(found.filter(alert__user__in=set(owners)).exclude(merchant_id__in=unfinished)), now)
    remaining = at_merchants.values_list("merchant_id", flat=True).distinct()
    request_reports(remaining, every_seconds=0 if len(owners) == ROWS_AT_ONCE else PAUSE_ENDS_EVERY_SECONDS)


def _is_due(now: datetime) -> Q:
    recent = Alert.objects.filter(user=OuterRef("alert__user"), last_notified_at__gt=now - PAUSE)
    return Q(found_at__lte=now - PAUSE) | Q(~Exists(recent))


def _lock(rows: QuerySet[AlertMatch]) -> list[AlertMatch]:
    """Returns the rows with their alerts and wines."""
    locked = Alert.objects.filter(pk__in=rows.values("alert")).order_by("pk").select_for_update(no_key=True)
    alerts = {alert.pk: alert for alert in locked}
    result = list(rows.filter(alert__in=alerts).select_related("wine"))
    for row in result:
        row.alert = alerts[row.alert_id]
    return result


def _report_rows(rows: Sequence[AlertMatch], now: datetime) -> None:
    wine_ids = sorted({row.wine_id for row in rows})
    context = load_current([FirstCheck("", 0, wine_id) for wine_id in wine_ids], vintages={}, similar={})
    reported = _decide(rows, context, now)
    by_user: dict[int, list[ReportedWine]] = defaultdict(list)
    for wine in sorted(reported, key=lambda wine: wine.rank):
        by_user[wine.row.alert.user_id].append(wine)
    best = {user_id: _choose_best(wines) for user_id, wines in by_user.items()}
    facts = context.facts_with_lows({wine.offer for wines in best.values() for wine in wines})
    emails: dict[int, list[Notification]] = {}
    for user_id, wines in best.items():
        others = {wine.row.wine_id for wine in by_user[user_id]} - {wine.row.wine_id for wine in wines}
        emails[user_id] = [_make_notification(wine, facts[wine.offer], len(others), now) for wine in wines]
    _send(emails)
    _note_last_emails([wine for wines in best.values() for wine in wines], now)


def _decide(rows: Sequence[AlertMatch], context: MatchingContext, now: datetime) -> list[ReportedWine]:
    """Returns the wines that are still news, and saves the state of all."""
    events = {each.event.wine_id: each for each in context.events}
    countries = find_countries({row.alert_id for row in rows}, context.conditions.values())
    known = _find_emailed_vintages(rows)
    writer, repeat_rules, reported = MatchWriter(now), load_repeat_rules(), []
    for row in rows:
        row.found_at = None
        before = snapshot_for(row.alert, row, country=countries.get(row.alert_id, ""), converter=context.converter)
        offer = context.view_offer(events[row.wine_id], before)
        is_news = offer is not None and not row.wine.retired_at and (row.alert_id, row.wine_id) not in known
        decision = decide_on_offer(before, offer, now=now, repeat_rules=repeat_rules) if offer and is_news else None
        if offer and offer.price and decision and decision.outcome is DecisionOutcome.EMAILED:
            reported.append(ReportedWine(row, before, offer, offer.price, decision.reason))
            row.reported_at = now
            writer.note_price(row, original_of(offer.price, before.currency), merchant_name=offer.merchant_name)
        else:
            writer.set_state(row, row.state)
    writer.write()
    return reported


def _find_emailed_vintages(rows: Collection[AlertMatch]) -> set[tuple[int, str]]:
    """Returns the vintages that alerts for a wine have emailed, by alert. Each vintage is news only once."""
    alert_ids = {row.alert_id for row in rows if not row.alert.is_search}
    sent = Notification.objects.filter(alert__in=alert_ids, withdrawn=False)
    return {(pk, vintage or own) for pk, vintage, own in sent.values_list("alert", "vintage", "alert__wine") if own}


def _choose_best(wines: Sequence[ReportedWine]) -> list[ReportedWine]:
    """Takes the best of a person's sorted wines from each alert in turn, so that a broad search hides no other."""
    by_alert: dict[int, list[ReportedWine]] = defaultdict(list)
    for wine in wines:
        by_alert[wine.row.alert_id].append(wine)
    narrowest_first = sorted(by_alert.values(), key=len)
    turns = zip_longest(*(of_alert[:NOTIFICATIONS_PER_ALERT] for of_alert in narrowest_first))
    return [wine for turn in turns for wine in turn if wine is not None]


def _make_notification(wine: ReportedWine, facts: OfferFacts, more_wines: int, now: datetime) -> Notification:
    alert, before = wine.row.alert, wine.before
    was_fired = before.state is AlertState.FIRED
    assert wine.offer.occurred_at is not None
    notification = Notification(
        alert=alert,
        event_id=wine.row.event_id,
        currency=alert.currency,
        target=alert.target,
        reason=wine.reason,
        occurred_at=wine.offer.occurred_at,
        created_at=now,
        was_fired=was_fired,
        previous_price=before.last_notified_price,
        previous_at=before.last_notified_at,
        offer=OfferFacts(last_original=original(before.last_notified_price)).to_json(),
        is_found_wine=True,
        more_wines=more_wines,
    )
    notification.set_offer(wine.offer, facts)
    return notification


def _send(emails: dict[int, list[Notification]]) -> None:
    """Saves each person's notifications, and publishes the commands for their email and their channels."""
    notifications = [row for rows in emails.values() for row in rows]
    if not notifications:
        return
    _make_event_ids_unique(notifications)
    Notification.objects.bulk_create(notifications, batch_size=1_000)
    attributes = {row.event_id: follow_up({}, caused_by=row.event_id) for row in notifications}
    commands = [
        NewMessage(
            type=SEND_FOUND_WINES_EMAIL,
            key=f"alert:{first.alert_id}",
            body={"notification_id": first.pk, "also": [other.pk for other in others]},
            attributes=attributes[first.event_id],
        )
        for first, *others in emails.values()
    ]
    publish(commands)
    owners = {row.pk: user_id for user_id, rows in emails.items() for row in rows}
    deliveries = insert_deliveries(owners, webhooks_only=[row.pk for _, *others in emails.values() for row in others])
    publish_deliveries(deliveries, events={row.pk: row.event_id for row in notifications}, attributes=attributes)


def _make_event_ids_unique(notifications: Sequence[Notification]) -> None:
    """An alert has one notification for each event, but its check is one event for many wines."""
    stored = Notification.objects.filter(
        alert__in={row.alert_id for row in notifications}, event_id__in={row.event_id for row in notifications}
    )
    used = set(stored.values_list("alert", "event_id"))
    for row in notifications:
        if (row.alert_id, row.event_id) in used:
            row.event_id = new_event_id()
        used.add((row.alert_id, row.event_id))


def _note_last_emails(wines: Sequence[ReportedWine], now: datetime) -> None:
    """Gives alerts for searches their best wine's price. An alert for a wine keeps the lowest that it has emailed."""
    alerts: dict[int, Alert] = {}
    for wine in reversed(wines):
        if (alert := wine.row.alert).is_search:
            alert.last_notified_price, alert.last_notified_at = wine.price, now
            alerts[alert.pk] = alert
    Alert.objects.bulk_update(alerts.values(), ["last_notified_price", "last_notified_at"], batch_size=500)
    update_states(alerts.keys())
