"""Claims messages whose effects happen outside our Postgres, and acknowledges them. No transaction is open meanwhile.

Guarantee: every statement that changes a claimed delivery names the claim's token, so a worker that has lost its lease
changes nothing. All times are the database's.
"""

from __future__ import annotations

import json
import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from jobs.conf import settings
from jobs.lib.database import (
    DEFAULT_SETTINGS,
    INDEX_SETTINGS,
    fetch_by_index,
    fetch_in_index_order,
    fetch_tuples,
    pipelined,
    run_prepared,
)
from jobs.messages import OWN_MAX_ATTEMPTS, PRIORITY, Message, dumps
from jobs.queue import Partition, delays, priorities
from jobs.queue.batches import ScanResult, read_messages
from jobs.queue.settle import HeldDeliveries

WORKER_SHIFT = 40  # a token is its worker's number, followed by so many bits of a sequence
SUSPECT_WINDOW = 500  # how many of the first deliveries a claim searches for suspects
_DIFFER = "(SELECT differ FROM priorities)"  # see CLAIM_BY_PRIORITY


def _first_by_id(columns: str, condition: str, limit: str) -> str:
    return f"""
    SELECT {columns} FROM jobs_delivery
    WHERE {delays.NUMBER} = %(number)s AND NOT delayed AND id >= %(from_id)s AND {condition}
    ORDER BY id {limit}"""  # noqa: S608


def _first_by_priority(columns: str, condition: str, limit: str) -> str:
    """Only one of the two halves of this query runs."""
    by_id = _first_by_id(columns, f"NOT {_DIFFER} AND {condition}", limit)
    return f"""
    SELECT *, 0 AS priority FROM ({by_id}) by_id
    UNION ALL
    SELECT * FROM (
        SELECT {columns}, priority FROM jobs_delivery
        WHERE {delays.NUMBER} = %(number)s AND NOT delayed AND priority IS NOT NULL
          AND {_DIFFER} AND {condition}
        ORDER BY priority DESC, id {limit}
    ) by_priority"""  # noqa: S608


# What a claim can take, and where it looks for suspects.
_DUE = {
    "columns": "ctid, id, message_id, published_at, receive_count",
    "condition": """visible_at <= clock_timestamp()
      AND CASE %(suspect_crashes)s WHEN 0 THEN lease_token IS NULL
                            ELSE lease_token IS NOT NULL AND receive_count <= %(suspect_crashes)s END
      AND (SELECT paused_at IS NULL FROM jobs_subscription WHERE id = %(subscription)s)""",
    "limit": "LIMIT %(batch)s::int + %(ahead)s::int FOR UPDATE SKIP LOCKED",
}
_HEAD = {
    "columns": "receive_count, lease_token, visible_at <= clock_timestamp() AS due",
    "condition": "true",
    "limit": "LIMIT %(window)s",
}
# Beyond `batch`, a claim ends before the first task that has had a receive or would have no other.
_WITH_SPARE_ATTEMPTS = f"""
        SELECT ctid FROM (
            SELECT ctid, bool_and(place <= %(batch)s::int OR receive_count = 0 AND NOT coalesce((
                SELECT attributes ->> '{OWN_MAX_ATTEMPTS}' = '1' FROM jobs_message m
                WHERE m.published_at = numbered.published_at AND m.id = numbered.message_id), false)
            ) OVER (ORDER BY place) AS is_taken
            FROM (SELECT *, row_number() OVER (ORDER BY priority DESC, id) AS place FROM due) numbered
        ) judged WHERE is_taken"""  # noqa: S608

