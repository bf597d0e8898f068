"""Lets the call of a unique task join the task with its key that waits, instead of enqueuing another.

Guarantee: that task starts only after the transactions that have joined it have ended, so it sees what they wrote. Each
holds a shared lock on its result, and a worker that meets such a lock postpones the task. Neither waits for the other:
a batch of atomic tasks may need the rows that the caller has locked.
"""

from __future__ import annotations

from collections.abc import Sequence

from jobs.errors import PostponedError
from jobs.lib.database import execute, fetch_tuples, fetch_value
from jobs.messages import Message

UNIQUE_KEY = "jobs.unique_key"  # an attribute of the message


# Skips a task that a worker is just starting.
LOCK_WAITING = """
SELECT event_id FROM jobs_task_result
WHERE event_id = (SELECT event_id FROM jobs_task_unique_key WHERE key = %s) AND status = 'READY'
FOR KEY SHARE SKIP LOCKED
"""
IS_WAITING = "SELECT status = 'READY' FROM jobs_task_result WHERE event_id = %s"
# Waits for another transaction that has taken the key.
LOCK_KEY = """
INSERT INTO jobs_task_unique_key AS k (key, event_id) VALUES (%s, '')
ON CONFLICT (key) DO UPDATE SET event_id = k.event_id
"""
TAKE_KEY = "UPDATE jobs_task_unique_key SET event_id = %s WHERE key = %s"


def join_or_take(key: str, event_id: str) -> str | None:
    """Returns the id of the task with this key that waits. Without one, it gives the key to `event_id`.

    Call it in the transaction that then enqueues that task.
    """
    if waiting := _join(key):
        return waiting
    execute(LOCK_KEY, [key])
    if waiting := _join(key):
        return waiting
    execute(TAKE_KEY, [event_id, key])
    return None


def _join(key: str) -> str | None:
    for (event_id,) in fetch_tuples(LOCK_WAITING, [key]):
        if fetch_value(IS_WAITING, [event_id]):  # so weak a lock overlooks a change that was committed meanwhile
            return str(event_id)
    return None


ANY_IS_JOINED = """
SELECT (SELECT count(*) FROM jobs_task_result WHERE event_id = ANY (%(ids)s))
     > (SELECT count(*) FROM (SELECT FROM jobs_task_result WHERE event_id = ANY (%(ids)s) FOR UPDATE SKIP LOCKED) free)
"""


def only_unique(messages: Sequence[Message]) -> list[Message]:
    return [message for message in messages if UNIQUE_KEY in message.attributes]


def lock_to_start(messages: Sequence[Message]) -> None:
    """Keeps calls from joining these tasks until the commit.

    Raises PostponedError if a call in an open transaction has joined one.
    """
    if fetch_value(ANY_IS_JOINED, {"ids": [message.event_id for message in messages]}):
        raise PostponedError("a transaction that has enqueued the task again is still open")


RELEASE_KEY = """
DELETE FROM jobs_task_unique_key
WHERE key = (SELECT key FROM jobs_task_unique_key WHERE key = %s AND event_id = %s FOR UPDATE SKIP LOCKED)
"""


def release_key(message: Message) -> None:
    """Lets no further call join a task that was postponed. Otherwise a stream of calls would keep it from starting."""
    execute(RELEASE_KEY, [message.attributes.get(UNIQUE_KEY), message.event_id])


PURGE = """
DELETE FROM jobs_task_unique_key WHERE ctid = ANY (ARRAY(
    SELECT ctid FROM jobs_task_unique_key k
    WHERE NOT EXISTS (SELECT FROM jobs_task_result r WHERE r.event_id = k.event_id AND r.finished_at IS NULL OFFSET 0)
    LIMIT %s FOR UPDATE SKIP LOCKED))
"""


def purge_keys(*, batch: int) -> int:
    """Deletes up to `batch` keys whose tasks have finished. Returns their number."""
    return execute(PURGE, [batch])
