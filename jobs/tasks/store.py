"""Reads and writes the results of tasks. Each ending is written in the transaction that settles the task's message."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from typing import NamedTuple

from django.db import connection

from jobs.lib.database import execute, fetch_tuples
from jobs.messages import NewMessage, dumps
from jobs.outbox import PUBLISHING, REACHED, write_messages
from jobs.queue import dead_letter_rows
from jobs.queue.leases import RecordStatement


class TaskRow(NamedTuple):
    """A row of jobs_task_result. The last three fields are JSON.

    Times are texts in ISO 8601: loading and pickling them as datetimes would cost a sixth of a quick task.
    """

    event_id: str
    status: str
    enqueued_at: str
    started_at: str | None = None
    last_attempted_at: str | None = None
    finished_at: str | None = None
    worker_ids: str = "[]"
    errors: str = "[]"
    return_value: str = "null"


COLUMNS = ", ".join(f"r.{name}::text" for name in TaskRow._fields)

# Writes nothing if no subscription would receive the messages.
ENQUEUE = f"""
WITH result AS (
    INSERT INTO jobs_task_result (event_id, enqueued_at, name, queue, run_after)
    SELECT event_id, %(now)s::timestamptz, %(name)s::text, %(queue)s::text, %(run_after)s::timestamptz
    FROM string_to_table(%(event_ids)s::text, ' ') AS event_id
    WHERE EXISTS (SELECT FROM jobs_subscription WHERE message_types ? %(type)s::text)
    RETURNING 1
),
{PUBLISHING.format(first=" FROM result LIMIT 1")} {REACHED}
"""


def enqueue(messages: Sequence[NewMessage], *, delay: timedelta, now: datetime) -> bool:
    """Writes messages that differ only in their arguments, and their results, in one statement.

    Returns False if their subscription does not exist.
    """
    body = messages[0].body
    parameters = {
        "event_ids": " ".join(message.event_id for message in messages),
        "type": messages[0].type,
        "now": now,
        "name": body["task"],
        "queue": body["queue"],
        "run_after": body.get("run_after"),
    }
    return write_messages(ENQUEUE, parameters, messages, delay, priority=body.get("priority", 0)) != 0


# A task that is still running was in a worker that died.
START = f"""
UPDATE jobs_task_result r
SET status = 'RUNNING', started_at = coalesce(r.started_at, %(now)s), last_attempted_at = %(now)s, finished_at = NULL,
    worker_ids = r.worker_ids || to_jsonb(%(worker)s::text),
    errors = CASE r.status WHEN 'RUNNING' THEN r.errors || %(crash)s::jsonb ELSE r.errors END
WHERE r.event_id = ANY (%(ids)s) AND r.cancelled_at IS NULL
RETURNING {COLUMNS}
"""
# The commit does not wait for the disk: a crash of the server would lose only the note of an attempt.
START_ALONE = f"{START}, set_config('synchronous_commit', 'off', true)"


def start(event_ids: Sequence[str], *, worker: str, crash: Mapping[str, str], now: datetime) -> dict[str, TaskRow]:
    """Notes an attempt of each task that is not cancelled, and returns their rows by id.

    `crash` is the error for an attempt without an end.
    """
    parameters = {"ids": list(event_ids), "worker": worker, "crash": dumps(crash), "now": now}
    rows = fetch_tuples(START if connection.in_atomic_block else START_ALONE, parameters)
    return {row[0]: TaskRow(*row[: len(TaskRow._fields)]) for row in rows}


UNDO_START = """
UPDATE jobs_task_result
SET status = CASE WHEN cancelled_at IS NULL THEN 'READY' ELSE status END, worker_ids = worker_ids - -1,
    started_at = CASE WHEN jsonb_array_length(worker_ids) > 1 THEN started_at END,
    last_attempted_at = CASE WHEN jsonb_array_length(worker_ids) > 1 THEN last_attempted_at END
WHERE event_id = ANY (%s) AND (status = 'RUNNING' OR cancelled_at IS NOT NULL)
"""


def undo_start(event_ids: Sequence[str]) -> None:
    """Takes back the note of an attempt that never began, or does not count."""
    execute(UNDO_START, [list(event_ids)])


_SUCCEED = """
UPDATE jobs_task_result r
SET status = 'SUCCESSFUL', finished_at = (successes -> r.event_id ->> 0)::timestamptz,
    return_value = successes -> r.event_id ->> 1
