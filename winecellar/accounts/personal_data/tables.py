"""Finds the tables with a person's rows."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from django.contrib.admin.models import LogEntry
from django.db.models import CASCADE, SET_NULL, ForeignObjectRel, Model, QuerySet

from winecellar.accounts.models import User

# Rows that are deleted with a person and yet are not theirs, with the reason.
NOT_PERSONAL: dict[type[Model], str] = {LogEntry: "The admin's audit log belongs to the site, not to a user."}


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
