"""Keeps the push of a report up to date. A chat or phone gets one push: it names the best wine, and counts the others.

If that wine is dropped before the push is sent, as when its sale has ended, the report's next wine gets the push.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from datetime import datetime
from typing import NamedTuple

from django.conf import settings
from django.db import transaction
from django.db.models import Q
from django.db.models.functions import Coalesce

from alerts.deliver.price_check import check_prices, withdraw_unwanted
from alerts.eligibility import is_wanted_at_once
from alerts.events import SEND_ALERT_EMAIL, SEND_WINE_LIST_EMAIL, delivery_command
from alerts.models import Channel, ChannelDelivery, Notification
from alerts.report.counting import GroupSizes, count_unnamed
from jobs.models import LoggedMessage
from jobs.outbox import publish

CHECKED_AT_ONCE = 50  # notifications of one report. A whole batch of commands has to fit into the time limit


class _Remaining(NamedTuple):
    """A notification of a report that is still to be sent."""

    id: int
    wine_id: str
    wine_groups: GroupSizes | None


def count_other_wines(delivery: ChannelDelivery, *, now: datetime) -> int:
    """Returns how many wines remain in a push's report, besides the one that it names."""
    named = delivery.notification
    assert named is not None
    if delivery.channel.kind == Channel.Kind.WEBHOOK or not named.other_wines:
        return named.other_wines or named.more_wines

    remaining = _find_remaining(_list_following(delivery), now)
    wine_count = len({named.wine_id, *(row.wine_id for row in remaining)})
    groups = [named.wine_groups, *(row.wine_groups for row in remaining)]
    return wine_count - 1 + count_unnamed(groups, named=wine_count, when_written=named.more_wines)


def replace_dropped(delivery_ids: Collection[int], *, now: datetime) -> None:
    """Queues the next remaining wine for each push among these deliveries, which are not going to be attempted."""
    pushes = ChannelDelivery.objects.filter(
        pk__in=delivery_ids,
        state__in=[ChannelDelivery.State.QUEUED, ChannelDelivery.State.UNWANTED],
        notification__isnull=False,
        channel__kind=Channel.Kind.APPRISE,
        channel__off_at=None,
    )
    for dropped in pushes:
        following_ids = _list_following(dropped)
        replacements = ChannelDelivery.objects.filter(channel=dropped.channel_id, notification__in=following_ids)
        if replacements.exists():  # the command is being repeated
            continue

        remaining = _find_remaining(following_ids, now)
        if remaining:
            _queue_replacement(dropped, Notification.objects.get(pk=remaining[0].id))


def _list_following(delivery: ChannelDelivery) -> list[int]:
    """Returns the notifications that follow a delivery's own in its report, the best first.

    Only the command for the report's email lists them. It was published right after the delivery was created.
    """
    own_id = delivery.notification_id
    commands = LoggedMessage.objects.filter(
        Q(body__notification_id=own_id) | Q(body__also__contains=[own_id]),
        type__in=[SEND_ALERT_EMAIL, SEND_WINE_LIST_EMAIL],
        published_at__range=(delivery.created_at, delivery.created_at + settings.VISIBILITY_TIMEOUT),
    )
    command = commands.order_by("published_at").first()
    if command is None:
        return []

    ids = [command.body["notification_id"], *command.body.get("also", [])]
    return ids[ids.index(own_id) + 1 :]


def _find_remaining(ids: Sequence[int], now: datetime) -> list[_Remaining]:
    """Returns the notifications that are still to be sent, in the order of `ids`.

    Checks the prices of the first CHECKED_AT_ONCE. A later one is checked before a push names it.
    """
    of_report = Notification.objects.filter(pk__in=ids)
    withdraw_unwanted(of_report, by_email=False, now=now)
    wanted = of_report.filter(is_wanted_at_once(now), withdrawn=False)
    columns = wanted.values_list("pk", Coalesce("vintage", "alert__wine"), "wine_groups")
    rows = {row.id: row for row in map(_Remaining._make, columns)}
    wanted_ids = [pk for pk in ids if pk in rows]

    first_rows = Notification.objects.filter(pk__in=wanted_ids[:CHECKED_AT_ONCE]).select_related("alert__wine")
    ended = check_prices(list(first_rows), by_email=False, now=now)
    return [rows[pk] for pk in wanted_ids if pk not in ended]


def _queue_replacement(dropped: ChannelDelivery, notification: Notification) -> None:
    """Queues a delivery that continues the retries of the dropped one. It keeps the time, which leads to its report."""
    with transaction.atomic():
        delivery, is_new = ChannelDelivery.objects.get_or_create(
            channel_id=dropped.channel_id,
            notification=notification,
            defaults={"created_at": dropped.created_at, "tries": dropped.tries},
        )
        if is_new:
            publish([delivery_command(delivery.pk, delivery.channel_id, {"caused_by": notification.event_id})])
