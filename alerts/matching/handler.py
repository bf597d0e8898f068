"""Matches new prices with users' alerts, a batch at a time (the alert-matching subscription).

It finds the alerts that cover each wine (cover/), decides which of them have news (decide/), and publishes the commands
that send it through the outbox (report/). Decisions, notifications and commands commit together with the
acknowledgement.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from django.db.models import Q
from django.utils import timezone

from alerts import services
from alerts.cover.wines import Cover, alerts_covering
from alerts.decide.candidates import find_alerts
from alerts.decide.engine import decide_on_alerts
from alerts.decide.inputs import WineCause
from alerts.decide.last_prices import forget_last_prices, save_last_prices
from alerts.decide.loading import load_context
from alerts.decide.replay import EventContext, Look, latest_offers, parse_event
from alerts.models import Alert
from alerts.report.commands import EventAttributes
from alerts.report.gathering import report_checked, report_new
from jobs.lib.garbage_collection import gc_disabled
from jobs.messages import Message
from pricing.events import CORRECTION_ATTRIBUTE, WINE_CORRECTED, PriceChanged, is_part_of_list


def match(messages: Sequence[Message]) -> None:
    """Decides about every alert that these messages can change. Raises PermanentError for an invalid message."""
    parts = list(_split_at_corrections(messages))
    if len(parts) > 1:
        _lock_all_alerts({message.key for message in messages})
    for part in parts:
        if corrected := {message.key for message in part if message.type == WINE_CORRECTED}:
            forget_last_prices(corrected)
        # A price that a correction publishes has not changed.
        _match_events(
            [each for each in part if each.type == WINE_CORRECTED or CORRECTION_ATTRIBUTE not in each.attributes]
        )


@gc_disabled()
def _match_events(messages: Sequence[Message]) -> None:
    now = timezone.now()
    events = [parse_event(message) for message in messages]
    cover = alerts_covering({event.wine_id for event in events})

    # Most wines have no alerts, so only their prices are saved. Withdrawals and returns need the previous price.
    wine_ids = cover.wine_ids | {event.wine_id for event in events if not isinstance(event, PriceChanged)}
    if unwatched := [event for event in events if event.wine_id not in wine_ids and isinstance(event, PriceChanged)]:
        save_last_prices(unwatched, latest_offers(unwatched))
    if not wine_ids:
        return

    events = [event for event in events if event.wine_id in wine_ids]
    attributes = {message.event_id: message.attributes for message in messages}
    context = load_context(events, set(cover.by_alert.values()), attributes, in_order=True)
    alert_ids = find_alerts(
        lowest_prices=context.lowest_new_prices(),
        wine_ids=context.wine_events,
        named=[*context.looks, *cover.by_alert],
    )
    notifications = decide_on_alerts(alert_ids, cover.by_alert, context, now=now)
    save_last_prices((event for event in events if not isinstance(event, Look)), context.last_prices)

    single_ids = {each.event.event_id for each in context.events if _is_single(each, cover, attributes)}
    report_new(notifications, attributes, single_ids=single_ids, now=now)
    report_checked(context.looks.keys() & cover.by_alert.keys())


def _is_single(event: EventContext, cover: Cover, attributes: EventAttributes) -> bool:
    """Returns whether nothing else can belong in the same email."""
    if event.alert_id is not None:
        return len(cover.by_alert.get(event.alert_id, ())) <= 1
    if event.cause in (WineCause.ARRIVAL, WineCause.FIRST_IMPORT) and cover.site_has_searches:
        return False  # they find a new wine only once it is indexed
    return not is_part_of_list(attributes.get(event.event.event_id, {}))


def _split_at_corrections(messages: Sequence[Message]) -> Iterator[list[Message]]:
    """Yields parts in which a correction comes before the other messages of its wine."""
    part: list[Message] = []
    for message in messages:
        if message.type == WINE_CORRECTED and any(earlier.key == message.key for earlier in part):
            yield part
            part = []
        part.append(message)
    yield part


def _lock_all_alerts(wine_ids: set[str]) -> None:
    """Keeps the order of locks for a batch that is matched in parts."""
    alerts = Alert.objects.filter(Q(wine__in=wine_ids) | Q(pk__in=alerts_covering(wine_ids).by_alert))
    list(alerts.select_for_update(no_key=True).order_by("pk").values_list("pk"))


def check_confirmation(message: Message) -> None:
    """Raises PermanentError for a message that `recheck_after_confirmation` would refuse."""
    message.number("user_id")


def recheck_after_confirmation(messages: Sequence[Message]) -> None:
    """Queues checks of the alerts that were waiting for their owners to confirm an email address (alert-waking)."""
    services.recheck_alerts_of({message.number("user_id") for message in messages})
