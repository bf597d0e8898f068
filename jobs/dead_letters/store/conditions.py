"""Turns a selection of dead letters into a WHERE clause."""

from __future__ import annotations

from typing import Any

from jobs.dead_letters.filters import DECIDING, EVERYTHING, ActionScope, Selection

QUARANTINED = "(decision = 'quarantine' AND waits_from > statement_timestamp())"
NEEDS_DECISION = f"(waits_from IS NOT NULL AND NOT {QUARANTINED})"
DECISIONS = {"open": NEEDS_DECISION, "quarantine": QUARANTINED}
CONDITIONS = {
    "ids": "id = ANY(%(ids)s)",
    "fingerprint": "fingerprint = %(fingerprint)s",
    "subscription": "subscription_name = %(subscription)s",
    "origin": "origin = %(origin)s",
    "error": "error_class = %(error)s",
    "task": "body ->> 'task' = %(task)s",
    "event_id": "event_id = %(event_id)s",
    "decision": "decision = %(decision)s",
    "redrive": "redrive_id = %(redrive)s",
    "since": "dead_lettered_at >= %(since)s",
    "until": "dead_lettered_at <= %(until)s",
    "up_to": "id <= %(up_to)s",
    "after": "id > %(after)s",
}
# Each of these has an index in the order of the list, the most selective first. Only the first one that is given uses
# its index: combining two indexes would read all of both and sort the result.
INDEXED = ("event_id", "fingerprint", "origin", "subscription")


def sql_conditions(selection: Selection) -> tuple[str, str, dict[str, Any]]:
    """Returns the conditions that an index serves, the remaining ones, and the parameters of both."""
    parameters = {name: value for name, value in vars(selection).items() if value}
    served_by_index = {"ids", "redrive", "since", "until", next((name for name in INDEXED if name in parameters), "")}
    indexed: list[str] = []
    others: list[str] = []
    conditions = {**CONDITIONS, "decision": DECISIONS.get(selection.decision, CONDITIONS["decision"])}
    for name, condition in conditions.items():
        if name in parameters:
            (indexed if name in served_by_index else others).append(condition)
    parameters["ids"] = list(selection.ids)
    return " AND ".join(indexed) or "true", " AND ".join(others) or "true", parameters


def where_clause(selection: Selection, *, undecided: bool) -> tuple[str, dict[str, Any]]:
    """Returns the condition for a selection. With `undecided`, for its dead letters that a decision would change."""
    return action_clause(selection, DECIDING if undecided else EVERYTHING)


def action_clause(selection: Selection, scope: ActionScope) -> tuple[str, dict[str, Any]]:
    """Returns the condition for the dead letters of a selection that an action with this scope gets."""
    indexed, others, parameters = sql_conditions(selection)
    where = f"{indexed} AND {others}"
    if scope.only_undecided:
        where += " AND waits_from IS NOT NULL"
    if scope.ends_quarantine:
        where += f" AND NOT {stays_quarantined(selection)}"
    return where, parameters


def stays_quarantined(selection: Selection) -> str:
    """Returns the condition for the dead letters whose quarantine a decision about this selection may not end."""
    if not selection.names_quarantined:
        return QUARANTINED
    if selection.seen_at:
        return f"({QUARANTINED} AND decided_at > %(seen_at)s)"
    return "false"
