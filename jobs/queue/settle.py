"""Requeues failed deliveries, dead-letters them, and queues dead letters again.

Guarantee: only the worker that holds a delivery changes it, by its lease's token or by its lock on the partition.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from jobs.lib.database import execute, fetch_tuples, fetch_value, joining_whole_tables
from jobs.messages import UNSTORABLE, Message, NewMessage, dumps, replace_unstorable
from jobs.queue import Partition, dead_letter_rows, in_range, ledger, priorities, routing


@dataclass(frozen=True)
class HeldDeliveries:
    """Deliveries that are ours: by a lease's token, or without one while we have locked their partition."""

    partition: Partition
    token: int | None


# The failures of earlier attempts. A worker that pauses between a failure and its record can be taken for dead: another
# one has counted this attempt then.
EARLIER = """jsonb_path_query_array(coalesce({failures}, '[]'), '$[*] ? (!(@.receive >= $attempt))',
                                      jsonb_build_object('attempt', {attempt}))"""
# Without a token: although we have locked its partition, a worker whose code declares it as external may lease it.
OURS = "CASE WHEN %(token)s::bigint IS NULL THEN d.visible_at <= clock_timestamp() ELSE d.lease_token = %(token)s END"
ATTEMPT = "(%(attempts)s::jsonb ->> d.id::text)::smallint"
REQUEUE = f"""
UPDATE jobs_delivery d
SET visible_at = clock_timestamp() + %(delay)s * interval '1 second', delayed = %(delay)s > 0, lease_token = NULL,
    waits_for_key = NULL, receive_count = {ATTEMPT} - %(refund)s,
    first_received_at = coalesce(d.first_received_at, clock_timestamp()),
    failures = CASE WHEN %(failure)s::jsonb IS NULL THEN d.failures
                    ELSE {EARLIER.format(failures="d.failures", attempt=ATTEMPT)}
                         || jsonb_build_array(%(failure)s::jsonb || jsonb_build_object('at', clock_timestamp())) END
WHERE d.subscription_id = %(subscription)s AND d.part = %(part)s AND d.id = ANY (%(ids)s::bigint[]) AND {in_range()}
  AND {OURS}
"""  # noqa: S608


def requeue(
    held: HeldDeliveries,
    messages: Sequence[Message],
    *,
    delay: float = 0.0,
    uses_attempt: bool = True,
    failure: dict[str, Any] | None = None,
) -> int:
    """Requeues deliveries, which become available after a delay in seconds. Returns how many were still ours."""
    if not messages:
        return 0
    attempts = {message.id: message.receive_count for message in messages}
    return execute(
        REQUEUE,
        {
            "ids": list(attempts),
            "attempts": dumps(attempts),
            "refund": 0 if uses_attempt else 1,
            "delay": delay,
            "failure": failure and dumps(storable(failure)),
            **held.partition._asdict(),
            "token": held.token,
        },
    )


FIRST_ATTEMPT = """
SELECT first_received_at FROM jobs_delivery WHERE subscription_id = %(subscription)s AND part = %(part)s AND id = %(id)s
"""


def find_first_attempt(partition: Partition, message: Message) -> datetime | None:
    """Returns when a delivery was first tried, if that is recorded yet. A redrive makes a new delivery."""
    rows = fetch_tuples(FIRST_ATTEMPT, {**partition._asdict(), "id": message.id})
    return next((first_received_at for (first_received_at,) in rows), None)


COUNT_REJECTED = """
SELECT route.provider, count(*), min(d.first_received_at),
       (array_agg(d.failures -> -1 ->> 'reason' ORDER BY d.failures -> -1 ->> 'at' DESC))[1]
FROM unnest(%s::text[], %s::text[]) AS route (subscription, provider)
JOIN jobs_subscription s ON s.name = route.subscription
JOIN jobs_delivery d ON d.subscription_id = s.id
WHERE d.failures -> -1 ? 'rejected'
GROUP BY route.provider
"""


def count_rejected(providers: Mapping[str, str]) -> list[tuple[Any, ...]]:
    """Returns the deliveries whose last failure was a RejectedError: provider, count, first attempt and last reason.

    `providers` has the provider of each subscription.
    """
    return fetch_tuples(COUNT_REJECTED, [list(providers), list(providers.values())])


# A claim beyond the limit runs no handler. So it was no attempt, even if its worker died.
OF_ATTEMPTS = """jsonb_path_query_array(deleted.failures,
                                        '$[*] ? (!(@.receive > $attempts && @.error_class == "LeaseExpired"))',
                                        jsonb_build_object('attempts', r.attempts))"""
