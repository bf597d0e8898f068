"""Turns a selection of dead letters into a WHERE clause."""

from __future__ import annotations

from typing import Any

from jobs.dead_letters.filters import Selection

UNDECIDED = "waits_from IS NOT NULL"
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
    for name, value in parameters.items():
        condition = UNDECIDED if name == "decision" and value == "open" else CONDITIONS[name]
        (indexed if name in served_by_index else others).append(condition)
    parameters["ids"] = list(selection.ids)
    return " AND ".join(indexed) or "true", " AND ".join(others) or "true", parameters


def where_clause(selection: Selection, *, undecided: bool) -> tuple[str, dict[str, Any]]:
    indexed, others, parameters = sql_conditions(selection)
    return f"{indexed} AND {others}" + (f" AND {UNDECIDED}" if undecided else ""), parameters
