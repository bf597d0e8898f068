"""Loads the history of an event: what each subscription did with it, and what followed from it. Also finds events.

Guarantee: a fixed number of queries, each limited, however large the log, the backlog or the number of follow-ups.
The history lists its own limitations.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from jobs.conf import settings
from jobs.dead_letters.selectors import usernames
from jobs.event_history import store
from jobs.event_history.timeline import DeliveryFacts, QueuedDelivery, SubscriptionTimeline, build_timeline
from jobs.hooks import Fact, FoundEvent, LoggedEvent, Section, load_event_history_hooks
from jobs.lib import tracing
from jobs.lib.database import now as database_now
from jobs.messages import is_task, task_name
from jobs.models import AuditEntry, DeadLetter, LoggedMessage, PastDelivery, Subscription, TaskRecord
from jobs.queue import ledger
from jobs.task_list.texts import format_arguments

MAX_SEARCH_LENGTH = 300
MAX_RECORDS = 200  # of each kind, for one event and its follow-ups
TRACE_ID = re.compile(r"(?:[0-9a-f]{2}-)?([0-9a-f]{32})(?:-[0-9a-f]{16}-[0-9a-f]{2})?")
SubscriptionEvent = tuple[str, str]  # the name of a subscription, and an event id


@dataclass(frozen=True)
class MessageHistory:
    """A message, and what each subscription did with it. `task`: the path of the task that it calls, if any."""

    event_id: str
    type: str
    key: str
    published_at: datetime
    timelines: list[SubscriptionTimeline]
    task: str


@dataclass(frozen=True)
class EventHistory:
    """The history of an event.

    message     None if it is not in the log: it was removed, or never could be published
    follow_ups  the first messages that followed from it; `counted` is the number of all, up to
                EVENT_HISTORY_COUNT_LIMIT, and `more` says whether there are even more
    """

    event_id: str
    message: MessageHistory | None
    timelines: list[SubscriptionTimeline]
    origin: list[Fact]
    caused_by: str
    trace_id: str
    readapted: list[datetime]
    published_again: list[datetime]
    task_arguments: str
    follow_ups: list[MessageHistory]
    counted: int
    more: bool
    sections: list[Section]
    not_kept: list[str]
    now: datetime


def load_event_history(event_id: str) -> EventHistory | None:
    """Returns the history of an event, or None if nothing is known about it."""
    messages = store.load_messages(event_id)
    follow_ups = store.load_follow_ups(event_id)
    shown = follow_ups[: settings.EVENT_HISTORY_PAGE]
    records = _load_records([*messages, *shown], event_id)
    if not messages and not records.has_event(event_id):
        return None
    hooks = load_event_history_hooks()
    first = messages[0] if messages else records.dead_lettered_message(event_id)
    origin = list(hooks.origin(first)) if first else []
    if first and (request := first.attributes.get("request_id")):
        origin.append(Fact("Request", request))
    return EventHistory(
        event_id=event_id,
        message=_describe_message(first, []) if first else None,
        timelines=records.build_timelines(event_id, first),
        origin=origin,
        caused_by=first.attributes.get("caused_by", "") if first else "",
        trace_id=tracing.trace_id(first.attributes) if first else "",
        readapted=[message.published_at for message in messages[1:] if _is_readapted(message)],
        published_again=[message.published_at for message in messages[1:] if not _is_readapted(message)],
        task_arguments=_describe_arguments(first) if first else "",
        follow_ups=[
            _describe_message(message, records.build_timelines(message.event_id, message)) for message in shown
        ],
        counted=min(len(follow_ups), settings.EVENT_HISTORY_COUNT_LIMIT),
        more=len(follow_ups) > settings.EVENT_HISTORY_COUNT_LIMIT,
        sections=list(hooks.sections(first)) if first else [],
        not_kept=[*_limitations(), *hooks.limitations],
        now=records.now,
    )


def _is_readapted(message: LoggedEvent) -> bool:
    """Returns whether a redrive has built the message. Only such a message is meant for a single subscription."""
    return "only_for" in message.attributes


def _describe_message(message: LoggedEvent, timelines: list[SubscriptionTimeline]) -> MessageHistory:
    task = task_name(message.type, message.body)
    return MessageHistory(message.event_id, message.type, message.key, message.published_at, timelines, task)


def _describe_arguments(message: LoggedEvent) -> str:
    return format_arguments(message.body) if is_task(message.type) else ""


def _limitations() -> list[str]:
    ledger = settings.LEDGER_RETENTION.days
    return [
        "Messages that succeeded on the first attempt show only when they were processed.",
        f"Attempts and processing times are deleted after {ledger} days, messages after"
        f" {settings.MESSAGE_RETENTION.days} days, and dead letters {settings.DEAD_LETTER_RETENTION.days} days after"
        " their decision.",
        "Attempts that were interrupted because a worker stopped or a service was unavailable are not recorded.",
    ]


@dataclass(frozen=True)
class _Records:
    """What the queue has recorded about some events."""

    now: datetime
    subscriptions: Mapping[str, Subscription]
    queued: Mapping[SubscriptionEvent, Sequence[QueuedDelivery]]
    past: Mapping[SubscriptionEvent, Sequence[PastDelivery]]
    dead_letters: Mapping[SubscriptionEvent, Sequence[DeadLetter]]
    audit: Mapping[int, Sequence[AuditEntry]]
    applied: Mapping[SubscriptionEvent, datetime]
    cancelled: Mapping[str, datetime | None]

    def has_event(self, event_id: str) -> bool:
        return bool(self._subscriptions_with(event_id))

    def _subscriptions_with(self, event_id: str) -> set[str]:
        return {
            name for records in (self.applied, self.past, self.dead_letters) for name, id_ in records if id_ == event_id
        }

    def dead_lettered_message(self, event_id: str) -> LoggedEvent | None:
        """Returns the message that the newest dead letter of an event has kept."""
        dead_letters = [
            dead_letter
            for (_, id_), dead_letters in self.dead_letters.items()
            if id_ == event_id
            for dead_letter in dead_letters
        ]
        if not dead_letters:
            return None
        last = max(dead_letters, key=lambda dead_letter: dead_letter.pk)
        body = last.body if isinstance(last.body, dict) else {}
        return LoggedEvent(
            last.message_id or 0, event_id, last.message_type, last.key, last.published_at, body, last.attributes
        )

    def build_timelines(self, event_id: str, message: LoggedEvent | None) -> list[SubscriptionTimeline]:
        """Builds the timeline of each subscription that receives the message or has a record of the event."""
        names = self._subscriptions_with(event_id)
        if message:
            names |= {name for name, each in self.subscriptions.items() if message.type in each.message_types}
        timelines = []
        for name in sorted(names):
            subscription = self.subscriptions.get(name)
            facts = DeliveryFacts(
                published_at=message.published_at if message else self.now,
                is_task=bool(message and is_task(message.type)),
                subscribed_at=subscription.created_at if subscription else None,
                paused_at=subscription.paused_at if subscription else None,
                queued=self.queued.get((name, event_id), ()),
                applied_at=self.applied.get((name, event_id)),
                cancelled_at=self.cancelled.get(event_id),
                past=self.past.get((name, event_id), ()),
                dead_letters=self.dead_letters.get((name, event_id), ()),
                audit=self.audit,
            )
            timelines.append(build_timeline(name, facts, now=self.now, ledger=settings.LEDGER_RETENTION))
        return timelines


def _load_records(messages: Sequence[LoggedEvent], event_id: str) -> _Records:
    ids = list({event_id, *(message.event_id for message in messages)})
    subscriptions = {subscription.name: subscription for subscription in Subscription.objects.all()}
    queued = store.load_queued_deliveries(messages)
    past = defaultdict(list)
    for delivery in PastDelivery.objects.filter(event_id__in=ids).order_by("id")[:MAX_RECORDS]:
        past[delivery.subscription_name, delivery.event_id].append(delivery)
    dead_letters = defaultdict(list)
    for dead_letter in DeadLetter.objects.filter(event_id__in=ids).defer("traceback").order_by("id")[:MAX_RECORDS]:
        dead_letters[dead_letter.subscription_name, dead_letter.event_id].append(dead_letter)
    audit = (
        _load_audit({dead_letter.pk for group in dead_letters.values() for dead_letter in group})
        if dead_letters
        else {}
    )
    consumers = {*subscriptions, *(name for name, _ in dead_letters)}
    applied = ledger.find_applied(sorted(consumers), ids)
    task_ids = [message.event_id for message in messages if is_task(message.type)]
    cancelled = dict(TaskRecord.objects.filter(pk__in=task_ids).values_list("pk", "cancelled_at"))
    return _Records(database_now(), subscriptions, queued, past, dead_letters, audit, applied, cancelled)


def _load_audit(dead_letter_ids: set[int]) -> dict[int, list[AuditEntry]]:
    """Returns the audit entries of each dead letter, with names instead of user ids."""
    entries = list(
        AuditEntry.objects.filter(dead_letter_ids__overlap=list(dead_letter_ids)).order_by("id")[:MAX_RECORDS]
    )
    names = usernames([entry.by for entry in entries])
    audit = defaultdict(list)
    for entry in entries:
        entry.by = names[entry.by]
        for dead_letter_id in dead_letter_ids.intersection(entry.dead_letter_ids):
            audit[dead_letter_id].append(entry)
    return audit


def find_events(text: str) -> list[FoundEvent]:
    """Finds events by their id, a trace id, what the product knows, or an attribute; at most EVENT_HISTORY_PAGE.

    Raises ValueError for a text that cannot be an id.
    """
    text = text.strip()
    if not text:
        return []
    if len(text) > MAX_SEARCH_LENGTH or "\x00" in text:
        raise ValueError(f"Enter an ID of up to {MAX_SEARCH_LENGTH} characters.")
    # An event that could not be published has only a dead letter.
    if store.load_messages(text) or DeadLetter.objects.filter(event_id=text).exists():
        return [FoundEvent(text, "event ID")]
    if trace := TRACE_ID.fullmatch(text.lower()):
        messages = store.load_trace(trace[1])
        return _unique(
            FoundEvent(m.event_id, f"{task_name(m.type, m.body) or m.type}, part of this trace", m.published_at)
            for m in messages
        )
    hooks = load_event_history_hooks()
    if found := _with_history(list(hooks.find(text))):
        return _unique(found)
    return _unique(store.search_attributes(["request_id", *hooks.search_attributes], text))


def _with_history(events: Sequence[FoundEvent]) -> list[FoundEvent]:
    """Leaves out the events that the queue does not know, such as those of imported data or of deleted months."""
    ids = [event.event_id for event in events]
    logged = LoggedMessage.objects.filter(event_id__in=ids).values_list("event_id", flat=True)
    dead_lettered = DeadLetter.objects.filter(event_id__in=ids).values_list("event_id", flat=True)
    known = {*logged, *dead_lettered}
    return [event for event in events if event.event_id in known]


def _unique(events: Iterable[FoundEvent]) -> list[FoundEvent]:
    """Keeps the first result for each event."""
    by_id: dict[str, FoundEvent] = {}
    for event in events:
        by_id.setdefault(event.event_id, event)
    return list(by_id.values())[: settings.EVENT_HISTORY_PAGE]
