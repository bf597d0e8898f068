"""Exports and erases everything that belongs to a person.

The tables are found through the foreign keys of the models, so that none is forgotten. A key's on_delete shows who owns
the row: with CASCADE the person does; with SET_NULL it only mentions them. Accounting records are in between: a
model with KEPT_WHEN_ERASED is exported, and keeps its rows without the person when the account is erased.
"""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Callable, Iterator, Set
from dataclasses import dataclass
from datetime import datetime
from typing import Any

import structlog
from allauth.account.models import EmailAddress
from django.contrib.admin.models import LogEntry
from django.contrib.contenttypes.models import ContentType
from django.core.serializers.json import DjangoJSONEncoder
from django.db import transaction
from django.db.models import CASCADE, SET_NULL, ForeignKey, ForeignObjectRel, Model, Q, QuerySet

from jobs.hooks import load_hook
from winecellar.accounts import labels
from winecellar.accounts.models import User

log = structlog.get_logger(__name__)
# Rows that are deleted with a person and yet are not theirs, with the reason.
NOT_PERSONAL: dict[type[Model], str] = {LogEntry: "The admin's audit log belongs to the site, not to a user."}
# Columns with credentials, by model. The export leaves them out.
SECRETS = {
    "accounts.User": {"password"},
    "accounts.Session": {"session_key", "session_data"},
    "accounts.AccountMail": {"sealed_text", "sealed_html"},
    "account.EmailConfirmation": {"key"},
    "mfa.Authenticator": {"data"},
    "alerts.Channel": {"sealed_address", "sealed_secret", "sealed_old_secret"},
    "alerts.AtomFeed": {"token_sha256"},
}
PAGE_SIZE = 1_000


# --- Which tables --------------------------------------------------------------------------------------------------


@dataclass(frozen=True)
class PersonalRelation:
    """A model, and the lookup from its rows to their person (`alert__user`)."""

    model: type[Model]
    path: str

    def rows_of(self, person: User) -> QuerySet[Any]:
        return self.model._base_manager.filter(**{self.path: person})

    @property
    def name(self) -> str:
        return str(self.model._meta.verbose_name_plural)


def owned_relations() -> list[PersonalRelation]:
    """Returns the models with a key to a person whose rows are deleted with them."""
    return list(_relations_to(User, "", _is_owned))


def retained_relations() -> list[PersonalRelation]:
    """Returns the models whose rows stay when their person is erased, without naming them."""
    return list(_relations_to(User, "", _is_retained))


def exported_relations() -> list[PersonalRelation]:
    """Returns every model with a person's data, also indirectly: the decisions about an alert are its owner's."""
    found: dict[type[Model], PersonalRelation] = {}
    waiting = owned_relations()
    while waiting:
        relation = waiting.pop(0)
        if relation.model not in found:
            found[relation.model] = relation
            waiting.extend(_relations_to(relation.model, f"__{relation.path}", _is_owned))
    retained = retained_relations()
    details = [
        detail
        for relation in retained
        for detail in _relations_to(relation.model, f"__{relation.path}", lambda _: True)
    ]
    return [*found.values(), *retained, *details]


def _is_owned(relation: ForeignObjectRel) -> bool:
    return relation.on_delete is CASCADE


def _is_retained(relation: ForeignObjectRel) -> bool:
    return relation.on_delete is SET_NULL and hasattr(relation.related_model, "KEPT_WHEN_ERASED")


def _relations_to(
    model: type[Model], path: str, is_included: Callable[[ForeignObjectRel], bool]
) -> Iterator[PersonalRelation]:
    # Hidden relations are those with related_name "+", and the tables behind many-to-many fields, which are skipped.
    for relation in model._meta.get_fields(include_hidden=True):
        if not isinstance(relation, ForeignObjectRel):
            continue
        other = relation.related_model
        if is_included(relation) and other not in NOT_PERSONAL and not other._meta.auto_created:
            yield PersonalRelation(other, f"{relation.field.name}{path}")


# --- Export --------------------------------------------------------------------------------------------------------


def export(*, person: User, now: datetime) -> Iterator[str]:
    """Yields a JSON document piece by piece, so that a long history needs little memory.

    It has `exported_at`, `person`, and a list of rows for each model.
    """
    relations = exported_relations()
    exported: Set[type[Model]] = {User, *(relation.model for relation in relations)}
    yield f'{{"exported_at": {_to_json(now)}, "person": {_to_json(_export_row(person, exported))}'
    for relation in relations:
        yield f",\n{_to_json(relation.name)}: ["
        for number, row in enumerate(_read_rows(relation, person, exported)):
            yield f"{',' if number else ''}\n{_to_json(_export_row(row, exported))}"
        yield "]"
    yield "}\n"


def _read_rows(relation: PersonalRelation, person: User, exported: Set[type[Model]]) -> Iterator[Model]:
    """Reads the keys, then the rows page by page, so that no cursor stays open while the document is sent.

    Pages in the order of the key would make Postgres read the rows of all people to find those of one.
    """
    named = [field.name for field in relation.model._meta.fields if _is_foreign(field, exported)]
    keys = sorted(relation.rows_of(person).values_list("pk", flat=True))
    for start in range(0, len(keys), PAGE_SIZE):
        rows = relation.model._base_manager.filter(pk__in=keys[start : start + PAGE_SIZE]).order_by("pk")
        yield from rows.select_related(*named) if named else rows


def _export_row(row: Model, exported: Set[type[Model]]) -> dict[str, Any]:
    """Returns the columns by name. Keys to rows that are not the person's, such as a wine, are also given by name."""
    secrets = SECRETS.get(row._meta.label, set())
    values: dict[str, Any] = {}
    for field in row._meta.fields:
        if field.name in secrets:
            continue
        value = values[field.db_column or field.name] = field.value_from_object(row)
        if _is_foreign(field, exported) and value is not None:
            values[f"{field.name}_name"] = str(getattr(row, field.name))
    for field in row._meta.many_to_many:
        values[field.name] = [str(related) for related in field.value_from_object(row)]
    return values


def _is_foreign(field: Any, exported: Set[type[Model]]) -> bool:
    """Returns whether a field points to a row that is not part of the export."""
    return isinstance(field, ForeignKey) and field.related_model not in exported


class _Encoder(DjangoJSONEncoder):
    """Writes uploaded files as Base64."""

    def default(self, value: Any) -> Any:
        if isinstance(value, (bytes, memoryview)):
            return base64.b64encode(value).decode()
        return super().default(value)


def _to_json(value: Any) -> str:
    return json.dumps(value, cls=_Encoder, ensure_ascii=False)


# --- Erasure -------------------------------------------------------------------------------------------------------


class EraseRefusedError(Exception):
    """The account cannot be erased now; the message tells its owner why."""


def erase_account(*, user: User) -> None:
    """Erases an account with everything that belongs to it, in one transaction.

    Raises EraseRefusedError for staff, and User.DoesNotExist. A person who once worked in the admin stays as a number
    without a name or an address, since the admin's log shows who did what. No email follows, but one that is just being
    handed to the mail server may still arrive. Locks what the ERASURE_STEPS of other apps lock, then the person, then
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
    for step in load_hook("ERASURE_STEPS"):
        step(user_id=person.pk, email=person.email)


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
    person.name = person.time_zone = person.currency = ""
    person.delivery_address = {}
    person.is_active = person.is_superuser = False
    person.last_login = None
    person.set_unusable_password()
    person.groups.clear()
    person.user_permissions.clear()
    person.save()
