"""Composes account emails and sends them (the account-mail subscription).

A waiting email is a row of AccountMail. It is sent only while that row exists and its link would still work. The row is
deleted in the transaction that acknowledges the message. Links begin with SITE_URL, never with a request's host.

Anybody can enter any address, so what happens to an email for an unconfirmed one needs no operator: it causes no dead
letter, and no alarm unless the server's reply is about us.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any

import structlog
from allauth.account.models import EmailAddress
from django.conf import settings
from django.core.mail import EmailMultiAlternatives
from django.db.models import QuerySet
from django.template.loader import render_to_string
from django.urls import reverse
from django.utils import timezone

from jobs.email.assembly import assemble_email
from jobs.email.message_ids import stable_message_id
from jobs.email.provider import BREAKER
from jobs.email.provider_errors import SenderRejectedError
from jobs.email.transport import REFUSED, deliver
from jobs.errors import AwayError, PermanentError
from jobs.lib.unique_names import unique_name
from jobs.messages import Message
from jobs.models import Breaker, Incident
from jobs.outbox import publish
from security.encryption import UnreadableError, unseal
from winecellar.accounts import mailboxes
from winecellar.accounts.events import email_command
from winecellar.accounts.labels import ALLAUTH_EMAILS, NOTICES, PAGES
from winecellar.accounts.models import AccountMail

log = structlog.get_logger(__name__)
POSTPONED = "postponed"  # a result of `send`, besides those of `deliver`
# A postponed email waits for as long as it has waited so far, within these limits.
SHORTEST_WAIT, LONGEST_WAIT = timedelta(seconds=10), timedelta(hours=1)


@dataclass(frozen=True)
class ComposedEmail:
    subject: str
    text: str
    html: str
    lifetime: timedelta
    is_unsolicited: bool = False


@dataclass(frozen=True)
class OutgoingEmail:
    email: EmailMultiAlternatives
    is_confirmed: bool  # its recipient's address


def compose(name: str, context: Mapping[str, Any], *, to: str = "") -> ComposedEmail:
    """Renders an email. With `to`, an unsolicited one has a link to stop them. Raises KeyError for an unknown name."""
    email = ALLAUTH_EMAILS.get(name) or NOTICES[name]
    email = replace(email, subject=email.subject.format_map(context), text=email.text.format_map(context))
    link = context[email.link] if email.link in context else settings.SITE_URL + reverse(PAGES[email.link])
    values = {"email": email, "link": link, "block_url": mailboxes.block_url(to) if to and email.is_unsolicited else ""}
    return ComposedEmail(
        subject=email.subject,
        text=render_to_string("account/mail/message.txt", values),
        html=render_to_string("account/mail/message.html", values),
        lifetime=email.lifetime,
        is_unsolicited=email.is_unsolicited,
    )


def check(message: Message) -> None:
    """Raises PermanentError for a command without an email's id."""
    message.number("account_mail_id")


def is_confirmed(address: str) -> bool:
    return bool(EmailAddress.objects.filter(email=address.lower(), verified=True).exists())


def select_outages() -> QuerySet[Any]:
    """Selects the signs that no email leaves: an open circuit breaker, and the alarm about the provider."""
    breakers = Breaker.objects.filter(name=BREAKER, opened_at__isnull=False)
    alarms = Incident.objects.filter(alarm="provider-away", subject=BREAKER, opened_at__isnull=False, closed_at=None)
    return breakers.order_by().values("name").union(alarms.order_by().values("subject"))


def is_provider_away() -> bool:
    """Returns whether we know that emails wait. That is the same for every address."""
    return bool(settings.EMAIL_URL) and select_outages().exists()


def prepare(messages: Sequence[Message]) -> list[OutgoingEmail | None]:
    """Returns the email for each command; None if its account was erased or its link has expired."""
    ids = [message.number("account_mail_id") for message in messages]
    rows = AccountMail.objects.filter(wanted_until__gt=timezone.now()).in_bulk(ids)
    addresses = EmailAddress.objects.filter(email__in=[row.to for row in rows.values()], verified=True)
    confirmed = set(addresses.values_list("email", flat=True))
    return [_decrypt(rows[pk], is_confirmed=rows[pk].to in confirmed) if pk in rows else None for pk in ids]


def send(outgoing: OutgoingEmail) -> str:
    """Sends an email, and returns SENT, REFUSED or POSTPONED."""
    if outgoing.is_confirmed:
        return deliver(outgoing.email)
    try:
        return deliver(outgoing.email)
    except PermanentError as error:
        log.info("email.refused", reason=str(error))
        return REFUSED
    except AwayError as error:
        if error.whole or (isinstance(error, SenderRejectedError) and not error.is_selective):
            raise
        log.info("email.postponed", reason=str(error))
        return POSTPONED


def record(results: Sequence[tuple[Message, str | None]]) -> None:
    """Deletes the emails that are done with. A postponed one gets a delayed command, so the queue is not late."""
    postponed = [message.number("account_mail_id") for message, result in results if result == POSTPONED]
    done = [message.number("account_mail_id") for message, result in results if result != POSTPONED]
    AccountMail.objects.filter(pk__in=done).delete()
    for pk, created_at in AccountMail.objects.filter(pk__in=postponed).values_list("pk", "created_at"):
        publish([email_command(pk)], delay=min(max(timezone.now() - created_at, SHORTEST_WAIT), LONGEST_WAIT))


def _decrypt(row: AccountMail, *, is_confirmed: bool) -> OutgoingEmail:
    try:
        text, html = unseal(row.sealed_text).decode(), unseal(row.sealed_html).decode()
    except UnreadableError as error:
        raise PermanentError("This email was encrypted with a SECRET_KEY that is no longer configured.") from error
    email = assemble_email(
        message_id=stable_message_id(f"account-{unique_name(row.pk, row.created_at)}"),
        to=[row.to],
        subject=row.subject,
        text=text,
        html=html,
        unsubscribe_url="" if is_confirmed else mailboxes.block_url(row.to),
    )
    return OutgoingEmail(email, is_confirmed)