# If a redriven message fails again, it becomes a dead letter of the next generation, and the earlier one is marked.
DEAD_LETTER = f"""
WITH deleted AS (
    DELETE FROM jobs_delivery d
    WHERE d.subscription_id = %(subscription)s AND d.part = %(part)s AND d.id = ANY (%(ids)s::bigint[]) AND {in_range()}
      AND {OURS}
    RETURNING *
),
before AS (
    UPDATE jobs_deadletter l SET outcome = 'failed_again', settled_at = clock_timestamp()
    WHERE l.outcome = 'sent' AND l.id = ANY (ARRAY(
        SELECT earlier.id FROM deleted, LATERAL {dead_letter_rows.of_event("deleted.event_id")} earlier
        WHERE earlier.subscription_name = %(consumer)s))
    RETURNING l.event_id, l.generation
)
INSERT INTO jobs_deadletter (subscription_name, message_id, event_id, message_type, key, body, attributes, cause,
                             error_class, reason, traceback, failures, receive_count, published_at, first_received_at,
                             origin, fingerprint, generation)
SELECT %(consumer)s, m.id, m.event_id, m.type, m.key, m.body, m.attributes, r.cause,
       r.error_class, r.reason, r.traceback,
       {EARLIER.format(failures=OF_ATTEMPTS, attempt="r.this_attempt")}
       || jsonb_build_array(r.failure || jsonb_build_object('at', clock_timestamp())),
       r.attempts, m.published_at, coalesce(deleted.first_received_at, statement_timestamp()),
       r.origin, r.fingerprint, (SELECT coalesce(max(generation) + 1, 0) FROM before WHERE event_id = m.event_id)
FROM deleted
CROSS JOIN LATERAL jsonb_to_record(%(rows)s::jsonb -> deleted.id::text) AS r (
    cause text, error_class text, reason text, traceback text, failure jsonb, this_attempt int, attempts smallint,
    origin text, fingerprint text)
CROSS JOIN LATERAL (
    SELECT * FROM jobs_message WHERE published_at = deleted.published_at AND id = deleted.message_id OFFSET 0
) m
ORDER BY deleted.id
"""  # noqa: S608


@dataclass(frozen=True)
class DeadLetterDetails:
    """Why a delivery becomes a dead letter."""

    cause: str
    error_class: str
    reason: str
    traceback: str
    attempts: int
    worker: str = ""
    origin: str = ""
    fingerprint: str = ""


def dead_letter(held: HeldDeliveries, consumer: str, failed: Mapping[Message, DeadLetterDetails]) -> int:
    """Moves deliveries to the dead letters, in one statement. Returns how many were still ours."""
    rows = {
        message.id: {"this_attempt": message.receive_count, **_as_row(details)} for message, details in failed.items()
    }
    parameters = {
        **held.partition._asdict(),
        "token": held.token,
        "consumer": consumer,
        "ids": list(rows),
        "rows": dumps(rows),
    }
    return execute(DEAD_LETTER, parameters)


DEAD_LETTER_UNPUBLISHED = """
INSERT INTO jobs_deadletter (subscription_name, message_id, event_id, message_type, key, body, attributes, cause,
                             error_class, reason, traceback, failures, receive_count, published_at, first_received_at,
                             origin, fingerprint)
SELECT %(consumer)s, NULL, r.event_id, r.type, r.key, r.body, r.attributes, r.cause,
       r.error_class, r.reason, r.traceback,
       jsonb_build_array(r.failure || jsonb_build_object('at', at.now)), r.attempts, at.now, at.now,
       r.origin, r.fingerprint
FROM (SELECT clock_timestamp()) AS at (now), jsonb_to_record(%(row)s::jsonb) AS r (
    event_id text, type text, key text, body jsonb, attributes jsonb,
    cause text, error_class text, reason text, traceback text, failure jsonb, attempts smallint,
    origin text, fingerprint text)
RETURNING id
"""


def dead_letter_unpublished(consumer: str, message: NewMessage, details: DeadLetterDetails) -> int:
    """Makes a dead letter of a message that could not be published, and returns its id."""
    row = {**replace_unstorable(message.as_row()), **_as_row(details)}
    return int(fetch_value(DEAD_LETTER_UNPUBLISHED, {"consumer": consumer, "row": dumps(row)}))


def _as_row(details: DeadLetterDetails) -> dict[str, Any]:
    failure = {"error_class": details.error_class, "reason": details.reason, "receive": details.attempts}
    if details.worker:
        failure["worker"] = details.worker
    return {
        "origin": clean_text(details.origin, 200),
        "fingerprint": details.fingerprint,
        "cause": details.cause,
        "error_class": clean_text(details.error_class, 200),
        "reason": clean_text(details.reason, 2_000),
        "traceback": clean_text(details.traceback, 20_000),
        "failure": storable(failure),
        "attempts": details.attempts,
    }


