"""Assembles every email that we send: its sender, its headers, its text and its HTML. Needs no django-anymail."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from django.core.mail import EmailMultiAlternatives
from django.utils.encoding import iri_to_uri

from jobs.conf import settings
from jobs.email.headers import verbatim_headers


def assemble_email(
    *,
    message_id: str,
    to: Sequence[str],
    subject: str,
    text: str,
    html: str = "",
    unsubscribe_url: str = "",
    reply_to: Sequence[str] = (),
    headers: Mapping[str, str] | None = None,
) -> EmailMultiAlternatives:
    """Returns an email from MAIL_FROM, marked as automatic so that it gets no out-of-office reply.

    `message_id` comes from `stable_message_id`.
    """
    all_headers = {"Message-ID": message_id, **(headers or {}), "Auto-Submitted": "auto-generated"}
    if unsubscribe_url:
        all_headers |= one_click_headers(unsubscribe_url)
    email = EmailMultiAlternatives(
        subject=subject, body=text, from_email=settings.MAIL_FROM, to=to, reply_to=reply_to, headers=all_headers
    )
    if html:
        email.attach_alternative(html, "text/html")
    return email


def one_click_headers(url: str) -> dict[str, str]:
    """Returns the headers for one-click unsubscribe (RFC 8058). Mailboxes need DKIM to sign both."""
    headers = {"List-Unsubscribe": f"<{iri_to_uri(url)}>", "List-Unsubscribe-Post": "List-Unsubscribe=One-Click"}
    return verbatim_headers(headers)
