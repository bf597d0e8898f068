"""Matches new prices with users' alerts, a batch at a time (the alert-matching subscription).

It finds the alerts that cover each wine (cover/), decides which of them have news (decide/), and publishes the commands
that send it through the outbox (report/). Decisions, notifications and commands commit together with the
acknowledgement.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from django.utils import timezone

from alerts import services
from alerts.cover.wines import Cover, alerts_covering
from alerts.decide.candidates import find_alerts
from alerts.decide.engine import decide_on_alerts
from alerts.decide.looks import Look, read_look
from alerts.report.commands import EventAttributes
from alerts.report.gathering import report_checked, report_due, report_new
from jobs.lib.garbage_collection import gc_disabled
from jobs.messages import Message
from pricing.events import is_part_of_list


@gc_disabled()
def match(messages: Sequence[Message]) -> None:
    """Decides about every alert that these messages can change. Raises PermanentError for an invalid message."""
    requested_ids = _decide_and_report(messages, timezone.now())
    report_due(now=timezone.now(), requested_ids=requested_ids)


def _decide_and_report(messages: Sequence[Message], now: datetime) -> set[str]:
    """Returns the merchants for whose reports it has asked."""
    looks = [read_look(message) for message in messages]
    cover = alerts_covering({look.wine_id for look in looks})
    if not cover.wine_ids:
        return set()

    looks = [look for look in looks if look.wine_id in cover.wine_ids]
    checked_ids = {look.alert_id for look in looks if look.alert_id is not None}
    changed_ids = {look.wine_id for look in looks if look.alert_id is None}
    alert_ids = find_alerts(changed_ids, named=[*checked_ids, *cover.by_alert])
    notifications = decide_on_alerts(alert_ids, cover.by_alert, looks, now=now)

    attributes = {message.event_id: message.attributes for message in messages}
    single_ids = {look.event_id for look in looks if _is_single(look, cover, attributes)}
    requested_ids = report_new(notifications, attributes, single_ids=single_ids, now=now)
    report_checked(checked_ids & cover.by_alert.keys())
    return requested_ids


def _is_single(look: Look, cover: Cover, attributes: EventAttributes) -> bool:
    """Returns whether nothing else can belong in the same email."""
    if look.alert_id is not None:
        return len(cover.by_alert.get(look.alert_id, ())) <= 1
    if look.offer and look.offer.is_first_price and cover.site_has_searches:
        return False  # they find a new wine only once it is indexed
    return not is_part_of_list(attributes.get(look.event_id, {}))


def check_confirmation(message: Message) -> None:
    """Raises PermanentError for a message that `recheck_after_confirmation` would refuse."""
    message.number("user_id")


def recheck_after_confirmation(messages: Sequence[Message]) -> None:
    """Queues checks of the alerts that were waiting for their owners to confirm an email address (alert-waking)."""
    services.recheck_alerts_of({message.number("user_id") for message in messages})
