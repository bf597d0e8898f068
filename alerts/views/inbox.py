"""Shows the inbox: everything that a person was sent, on which channels, and what is unread."""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import cache
from typing import Any

from django.contrib import messages
from django.contrib.auth.decorators import login_required
from django.db import router, transaction
from django.db.models import Q, QuerySet
from django.http import HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST, require_safe

from alerts import labels
from alerts.deliver.digest import content as digest_content
from alerts.eligibility import EmailRoute
from alerts.models import AtomFeed, Channel, ChannelDelivery, Digest, Notification
from alerts.views.person import user_id
from alerts.views.promises import find_outlook
from jobs.lib.database import fetch_tuples

PAGE_SIZE = 20
MAX_COUNTED = 100  # shown as “99+”: counting more would cost more than the page
CURSOR = re.compile(r"(?P<at>\d{4}-\d\d-[0-9T:.+]{10,28})_(?P<kind>alert|digest)_(?P<id>\d{1,18})", re.ASCII)
COUNT_UNREAD = """
SELECT count(*) FROM (
    (SELECT 1 FROM alerts_notification notification JOIN alerts_alert alert ON alert.id = alert_id
     WHERE user_id = %(user)s AND read_at IS NULL AND NOT withdrawn LIMIT %(limit)s)
    UNION ALL
    (SELECT 1 FROM alerts_digest WHERE user_id = %(user)s AND read_at IS NULL LIMIT %(limit)s)
) unread
"""
CHIPS = {"queued": "pending", "sent": "fired", "taken": "fired"}  # CSS classes by state


@dataclass(frozen=True, slots=True)
class DeliveryStatus:
    """The status of a notification on one channel. Without a channel it is an email, which the status says."""

    channel: str
    status: str
    chip: str


@dataclass(frozen=True, slots=True)
class InboxEntry:
    """A notification or a weekly digest."""

    at: datetime
    kind: str
    pk: int
    text: str
    url: str
    is_unread: bool
    deliveries: tuple[DeliveryStatus, ...]

    @property
    def cursor(self) -> str:
        return f"{self.at.isoformat()}_{self.kind}_{self.pk}"


@login_required
@never_cache
@require_safe
def notifications(request: HttpRequest) -> HttpResponse:
    person = user_id(request)
    channels = Channel.objects.filter(user_id=person, off_at__isnull=False)
    entries, older = list_entries(user_id=person, before=request.GET.get("before", ""))
    context = {
        "entries": entries,
        "older": older,
        "off": [channel for channel in channels if not channel.switched_off_by_owner],
        "feed_paused": AtomFeed.objects.filter(user_id=person, paused_at__isnull=False).exists(),
        "until": timezone.now().isoformat(),
    }
    return render(request, "alerts/notifications.html", context)


@login_required
@require_POST
def notifications_read(request: HttpRequest) -> HttpResponse:
    """Marks everything as read that the page showed, but not what has arrived since."""
    now = timezone.now()
    until = min(_parse_time(request.POST.get("until", "")) or now, now)
    unread = {"read_at": None, "created_at__lte": until}
    with transaction.atomic():
        _mark_read(Notification.objects.filter(alert__user_id=user_id(request), **unread), now)
        _mark_read(Digest.objects.filter(user_id=user_id(request), **unread), now)
    if count_unread(user_id=user_id(request)):
        messages.success(request, labels.EARLIER_READ)
    else:
        messages.success(request, labels.ALL_READ)
    return redirect("notifications")


def _mark_read(rows: QuerySet[Any], now: datetime) -> None:
    locked = rows.select_for_update(no_key=True, of=("self",)).order_by("pk").values_list("pk", flat=True)
    rows.model._default_manager.filter(pk__in=list(locked)).update(read_at=now)


@login_required
@require_safe
def digest(request: HttpRequest, pk: int) -> HttpResponse:
    """Shows a weekly digest. Another person's is a 404."""
    row = get_object_or_404(Digest, pk=pk, user_id=user_id(request))
    context = {
        "digest": row,
        "week": digest_content.from_json(row.facts),
        "first_day": row.monday - timedelta(days=row.days),
        "last_day": row.monday - timedelta(days=1),
    }
    return render(request, "alerts/digest.html", context)


def unread_count(request: HttpRequest) -> dict[str, Callable[[], str]]:
    """Adds `unread` to every template: “3”, “99+” or nothing. Makes 1 query, only if the template uses it."""

    @cache
    def count() -> str:
        number = count_unread(user_id=request.user.pk) if request.user.pk is not None else 0
        return f"{MAX_COUNTED - 1}+" if number >= MAX_COUNTED else str(number or "")

    return {"unread": count}


