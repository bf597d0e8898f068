"""Erases an account and its rows, and makes the retained ones anonymous."""

from __future__ import annotations

import re

import structlog
from allauth.account.models import EmailAddress
from django.contrib.admin.models import LogEntry
from django.contrib.contenttypes.models import ContentType
from django.db import transaction
from django.db.models import Q

from jobs.hooks import load_declaration
from winecellar.accounts import callbacks, labels, unsent_emails
from winecellar.accounts.models import User
from winecellar.accounts.personal_data.tables import owned_relations, retained_relations

log = structlog.get_logger(__name__)


class EraseRefusedError(Exception):
    """The account cannot be erased now; the message tells its owner why."""


def erase_account(*, user: User) -> None:
    """Erases an account with everything that belongs to it, in one transaction.

    Raises EraseRefusedError for staff, and User.DoesNotExist. A person who once worked in the admin stays as a number
    without a name or an address, since the admin's log shows who did what. No email follows, but one that is just being
    handed to the mail server may still arrive. Locks what the erasure steps of other apps lock, then the person, then
    their rows in the order of their ids.
    """
    with transaction.atomic():
        _run_erasure_steps(user)
        person = User.objects.select_for_update().get(pk=user.pk)
        if person.is_staff:
            raise EraseRefusedError(labels.ADMIN_CANNOT_BE_ERASED)
        _run_erasure_steps(person)  # again, for what began before the person was locked
        owned, retained = owned_relations(), retained_relations()
        for relation in [*owned, *retained]:
            # Other writers lock these rows in the same order. What a worker adds meanwhile is either seen below or
            # refused.
            list(relation.rows_of(person).select_for_update(of=("self",)).order_by("pk").values_list("pk"))
        _redact_admin_log(person)
        if LogEntry.objects.filter(user=person).exists():
            for relation in owned:
                relation.rows_of(person).delete()
            for relation in retained:
                relation.rows_of(person).update(**{relation.path: None})
            _anonymize(person)
        else:
            person.delete()
        # After a restore from a backup, the account is erased again by this number.
        transaction.on_commit(lambda: log.info("account.erased", user=user.pk))


def _run_erasure_steps(person: User) -> None:
    """Cleans up what deleting the person's rows would leave behind."""
    callbacks.detach_buyer(user_id=person.pk, email=person.email)
    callbacks.leave_household(user_id=person.pk)
    callbacks.delete_pending_alerts(user_id=person.pk, email=person.email)
    unsent_emails.delete_for_address(user_id=person.pk, email=person.email)
    callbacks.record_erasure(user_id=person.pk, email=person.email)
    for own_step in load_declaration("HOOKS", "ERASURE_STEPS", ()):
        own_step(user_id=person.pk, email=person.email)


def _redact_admin_log(person: User) -> None:
    """Names the person by number in entries about them, and removes their addresses from all other entries."""
    user_type = ContentType.objects.get_for_model(User)
    LogEntry.objects.filter(content_type=user_type, object_id=str(person.pk)).update(object_repr=f"person {person.pk}")
    for address in {person.email, *EmailAddress.objects.filter(user=person).values_list("email", flat=True)}:
        pattern = re.compile(re.escape(address), re.IGNORECASE)
        mentions = Q(object_repr__icontains=address) | Q(change_message__icontains=address)
        for entry in LogEntry.objects.filter(mentions):
            entry.object_repr = pattern.sub("[erased]", entry.object_repr)
            entry.change_message = pattern.sub("[erased]", entry.change_message)
            entry.save(update_fields=["object_repr", "change_message"])


def _anonymize(person: User) -> None:
    person.email = f"erased-{person.pk}@invalid"
    person.name = person.time_zone = person.currency = person.country = person.region = ""
    person.delivery_address = {}
    person.is_active = person.is_superuser = False
    person.last_login = None
    person.set_unusable_password()
    person.groups.clear()
    person.user_permissions.clear()
    person.save()
