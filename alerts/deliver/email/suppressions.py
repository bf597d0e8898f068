"""Stops alert emails to an address after a permanent bounce or a complaint.

A complaint also blocks the emails that anybody can cause, with or without an account. Apart from that, a report that is
repeated, late, or about an unknown address changes nothing.
"""

from __future__ import annotations

from datetime import datetime

import structlog
from django.conf import settings
from django.contrib.auth import get_user_model
from django.contrib.auth.base_user import AbstractBaseUser
from django.db import transaction
from django.db.models import F, Value
from django.db.models.functions import Greatest

from alerts.models import Suppression
from winecellar.accounts import mailboxes

log = structlog.get_logger(__name__)


class TooSoonError(Exception):
    """The person ended the suppression a short while ago, and another email bounced."""


def suppress(*, address: str, why: Suppression.Reason, at: datetime, event_id: str = "") -> bool:
    """Stops alert emails and digests to this address. Returns whether this is new. `at` is when it was reported."""
    if why == Suppression.Reason.COMPLAINED:
        mailboxes.block_address(address=address, now=at)
    person = get_user_model().objects.only("email").filter(email=address.strip().lower()).first()
    if person is None:
        log.info("suppression.unknown_address", why=why.value)
        return False
    with transaction.atomic():
        columns = {"address": person.email, "why": why, "since": at, "event_id": event_id[:200], "lifted_at": None}
        known, is_created = Suppression.objects.get_or_create(pk=person.pk, defaults=columns)
        if not is_created:
            known = Suppression.objects.select_for_update().get(pk=person.pk)
            if known.address != person.email:
                columns["lift_again_at"] = None
            elif not _is_new_report(known, at, event_id):
                return False
            Suppression.objects.filter(pk=person.pk).update(**columns)
    log.warning("suppression.created", user_id=person.pk, why=why.value)
    return True


def _is_new_report(known: Suppression, at: datetime, event_id: str) -> bool:
    if event_id and event_id == known.event_id:
        return False
    return known.lifted_at is not None and at > known.lifted_at


def unsuppress(*, person: AbstractBaseUser, now: datetime) -> bool:
    """Ends a person's own suppression. Returns whether there was one. Raises TooSoonError."""
    with transaction.atomic():
        known = Suppression.objects.select_for_update().filter(pk=person.pk, lifted_at=None).first()
        if known is None:
            return False
        if known.lift_again_at and now < known.lift_again_at:
            raise TooSoonError
        Suppression.objects.filter(pk=person.pk).update(
            lifted_at=max(now, known.since), lift_again_at=now + settings.ADDRESS_WORKS_EVERY
        )
        mailboxes.unblock_address(address=known.address)
    log.info("suppression.ended", user_id=person.pk, by=str(person.pk))
    return True


def unsuppress_as_staff(*, user_id: int, by: str, now: datetime) -> bool:
    """Ends a suppression without a rate limit. Returns whether there was one. `by` is the id of the staff user."""
    ended = Suppression.objects.filter(pk=user_id, lifted_at=None).update(lifted_at=Greatest(Value(now), F("since")))
    if ended:
        log.info("suppression.ended", user_id=user_id, by=by)
    return bool(ended)
