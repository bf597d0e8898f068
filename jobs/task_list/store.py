"""Runs the SQL of the list of tasks.

No index has a task's status, since each attempt would pay for it. Waiting and running tasks are found by their
deliveries. Results with errors, cancelled ones and those with a time to run have an index each.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any, NamedTuple

from django.db import transaction
from django.db.models import TextChoices

from jobs.lib.database import execute, fetch_all, fetch_by_index, fetch_tuples
from jobs.messages import TASK_TYPE_PREFIXES, read_for_display
from jobs.task_list.filters import NameAndQueue, TaskFilter
from jobs.tasks.store import IS_REDRIVEN

PAGE_SIZE = 50


class ListedStatus(TextChoices):
    """Divides the four statuses of Django's API further, as people look for them."""

    SCHEDULED = "scheduled"
    WAITING = "waiting"
    RUNNING = "running"
    SUCCESSFUL = "successful"
    FAILED = "failed"
    CANCELLED = "cancelled"


# Of the result `r`. A failed task that is being redriven waits, as `get_result` says.
STATUS = f"""
CASE WHEN r.status = 'READY' AND r.run_after > statement_timestamp() THEN 'scheduled'
     WHEN r.status = 'READY' THEN 'waiting'
     WHEN r.status <> 'FAILED' THEN lower(r.status)
     WHEN r.cancelled_at IS NOT NULL THEN 'cancelled'
     WHEN {IS_REDRIVEN} THEN 'waiting'
     ELSE 'failed' END
"""


# One lookup in the index for each name, and one for each of its queues.
NAMES_AND_QUEUES = """
WITH RECURSIVE names AS (
    SELECT min(name) AS name FROM jobs_task_result
    UNION ALL
    SELECT (SELECT min(name) FROM jobs_task_result r WHERE r.name > names.name) FROM names WHERE name IS NOT NULL
),
pairs AS (
    SELECT name, (SELECT min(queue) FROM jobs_task_result r WHERE r.name = names.name) AS queue FROM names
    UNION ALL
    SELECT name, (SELECT min(queue) FROM jobs_task_result r WHERE r.name = pairs.name AND r.queue > pairs.queue)
    FROM pairs WHERE queue IS NOT NULL
)
SELECT name, queue FROM pairs WHERE queue IS NOT NULL
"""


def list_names_and_queues() -> list[NameAndQueue]:
    """Returns each task that has a result, with each queue that it was in."""
    return [NameAndQueue(*row) for row in fetch_tuples(NAMES_AND_QUEUES)]


class ListPosition(NamedTuple):
    """A task's place in the list, which has the newest first."""

    enqueued_at: datetime
    event_id: str


IN_PERIOD = "r.enqueued_at BETWEEN %(since)s::timestamptz AND %(until)s::timestamptz"
BEFORE = f"{IN_PERIOD} AND (r.enqueued_at, r.event_id) < (%(before_time)s::timestamptz, %(before_id)s)"
NEWEST_FIRST = "ORDER BY enqueued_at DESC, event_id DESC LIMIT %(limit)s"
PAIRS = "unnest(%(names)s::text[], %(queues)s::text[]) AS pair (name, queue)"
HAS_STATUS = f"{STATUS} = %(status)s"

# Merges the newest results of each name and queue. A condition begins with that of its index.
FIND_BY_NAME = f"""
SELECT enqueued_at, event_id FROM {PAIRS} CROSS JOIN LATERAL (
    SELECT enqueued_at, event_id FROM jobs_task_result r
    WHERE r.name = pair.name AND r.queue = pair.queue AND {BEFORE} AND {{condition}} {NEWEST_FIRST}
) newest {NEWEST_FIRST}
"""
CONDITIONS = {
    "": "true",
    ListedStatus.SCHEDULED: f"r.run_after > statement_timestamp() AND {HAS_STATUS}",
    ListedStatus.WAITING: f"r.enqueued_at >= %(oldest)s AND {HAS_STATUS}",
    ListedStatus.RUNNING: f"r.enqueued_at >= %(oldest)s AND {HAS_STATUS}",
    ListedStatus.SUCCESSFUL: HAS_STATUS,
    ListedStatus.FAILED: f"r.errors <> '[]' AND {HAS_STATUS}",
    ListedStatus.CANCELLED: "r.cancelled_at IS NOT NULL",
}