# Leases the first deliveries that are due. These subscriptions have no order, so keys do not matter. A delivery whose
# worker crashed still has a token and is a suspect. Suspects are claimed separately: those with at most
# `suspect_crashes` crashes. The first row describes the claim as JSON. The others are the messages, with columns in the
# order of Message's fields.
_CLAIM = f"""
WITH token AS MATERIALIZED (SELECT %(worker)s + (nextval('jobs_lease_token') & {2**WORKER_SHIFT - 1}) AS value),
{{priorities}}
due AS ({{due}}),
claimed AS (
    UPDATE jobs_delivery d
    SET visible_at = clock_timestamp() + %(lease)s * interval '1 second', lease_token = token.value,
        receive_count = d.receive_count + 1, first_received_at = coalesce(d.first_received_at, clock_timestamp()),
        failures = CASE WHEN d.lease_token IS NULL THEN d.failures ELSE coalesce(d.failures, '[]') || jsonb_build_array(
            jsonb_strip_nulls(jsonb_build_object(
                'at', d.visible_at, 'receive', d.receive_count, 'error_class', 'LeaseExpired',
                'reason', 'its worker stopped responding',
                'worker', (SELECT max(owner) FROM jobs_process WHERE number = d.lease_token >> {WORKER_SHIFT})))) END
    FROM token
    WHERE d.ctid = ANY (ARRAY({{taken}}))
    RETURNING d.id, d.message_id, d.published_at, d.receive_count, d.event_id
)
SELECT NULL::bigint AS id, NULL::bigint, NULL, NULL, NULL, NULL, NULL, NULL, NULL::int,
       jsonb_build_object(
           'token', token.value,
           'count', (SELECT count(*) FROM claimed),
           'first_id', (SELECT id FROM jobs_delivery
                        WHERE subscription_id = %(subscription)s AND part = %(part)s AND id >= %(from_id)s
                        ORDER BY id LIMIT 1),
           'xmin', pg_snapshot_xmin(pg_current_snapshot())::text::bigint,
           'xid', CASE WHEN EXISTS (SELECT FROM claimed) THEN pg_current_xact_id()::text::bigint END,
           'processed', ARRAY(
               SELECT event_id FROM claimed CROSS JOIN LATERAL (
                   SELECT FROM processed_messages
                   WHERE consumer_name = (SELECT name FROM jobs_subscription WHERE id = %(subscription)s)
                     AND event_id = claimed.event_id OFFSET 0) ledger),
           'suspect_crashes', head.suspect_crashes
       )::text AS claim
FROM token, (
    SELECT min(receive_count) FILTER (WHERE lease_token IS NOT NULL AND due) AS suspect_crashes
    FROM ({{head}}) first
) head
UNION ALL
SELECT claimed.id, m.id, m.event_id, m.type, m.key, m.body::text, nullif(m.attributes::text, '{{{{}}}}'),
       m.published_at::text, claimed.receive_count, NULL
FROM claimed CROSS JOIN LATERAL (
    SELECT * FROM jobs_message WHERE published_at = claimed.published_at AND id = claimed.message_id OFFSET 0
) m
ORDER BY id NULLS FIRST
"""  # noqa: S608
CLAIM = _CLAIM.format(priorities="", due=_first_by_id(**_DUE), taken="SELECT ctid FROM due", head=_first_by_id(**_HEAD))
CLAIM_BY_PRIORITY = _CLAIM.format(
    priorities=f"priorities AS MATERIALIZED (SELECT {priorities.DIFFER} AS differ),",
    due=_first_by_priority(**_DUE),
    taken=_WITH_SPARE_ATTEMPTS,
    head=_first_by_priority(**_HEAD),
)


@dataclass(frozen=True)
class Claim(HeldDeliveries):
    """Messages leased to us under one token, in the order in which they should begin.

    `suspect_crashes`: the lowest number of crashes among the suspects that wait; None if there are none.
    `processed`: the event ids of those messages that the ledger had already.
    """

    messages: list[Message]
    scan: ScanResult
    suspect_crashes: int | None = None
    processed: frozenset[str] = frozenset()


def claim(
    partition: Partition,
    *,
    batch: int,
    ahead: int = 0,
    from_id: int = 0,
    suspect_crashes: int = 0,
    worker_number: int = 0,
    by_priority: bool = False,
) -> Claim:
    """Leases up to `batch` of the partition's oldest deliveries, or only suspects with at most so many crashes.

    It counts a receive and hides the deliveries for the visibility timeout, in a transaction of its own, so a later
    crash is charged. `worker_number` is that of jobs_process, or 0. `by_priority` is for tasks: higher ones come
    first, and it also takes up to `ahead` further ones that have an attempt to spare.
    """
    parameters = {
        **partition._asdict(),
        "number": partition.number,
        "from_id": from_id,
        "window": SUSPECT_WINDOW,
        "batch": batch,
        "ahead": ahead if by_priority else 0,
        "suspect_crashes": suspect_crashes,
        "lease": settings.VISIBILITY_TIMEOUT.total_seconds(),
        "worker": worker_number << WORKER_SHIFT,
    }
    if by_priority:
        (*_, claimed), *rows = fetch_in_index_order(CLAIM_BY_PRIORITY, parameters)
        messages = sorted(read_messages(rows), key=lambda message: -int(message.attributes.get(PRIORITY, 0)))
    else:
        (*_, claimed), *rows = fetch_by_index(CLAIM, parameters)
        messages = read_messages(rows)
    found = json.loads(claimed)
    scan = ScanResult(found["count"], found["first_id"], None, found["xmin"], found["xid"])
    return Claim(partition, found["token"], messages, scan, found["suspect_crashes"], frozenset(found["processed"]))


