"""Creates, finds and revokes JSON links. Only the hash of a link's key is stored."""

from __future__ import annotations

import secrets
from datetime import datetime

from allauth.account.adapter import get_adapter
from django.db import transaction

from alerts.deliver.channels.services import hash_token
from winecellar.accounts.models import User
from winecellar.cellars.models import Cellar, JsonLink, Membership
from winecellar.cellars.user_cellars import select_cellar


def create_link(*, cellar: Cellar, user: User, now: datetime) -> str:
    """Returns the key of a new link, which replaces the user's last one.

    Raises ObjectDoesNotExist if they have just left the cellar.
    """
    key = secrets.token_urlsafe(32)
    with transaction.atomic():
        cellar = Cellar.objects.select_for_update(no_key=True).get(pk=cellar.pk)  # so that its members stay
        membership = None if cellar.owner_id == user.pk else Membership.objects.get(cellar=cellar, user=user)
        JsonLink.objects.update_or_create(
            user=user,
            defaults={"cellar": cellar, "membership": membership, "token_sha256": hash_token(key), "created_at": now},
        )
        if user.address_is_confirmed:  # an unconfirmed address may be a stranger's
            get_adapter().send_notification_mail("json_link_created", user)
    return key


def find_link(*, cellar: Cellar, user_id: int) -> JsonLink | None:
    return JsonLink.objects.filter(cellar=cellar, user=user_id).first()


def find_linked_cellar(key: str) -> Cellar | None:
    """Returns the cellar of a link that works: 2 queries. It does not while its user shares another cellar."""
    link = JsonLink.objects.filter(token_sha256=hash_token(key), user__is_active=True).first()
    if link is None:
        return None
    return select_cellar(link.user_id).filter(pk=link.cellar_id).first()


def revoke_link(*, user_id: int) -> None:
    JsonLink.objects.filter(user=user_id).delete()