# Makes a new delivery for the subscription that dead-lettered the message. Its id is new, so that no worker's low-water
# mark has passed it, and it counts its attempts afresh. `writer` gives the transaction its id first, as publishing
# does. With a corrected body, it is a new message in the log, for this subscription alone. A message that is in the
# ledger was applied and is not sent again. The caller makes sure that each dead letter is sent once.
REDRIVE = f"""
WITH writer AS MATERIALIZED (SELECT pg_current_xact_id() AS xid),
chosen AS MATERIALIZED (
    SELECT l.id AS dead_letter_id, l.subscription_name, l.message_id, l.published_at, l.event_id, l.message_type, l.key,
           l.attributes, s.id AS subscription_id, s.partitions, s.salt, r.body, r.body IS NOT NULL AS is_corrected
    FROM writer, jsonb_to_recordset(%(dead_letters)s::jsonb) AS r (id bigint, body jsonb)
    JOIN (SELECT * FROM jobs_deadletter WHERE id = ANY (%(ids)s::bigint[]) OFFSET 0) l ON l.id = r.id
    JOIN jobs_subscription s ON s.name = l.subscription_name
    WHERE NOT EXISTS {ledger.row_of("l.subscription_name", "l.event_id")}
),
corrected AS (
    INSERT INTO jobs_message (event_id, type, key, body, attributes)
    SELECT event_id, message_type, key, body,
           attributes || jsonb_build_object('only_for', subscription_name, 'readapted_from', dead_letter_id::text)
    FROM chosen WHERE is_corrected ORDER BY dead_letter_id
    RETURNING id, published_at, (attributes ->> 'readapted_from')::bigint AS dead_letter_id
),
routed AS (
    SELECT chosen.dead_letter_id, chosen.subscription_id, chosen.partitions, chosen.event_id, chosen.attributes,
           coalesce(corrected.id, chosen.message_id) AS message_id,
           coalesce(corrected.published_at, chosen.published_at) AS published_at,
           {routing.salted("key", message_id="coalesce(corrected.id, chosen.message_id)", salt="salt")} AS key
    FROM chosen LEFT JOIN corrected USING (dead_letter_id) WHERE chosen.message_id IS NOT NULL
),
delivery AS (
    INSERT INTO jobs_delivery (subscription_id, part, message_id, published_at, event_id, key, priority)
    SELECT subscription_id, {routing.partition_of("key", partitions="partitions")},
           message_id, published_at, event_id, key, {priorities.OF_MESSAGE}
    FROM routed ORDER BY message_id
    RETURNING subscription_id, part
)
SELECT (SELECT coalesce(array_agg(dead_letter_id), '{{}}') FROM routed),
       (SELECT coalesce(jsonb_agg(DISTINCT jsonb_build_array(subscription_id, part)), '[]')::text FROM delivery)
"""  # noqa: S608


# A dead letter can outlast its message in the log. Its own copy goes back there with the original id and time, since
# handlers compare that time. The job `message-months` deletes it again when it has been delivered.
RESTORE_MESSAGES = """
INSERT INTO jobs_message (id, published_at, event_id, type, key, body, attributes)
SELECT message_id, published_at, event_id, message_type, key, body, attributes
FROM jobs_deadletter WHERE id = ANY (%s::bigint[]) AND message_id IS NOT NULL ORDER BY message_id
ON CONFLICT DO NOTHING
"""


def redrive(dead_letters: Mapping[int, Mapping[str, Any] | None]) -> tuple[set[int], list[Partition]]:
    """Queues dead letters again, each with a corrected body or with None for its own.

    Returns the dead letters that were sent (the others are in the ledger) and the partitions that got any.
    """
    rows = [{"id": id_, "body": body} for id_, body in dead_letters.items()]
    execute(RESTORE_MESSAGES, [[id_ for id_, body in dead_letters.items() if body is None]])
    with joining_whole_tables():
        [(sent, partitions)] = fetch_tuples(REDRIVE, {"dead_letters": dumps(rows), "ids": list(dead_letters)})
    return set(sent), [Partition(*each) for each in json.loads(partitions)]


def clean_text(text: str, longest: int) -> str:
    text = UNSTORABLE.sub("�", text)
    return text if len(text) <= longest else text[: longest - 1] + "…"


def storable(failure: dict[str, Any]) -> dict[str, Any]:
    """Returns the details of a failure with texts that Postgres can store, shortened."""
    return {key: clean_text(value, 500) if isinstance(value, str) else value for key, value in failure.items()}
