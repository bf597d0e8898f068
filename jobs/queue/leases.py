"""Claims messages with external side effects, and acknowledges them. No transaction is open meanwhile.

The claim's statement is in claim_lease.sql.

Guarantee: every statement that changes a claimed delivery names the claim's token, so a worker that has lost its lease
changes nothing. All times are the database's.
"""

from __future__ import annotations

import json
import math
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from jobs.conf import settings
from jobs.lib.database import (
    DEFAULT_SETTINGS,
    INDEX_SETTINGS,
    fetch_in_index_order,
    fetch_tuples,
    pipelined,
    run_prepared,
)
from jobs.lib.database.sql_files import read_statements
from jobs.messages import PRIORITY, Message, dumps
from jobs.queue import Partition, in_range, ledger
from jobs.queue.scans import ScanResult, read_messages
from jobs.queue.settle import HeldDeliveries

(CLAIM,) = read_statements(__file__, "claim_lease.sql")
SUSPECT_WINDOW = 500  # how many of the first deliveries a claim searches for suspects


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
    prefetch: int = 0,
    from_id: int = 0,
    suspect_crashes: int = 0,
    worker_number: int = 0,
    by_priority: bool = False,
) -> Claim:
    """Leases up to `batch` of the partition's oldest deliveries, or only suspects with at most so many crashes.

    It counts an attempt and hides the deliveries for the visibility timeout. That commits at once, so the count
    outlasts a crash. `worker_number` is that of jobs_process, or 0. `by_priority` is for tasks: higher ones come
    first, and it also takes up to `prefetch` further ones that have an attempt to spare.
    """
    parameters = {
        **partition._asdict(),
        "number": partition.number,
        "from_id": from_id,
        "window": SUSPECT_WINDOW,
        "batch": batch,
        "prefetch": prefetch if by_priority else 0,
        "has_priorities": by_priority,
        "suspect_crashes": suspect_crashes,
        "lease": settings.VISIBILITY_TIMEOUT.total_seconds(),
        "worker_number": worker_number,
    }
    (*_, claimed), *rows = fetch_in_index_order(CLAIM, parameters)
    messages = read_messages(rows)
    if by_priority:
        messages.sort(key=lambda message: -int(message.attributes.get(PRIORITY, 0)))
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
    WHERE subscription_id = %(subscription)s AND part = %(part)s AND id = ANY (%(ids)s::bigint[]) AND {in_range()}
      AND lease_token = (%(tokens)s::jsonb ->> id::text)::bigint
    RETURNING event_id, receive_count, first_received_at, failures
),
fresh AS ({ledger.insert("%(consumer)s::text", "deleted")}),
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


RENEW = f"""
UPDATE jobs_delivery SET visible_at = clock_timestamp() + %(lease)s * interval '1 second'
WHERE (subscription_id, part) = (%(subscription)s, %(part)s) AND {in_range()} AND id = ANY (ARRAY(
    SELECT id FROM jobs_delivery
    WHERE (subscription_id, part) = (%(subscription)s, %(part)s) AND id = ANY (%(ids)s::bigint[]) AND {in_range()}
      AND lease_token = (%(tokens)s::jsonb ->> id::text)::bigint
    FOR UPDATE SKIP LOCKED
))
RETURNING id
"""  # noqa: S608


def renew(held: Iterable[tuple[Claim, Message]]) -> set[int]:
    """Renews the leases that are still ours for a whole visibility timeout. Returns their delivery ids."""
    tokens_by_partition: dict[Partition, dict[int, int | None]] = defaultdict(dict)
    for claim, message in held:
        tokens_by_partition[claim.partition][message.id] = claim.token
    lease = settings.VISIBILITY_TIMEOUT.total_seconds()
    renewed: set[int] = set()
    for partition, tokens in tokens_by_partition.items():
        parameters = {**partition._asdict(), "ids": list(tokens), "tokens": dumps(tokens), "lease": lease}
        renewed.update(delivery_id for (delivery_id,) in fetch_tuples(RENEW, parameters))
    return renewed