FROM (SELECT %(successes)s::jsonb AS successes) given
WHERE r.event_id = ANY ({event_ids}) AND successes ? r.event_id
"""
SUCCEED = _SUCCEED.format(event_ids="%(ids)s")
SUCCEED_WITH_ACK = _SUCCEED.format(event_ids="ARRAY(SELECT event_id FROM fresh)")


class TaskSuccess(NamedTuple):
    event_id: str
    finished_at: str  # in ISO 8601
    return_value: str  # JSON


def succeed(successes: Sequence[TaskSuccess]) -> None:
    execute(SUCCEED, {"successes": _by_event_id(successes), "ids": [each.event_id for each in successes]})


def succeed_with_ack(successes: Sequence[TaskSuccess]) -> RecordStatement:
    return RecordStatement(SUCCEED_WITH_ACK, {"successes": _by_event_id(successes)})


def _by_event_id(successes: Sequence[TaskSuccess]) -> str:
    return dumps({each.event_id: [each.finished_at, each.return_value] for each in successes})


# The start of an atomic task was rolled back, so its attempt is noted here.
FAIL = f"""
UPDATE jobs_task_result r
SET status = CASE WHEN %(is_final)s THEN 'FAILED' ELSE 'READY' END, errors = r.errors || %(error)s::jsonb,
    finished_at = CASE WHEN %(is_final)s THEN %(now)s::timestamptz END, started_at = coalesce(r.started_at, %(now)s),
    last_attempted_at = CASE r.status WHEN 'RUNNING' THEN r.last_attempted_at ELSE %(now)s END,
    worker_ids = CASE r.status WHEN 'RUNNING' THEN r.worker_ids ELSE r.worker_ids || to_jsonb(%(worker)s::text) END
WHERE r.event_id = %(event_id)s
RETURNING {COLUMNS}
"""


def fail(event_id: str, error: Mapping[str, str], *, is_final: bool, worker: str, now: datetime) -> TaskRow | None:
    """Notes a failed attempt, and returns the row unless it was purged."""
    parameters = {"event_id": event_id, "error": dumps(error), "is_final": is_final, "worker": worker, "now": now}
    return next((TaskRow(*row) for row in fetch_tuples(FAIL, parameters)), None)


class TaskState(NamedTuple):
    status: str
    is_cancelled: bool


LOCK_STATE = "SELECT status, cancelled_at IS NOT NULL FROM jobs_task_result WHERE event_id = %s FOR NO KEY UPDATE"


def lock_state(event_id: str) -> TaskState | None:
    return next((TaskState(*row) for row in fetch_tuples(LOCK_STATE, [event_id])), None)


MARK_CANCELLED = """
UPDATE jobs_task_result
SET status = 'FAILED', errors = errors || %(error)s::jsonb, cancelled_at = %(now)s, finished_at = %(now)s
WHERE event_id = ANY (string_to_array(%(event_ids)s, ' ')) AND cancelled_at IS NULL AND status <> 'SUCCESSFUL'
"""


def mark_cancelled(event_ids: Sequence[str], error: Mapping[str, str], *, now: datetime) -> None:
    execute(MARK_CANCELLED, {"event_ids": " ".join(event_ids), "error": dumps(error), "now": now})


MARK_DUE = "UPDATE jobs_task_result SET run_after = %(now)s WHERE event_id = ANY (%(ids)s) AND run_after > %(now)s"


def mark_due(event_ids: Sequence[str], *, now: datetime) -> None:
    """Notes that tasks no longer wait for their `run_after`."""
    execute(MARK_DUE, {"ids": list(event_ids), "now": now})


FIND_CANCELLED = "SELECT event_id FROM jobs_task_result WHERE event_id = ANY (%s) AND cancelled_at IS NOT NULL"


def find_cancelled(event_ids: Sequence[str]) -> set[str]:
    return {event_id for (event_id,) in fetch_tuples(FIND_CANCELLED, [list(event_ids)])}


READ = f"SELECT {COLUMNS} FROM jobs_task_result r WHERE r.event_id = %s"


def read(event_id: str) -> TaskRow | None:
    return next((TaskRow(*row) for row in fetch_tuples(READ, [event_id])), None)


def read_name(event_id: str) -> str | None:
    rows = fetch_tuples("SELECT name FROM jobs_task_result WHERE event_id = %s", [event_id])
    return next((name for (name,) in rows), None)


# Those of the result `r`. With the result's own collation, Postgres could not use their index.
DEAD_LETTERS = dead_letter_rows.of_event('r.event_id COLLATE "default"')
IS_REDRIVEN = f"EXISTS (SELECT FROM {DEAD_LETTERS} l WHERE l.outcome IN ('queued', 'sent'))"
FIND = f"""
SELECT (SELECT body::text FROM jobs_message WHERE event_id = %(event_id)s ORDER BY id DESC LIMIT 1),
       r.status = 'FAILED' AND {IS_REDRIVEN},
       {COLUMNS}
FROM jobs_task_result r WHERE r.event_id = %(event_id)s
"""


def find(event_id: str) -> tuple[str, TaskRow] | None:
    """Returns the body of a task's message, and its row. A task that is being redriven is ready."""
    for body, is_redriven, *columns in fetch_tuples(FIND, {"event_id": event_id}):
        if body is not None:
            row = TaskRow(*columns)
            return body, row._replace(status="READY", finished_at=None) if is_redriven else row
    return None


PURGE = f"""
DELETE FROM jobs_task_result WHERE ctid = ANY (ARRAY(
    SELECT ctid FROM jobs_task_result r
    WHERE finished_at < %s AND (status <> 'FAILED' OR NOT EXISTS {DEAD_LETTERS})
    LIMIT %s FOR UPDATE SKIP LOCKED))
"""


def purge(older_than: datetime, *, batch: int) -> int:
    """Deletes up to `batch` old results, except those that can still be redriven. Returns their number."""
    return execute(PURGE, [older_than, batch])
