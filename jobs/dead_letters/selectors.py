"""Loads everything that is known about one dead letter."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime
from decimal import Decimal
from typing import Any

from django.apps import apps
from django.contrib.auth import get_user_model
from django.core.exceptions import ValidationError
from django.db.models import BigIntegerField, OuterRef, QuerySet, Subquery
from django.db.models.fields.json import KeyTextTransform
from django.db.models.functions import Cast

from jobs.conf import settings
from jobs.dead_letters import expiry, store
from jobs.dead_letters.filters import Selection, siblings
from jobs.dead_letters.schema_diff import FieldDifference, compare_with_schema, format_value
from jobs.exact_json import dumps_readable
from jobs.hooks import RawSource, load_dead_letter_hooks
from jobs.lib.masking import mask_positional
from jobs.lib.plurals import count_of
from jobs.models.dead_letters import AuditEntry, DeadLetter, Redrive, RedriveOutcome

SENT_OUTCOMES = (RedriveOutcome.SENT, RedriveOutcome.APPLIED, RedriveOutcome.OLDER, RedriveOutcome.FAILED_AGAIN)


@dataclass(frozen=True)
class DeadLetterReport:
    """A dead letter with its context, secrets masked.

    siblings       the dead letters from the same origin around the same time
    siblings_all   how many there are; `siblings_open`: undecided ones; `siblings_here`: those in the same subscription
    is_old         the ledger may have forgotten whether the message was applied
    removed_at     None until it is decided
    """

    body: str
    attributes: str
    fields: list[FieldDifference]
    has_schema: bool
    raw: RawSource | None
    timeline: list[tuple[datetime, str]]
    audit: list[AuditEntry]
    siblings: Selection
    siblings_all: int
    siblings_open: int
    siblings_here: int
    is_superseded: bool
    is_old: bool
    removed_at: datetime | None


def load_details(dead_letter: DeadLetter, *, now: datetime) -> DeadLetterReport:
    """Loads a dead letter's details without changing anything."""
    hooks = load_dead_letter_hooks()
    message = store.load_message(dead_letter.pk)  # with all digits of its numbers, which JSONField reads as floats
    body = hooks.mask(dumps_readable(mask_positional(message.body) if dead_letter.task else message.body))
    schema = hooks.schema(dead_letter.message_type)
    near = (
        siblings(dead_letter.origin, dead_letter.dead_lettered_at, settings.DEAD_LETTER_WINDOW)
        if dead_letter.origin
        else None
    )
    count_all, count_open, count_here = store.count_siblings(near, dead_letter.subscription_name) if near else (0, 0, 0)
    decided_at = None if dead_letter.waits_from else dead_letter.decided_at  # a quarantine only postpones it
    return DeadLetterReport(
        body=body,
        attributes=hooks.mask(dumps_readable(dead_letter.attributes)),
        fields=_mask_fields(compare_with_schema(schema, message.body), body),
        has_schema=schema is not None,
        raw=hooks.raw(dead_letter.attributes),
        timeline=store.load_timeline(dead_letter.event_id),
        audit=list(add_redrive_counts(AuditEntry.objects.filter(dead_letter_ids__contains=[dead_letter.pk]))[:100]),
        siblings=near or Selection(ids=(dead_letter.pk,)),
        siblings_all=count_all,
        siblings_open=count_open,
        siblings_here=count_here,
        is_superseded=dead_letter.waits_from is not None and bool(hooks.superseded([message])),
        is_old=dead_letter.published_at < expiry.ledger_start(now),
        removed_at=expiry.removal_time(decided_at) if decided_at else None,
    )


def _mask_fields(fields: Iterable[FieldDifference], masked_body: str) -> list[FieldDifference]:
    """Returns the fields with their values from the masked body, since masking finds secrets by their names."""
    try:
        body = json.loads(masked_body, parse_float=Decimal)
    except ValueError:
        return []
    values = body if isinstance(body, dict) else {}
    return [replace(f, found=format_value(values[f.name])) if f.name in values else f for f in fields]


def add_redrive_counts(entries: QuerySet[AuditEntry]) -> QuerySet[AuditEntry]:
    """Adds the outcomes of the redrive that each entry is about, for `describe_dead_letters`."""
    redrive = Cast(KeyTextTransform("redrive", OuterRef("details")), BigIntegerField())
    return entries.annotate(redrive_counts=Subquery(Redrive.objects.filter(pk=redrive).values("counts")[:1]))


def describe_dead_letters(entry: AuditEntry) -> str:
    """Returns “9 dead letters”, and for a redrive how many of them were sent."""
    if not entry.dead_letter_ids:
        return "–"
    selected = count_of(len(entry.dead_letter_ids), "dead letter")
    counts = getattr(entry, "redrive_counts", None) or {}
    sent = sum(counts.get(outcome, 0) for outcome in SENT_OUTCOMES)
    return f"{sent:,} of {selected} sent" if counts else selected


def find_largest_problem(groups: Sequence[Any]) -> tuple[Selection, int] | None:
    """Returns the selection with the most undecided dead letters: one origin, or one error from several origins.

    `groups`: from `store.load_groups`.
    """
    sizes: Counter[Selection] = Counter()
    for group in groups:
        one = (
            Selection(origin=group.some_origins[0]) if group.origins == 1 else Selection(fingerprint=group.fingerprint)
        )
        sizes[replace(one, decision="open")] += group.waiting
    [(selection, count)] = sizes.most_common(1) or [(Selection(), 0)]
    return (selection, count) if count else None


def usernames(ids: Sequence[str]) -> dict[str, str]:
    """Returns the name of each person who acted: staff are recorded by user id, users of the command by name."""
    if not apps.is_installed("django.contrib.auth"):
        return {text: text for text in ids}
    model = get_user_model()
    user_ids = []
    for text in set(ids):
        with suppress(ValidationError, ValueError):
            user_ids.append(model._meta.pk.to_python(text))
    # Workers may read only a few columns of this table.
    rows = model.objects.filter(pk__in=user_ids).values_list("pk", model.USERNAME_FIELD)
    names = {str(pk): str(name) for pk, name in rows if name}
    return {text: names.get(text) or text for text in ids}


def username(by: str) -> str:
    return usernames([by])[by]


def describe_subject(entry: AuditEntry) -> str:
    """Returns what an action was about. The log has only a user's id, since it outlives the erasure of the account."""
    kind, _, user_id = entry.subject.partition(" ")
    if kind != "user":
        return entry.subject
    name = username(user_id)
    return entry.subject if name == user_id else name