def count_unread(*, user_id: int) -> int:
    """Returns the number of unread entries, at most MAX_COUNTED: 1 query."""
    values = {"user": user_id, "limit": MAX_COUNTED}
    [(number,)] = fetch_tuples(COUNT_UNREAD, values, using=router.db_for_read(Notification))
    return int(number)


def list_entries(*, user_id: int, before: str = "") -> tuple[list[InboxEntry], str | None]:
    """Returns a page, newest first, and the next cursor if any: 4 or 5 queries. A bad cursor gives the first page."""
    alerts = Notification.objects.filter(alert__user_id=user_id, withdrawn=False).select_related(
        "alert__wine", "vintage"
    )
    digests = Digest.objects.filter(user_id=user_id)
    if (cursor := _parse_cursor(before)) is not None:
        alerts, digests = _before(alerts, "alert", cursor), _before(digests, "digest", cursor)
    alerts = alerts.prefetch_related("channel_deliveries__channel")
    rows = list(alerts.order_by("-created_at", "-id")[: PAGE_SIZE + 1])
    # The route matters only to news that waits for a summary.
    is_any_waiting = any(row.state == Notification.State.COLLECTED for row in rows)
    route = find_outlook(user_id).route if is_any_waiting else EmailRoute.IMMEDIATE
    entries = [
        *(_alert_entry(row, route) for row in rows),
        *(_digest_entry(row) for row in digests.order_by("-created_at", "-id")[: PAGE_SIZE + 1]),
    ]
    entries.sort(key=lambda entry: (entry.at, entry.kind, entry.pk), reverse=True)
    page = entries[:PAGE_SIZE]
    return page, page[-1].cursor if len(entries) > PAGE_SIZE else None


def _parse_cursor(text: str) -> tuple[datetime, str, int] | None:
    parts = CURSOR.fullmatch(text)
    at = _parse_time(parts["at"]) if parts else None
    return None if parts is None or at is None else (at, parts["kind"], int(parts["id"]))


def _parse_time(text: str) -> datetime | None:
    """Returns None for an invalid time and for one without a time zone."""
    try:
        at = datetime.fromisoformat(text)
    except ValueError:
        return None
    return at if at.tzinfo is not None else None


def _before(rows: QuerySet[Any], kind: str, cursor: tuple[datetime, str, int]) -> QuerySet[Any]:
    """Selects the rows behind a cursor. Entries are sorted by time, kind and id, newest first."""
    at, cursor_kind, pk = cursor
    if kind == cursor_kind:
        return rows.filter(Q(created_at__lt=at) | Q(created_at=at, pk__lt=pk))
    return rows.filter(created_at__lte=at) if kind < cursor_kind else rows.filter(created_at__lt=at)


def _alert_entry(row: Notification, route: EmailRoute) -> InboxEntry:
    deliveries = sorted(row.channel_deliveries.all(), key=lambda delivery: delivery.channel_id)
    return InboxEntry(
        at=row.created_at,
        kind="alert",
        pk=row.pk,
        text=labels.headline(row),
        url=reverse("alert", args=[row.alert_id]),
        is_unread=row.read_at is None,
        deliveries=(_email_status(row, labels.email_status(row, route)), *map(_channel_status, deliveries)),
    )


def _digest_entry(row: Digest) -> InboxEntry:
    url = reverse("digest", args=[row.pk])
    text = "Daily summary" if row.days == 1 else "Your week"
    email = _email_status(row, labels.email_state(row))
    return InboxEntry(row.created_at, "digest", row.pk, text, url, row.read_at is None, (email,))


def _email_status(row: Notification | Digest, status: str) -> DeliveryStatus:
    return DeliveryStatus("", status, "" if row.is_only_stored else CHIPS.get(row.state, ""))


def _channel_status(delivery: ChannelDelivery) -> DeliveryStatus:
    """Adds the last answer until the notification is delivered, such as “sending. The server answered 503.”"""
    status = labels.NOT_SENT_YET if labels.is_overdue(delivery) else str(delivery.get_state_display())
    if delivery.answer and delivery.state != ChannelDelivery.State.DELIVERED:
        status = f"{status}. {delivery.answer}"
    return DeliveryStatus(str(delivery.channel), status, CHIPS.get(delivery.state, ""))
