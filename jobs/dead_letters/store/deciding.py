"""Locks dead letters, and writes decisions and their audit entries."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any

from jobs.dead_letters.filters import DECIDING, ActionScope, Selection
from jobs.dead_letters.store.conditions import action_clause
from jobs.lib.database import execute, fetch_all
from jobs.messages import dumps
from jobs.models.dead_letters import DeadLetterDecision


def lock_dead_letters(selection: Selection, scope: ActionScope = DECIDING, *, limit: int) -> list[int]:
    """Locks dead letters of a selection in id order and returns their ids.

    Waits for concurrent decisions, and leaves out the dead letters that those have taken out of the scope.
    """
    where, parameters = action_clause(selection, scope)
    rows = fetch_all(
        f"SELECT id FROM jobs_deadletter WHERE {where} ORDER BY id LIMIT %(limit)s FOR NO KEY UPDATE",
        {**parameters, "limit": limit},
    )
    return [row.id for row in rows]


# A redrive keeps what it replaces, for the dead letters that it does not reach before a stop.
DECIDE = """
UPDATE jobs_deadletter SET decision = %(decision)s, decided_at = clock_timestamp(), decided_by = %(by)s,
    note = %(note)s, waits_from = %(waits_from)s, redrive_id = %(redrive)s,
    outcome = CASE WHEN %(redrive)s::bigint IS NULL THEN '' ELSE 'queued' END,
    before_redrive = CASE WHEN %(redrive)s::bigint IS NOT NULL THEN jsonb_build_object(
        'decision', decision, 'decided_at', decided_at, 'decided_by', decided_by, 'note', note, 'waits_from', waits_from
    ) END
WHERE id = ANY(%(ids)s)
"""


def decide(
    ids: Sequence[int],
    decision: DeadLetterDecision,
    *,
    by: str,
    note: str,
    waits_from: datetime | None = None,
    redrive: int | None = None,
) -> None:
    """Records a decision. `waits_from` is when quarantined dead letters need another decision."""
    values = {"decision": decision.value, "by": by, "note": note, "waits_from": waits_from, "redrive": redrive}
    execute(DECIDE, {**values, "ids": list(ids)})


REOPEN = """
UPDATE jobs_deadletter SET decision = '', decided_at = NULL, decided_by = '', note = '', waits_from = clock_timestamp(),
    redrive_id = NULL, outcome = ''
WHERE id = ANY(%s) AND decision IN ('discard', 'superseded', 'quarantine') RETURNING id
"""


def reopen(ids: Sequence[int]) -> list[int]:
    """Undoes discards and quarantines, and returns the changed ids. Redriven dead letters stay as they are."""
    return sorted(row.id for row in fetch_all(REOPEN, [list(ids)]))


def assign(ids: Sequence[int], to: str) -> None:
    execute("UPDATE jobs_deadletter SET assigned_to = %s WHERE id = ANY(%s)", [to, list(ids)])


def write_audit(
    *, by: str, action: str, selection: str, ids: Sequence[int], note: str, details: Mapping[str, Any]
) -> None:
    """Adds an entry to the audit log, which nobody can change."""
    execute(
        "INSERT INTO jobs_audit (by, action, selection, letter_ids, note, details)"
        " VALUES (%s, %s, %s, %s, %s, %s::jsonb)",
        [by, action, selection, list(ids), note, dumps(details)],
    )
