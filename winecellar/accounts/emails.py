"""Composes account emails and sends them (the account-mail subscription).

A waiting email is a row of AccountMail. It is sent only while that row exists and its link would still work. The row is
deleted in the transaction that acknowledges the message. Links begin with SITE_URL, never with a request's host.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any

from django.conf import settings
from django.core.mail import EmailMultiAlternatives
from django.template.loader import render_to_string
from django.urls import reverse
from django.utils import timezone

from jobs.email.transport import stable_message_id
from jobs.errors import PermanentError
from jobs.messages import Message
from security.encryption import UnreadableError, unseal
from winecellar.accounts.labels import ALLAUTH_EMAILS, NOTICES, PAGES
from winecellar.accounts.models import AccountMail


@dataclass(frozen=True)
class ComposedEmail:
    subject: str
    text: str
    html: str
    lifetime: timedelta


def compose(name: str, context: Mapping[str, Any]) -> ComposedEmail:
    """Renders an email without its recipient. Raises KeyError for an unknown name."""
    email = ALLAUTH_EMAILS.get(name) or NOTICES[name]
    email = replace(email, subject=email.subject.format_map(context), text=email.text.format_map(context))
    link = context[email.link] if email.link in context else settings.SITE_URL + reverse(PAGES[email.link])
    values = {"email": email, "link": link}
    return ComposedEmail(
        subject=email.subject,
        text=render_to_string("account/mail/message.txt", values),
        html=render_to_string("account/mail/message.html", values),
        lifetime=email.lifetime,
    )


def check(message: Message) -> None:
    """Raises PermanentError for a command without an email's id."""
    message.number("account_mail_id")


def prepare(messages: Sequence[Message]) -> list[EmailMultiAlternatives | None]:
    """Returns the email for each command; None if its account was erased or its link has expired."""
    ids = [message.number("account_mail_id") for message in messages]
    rows = AccountMail.objects.filter(wanted_until__gt=timezone.now()).in_bulk(ids)
    return [_decrypt(rows[pk]) if pk in rows else None for pk in ids]


def record(results: Sequence[tuple[Message, bool | None]]) -> None:
    """Deletes the emails that were sent or are no longer needed."""
    AccountMail.objects.filter(pk__in=[message.number("account_mail_id") for message, _ in results]).delete()


def _decrypt(row: AccountMail) -> EmailMultiAlternatives:
    try:
        text, html = unseal(row.sealed_text).decode(), unseal(row.sealed_html).decode()
    except UnreadableError as error:
        raise PermanentError("This email was encrypted with a SECRET_KEY that is no longer configured.") from error
    email = EmailMultiAlternatives(
        subject=row.subject,
        body=text,
        from_email=settings.MAIL_FROM,
        to=[row.to],
        headers={"Message-ID": stable_message_id(f"account-{row.pk}"), "Auto-Submitted": "auto-generated"},
    )
    email.attach_alternative(html, "text/html")
    return email
