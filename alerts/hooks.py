"""Adds decisions and deliveries to event histories, without addresses, and tells an alarm the alerts' currencies."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from django.conf import settings
from django.db.models import Model

from alerts.deliver.email.compose import message_id
from alerts.events import (
    DELIVER_TO_CHANNEL,
    SEND_ALERT_EMAIL,
    SEND_DIGEST_EMAIL,
    SEND_FOUND_WINES_EMAIL,
    SEND_WINE_LIST_EMAIL,
)
from alerts.models import Alert, ChannelDelivery, Decision, Digest, Notification
from jobs.admin.base import change_url
from jobs.hooks import FoundEvent, LoggedEvent, Note, Section
from jobs.lib.plurals import count_of
from pricing.constants import PRICE_CURRENCY
from pricing.money.amounts import format_price

NOT_KEPT = "When an alert or its owner’s account is deleted, its decisions and notifications are deleted too."
MESSAGE_ID = re.compile(r"<?alert-[0-9]+\.([^@<>\s]+)@[^<>\s]+>?")
NOTIFICATION_ID = re.compile(r"(?:notification|e?mail)?[ #]*([0-9]{1,18})", re.IGNORECASE)


def event_sections(message: LoggedEvent) -> list[Section]:
    """Returns what followed from an event or a command: 3 queries or 1."""
    if message.type in COMMANDS:
        id_name, title, model, notes = COMMANDS[message.type]
        pk = message.body.get(id_name)
        rows = model._default_manager.filter(pk=pk if isinstance(pk, int) else 0)
        return [Section(title, _flatten(notes, rows), empty="It was deleted together with its alert or account.")]
    limit = settings.EVENT_HISTORY_PAGE
    decisions = list(Decision.objects.filter(event_id=message.event_id).order_by("id")[: limit + 1])
    if not decisions:
        return []
    has_more = len(decisions) > limit
    notified = [row.alert_id for row in decisions[:limit] if row.outcome == Decision.Outcome.EMAILED]
    notifications = list(Notification.objects.filter(event_id=message.event_id, alert__in=notified).order_by("id"))
    deliveries = list(ChannelDelivery.objects.filter(notification__in=notifications).order_by("id")[: limit + 1])
    return [
        Section("Alerts checked", [_decision_note(row) for row in decisions[:limit]], has_more),
        Section("Emails", _flatten(_notification_notes, notifications), has_more, "No email was due."),
        Section(
            "Chat and push notifications",
            _flatten(_delivery_notes, deliveries[:limit]),
            len(deliveries) > limit,
            "None were due.",
        ),
    ]


def _flatten(notes: Callable[[Any], list[Note]], rows: Iterable[Model]) -> list[Note]:
    return [note for row in rows for note in notes(row)]


def _decision_note(decision: Decision) -> Note:
    where = f" at {decision.merchant_name}" if decision.merchant_name else ""
    price = f"{decision.price}{where}: " if decision.price is not None else ""
    text = f"Alert {decision.alert_id}: {price}{decision.reason} ({decision.get_outcome_display()})"
    return Note(decision.decided_at, text, change_url(Decision, decision.pk))


def _notification_notes(row: Notification) -> list[Note]:
    url = change_url(Notification, row.pk)
    about = f"Email {row.pk} about alert {row.alert_id}"
    price = format_price(row.price, row.currency)
    return [
        Note(row.created_at, f"{about} created: {price}, {message_id(row)}", url),
        Note(row.settled_at, f"{about}: {row.get_state_display()}. {row.unsent_reason}".rstrip(" ."), url),
    ]


def _delivery_notes(row: ChannelDelivery) -> list[Note]:
    name, attempts = f"Notification {row.pk} on channel {row.channel_id}", count_of(row.tries, "attempt")
    created = (
        f"{name} created, for email {row.notification_id}" if row.notification_id else f"{name} created, as a test"
    )
    result = f"{name}: {row.get_state_display()} after {attempts}"
    return [Note(row.created_at, created), Note(row.settled_at, f"{result}. {row.answer}" if row.answer else result)]


def _digest_notes(row: Digest) -> list[Note]:
    about = f"Weekly summary {row.pk}"
    return [Note(row.created_at, f"{about} created"), Note(row.settled_at, f"{about}: {row.get_state_display()}")]


# By command: the name of the id in its body, the section's title, the model and its notes.
COMMANDS: dict[str, tuple[str, str, type[Model], Callable[[Any], list[Note]]]] = {
    SEND_ALERT_EMAIL: ("notification_id", "Email", Notification, _notification_notes),
    SEND_WINE_LIST_EMAIL: ("notification_id", "Email", Notification, _notification_notes),
    SEND_FOUND_WINES_EMAIL: ("notification_id", "Email", Notification, _notification_notes),
    DELIVER_TO_CHANNEL: ("channel_delivery_id", "Chat or push notification", ChannelDelivery, _delivery_notes),
    SEND_DIGEST_EMAIL: ("digest_id", "Weekly summary", Digest, _digest_notes),
}


def find_events(text: str) -> Sequence[FoundEvent]:
    """Returns the event that an email is about, by its Message-ID or the number of its notification."""
    if found := MESSAGE_ID.fullmatch(text):
        return [FoundEvent(found[1], "event of the email with this Message-ID")]
    if found := NOTIFICATION_ID.fullmatch(text):
        rows = Notification.objects.filter(pk=int(found[1]))
        return [FoundEvent(row.event_id, f"event of email {row.pk}", row.created_at) for row in rows]
    return []


def list_alert_currencies() -> set[str]:
    """Returns the currencies of the alerts that are not paused: 2 queries, since the index leaves out dollars."""
    active = Alert.live.exclude(state=Alert.State.PAUSED).order_by()
    others = set(active.exclude(currency=PRICE_CURRENCY).values_list("currency", flat=True).distinct())
    return others | {PRICE_CURRENCY} if active.filter(currency=PRICE_CURRENCY).exists() else others
