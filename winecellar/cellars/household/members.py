"""Adds and removes the members of a cellar, and saves their names. Each function is one transaction."""

from __future__ import annotations

from datetime import datetime

from django.db import transaction

from winecellar.cellars.bottles.services import CellarRefusedError, get_or_create_cellar
from winecellar.cellars.household import labels
from winecellar.cellars.household.departures import end_membership, notify
from winecellar.cellars.household.selectors import list_user_ids
from winecellar.cellars.models import Author, Bottle, Cellar, Consumption, Departure, Import, Invitation, Membership


class NameTakenError(CellarRefusedError):
    """Another member has this name, or a former one, whose notes still show it."""


def lock_cellar(cellar_id: int) -> Cellar:
    return Cellar.objects.select_for_update(no_key=True).get(pk=cellar_id)


def check_manager(cellar: Cellar, user_id: int) -> None:
    """Raises CellarRefusedError unless the user may invite and remove members. Lock the cellar first."""
    has_joined_another = Membership.objects.filter(user=user_id).exclude(cellar=cellar).exists()
    if has_joined_another or list_user_ids(cellar)[:1] != [user_id]:
        raise CellarRefusedError(labels.ONLY_MANAGER)


def set_name(*, cellar: Cellar, user_id: int, name: str) -> None:
    """Saves the name under which a user appears in a cellar. Raises NameTakenError."""
    with transaction.atomic():
        cellar = lock_cellar(cellar.pk)
        others = cellar.authors.exclude(user=user_id)
        if name.casefold() in {person.name.casefold() for person in others}:
            raise NameTakenError(labels.NAME_TAKEN)
        author, is_new = Author.objects.update_or_create(cellar=cellar, user_id=user_id, defaults={"name": name})
        if is_new and cellar.owner_id == user_id:  # nobody else has written here yet
            cellar.imports.exclude(state=Import.State.PREVIEW).update(added_by=author)
            cellar.bottles.update(added_by=author)
            Bottle.objects.filter(cellar=cellar).exclude(note="", rating=None).update(author=author)
            Consumption.objects.filter(cellar=cellar).update(author=author)


def find_obstacle(*, user_id: int, cellar_id: int) -> str:
    """Returns the sentence that says why a user cannot join a cellar, or ""."""
    joined_id = Membership.objects.filter(user=user_id).values_list("cellar", flat=True).first()
    if joined_id == cellar_id or Cellar.objects.filter(pk=cellar_id, owner=user_id).exists():
        return labels.ALREADY_HERE
    if joined_id is not None:
        return labels.LEAVE_FIRST
    if Membership.objects.filter(cellar__owner=user_id).exists():
        return labels.REMOVE_MEMBERS_FIRST
    return ""


def join(*, invitation: Invitation, user_id: int, name: str, now: datetime) -> None:
    """Uses up an invitation, and emails the person who created it. Raises CellarRefusedError."""
    with transaction.atomic():
        cellar_ids = [get_or_create_cellar(user_id=user_id, now=now).pk, invitation.cellar_id]
        # Also the cellar that the user gives up, so that nobody joins it meanwhile.
        list(Cellar.objects.filter(pk__in=cellar_ids).order_by("pk").select_for_update(no_key=True))
        if obstacle := find_obstacle(user_id=user_id, cellar_id=invitation.cellar_id):
            raise CellarRefusedError(obstacle)
        deleted, _ = Invitation.objects.filter(pk=invitation.pk, expires_at__gt=now).delete()
        if not deleted:
            raise CellarRefusedError(labels.LINK_ENDED)
        Invitation.objects.filter(created_by=user_id).delete()
        Membership.objects.create(user_id=user_id, cellar_id=invitation.cellar_id, joined_at=now)
        set_name(cellar=invitation.cellar, user_id=user_id, name=name)
        Departure.objects.filter(user=user_id).update(is_announced=False)
        notify(invitation.created_by, "member_joined", {"name": name})


def remove(*, cellar: Cellar, author_id: int, by_id: int, now: datetime) -> Author:
    """Removes the member with this name, and emails them. Their bottles and notes stay.

    Raises CellarRefusedError, and Author.DoesNotExist.
    """
    with transaction.atomic():
        cellar = lock_cellar(cellar.pk)
        check_manager(cellar, by_id)
        author = cellar.authors.exclude(user=by_id).get(pk=author_id)
        if end_membership(author=author, reason=Departure.Reason.REMOVED, now=now):
            notify(author.user, "member_removed")
    return author


def leave(*, cellar: Cellar, user_id: int, now: datetime, may_delete: bool = False) -> None:
    """Ends a membership. The last to leave a cellar without an owner deletes it, and needs `may_delete` for that.

    Raises CellarRefusedError.
    """
    with transaction.atomic():
        cellar = lock_cellar(cellar.pk)
        if cellar.owner_id == user_id:
            raise CellarRefusedError(labels.OWNER_CANNOT_LEAVE)
        is_last = list_user_ids(cellar) == [user_id]
        if is_last and not may_delete:
            raise CellarRefusedError(labels.LAST_MEMBER)
        end_membership(author=cellar.authors.get(user=user_id), reason=Departure.Reason.LEFT, now=now)
        if is_last:
            cellar.delete()
