"""Tells a page whether the work that it waits for is still queued, is a dead letter, or is gone."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from django.db import DEFAULT_DB_ALIAS
from django.db.models import QuerySet

from jobs.lib.database import fetch_tuples
from jobs.messages import NewMessage, dumps
from jobs.models import DeadLetter, Subscription
from jobs.models.dead_letters import DeadLetterDecision
from jobs.queue.progress import MESSAGE

# One statement, so that it cannot miss a message that a redrive moves from the second place to the first.
# The key of a delivery can end in a salt, as in `key#3`.
QUEUED = f"""
SELECT m.body::text FROM jobs_delivery d, {MESSAGE}
WHERE d.subscription_id IN (SELECT id FROM jobs_subscription WHERE message_types ?| %(types)s::text[])
  AND (%(key)s = '' OR d.key = %(key)s OR starts_with(d.key, %(key)s || '#'))
  AND m.type = ANY (%(types)s::text[]) AND m.body @> %(body)s::jsonb
UNION ALL
SELECT body::text FROM jobs_deadletter
WHERE redrive_id IS NOT NULL AND outcome = 'queued' AND (%(key)s = '' OR key = %(key)s)
  AND message_type = ANY (%(types)s::text[]) AND body @> %(body)s::jsonb
"""  # noqa: S608


@dataclass(frozen=True)
class Work:
    """The messages of these types whose bodies contain `body`. An empty `key` stands for any."""

    types: Sequence[str]
    key: str = ""
    body: Mapping[str, Any] = field(default_factory=dict)

    @classmethod
    def of_command(cls, command: NewMessage) -> Work:
        return cls([command.type], command.key, command.body)


@dataclass(frozen=True)
class FailedWork:
    """Work that no worker will do. Without a dead letter, it was never queued or has been removed."""

    dead_letter: DeadLetter | None


def find_failure(work: Work, *, waiting: QuerySet[Any]) -> FailedWork | None:
    """Returns None if the work is queued, running or done.

    `waiting` selects the row that waits for the work. It is read after the queue and on the primary, since a worker may
    have finished after the caller read that row.
    """
    if list_queued(work) or not waiting.using(DEFAULT_DB_ALIAS).exists():
        return None
    return FailedWork(select_dead_letters(work).first())


def list_queued(work: Work) -> list[dict[str, Any]]:
    """Returns the bodies of the messages that are running, or wait for a worker, a retry or their turn in a redrive."""
    parameters = {"types": list(work.types), "key": work.key, "body": dumps(work.body)}
    return [json.loads(body) for (body,) in fetch_tuples(QUEUED, parameters)]


def select_dead_letters(work: Work) -> QuerySet[DeadLetter]:
    """Returns the dead letters that nobody has redriven, the newest first."""
    subscriptions = Subscription.objects.filter(message_types__has_any_keys=work.types).values("name")
    found = DeadLetter.objects.filter(
        subscription_name__in=subscriptions, message_type__in=work.types, body__contains=work.body
    )
    if work.key:
        found = found.filter(key=work.key)
    return found.exclude(decision__in=[DeadLetterDecision.REDRIVE, DeadLetterDecision.READAPT]).order_by("-pk")
