"""Runs the SQL of the list of tasks.

No index has a task's status, since each attempt would pay for it. Unfinished tasks are found by their deliveries, and
failed ones by the index of results with errors. The ids of results are collated as "C": where they are looked up in
another table, `COLLATE "default"` lets Postgres use its index.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any, NamedTuple

from django.db.models import TextChoices

from jobs.lib.database import execute, fetch_all, fetch_tuples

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
STATUS = """
CASE WHEN r.status = 'READY' AND r.run_after > statement_timestamp() THEN 'scheduled'
     WHEN r.status = 'READY' THEN 'waiting'
     WHEN r.status <> 'FAILED' THEN lower(r.status)
     WHEN r.event_id IN (
         SELECT event_id FROM jobs_deadletter WHERE redrive_id IS NOT NULL AND outcome IN ('queued', 'sent'))
         THEN 'waiting'
     ELSE 'failed' END
"""


class NameAndQueue(NamedTuple):
    name: str
    queue: str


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


BEFORE = "(r.enqueued_at, r.event_id) < (%(before_time)s::timestamptz, %(before_id)s)"
NEWEST_FIRST = "ORDER BY enqueued_at DESC, event_id DESC LIMIT %(limit)s"
PAIRS = "unnest(%(names)s::text[], %(queues)s::text[]) AS pair (name, queue)"
# Merges the newest results of each name and queue.
FIND_BY_INDEX = f"""
SELECT enqueued_at, event_id FROM {PAIRS} CROSS JOIN LATERAL (
    SELECT enqueued_at, event_id FROM jobs_task_result r
    WHERE r.name = pair.name AND r.queue = pair.queue AND {BEFORE} AND {{condition}} {NEWEST_FIRST}
) newest {NEWEST_FIRST}
"""
FIND_AMONG = f"""
SELECT enqueued_at, event_id FROM jobs_task_result r
WHERE r.event_id IN ({{candidates}}) AND {STATUS} = %(status)s AND {BEFORE}
  AND (r.name, r.queue) IN (SELECT name, queue FROM {PAIRS})
{NEWEST_FIRST}
"""
DELIVERIES = "SELECT event_id FROM jobs_delivery"
WITH_ERRORS = f"r.errors <> '[]' AND r.status = 'FAILED' AND {STATUS} = %(status)s"
FIND = {
    "": FIND_BY_INDEX.format(condition="true"),
    ListedStatus.SCHEDULED: FIND_AMONG.format(candidates=f"{DELIVERIES} WHERE delayed"),
    ListedStatus.WAITING: FIND_AMONG.format(
        candidates=f"{DELIVERIES} WHERE visible_at <= statement_timestamp() OR first_received_at IS NOT NULL"
        " UNION ALL SELECT event_id FROM jobs_deadletter WHERE redrive_id IS NOT NULL AND outcome = 'queued'"
    ),
    ListedStatus.RUNNING: FIND_AMONG.format(candidates=f"{DELIVERIES} WHERE first_received_at IS NOT NULL"),
    ListedStatus.SUCCESSFUL: FIND_BY_INDEX.format(condition="r.status = 'SUCCESSFUL'"),
    ListedStatus.FAILED: FIND_BY_INDEX.format(condition=WITH_ERRORS),
    ListedStatus.CANCELLED: FIND_BY_INDEX.format(condition=WITH_ERRORS),
}


@dataclass(frozen=True)
class ListedTask:
    """A result with its message. `body` is empty if the message has left the log. `return_value` is JSON."""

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


class TaskPage(NamedTuple):
    tasks: list[ListedTask]
    next_page: ListPosition | None


def load_page(pairs: Sequence[NameAndQueue], *, status: str = "", before: ListPosition | None = None) -> TaskPage:
    """Returns the newest tasks that have one of these names and queues, and this status unless it is empty."""
    parameters = {
        "names": [pair.name for pair in pairs],
        "queues": [pair.queue for pair in pairs],
        "status": status,
        "before_time": before.enqueued_at if before else "infinity",
        "before_id": before.event_id if before else "",
        "limit": PAGE_SIZE + 1,
    }
    positions = [ListPosition(*row) for row in fetch_tuples(FIND[status], parameters)]
    shown = positions[:PAGE_SIZE]
    tasks = load_tasks([position.event_id for position in shown])
    return TaskPage(tasks, shown[-1] if len(positions) > PAGE_SIZE else None)


MESSAGE = 'SELECT type, body FROM jobs_message WHERE event_id = r.event_id COLLATE "default" LIMIT 1'
LOAD = f"""
SELECT r.event_id, coalesce(m.body ->> 'task', r.name) AS name, coalesce(m.body ->> 'queue', r.queue) AS queue,
       {STATUS} AS status, coalesce(m.type, '') ^@ 'run-atomic-' AS is_atomic, coalesce(m.body, '{{}}')::text AS body,
       r.enqueued_at, r.run_after, r.started_at, r.last_attempted_at, r.finished_at,
       r.worker_ids::text, r.errors::text, r.return_value
FROM jobs_task_result r LEFT JOIN LATERAL ({MESSAGE}) m ON true
WHERE r.event_id = ANY (%s) ORDER BY r.enqueued_at DESC, r.event_id DESC
"""


def load_tasks(event_ids: Sequence[str]) -> list[ListedTask]:
    """Returns those of the tasks that have a result, newest first."""
    tasks = []
    for row in fetch_all(LOAD, [list(event_ids)]):
        fields = row._asdict()
        fields |= {name: json.loads(fields[name]) for name in ("body", "worker_ids", "errors")}
        fields["status"] = ListedStatus(row.status)
        tasks.append(ListedTask(**fields))
    return tasks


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
