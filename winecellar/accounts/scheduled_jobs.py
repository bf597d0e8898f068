"""Deletes expired sessions, account emails, blocks of mailboxes and rate limit counters (the account-leftovers job)."""

from __future__ import annotations

from datetime import datetime

from django.conf import settings

from jobs.lib import database
from jobs.scheduler.chunks import Chunks
from jobs.scheduler.job import Run
from winecellar.accounts import cache, unsent_emails
from winecellar.accounts.models import AccountMail, BlockedMailbox, Session

BATCH = 5_000


def purge(run: Run) -> None:
    now = database.now()
    chunks = Chunks(run)
    chunks.repeat(lambda: _delete_expired_sessions(now), of="sessions removed")
    expired_emails = AccountMail.objects.filter(wanted_until__lt=now)
    chunks.delete(expired_emails, of="mails removed", at_once=BATCH)
    chunks.once(lambda: unsent_emails.delete_old(now), of="unsent emails removed")
    old_blocks = BlockedMailbox.objects.filter(since__lt=now - settings.MAILBOX_BLOCK_RETENTION)
    chunks.delete(old_blocks, of="blocks removed", at_once=BATCH)
    chunks.once(cache.delete_expired, of="counts removed")


def _delete_expired_sessions(now: datetime) -> int:
    """Selects the rows by time alone, since workers may not read sessions (winecellar/deployment/database_roles.py)."""
    expired = Session.objects.filter(expire_date__lt=now).order_by("expire_date")
    last = expired.values_list("expire_date", flat=True)[BATCH : BATCH + 1].first()
    return Session.objects.filter(expire_date__lt=now, expire_date__lte=last or now).delete()[0]
