"""Stores the emails of a site without EMAIL_URL, for its operators' mailbox page (winecellar/operators/)."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from email.utils import make_msgid, parseaddr

from django.conf import settings
from django.core.mail import EmailMessage
from django.core.mail.backends.base import BaseEmailBackend

from jobs.downtime.running_time import read_downtimes
from jobs.messages import replace_unstorable
from security.encryption import seal
from winecellar.accounts.models import UnsentEmail, User


class MailboxBackend(BaseEmailBackend):
    """Keeps the newest settings.UNSENT_EMAILS_KEPT emails. One that is handed over again is stored once."""

    def send_messages(self, email_messages: Sequence[EmailMessage]) -> int:
        rows = [_to_row(email, recipient) for email in email_messages for recipient in email.recipients()]
        UnsentEmail.objects.bulk_create(rows, ignore_conflicts=True)
        surplus = UnsentEmail.objects.order_by("-pk").values("pk")[settings.UNSENT_EMAILS_KEPT :]
        UnsentEmail.objects.filter(pk__in=surplus).delete()
        return sum(bool(email.recipients()) for email in email_messages)


def _to_row(email: EmailMessage, recipient: str) -> UnsentEmail:
    address = parseaddr(recipient)[1].lower()
    html = next((content for content, kind in getattr(email, "alternatives", ()) if kind == "text/html"), "")
    return UnsentEmail(
        user_id=User.objects.filter(email=address).values_list("pk", flat=True).first(),
        to=address,
        message_id=email.extra_headers.get("Message-ID") or make_msgid(domain="localhost"),
        subject=replace_unstorable(str(email.subject)),
        sealed_text=seal(str(email.body).encode()),
        sealed_html=seal(html.encode()) if html else "",
    )


def delete_old(now: datetime) -> int:
    before = read_downtimes().before(now, settings.UNSENT_EMAIL_RETENTION)
    return UnsentEmail.objects.filter(created_at__lt=before).delete()[0]


def delete_for_address(*, user_id: int, email: str) -> None:
    """Deletes the emails to an erased account's address, also those from before it had the account."""
    UnsentEmail.objects.filter(to=email).delete()
