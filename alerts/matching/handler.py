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
from alerts.decide.triggers import Trigger, read_trigger
from alerts.report.commands import EventAttributes
from alerts.report.gathering import WaitRule, report_new
from alerts.report.waiting import request_all_reports, request_unfinished_reports
from jobs.lib.garbage_collection import gc_disabled
from jobs.messages import Message
from pricing.events import is_only_history, is_part_of_list


@gc_disabled()
def match(messages: Sequence[Message]) -> None:
    """Decides about every alert that these messages can change. Raises PermanentError for an invalid message."""
    _decide_and_report(messages, timezone.now())
    # News from a price list waits for the end of that list, which this batch may have reached.
    request_unfinished_reports()


def _decide_and_report(messages: Sequence[Message], now: datetime) -> None:
    messages = [each for each in messages if not is_only_history(each)]
    triggers = [read_trigger(message) for message in messages]
    cover = alerts_covering({trigger.wine_id for trigger in triggers})
    if not cover.wine_ids:
        return
    triggers = [trigger for trigger in triggers if trigger.wine_id in cover.wine_ids]

    # A trigger names either a wine whose offers have changed, or an alert that was created or edited.
    changed_wine_ids = {trigger.wine_id for trigger in triggers if trigger.alert_id is None}
    changed_alert_ids = {trigger.alert_id for trigger in triggers if trigger.alert_id is not None}
    alert_ids = find_alerts(changed_wine_ids, named=[*changed_alert_ids, *cover.by_alert])

    attributes = {message.event_id: message.attributes for message in messages}
    single_ids = {trigger.event_id for trigger in triggers if _is_single(trigger, cover, attributes)}
    find_wait = WaitRule(now, single_ids).find_wait
    notifications = decide_on_alerts(
        alert_ids, cover.by_alert, triggers, now=now, find_wait=find_wait, edit_counts=cover.edit_counts
    )
    report_new(notifications, attributes)
    if changed_alert_ids & cover.by_alert.keys():  # their news has waited for this check
        request_all_reports()


def _is_single(trigger: Trigger, cover: Cover, attributes: EventAttributes) -> bool:
    """Returns whether its news can be emailed at once, because nothing else can belong in the same email."""
    if trigger.alert_id is not None:
        watched_wines = cover.by_alert.get(trigger.alert_id, ())
        return len(watched_wines) <= 1
    if trigger.offer and trigger.offer.is_first_price and cover.site_has_searches:
        return False  # saved searches find a new wine only once it is indexed
    return not is_part_of_list(attributes.get(trigger.event_id, {}))


def check_confirmation(message: Message) -> None:
    """Raises PermanentError for a message that `recheck_after_confirmation` would refuse."""
    message.number("user_id")


def recheck_after_confirmation(messages: Sequence[Message]) -> None:
    """Queues checks of the alerts that were waiting for their owners to confirm an email address (alert-waking)."""
    services.recheck_alerts_of({message.number("user_id") for message in messages})