TASK_SUBSCRIPTIONS = "jobs_subscription WHERE message_types ->> 0 ^@ ANY (%(task_types)s)"
# The messages among which all tasks with a status are.
DELIVERIES = f"""
SELECT event_id, published_at FROM jobs_delivery WHERE subscription_id IN (SELECT id FROM {TASK_SUBSCRIPTIONS})
"""
CANDIDATES: dict[str, str] = {
    ListedStatus.WAITING: f"""
        {DELIVERIES} AND (visible_at <= statement_timestamp() OR first_received_at IS NOT NULL)
        UNION ALL
        SELECT event_id, published_at FROM jobs_deadletter WHERE redrive_id IS NOT NULL AND outcome = 'queued'
    """,
    ListedStatus.RUNNING: f"{DELIVERIES} AND first_received_at IS NOT NULL AND NOT delayed",
}
COUNT_CANDIDATES = "SELECT count(*), min(published_at) FROM ({candidates}) candidate"
FIND_AMONG = f"""
WITH r AS MATERIALIZED (
    SELECT * FROM jobs_task_result WHERE event_id = ANY (ARRAY(SELECT event_id FROM ({{candidates}}) candidate))
)
SELECT enqueued_at, event_id FROM r JOIN {PAIRS} USING (name, queue) WHERE {BEFORE} AND {HAS_STATUS} {NEWEST_FIRST}
"""
MAX_CANDIDATES = 10_000  # among more, it is quicker to read the results since the oldest of them
CLOCK_MARGIN = timedelta(minutes=10)  # a result has the time of the enqueuing host, a message that of the database
# The planner cannot estimate STATUS. It would expect less than a page, and read all matches to sort them.
PLAN_SETTINGS = "SET LOCAL enable_sort = off; SET LOCAL jit = off"


@dataclass(frozen=True)
class ListedTask:
    """A result with its message. `body` is empty if the message has left the log. `return_value` is JSON.

    `due_at`: the end of the delay or backoff that it waits for. `awaited_key`: the stored key for which it is parked.
    """

    event_id: str
    name: str
    queue: str
    status: ListedStatus
    is_atomic: bool
    body: dict[str, Any]
    enqueued_at: datetime
    run_after: datetime | None
    started_at: datetime | None
    last_attempted_at: datetime | None
    finished_at: datetime | None
    worker_ids: list[str]
    errors: list[dict[str, str]]
    return_value: str
    due_at: datetime | None = None
    awaited_key: str | None = None


class TaskPage(NamedTuple):
    tasks: list[ListedTask]
    next_page: ListPosition | None


def filter_parameters(tasks: TaskFilter) -> dict[str, Any]:
    pairs = tasks.select_pairs(list_names_and_queues())
    return {
        "names": [pair.name for pair in pairs],
        "queues": [pair.queue for pair in pairs],
        "status": tasks.status,
        "since": tasks.since or "-infinity",
        "until": tasks.until or "infinity",
        "task_types": list(TASK_TYPE_PREFIXES),
    }


def load_page(tasks: TaskFilter, *, before: ListPosition | None = None) -> TaskPage:
    """Returns the newest tasks of a filter."""
    parameters = {
        **filter_parameters(tasks),
        "before_time": before.enqueued_at if before else "infinity",
        "before_id": before.event_id if before else "",
        "limit": PAGE_SIZE + 1,
    }
    positions = _find_positions(tasks.status, parameters)
    shown = positions[:PAGE_SIZE]
    listed = load_tasks([position.event_id for position in shown])
    return TaskPage(listed, shown[-1] if len(positions) > PAGE_SIZE else None)


