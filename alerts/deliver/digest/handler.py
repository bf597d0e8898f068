"""Sends the weekly digests (the digest-delivery subscription).

An email is sent only if it is still wanted just before, and with the prices of that time (refresh.py). After an attempt
that may have succeeded, the same email is sent again with the same Message-ID. Digests have their own subscription, so
that on Mondays no alert email waits behind a hundred thousand of them.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from datetime import timedelta
from typing import Any

from django.conf import settings
from django.core.mail import EmailMultiAlternatives
from django.db.models import F, Q, QuerySet
from django.template.loader import render_to_string
from django.urls import reverse
from django.utils import timezone

from alerts.deliver.attempts import begin_attempts, end_attempts
from alerts.deliver.digest import content
from alerts.deliver.digest.parts import find_wanted_parts
from alerts.deliver.digest.refresh import refresh_digests
from alerts.deliver.digest.subjects import daily_subject, weekly_subject
from alerts.deliver.email.handler import settle
from alerts.deliver.email.unsubscribe import Scope, request_for, unsubscribe_url
from alerts.eligibility import gets_alert_emails, gets_monday_email, with_owner
from alerts.models import Digest, Notification
from jobs.email.assembly import assemble_email
from jobs.email.message_ids import stable_message_id
from jobs.messages import Message
from pricing.regions.formats import written_for


def check(message: Message) -> None:
    """Raises PermanentError for a message that `prepare` would refuse."""
    message.number("digest_id")


def prepare(messages: Sequence[Message]) -> list[EmailMultiAlternatives | None]:
    """Returns the email for each command, or None if it is no longer wanted or already sent."""
    ids = [message.number("digest_id") for message in messages]
    wanted = Q(gets_monday_email("user"), days=7) | Q(gets_alert_emails("user"), days=1)
    queued = list(with_owner(Digest.objects.filter(wanted, pk__in=ids, state=Digest.State.QUEUED), "user"))
    parts = find_wanted_parts({digest.user_id for digest in queued})
    digests = [digest for digest in queued if digest.open_attempts]  # one may have arrived, so it stays the same
    digests += refresh_digests([digest for digest in queued if not digest.open_attempts], parts, now=timezone.now())
    begin_attempts(digests)
    _collected(digests).update(open_attempts=F("open_attempts") + 1)
    emails = {
        digest.pk: compose(digest, has_only_alerts=not parts[digest.user_id].has_weekly_summary) for digest in digests
    }
    return [emails.get(pk) for pk in ids]


def on_failure(message: Message) -> None:
    """Ends an attempt that certainly sent nothing, so that the next one checks the prices again."""
    digests = Digest.objects.filter(pk=message.number("digest_id"))
    end_attempts(_collected(digests))
    end_attempts(digests)


def record(results: Sequence[tuple[Message, str | None]]) -> None:
    """Saves which digests were sent, refused, or no longer wanted, and with them the alerts that waited for them."""
    by_result: dict[str | None, list[int]] = defaultdict(list)
    for message, result in results:
        by_result[result].append(message.number("digest_id"))
    for result, ids in by_result.items():
        state = Notification.State(result) if result else Notification.State.UNWANTED
        _collected(Digest.objects.filter(pk__in=ids)).update(state=state, is_only_stored=not settings.EMAIL_URL)
    settle(Digest, "user__email", [([message.number("digest_id")], result) for message, result in results])


def _collected(digests: Iterable[Digest]) -> QuerySet[Notification]:
    """Returns the notifications that these digests cover and no other email."""
    ids = [pk for digest in digests for pk in digest.facts.get("notifications") or ()]
    return Notification.objects.filter(pk__in=ids, state=Notification.State.COLLECTED)


def compose(digest: Digest, *, has_only_alerts: bool = False) -> EmailMultiAlternatives:
    """Returns the email. The digest's user must be loaded."""
    week, is_daily = content.from_json(digest.facts), digest.days == 1
    stop_url = unsubscribe_url(request_for(Scope.ALERTS if is_daily or has_only_alerts else Scope.DIGEST, digest.user))
    context: dict[str, Any] = {
        "week": week,
        "is_daily": is_daily,
        "first_day": digest.monday - timedelta(days=digest.days),
        "last_day": digest.monday - timedelta(days=1),
        "site": settings.SITE_URL,
        "page_url": settings.SITE_URL + reverse("digest", args=[digest.pk]),
        "cellar_url": settings.SITE_URL + reverse("cellar"),
        "stop_url": stop_url,
    }
    name = "daily" if is_daily else "digest"
    with written_for(digest.user.format_region):
        text, html = (render_to_string(f"alerts/email/digest.{kind}", context) for kind in ("txt", "html"))
        subject = daily_subject(week) if is_daily else weekly_subject(week)
    return assemble_email(
        message_id=stable_message_id(f"{name}-{digest.user.reference}.{digest.monday:%Y-%m-%d}"),
        to=[digest.user.email],
        subject=subject,
        text=text,
        html=html,
        unsubscribe_url=stop_url,
    )
