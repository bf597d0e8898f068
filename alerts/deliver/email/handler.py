"""Sends the emails about alerts (the notification-delivery subscription).

`prepare` builds the email for each command, the worker sends it with no transaction open (jobs/email/transport.py), and
`record` saves the result together with the acknowledgement.

Before each attempt, we check that the email is still wanted. Unless it may have been sent, we also check its price
(deliver/price_check.py). An attempt is written down before it begins. While its outcome is not known, because the
answer was lost or the worker died, each further attempt sends the same email with the same Message-ID, so that a
provider or mailbox that knows it shows one email.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime

from django.conf import settings
from django.core.mail import EmailMultiAlternatives
from django.db.models import QuerySet
from django.utils import timezone

from alerts import labels
from alerts.deliver.attempts import begin_attempts, end_attempts
from alerts.deliver.email import suppressions
from alerts.deliver.email.compose import compose
from alerts.deliver.email.found_wines import compose_found_wines, count_wines
from alerts.deliver.price_check import check_prices, withdraw_unwanted
from alerts.eligibility import EmailRoute, gets_alert_emails, gets_summaries, has_route, is_wanted_at_once, with_owner
from alerts.models import Digest, Notification, Suppression
from jobs.email.transport import REFUSED, SENT
from jobs.errors import PermanentError
from jobs.messages import Message
from pricing.pictures.selectors import BottlePicture, find_pictures

State = Notification.State


def prepare(messages: Sequence[Message]) -> list[EmailMultiAlternatives | None]:
    """Returns the email for each command, or None if it is no longer wanted, no longer true, or already sent."""
    now = timezone.now()
    commands = [notification_ids(message) for message in messages]
    ids = [pk for command in commands for pk in command]
    wanted = _load_wanted(ids, now)
    # An email that may have been sent already has to stay as it was.
    never_sent = [row for row in wanted.values() if not row.open_attempts]
    no_longer_true = check_prices(never_sent, by_email=True, now=now)
    to_send = {pk: row for pk, row in wanted.items() if pk not in no_longer_true}
    to_send |= _load_rest_of_repeated_emails(commands, to_send)

    left_out = set(ids) - to_send.keys() - no_longer_true.keys()
    if left_out:  # they must not count as sent with the rest of their email
        unsent = Notification.objects.filter(pk__in=left_out, state=State.QUEUED, open_attempts=0)
        withdraw_unwanted(unsent, by_email=True, now=now)

    begin_attempts(to_send.values())
    return _compose_each(commands, to_send)


def _load_wanted(ids: Sequence[int], now: datetime) -> dict[int, Notification]:
    """Returns the notifications whose alert is still on, and whose owner still gets an email for each."""
    wanted = Notification.objects.filter(
        is_wanted_at_once(now), has_route(EmailRoute.IMMEDIATE, "alert__user"), pk__in=ids
    )
    return _load(wanted)


def _load_rest_of_repeated_emails(
    commands: Sequence[list[int]], to_send: Mapping[int, Notification]
) -> dict[int, Notification]:
    """Returns the notifications that stay in a repeated email, although their alerts were turned off meanwhile."""
    possibly_sent = {pk for pk, row in to_send.items() if row.open_attempts}
    missing: set[int] = set()
    for ids in commands:
        if possibly_sent.intersection(ids):
            missing |= set(ids) - to_send.keys()
    if not missing:
        return {}
    return _load(Notification.objects.filter(pk__in=missing, open_attempts__gt=0))


def _compose_each(
    commands: Sequence[list[int]], to_send: Mapping[int, Notification]
) -> list[EmailMultiAlternatives | None]:
    if not to_send:
        return [None] * len(commands)
    pictures = find_pictures({row.wine_id for row in to_send.values()})
    emails = []
    for ids in commands:
        notifications = [to_send[pk] for pk in ids if pk in to_send]
        emails.append(_compose(notifications, pictures))
    return emails


def _compose(
    notifications: Sequence[Notification], pictures: Mapping[str, BottlePicture]
) -> EmailMultiAlternatives | None:
    if not notifications:
        return None
    if count_wines(notifications) > 1:
        return compose_found_wines(notifications)
    return compose(*notifications, picture=pictures.get(notifications[0].wine_id))


def _load(rows: QuerySet[Notification]) -> dict[int, Notification]:
    queued = rows.filter(state=State.QUEUED).select_related("alert__wine", "vintage")
    return {row.pk: row for row in with_owner(queued, "alert__user")}


def on_failure(message: Message) -> None:
    """Ends an attempt that certainly sent nothing, so that the next one checks the price again."""
    end_attempts(Notification.objects.filter(pk__in=notification_ids(message)))


def record(results: Sequence[tuple[Message, str | None]]) -> None:
    """Saves which notifications were sent, refused, left for a summary, or no longer wanted."""
    results_by_ids = [(notification_ids(message), result) for message, result in results]
    unsent = _ids_with_result(results_by_ids, None)
    if unsent:
        _leave_for_summaries(unsent)
        _note_why_not_emailed(unsent)
    settle(Notification, "alert__user__email", results_by_ids)


def _leave_for_summaries(unsent: Sequence[int]) -> None:
    """Marks those notifications whose owners get a summary instead of single emails."""
    now = timezone.now()
    queued = Notification.objects.filter(pk__in=unsent, state=State.QUEUED)
    collected = queued.filter(gets_alert_emails("alert__user"), gets_summaries("alert__user"))
    ids = list(collected.values_list("pk", flat=True))
    Notification.objects.filter(pk__in=ids).update(state=State.COLLECTED, settled_at=now)


def _note_why_not_emailed(unsent: Sequence[int]) -> None:
    """Lets the history say so if the reason is the owner's setting or address, and not the alert."""
    queued = Notification.objects.filter(pk__in=unsent, state=State.QUEUED)
    for route, reason in labels.NOT_EMAILED_BECAUSE.items():
        ids = list(queued.filter(has_route(route, "alert__user")).values_list("pk", flat=True))
        Notification.objects.filter(pk__in=ids).update(unsent_reason=reason)


def settle(
    model: type[Notification | Digest], email_path: str, results: Iterable[tuple[Sequence[int], str | None]]
) -> None:
    """Saves the results of emails, by the ids of their rows. Suppresses addresses that the provider refused."""
    now = timezone.now()
    results = list(results)
    for result, state in {SENT: "sent", REFUSED: "refused", None: "unwanted"}.items():
        ids = _ids_with_result(results, result)
        if not ids:
            continue
        queued = model._default_manager.filter(pk__in=ids, state="queued")
        if result is REFUSED:
            for address in set(queued.values_list(email_path, flat=True)):
                suppressions.suppress(address=address, why=Suppression.Reason.BOUNCED, at=now)
        queued.update(state=state, settled_at=now, is_only_stored=not settings.EMAIL_URL)


def _ids_with_result(results: Iterable[tuple[Sequence[int], str | None]], wanted: str | None) -> list[int]:
    found: list[int] = []
    for ids, result in results:
        if result == wanted:
            found += ids
    return found


def notification_ids(message: Message) -> list[int]:
    """Returns the notifications that one email is about: those of one person's alerts that one event or list met.

    Raises PermanentError for an invalid command.
    """
    also = message.body.get("also", [])
    if not isinstance(also, list) or not all(isinstance(pk, int) for pk in also):
        raise PermanentError("also must be a list of numbers")
    return [message.number("notification_id"), *also]