def _find_positions(status: str, parameters: dict[str, Any]) -> list[ListPosition]:
    sql = FIND_BY_NAME.format(condition=CONDITIONS[status])
    with transaction.atomic():
        execute(PLAN_SETTINGS)
        if candidates := CANDIDATES.get(status):
            [(count, oldest)] = fetch_tuples(COUNT_CANDIDATES.format(candidates=candidates), parameters)
            if count > MAX_CANDIDATES:
                parameters = {**parameters, "oldest": oldest - CLOCK_MARGIN}
            else:
                sql = FIND_AMONG.format(candidates=candidates)
        return [ListPosition(*row) for row in fetch_tuples(sql, parameters)]


# With the result's own collation, Postgres could not use the log's index.
MESSAGE = 'SELECT type, key, body FROM jobs_message WHERE event_id = r.event_id COLLATE "default" LIMIT 1'
LOAD = f"""
SELECT r.event_id, coalesce(m.body ->> 'task', r.name) AS name, coalesce(m.body ->> 'queue', r.queue) AS queue,
       {STATUS} AS status, coalesce(m.type, '') ^@ 'run-atomic-' AS is_atomic, coalesce(m.body, '{{}}')::text AS body,
       r.enqueued_at, r.run_after, r.started_at, r.last_attempted_at, r.finished_at,
       r.worker_ids::text, r.errors::text, r.return_value,
       (SELECT hashtextextended(m.key, s.id) FROM jobs_subscription s
        WHERE r.status = 'READY' AND s.message_types ? m.type LIMIT 1) AS key_hash
FROM jobs_task_result r LEFT JOIN LATERAL ({MESSAGE}) m ON true
WHERE r.event_id = ANY (%s) ORDER BY r.enqueued_at DESC, r.event_id DESC
"""
# Delayed deliveries have an index by the hash of their key. Each key's are read once, however many tasks share it.
LOAD_WAITS = """
SELECT event_id, CASE WHEN waits_for_key IS NULL AND visible_at > statement_timestamp() THEN visible_at END,
       CASE WHEN waits_for_key THEN key END
FROM jobs_delivery
WHERE hashtextextended(key, subscription_id) = ANY (%(key_hashes)s::bigint[]) AND delayed
  AND %(event_ids)s::jsonb ? event_id
"""


def load_tasks(event_ids: Sequence[str]) -> list[ListedTask]:
    """Returns those of the tasks that have a result, newest first."""
    rows = fetch_all(LOAD, [list(event_ids)])
    waits = _load_waits({row.event_id: row.key_hash for row in rows if row.key_hash is not None})
    tasks = []
    for row in rows:
        fields = row._asdict() | waits.get(row.event_id, {})
        del fields["key_hash"]
        fields |= {name: json.loads(fields[name]) for name in ("worker_ids", "errors")}
        fields["body"] = read_for_display(row.body, json.loads)
        fields["status"] = ListedStatus(row.status)
        tasks.append(ListedTask(**fields))
    return tasks


def _load_waits(key_hashes: dict[str, int]) -> dict[str, dict[str, Any]]:
    """Returns for which time or key each of these tasks waits, by event id."""
    if not key_hashes:
        return {}
    parameters = {"key_hashes": list(set(key_hashes.values())), "event_ids": json.dumps(key_hashes)}
    rows = fetch_by_index(LOAD_WAITS, parameters)
    return {event_id: {"due_at": due_at, "awaited_key": key} for event_id, due_at, key in rows}


FILL_IN_NAMES = f"""
WITH nameless AS (
    SELECT r.event_id, m.body FROM jobs_task_result r LEFT JOIN LATERAL ({MESSAGE}) m ON true
    WHERE r.name = '' LIMIT %s FOR NO KEY UPDATE OF r SKIP LOCKED
)
UPDATE jobs_task_result r
SET name = coalesce(body ->> 'task', 'unknown'), queue = coalesce(body ->> 'queue', ''),
    run_after = (body ->> 'run_after')::timestamptz
FROM nameless WHERE r.event_id = nameless.event_id
"""


def fill_in_names(*, batch: int) -> int:
    """Copies the name, queue and time from their messages to up to `batch` results that lack them. Returns how many."""
    return execute(FILL_IN_NAMES, [batch])
