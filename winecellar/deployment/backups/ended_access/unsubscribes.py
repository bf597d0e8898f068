"""Turns the emails, alerts and channels off again that a restore has turned on."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from alerts import services as alert_services
from alerts.models import Alert, Channel, EmailPreference, Suppression
from jobs.lib.unique_names import unique_name
from winecellar.accounts.models import BlockedMailbox
from winecellar.deployment.backups.ended_access.comparison import Comparison, Ended

EMAILS = {"alerts_off_at": "Alert emails", "digest_off_at": "Weekly emails"}


@dataclass(frozen=True)
class Unsubscribes:
    """What people have turned off. Alerts and channels go by `unique_name`, since their numbers can repeat."""

    emails: dict[str, dict[int, datetime]]  # by the column in EMAILS, and the account
    suppressions: list[dict[str, Any]]
    blocked_mailboxes: dict[str, datetime]
    paused_alerts: dict[str, int]
    channels: dict[str, tuple[datetime | None, str]]


def read() -> Unsubscribes:
    emails = {}
    for column in EMAILS:
        emails[column] = dict(EmailPreference.objects.exclude(**{column: None}).values_list("pk", column))
    paused = Alert.objects.filter(state=Alert.State.PAUSED).values_list("pk", "created_at")
    channels = Channel.objects.values_list("pk", "created_at", "off_at", "off_because")
    return Unsubscribes(
        emails=emails,
        suppressions=[dict(row) for row in Suppression.objects.filter(lifted_at=None).values()],
        blocked_mailboxes=dict(BlockedMailbox.objects.values_list("pk", "since")),
        paused_alerts={unique_name(number, created_at): number for number, created_at in paused},
        channels={unique_name(pk, created_at): (off_at, reason) for pk, created_at, off_at, reason in channels},
    )


def end_again(replaced: Unsubscribes, comparison: Comparison, *, now: datetime) -> Iterator[Ended]:
    restored = read()
    yield from _turn_emails_off(replaced, restored, comparison)
    yield from _suppress_addresses(replaced, restored, comparison)
    yield from _block_mailboxes(replaced, restored, comparison)
    yield from _pause_alerts(replaced, restored, comparison, now=now)
    yield from _end_channels(replaced, comparison)


def _turn_emails_off(replaced: Unsubscribes, restored: Unsubscribes, comparison: Comparison) -> Iterator[Ended]:
    for column, kind in EMAILS.items():
        for number, off_at in replaced.emails[column].items():
            is_on = number not in restored.emails[column]
            if number in comparison.addresses and is_on and comparison.is_current(off_at):
                EmailPreference.objects.update_or_create(pk=number, defaults={column: off_at})
                yield Ended(kind, comparison.addresses[number])


def _suppress_addresses(replaced: Unsubscribes, restored: Unsubscribes, comparison: Comparison) -> Iterator[Ended]:
    suppressed = {(row["user_id"], row["address"]) for row in restored.suppressions}
    for row in replaced.suppressions:
        number = row["user_id"]
        gets_emails = (number, row["address"]) not in suppressed
        if number in comparison.addresses and gets_emails and comparison.is_current(row["since"]):
            Suppression(**row).save()
            yield Ended("Emails after a bounce or a complaint", row["address"])


def _block_mailboxes(replaced: Unsubscribes, restored: Unsubscribes, comparison: Comparison) -> Iterator[Ended]:
    for sha256, since in replaced.blocked_mailboxes.items():
        if sha256 not in restored.blocked_mailboxes and comparison.is_current(since):
            mailbox = BlockedMailbox.objects.create(sha256=sha256, since=since)
            yield Ended("Emails to blocked mailboxes", str(mailbox))


def _pause_alerts(
    replaced: Unsubscribes, restored: Unsubscribes, comparison: Comparison, *, now: datetime
) -> Iterator[Ended]:
    """Pauses alerts again, which is how the link in an email unsubscribes from one alert."""
    comparison.revived.update(restored.paused_alerts.keys() - replaced.paused_alerts.keys())
    paused_since = replaced.paused_alerts.keys() - restored.paused_alerts.keys() - comparison.stale
    for alert in Alert.live.filter(pk__in=[replaced.paused_alerts[name] for name in paused_since]):
        if alert.user_id in comparison.addresses and unique_name(alert.pk, alert.created_at) in paused_since:
            alert_services.pause(alert=alert, now=now)
            yield Ended("Paused alerts", comparison.addresses[alert.user_id])


def _end_channels(replaced: Unsubscribes, comparison: Comparison) -> Iterator[Ended]:
    for channel in Channel.objects.all():
        if channel.user_id not in comparison.addresses or not comparison.is_known(channel.created_at):
            continue
        ended = Ended("Channels", f"{channel} of {comparison.addresses[channel.user_id]}")
        later = replaced.channels.get(unique_name(channel.pk, channel.created_at))
        if later is None:
            channel.delete()
            yield ended
            continue
        off_at, reason = later
        if off_at and channel.off_at is None and comparison.is_current(off_at):
            Channel.objects.filter(pk=channel.pk).update(off_at=off_at, off_because=reason)
            yield ended
