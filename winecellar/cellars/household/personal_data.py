"""Separates an account from its household when it is erased, exported or taken back. Accounts call these functions."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime
from typing import Any

from allauth.account.adapter import get_adapter
from django.db import transaction
from django.db.models import Q

from winecellar.accounts.models import User
from winecellar.cellars.household.departures import end_membership, notify
from winecellar.cellars.household.former_words import forget_words
from winecellar.cellars.household.selectors import list_user_ids
from winecellar.cellars.importing.export import export_added_lots
from winecellar.cellars.models import Author, Bottle, Cellar, Consumption, Departure, Import, Membership
from winecellar.cellars.user_cellars import find_cellar, select_cellar


def leave_household(*, user_id: int) -> None:
    """Leaves a shared cellar to its other people. Call it in the transaction that erases the user."""
    cellar = _lock_used_cellar(user_id)
    for author in Author.objects.filter(user=user_id).order_by("cellar_id"):
        forget_words(cellar_id=author.cellar_id, is_theirs=Q(added_by=author))
    if cellar is None:
        return
    if cellar.owner_id != user_id:
        cellar.memberships.filter(user=user_id).delete()
        if not list_user_ids(cellar):
            cellar.delete()
    elif heir := cellar.memberships.first():
        _hand_over(cellar, heir)


def _hand_over(cellar: Cellar, heir: Membership) -> None:
    """Makes the heir the owner of the shared cellar, in place of their own empty one.

    A user owns one cellar. If the heir's is not empty, it stays private, and the shared one has no owner.
    """
    own_cellar = Cellar.objects.select_for_update().get(owner=heir.user_id)
    shared = Cellar.objects.filter(pk=cellar.pk)
    cellar.imports.filter(state=Import.State.PREVIEW).delete()  # the owner's
    if own_cellar.bottles.exists() or own_cellar.entries.exists():
        shared.update(owner=None)
        return
    own_cellar.imports.filter(state=Import.State.PREVIEW).update(cellar=cellar)
    own_cellar.delete()
    heir.delete()
    shared.update(owner=heir.user_id, drink_reminder=own_cellar.drink_reminder)


def shares_cellar(*, user_id: int) -> bool:
    cellar = find_cellar(user_id)
    return cellar is not None and len(list_user_ids(cellar)) > 1


def stop_sharing(*, user_id: int, now: datetime) -> None:
    """Leaves a shared cellar. Its manager removes the other members instead. Both sides get an email."""
    with transaction.atomic():
        cellar = _lock_used_cellar(user_id)
        if cellar is None:
            return
        manager_id, *member_ids = list_user_ids(cellar)
        if not member_ids:
            return
        is_manager = user_id == manager_id
        for author in cellar.authors.filter(user__in=member_ids if is_manager else [user_id]):
            end_membership(author=author, reason=Departure.Reason.UNCONFIRMED, now=now)
        name = cellar.authors.get(user=user_id).name
        for other in User.objects.filter(pk__in=member_ids if is_manager else [manager_id]):
            notify(other, "other_account_separated", {"name": name})
        # Its address is not confirmed, but the user has just opened a link that we sent there.
        get_adapter().send_notification_mail("own_account_separated", User.objects.get(pk=user_id))


def _lock_used_cellar(user_id: int) -> Cellar | None:
    return select_cellar(user_id).select_for_update(no_key=True, of=("self",)).first()


def list_shared_bottles(*, user_id: int) -> Iterator[dict[str, Any]]:
    """Yields the bottles that a user added to cellars that they do not own, unless a departure has their copy."""
    authors = Author.objects.filter(user=user_id).exclude(cellar__owner=user_id)
    current = authors.filter(cellar__memberships__user=user_id)
    for author in current.union(authors.filter(departures=None)):
        for lot in export_added_lots(author):
            yield {**lot.details._asdict(), "quantity": lot.quantity, "on_order": lot.on_order}


def list_shared_notes(*, user_id: int) -> Iterator[dict[str, Any]]:
    """Yields what a user wrote in cellars that they do not own, with nothing of the bottles but their name."""
    authors = Author.objects.filter(user=user_id).exclude(cellar__owner=user_id)
    for bottle in Bottle.objects.filter(author__in=authors).exclude(note="", rating=None):
        yield {"wine": bottle.full_name, "on": None, "rating": bottle.rating, "note": bottle.note}
    for entry in Consumption.objects.filter(author__in=authors).select_related("bottle"):
        marks = {"liked": entry.liked, "is_flawed": entry.is_flawed}
        yield {"wine": entry.full_name, "on": entry.on, "rating": entry.rating, "note": entry.note, **marks}
