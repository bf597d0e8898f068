"""Takes a task out of the queue, wherever it is. Call these functions in one transaction, in their order here.

Guarantee: a worker that holds the delivery can no longer acknowledge, retry or dead-letter it.
"""

from __future__ import annotations

from jobs.lib.database import execute, fetch_all

SKIP_REDRIVE = """
UPDATE jobs_deadletter SET outcome = 'suppressed', settled_at = clock_timestamp() WHERE event_id = %s AND outcome = %s
"""
# No index has the event id, so this reads the one partition that the message's key belongs to.
DELETE_DELIVERY = """
WITH place AS MATERIALIZED (
    SELECT s.id AS subscription_id, abs(hashtextextended(m.key, 0) %% s.partitions)::smallint AS part
    FROM jobs_message m JOIN jobs_subscription s ON s.message_types ? m.type
    WHERE m.event_id = %(event_id)s LIMIT 1
)
DELETE FROM jobs_delivery
WHERE subscription_id = (SELECT subscription_id FROM place) AND part = (SELECT part FROM place)
  AND event_id = %(event_id)s
RETURNING subscription_id, part, id, key, visible_at, delayed AND key <> event_id AS may_have_followers
"""
# Batches give the deliveries behind a long delay its time. They get back their own, while no batch can do so again.
LOCK_PARTITION = "SELECT FROM jobs_partition WHERE subscription_id = %(subscription_id)s AND part = %(part)s FOR UPDATE"
RELEASE_FOLLOWERS = """
UPDATE jobs_delivery d SET visible_at = greatest(statement_timestamp(), (
    SELECT (m.body ->> 'run_after')::timestamptz FROM jobs_message m
    WHERE m.published_at = d.published_at AND m.id = d.message_id))
WHERE hashtextextended(d.key, d.subscription_id) = hashtextextended(%(key)s, %(subscription_id)s)
  AND d.delayed AND d.id > %(id)s AND d.key = %(key)s AND d.visible_at = %(visible_at)s
"""


def skip_queued_redrive(event_id: str) -> bool:
    """Keeps a redrive from sending the task. Returns whether one was about to."""
    return execute(SKIP_REDRIVE, [event_id, "queued"]) > 0


def delete_delivery(event_id: str) -> bool:
    """Returns whether there was one. Waits for a batch that has taken it."""
    deleted = fetch_all(DELETE_DELIVERY, {"event_id": event_id})
    for delivery in deleted:
        if delivery.may_have_followers:
            execute(LOCK_PARTITION, delivery._asdict())
            execute(RELEASE_FOLLOWERS, delivery._asdict())
    return bool(deleted)


def settle_sent_redrive(event_id: str) -> None:
    """Tells a redrive that the delivery which it has sent was deleted, or it would wait for the outcome for ever."""
    execute(SKIP_REDRIVE, [event_id, "sent"])
