"""Ends memberships. The former member keeps a copy of their bottles and notes, and learns why it ended."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime

from allauth.account.adapter import get_adapter
from django.db.models import QuerySet

from winecellar.accounts.models import User
from winecellar.cellars.household.copies import copy_notes_home
from winecellar.cellars.importing import own_format
from winecellar.cellars.importing.export import export_added_lots
from winecellar.cellars.models import Author, Departure, Invitation, Membership


def end_membership(*, author: Author, reason: Departure.Reason, now: datetime) -> bool:
    """Returns False if the author is no member any more. Lock the cellar first."""
    deleted, _ = Membership.objects.filter(cellar=author.cellar_id, user=author.user_id).delete()
    if not deleted:
        return False
    Invitation.objects.filter(cellar=author.cellar_id, created_by=author.user_id).delete()
    copy_notes_home(shared=author.cellar, user_id=author.user_id, now=now)
    lots = list(export_added_lots(author))
    Departure.objects.create(
        user_id=author.user_id,
        author=author,
        reason=reason,
        left_at=now,
        is_announced=reason != Departure.Reason.LEFT,
        rows=len(lots),
        copy="".join(own_format.write(lots)),
    )
    return True


def notify(user: User, email: str, values: Mapping[str, str] | None = None) -> None:
    """Sends an email about a household, except to an unconfirmed address, which may be a stranger's."""
    if user.address_is_confirmed:
        get_adapter().send_notification_mail(email, user, values)


def select_departures(user_id: int) -> QuerySet[Departure]:
    """Selects a user's departures, the latest first, without their copies."""
    return Departure.objects.filter(user=user_id).defer("copy")


def dismiss_notice(*, user_id: int, departure_id: int) -> None:
    Departure.objects.filter(pk=departure_id, user=user_id).update(is_announced=False)
