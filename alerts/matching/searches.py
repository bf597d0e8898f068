"""Checks new searches, and the wines that searches find only now (the search-alerts subscription).

Repeated and late messages do no harm, since it compares the offers as they are now with what each alert remembers.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from datetime import datetime

from django.db.models import Count, Q
from django.utils import timezone

from alerts import labels
from alerts.cover.searches import CoveringSearches, list_covered, save_keys, searches_covering
from alerts.decide.memories import MemoryWriter
from alerts.decide.triggers import Occasion, Trigger, read_trigger
from alerts.eligibility import has_confirmed_address
from alerts.events import CHECK_SEARCH, check_search_command
from alerts.matching.rechecks import decide_and_report
from alerts.models import Alert, AlertMatch, Decision, SearchKey
from alerts.report.waiting import request_all_reports
from jobs.messages import Message
from jobs.outbox import publish
from pricing.events import WINE_INDEXED, WINE_REINDEXED
from pricing.search.announcements import announce_noted

WINES_PER_CHECK = 500  # a broad search is checked in several commands
WINES_PER_BATCH = 2_000  # of all its checks together; further commands go to the end of the queue


def check(message: Message) -> None:
    """Raises PermanentError for a message that `match` would refuse."""
    if message.type == CHECK_SEARCH:
        message.number("alert_id")


def match(messages: Sequence[Message]) -> None:
    """Raises PermanentError for an invalid message. Ignores those of the route's retired types."""
    checks = [message for message in messages if message.type == CHECK_SEARCH]
    indexed = [message for message in messages if message.type in (WINE_INDEXED, WINE_REINDEXED)]
    _match(indexed, checks)
    announce_noted(message.key for message in indexed if message.type == WINE_REINDEXED)


def match_wines(messages: Sequence[Message]) -> None:
    """Compares the searches with the wines of these events, whatever their type."""
    _match(messages, checks=())


def _match(of_wines: Sequence[Message], checks: Sequence[Message]) -> None:
    now = timezone.now()
    covering = CoveringSearches(wines={}, edit_counts={})
    if of_wines and SearchKey.objects.exists():
        covering = searches_covering({each.key for each in of_wines})
    wines, edit_counts = covering
    checked_ids = {command.number("alert_id") for command in checks}
    active_ids = _lock_active(wines.keys() | checked_ids, now) if checks else set()
    covered_ids = set().union(*wines.values())
    triggers = [read_trigger(message) for message in of_wines if message.key in covered_ids]
    decide_and_report(triggers, wines, now=now, edit_counts=edit_counts)
    if commands := [command for command in checks if command.number("alert_id") in active_ids]:
        _check_searches(commands, now)


def _lock_active(ids: Collection[int], now: datetime) -> set[int]:
    """Skips those that are off, or whose owner has not confirmed their address. They are checked when that ends."""
    active = Alert.live.exclude(state=Alert.State.PAUSED).exclude(expires_at__lte=now)
    rows = active.filter(has_confirmed_address("user"), pk__in=ids, wine=None).order_by("pk")
    return set(rows.select_for_update(no_key=True, of=("self",)).values_list("pk", flat=True))


def _check_searches(commands: Sequence[Message], now: datetime) -> None:
    """Compares new, changed and resumed alerts with the next wines that they cover."""
    alerts = Alert.objects.in_bulk({command.number("alert_id") for command in commands})
    wines: dict[int, set[str]] = defaultdict(set)
    triggers: dict[int, Trigger] = {}
    finished: dict[int, str] = {}
    postponed, continued = [], []
    for command in commands:
        alert = alerts[command.number("alert_id")]
        after = str(command.body.get("after", ""))
        if sum(map(len, wines.values())) >= WINES_PER_BATCH:
            postponed.append(check_search_command(alert.pk, after=after))
            continue
        wine_ids = list_covered(alert.saved_search, limit=WINES_PER_CHECK, after=after)
        wines[alert.pk].update(wine_ids)
        triggers[alert.pk] = Trigger(command.event_id, Occasion.CHECK, alert_id=alert.pk)
        if len(wine_ids) == WINES_PER_CHECK:
            continued.append(check_search_command(alert.pk, after=wine_ids[-1]))
        else:
            finished[alert.pk] = command.event_id

    publish(postponed + continued)
    save_keys([alerts[pk] for pk in wines])  # some commands were queued without them
    decide_and_report(list(triggers.values()), {pk: tuple(sorted(ids)) for pk, ids in wines.items()}, now=now)
    _finish_checks(finished, now)


def _finish_checks(event_ids: Mapping[int, str], now: datetime) -> None:
    """Activates the alerts, by whose ids the events are given, and has what they have found reported."""
    memories = MemoryWriter(now)
    memories.checked.update(event_ids)
    memories.sum_up(event_ids)
    memories.write()
    met = Count("matches", filter=Q(matches__state=AlertMatch.State.FIRED, matches__wine__retired_at=None))
    decisions = [
        Decision(
            alert=alert,
            event_id=event_ids[alert.pk],
            outcome=Decision.Outcome.ARMED,
            reason=labels.search_checked(alert, alert.met),
            decided_at=now,
        )
        for alert in Alert.objects.filter(pk__in=event_ids).annotate(met=met)
    ]
    Decision.objects.bulk_create(decisions, ignore_conflicts=True)
    if event_ids:
        request_all_reports()
