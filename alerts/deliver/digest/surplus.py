"""Limits the notifications that a person's summary loads and checks. It only counts the wines of the others."""

from __future__ import annotations

from collections.abc import Callable, Collection
from contextlib import AbstractContextManager
from datetime import datetime, timedelta
from typing import Any

from django.db.models import Count, Exists, OuterRef, Q, QuerySet, Window
from django.db.models.functions import Coalesce, RowNumber
from django.utils import timezone

from alerts.constants import ONLY_COUNTED
from alerts.deliver.price_check import check_prices, withdraw_unwanted
from alerts.eligibility import is_still_wanted
from alerts.models import Alert, AlertMatch, Digest, Notification

State = Notification.State
Fenced = Callable[[], AbstractContextManager[Any]]

NOTIFICATIONS_PER_SUMMARY = 500
LONGEST_RUN = timedelta(hours=3)  # of the job that settles a surplus and then creates its summary, with its retries
NEWEST_FIRST = ("-created_at", "new_price", "-pk")  # of those that were found together, the cheapest


def load_first(notifications: QuerySet[Notification]) -> tuple[list[Notification], dict[int, int]]:
    """Returns each person's first notifications, and by person the number of wines that only their surplus has."""
    crowded_ids = _find_people_with_surplus(notifications)
    rows = list(_with_wines(_in_turns(notifications.exclude(alert__user__in=crowded_ids))))
    surplus_counts = {}
    for user_id in crowded_ids:
        of_person = notifications.filter(Q(state=State.COLLECTED) | _is_still_met(), alert__user=user_id)
        first = list(_with_wines(_in_turns(of_person))[:NOTIFICATIONS_PER_SUMMARY])
        wine_count = of_person.order_by().values_list(Coalesce("vintage", "alert__wine")).distinct().count()
        surplus_counts[user_id] = wine_count - len({row.wine_id for row in first})
        rows += first
    return rows, surplus_counts


def settle_surplus(notifications: QuerySet[Notification], fenced: Fenced) -> None:
    """Leaves each person as many collected notifications as a summary takes, so that the others wait for no later one.

    Checks their prices in chunks, each in a transaction, so only those that still hold stay or count.
    """
    collected = notifications.filter(state=State.COLLECTED, open_attempts=0)
    for user_id in _find_people_with_surplus(collected):
        ids = list(_in_turns(collected.filter(alert__user=user_id)).values_list("pk", flat=True))
        room = NOTIFICATIONS_PER_SUMMARY
        for start in range(0, len(ids), NOTIFICATIONS_PER_SUMMARY):
            with fenced():
                room -= _settle_chunk(ids[start : start + NOTIFICATIONS_PER_SUMMARY], room=room, now=timezone.now())


def _settle_chunk(ids: list[int], *, room: int, now: datetime) -> int:
    """Keeps as many of those that still hold as there is room for, and returns their number."""
    collected = Notification.objects.filter(state=State.COLLECTED, open_attempts=0)
    withdraw_unwanted(collected.filter(pk__in=ids), by_email=True, now=now)
    rows = _with_wines(collected.filter(is_still_wanted(now))).in_bulk(ids)
    ended = check_prices(rows.values(), by_email=True, now=now)
    holding_ids = [pk for pk in ids if pk in rows and pk not in ended]
    collected.filter(pk__in=holding_ids[room:]).update(state=State.UNWANTED, unsent_reason=ONLY_COUNTED, settled_at=now)
    return min(len(holding_ids), room)


def is_fresh_surplus(now: datetime) -> Q:
    """Selects the notifications that were settled for a summary that is created at this time."""
    return Q(unsent_reason=ONLY_COUNTED, settled_at__gt=now - LONGEST_RUN)


def is_earlier_surplus(now: datetime) -> Q:
    """Selects the notifications that were settled for an earlier summary than one that is created at this time."""
    return Q(unsent_reason=ONLY_COUNTED, settled_at__lte=now - LONGEST_RUN)


def collect_again(digest: Digest, *, now: datetime) -> None:
    """Lets the next summary take the surplus of this one, all of whose own wines have ended before it was sent."""
    holding = _select_surplus(digest).filter(is_still_wanted(now), _is_still_met())
    ids = list(_in_turns(holding).values_list("pk", flat=True)[:NOTIFICATIONS_PER_SUMMARY])
    Notification.objects.filter(pk__in=ids).update(state=State.COLLECTED, unsent_reason="")


def has_unwanted(digest: Digest, listed: QuerySet[Notification], *, now: datetime) -> bool:
    """Returns whether a summary lists or counts news that is no longer wanted."""
    return any(rows.exclude(is_still_wanted(now)).exists() for rows in (listed, _select_surplus(digest)))


def count_again(digest: Digest, *, listed_ids: Collection[int], now: datetime) -> int:
    """Returns the number of wines in this summary's surplus, after one of its alerts was edited or turned off."""
    holding = _select_surplus(digest).filter(is_still_wanted(now), _is_still_met())
    listed = Notification.objects.filter(pk__in=listed_ids)
    return len(_list_wine_ids(holding) - _list_wine_ids(listed))


def _select_surplus(digest: Digest) -> QuerySet[Notification]:
    return Notification.objects.filter(is_fresh_surplus(digest.created_at), alert__user=digest.user_id)


def _list_wine_ids(notifications: QuerySet[Notification]) -> set[str]:
    return set(notifications.order_by().values_list(Coalesce("vintage", "alert__wine"), flat=True).distinct())


def _is_still_met() -> Q:
    """Selects the notifications whose wine met its alert when it was last matched. That needs no prices."""
    wine = Coalesce(OuterRef("vintage"), OuterRef("alert__wine"))
    match = AlertMatch.objects.filter(alert=OuterRef("alert"), wine=wine, state=AlertMatch.State.FIRED)
    return Q(Exists(match)) | Q(is_found_wine=False, alert__state=Alert.State.FIRED)


def _find_people_with_surplus(notifications: QuerySet[Notification]) -> list[int]:
    counts = notifications.order_by().values("alert__user").annotate(count=Count("*"))
    return list(counts.filter(count__gt=NOTIFICATIONS_PER_SUMMARY).values_list("alert__user", flat=True))


def _in_turns(notifications: QuerySet[Notification]) -> QuerySet[Notification]:
    """Takes the newest of each alert in turn, so that a broad search hides no other. Unsent ones come first."""
    turn = Window(RowNumber(), partition_by="alert", order_by=NEWEST_FIRST)
    ranked = notifications.alias(is_collected=Q(state=State.COLLECTED), turn=turn)
    return ranked.order_by("-is_collected", "turn", *NEWEST_FIRST)


def _with_wines(notifications: QuerySet[Notification]) -> QuerySet[Notification]:
    return notifications.select_related("alert__wine", "vintage")