# Limits the waits of a handler's code in the open transaction. The leases of other effects are not renewed meanwhile.
LIMIT_WAITS = "SELECT set_config('lock_timeout', %(lock)s, true), set_config('statement_timeout', %(statement)s, true)"


def limit_waits(*, for_ack: bool = False, seconds_left: float = math.inf) -> None:
    """Lets the server end statements of the open transaction that wait or run for too long. `ack` does so too."""
    limit = settings.HANDLER_TIME_LIMIT.total_seconds() * 1000
    statement_limit = max(min(limit * 0.8, seconds_left * 1000), 1)  # 0 would be no limit
    sql = f"{LIMIT_WAITS}, {INDEX_SETTINGS}" if for_ack else LIMIT_WAITS  # ACK restores the planner's defaults
    run_prepared(sql, {"lock": f"{limit / 10:.0f}ms", "statement": f"{statement_limit:.0f}ms"})


# Deletes the deliveries that are still ours, and writes the ledger. That has neither retries nor duplicates, so such
# deliveries get a row of their own.
ACK = f"""
WITH deleted AS (
    DELETE FROM jobs_delivery
    WHERE subscription_id = %(subscription)s AND part = %(part)s AND id = ANY (%(ids)s::bigint[])
      AND lease_token = (%(tokens)s::jsonb ->> id::text)::bigint
    RETURNING event_id, receive_count, first_received_at, failures
),
fresh AS (
    INSERT INTO processed_messages (consumer_name, event_id)
    SELECT %(consumer)s::text, event_id FROM deleted
    ON CONFLICT DO NOTHING RETURNING event_id
),
past AS (
    INSERT INTO jobs_past_delivery (subscription_name, event_id, settled_at, suppressed, receive_count,
                                    first_received_at, failures)
    SELECT %(consumer)s::text, event_id, clock_timestamp(), false, receive_count, first_received_at,
           coalesce(failures, '[]')
    FROM deleted WHERE receive_count > 1
    UNION ALL
    SELECT %(consumer)s::text, event_id, clock_timestamp(), true, receive_count, NULL, '[]'
    FROM deleted WHERE event_id NOT IN (SELECT event_id FROM fresh)
),
recorded AS ({{record}})
SELECT (SELECT count(*) FROM deleted), ARRAY(SELECT event_id FROM fresh), {DEFAULT_SETTINGS}
"""  # noqa: S608


class RecordStatement(NamedTuple):
    """Writes results as a part of their acknowledgement. It must write only those whose `event_id` is in `fresh`."""

    sql: str
    parameters: Mapping[str, Any]


NO_RECORD = RecordStatement("SELECT", {})


def ack(
    held: Sequence[tuple[Claim, Message]],
    consumer: str,
    *,
    record: RecordStatement = NO_RECORD,
    seconds_left: float = math.inf,
) -> tuple[int, set[str]]:
    """Acknowledges messages of one partition. Call it in the transaction that records their effects, or pass `record`.

    Outside a transaction, it takes one round trip. Returns how many deliveries were still ours, and the event ids that
    are new to the ledger.
    """
    (partition,) = {claim.partition for claim, _ in held}
    tokens = {message.id: claim.token for claim, message in held}
    parameters = {**partition._asdict(), "consumer": consumer, "ids": list(tokens), "tokens": dumps(tokens)}
    with pipelined():
        limit_waits(for_ack=True, seconds_left=seconds_left)
        cursor = run_prepared(ACK.format(record=record.sql), {**record.parameters, **parameters})
    count, fresh, *_ = cursor.fetchone()
    return count, set(fresh)


RENEW = """
WITH held AS MATERIALIZED (
    SELECT d.subscription_id, d.part, d.id
    FROM jsonb_to_recordset(%(held)s::jsonb) AS h (subscription smallint, part smallint, id bigint, token bigint)
    JOIN jobs_delivery d ON d.subscription_id = h.subscription AND d.part = h.part AND d.id = h.id
     AND d.lease_token = h.token
    ORDER BY d.subscription_id, d.part, d.id FOR UPDATE OF d SKIP LOCKED
)
UPDATE jobs_delivery d SET visible_at = clock_timestamp() + %(lease)s * interval '1 second'
FROM held WHERE d.subscription_id = held.subscription_id AND d.part = held.part AND d.id = held.id
RETURNING d.id
"""


def renew(held: Iterable[tuple[Claim, Message]]) -> set[int]:
    """Renews the leases that are still ours for a whole visibility timeout. Returns their delivery ids."""
    rows = [{**claim.partition._asdict(), "id": message.id, "token": claim.token} for claim, message in held]
    renewed = fetch_tuples(RENEW, {"held": dumps(rows), "lease": settings.VISIBILITY_TIMEOUT.total_seconds()})
    return {delivery_id for (delivery_id,) in renewed}
