"""Creates, finds and revokes invitations. Only the hash of a link's key is stored."""

from __future__ import annotations

import secrets
from datetime import datetime

from django.conf import settings
from django.db import transaction
from django.db.models import QuerySet

from alerts.deliver.channels.services import hash_token
from winecellar.accounts.models import User
from winecellar.cellars.bottles.services import CellarRefusedError
from winecellar.cellars.household import labels
from winecellar.cellars.household.members import check_manager, lock_cellar, set_name
from winecellar.cellars.models import Cellar, Invitation


def invite(*, cellar: Cellar, user_id: int, name: str, now: datetime) -> str:
    """Returns the key of a new link. `name` is that of the user who invites. Raises CellarRefusedError."""
    key = secrets.token_urlsafe(32)
    with transaction.atomic():
        cellar = lock_cellar(cellar.pk)
        check_manager(cellar, user_id)
        set_name(cellar=cellar, user_id=user_id, name=name)
        cellar.invitations.filter(expires_at__lte=now).delete()
        cellar.invitations.create(
            created_by_id=user_id,
            token_sha256=hash_token(key),
            created_at=now,
            expires_at=now + settings.CELLAR_INVITATION_LIFETIME,
        )
    return key


def find_invitation(key: str, *, now: datetime) -> Invitation | None:
    """Returns the invitation of a link that still works: 1 query."""
    return _select_open(now).filter(token_sha256=hash_token(key)).select_related("cellar", "created_by").first()


def list_invitations(*, user_id: int, now: datetime) -> list[Invitation]:
    """Returns a user's links that still work: 1 query."""
    return list(_select_open(now).filter(created_by=user_id))


def _select_open(now: datetime) -> QuerySet[Invitation]:
    return Invitation.objects.filter(expires_at__gt=now, created_by__is_active=True)


def may_create_account(inviter: User) -> bool:
    """Returns whether a link lets a person sign up. Where sign-up is closed, only operators create accounts."""
    return bool(settings.SIGN_UP_OPEN or (inviter.is_staff and inviter.has_perm("accounts.add_user")))


def record_new_account(invitation: Invitation) -> None:
    """Notes that a link was used for its one sign-up. Raises CellarRefusedError if it was used for one before."""
    if not Invitation.objects.filter(pk=invitation.pk, has_created_account=False).update(has_created_account=True):
        raise CellarRefusedError(labels.LINK_ENDED)


def must_confirm_address(user: User) -> bool:
    """Returns whether a user has to wait with joining or inviting. A reset could otherwise end their household."""
    return bool(settings.EMAIL_URL) and not user.address_is_confirmed


def revoke(*, user_id: int, invitation_id: int) -> bool:
    """Returns False if the user has no such invitation any more."""
    deleted, _ = Invitation.objects.filter(pk=invitation_id, created_by=user_id).delete()
    return bool(deleted)


def revoke_all(*, user_id: int) -> None:
    Invitation.objects.filter(created_by=user_id).delete()
