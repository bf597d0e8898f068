"""Takes batches of messages whose effects are written to our Postgres.

Deleting the deliveries, writing the ledger and applying the effects is one transaction, and that transaction is the
lease: it locks the partition's row, and if the worker dies, Postgres puts everything back. All times are the
database's.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass, field, fields, replace
from typing import Any, NamedTuple

from django.db import IntegrityError

from jobs.conf import settings
from jobs.lib.database import (
    ALLOW_SORTS,
    AVOID_SORTS,
    DEFAULT_SETTINGS,
    INDEX_SETTINGS,
    execute,
    run_prepared,
    sqlstate,
)
from jobs.messages import Message
from jobs.queue import SERVER, Partition, delays, priorities
from jobs.queue.settle import HeldDeliveries

# Names the sequence that remembers a partition's last attempt. The partitions of all subscriptions are numbered
# consecutively: if two shared a sequence, the busy one would overwrite the other's attempt and hide its crash.
SEQUENCES = 256
_SEQUENCE = f"""(SELECT 'jobs_attempt_' || (coalesce(sum(partitions), 0) + {{part}}) %% {SEQUENCES}
    FROM jobs_subscription WHERE id < {{subscription}})"""  # noqa: S608
ATTEMPT_SEQUENCE = _SEQUENCE.format(subscription="%(subscription)s", part="%(part)s")
# A sequence keeps its value when a transaction is rolled back. So each batch writes an attempt there: the lower 40 bits
# of its last delivery id, and its worker's number in 23 bits. 0 is no attempt.
WORKER_BITS = 23
ID_MASK = 2**40 - 1
# The id of an attempt's last delivery: the highest one so far that has those lower bits.
_LAST_ID = f"""(SELECT newest - ((newest - (nullif(attempt, 0) >> {WORKER_BITS})) & {ID_MASK})
    FROM pg_sequence_last_value('jobs_delivery_id') AS newest)"""  # noqa: S608

# Claims a partition until the transaction ends, unless another worker has it.
#
# Locking a row gives the transaction its id. `newest` is read before that, so that all delivery ids up to it were drawn
# by older transactions, as the low-water mark needs it.
#
# The timeouts end a handler that hangs. A worker that is suspended while it sends statements is neither idle nor
# running one; only the timeout for the whole transaction (Postgres 17 and later) ends its session.
_LOCK = f"""
SELECT (SELECT true FROM jobs_partition
        WHERE subscription_id = %(subscription)s AND part = %(part)s AND newest IS NOT NULL
        FOR UPDATE SKIP LOCKED),
       {ATTEMPT_SEQUENCE}, newest, {SERVER},
       set_config('statement_timeout', %(limit)s, true),
       set_config('idle_in_transaction_session_timeout', %(limit)s, true),
       CASE WHEN current_setting('server_version_num')::int >= 170000
            THEN set_config('transaction_timeout', %(longest)s, true) END{{planner}}
FROM coalesce(pg_sequence_last_value('jobs_delivery_id'), 0) AS newest
"""  # noqa: S608
LOCK = _LOCK.format(planner="")
# The settings are for the plan of TAKE, which restores the defaults.
LOCK_TO_TAKE = _LOCK.format(planner=f", {INDEX_SETTINGS}, {AVOID_SORTS}")

# Taking a batch is one statement of four steps: READY, CHOOSE, ACKNOWLEDGE and RESULT.
#
# Finds the oldest deliveries of the partition (`head`) that are due. With an order, it leaves out those behind a
# delivery of their key that is delayed (`behind`), or is not due for another reason (`waiting`). `skip_keys` filled the
# whole head in that way. For tasks with priorities, the condition of a selection replaces _SELECTION.
_SELECTION = "/* selection */"
_HAS_DELAYED = f"({delays.FIRST_DUE.format(number='%(number)s')} IS NOT NULL)"
_BEHIND = f"CASE WHEN %(ordered)s AND {_HAS_DELAYED} THEN {delays.BEHIND} END"
READY = f"""
WITH head AS MATERIALIZED (
    SELECT ctid AS place, id, key, visible_at <= clock_timestamp() AS due, {_BEHIND} AS behind,
           CASE WHEN lease_token IS NULL THEN 0 ELSE greatest(receive_count, 1) END AS crashes
    FROM jobs_delivery d
    WHERE {delays.NUMBER} = %(number)s AND NOT delayed AND id >= %(from_id)s AND key <> ALL (%(skip_keys)s)
      AND (%(ordered)s OR visible_at <= clock_timestamp())
      AND (SELECT paused_at IS NULL FROM jobs_subscription WHERE id = %(subscription)s) {_SELECTION}
    ORDER BY id LIMIT %(window)s
),
waiting AS MATERIALIZED (SELECT key, min(id) AS since FROM head WHERE NOT due GROUP BY key),
ready AS MATERIALIZED (
    SELECT place, id, crashes FROM head
    WHERE due AND behind IS NULL
      AND NOT EXISTS (SELECT FROM waiting WHERE waiting.key = head.key AND waiting.since < head.id)
    ORDER BY id LIMIT %(batch)s
)"""  # noqa: S608
# Chooses the deliveries before the first suspect, or that suspect alone. If the last delivery of the last attempt is
# still ready, its worker died (`crash`), and nothing is chosen. Deliveries behind a long delay are delayed as well, so
# that no later scan has to read them.
CHOOSE = f"""
crash AS MATERIALIZED (
    SELECT attempt, d.id FROM pg_sequence_last_value(%(attempts)s::text::regclass) AS attempt CROSS JOIN LATERAL (
        SELECT subscription_id, id, key FROM jobs_delivery
        WHERE subscription_id = %(subscription)s AND part = %(part)s AND id = {_LAST_ID}
          AND visible_at <= clock_timestamp() OFFSET 0
    ) d
    WHERE {_BEHIND} IS NULL AND NOT EXISTS (SELECT FROM waiting WHERE waiting.key = d.key AND waiting.since < d.id)
),
first AS MATERIALIZED (SELECT min(id) AS ready, min(id) FILTER (WHERE crashes > 0) AS suspect FROM ready),
chosen AS MATERIALIZED (
    SELECT place, id FROM ready, first
    WHERE NOT EXISTS (SELECT FROM crash) AND (crashes > 0 OR NOT %(only_suspects)s)
      AND (first.suspect IS NULL OR id < first.suspect OR id = first.ready AND crashes <= %(suspect_crashes)s)
),
put_aside AS (
    UPDATE jobs_delivery d SET delayed = true, visible_at = greatest(d.visible_at, head.behind)
    FROM head WHERE d.ctid = head.place AND head.behind > statement_timestamp() + interval '1 minute'
    RETURNING 1
)"""  # noqa: S608
# Deletes the chosen deliveries, keeps their earlier failures for the event history, and writes the ledger.
ACKNOWLEDGE = """
taken AS (
    DELETE FROM jobs_delivery WHERE ctid = ANY (ARRAY(SELECT place FROM chosen)) AND visible_at <= clock_timestamp()
    RETURNING id, message_id, published_at, event_id, receive_count, first_received_at, failures
),
retried AS (
    INSERT INTO jobs_past_delivery (subscription_name, event_id, settled_at, suppressed, receive_count,
                                    first_received_at, failures)
    SELECT %(consumer)s, event_id, clock_timestamp(), false, receive_count + 1, first_received_at,
           coalesce(failures, '[]')
    FROM taken WHERE receive_count > 0
),
fresh AS (
    INSERT INTO processed_messages (consumer_name, event_id) SELECT %(consumer)s, event_id FROM taken
    {conflict}
)"""
# Records the attempt, and returns a row that describes the scan as JSON. The other rows are the messages, with columns
# in the order of Message's fields.
RESULT = f"""
SELECT NULL::bigint AS id, NULL::bigint, NULL, NULL, NULL, NULL, NULL, NULL, NULL::int,
       jsonb_build_object(
           'seen', scanned.count,
           'first_id', CASE WHEN %(ordered)s AND NOT {_HAS_DELAYED} THEN scanned.first ELSE (
               SELECT id FROM jobs_delivery
               WHERE subscription_id = %(subscription)s AND part = %(part)s AND id >= %(from_id)s ORDER BY id LIMIT 1
           ) END,
           'put_aside', aside.count,
           'blocked_keys', CASE WHEN scanned.count = %(window)s AND first.ready IS NULL AND aside.count = 0
                                THEN (SELECT array_agg(DISTINCT key) FROM head) END,
           'xmin', pg_snapshot_xmin(pg_current_snapshot())::text::bigint,
           'xid', CASE WHEN batch.count > 0 THEN pg_current_xact_id()::text::bigint END,
           'suspect_crashes', coalesce((SELECT crashes FROM ready WHERE id = first.ready LIMIT 1), 0),
           'crashed', (SELECT ARRAY[id, attempt & {2**WORKER_BITS - 1}] FROM crash),
           'chosen', batch.count,
           'fresh', {{fresh}},
           'planner', ARRAY[{DEFAULT_SETTINGS}, {ALLOW_SORTS}],
           'attempt', CASE WHEN batch.count > 0 THEN setval(
               %(attempts)s::text::regclass, (batch.last & {ID_MASK}) << {WORKER_BITS} | %(worker_number)s) END
       )::text AS scan
FROM first, (SELECT count(*) AS count, min(id) AS first FROM head) scanned,
     (SELECT count(*) AS count FROM put_aside) aside,
     (SELECT count(*) AS count, max(id) AS last FROM chosen) batch
UNION ALL
SELECT taken.id, m.id, m.event_id, m.type, m.key, m.body::text, nullif(m.attributes::text, '{{{{}}}}'),
       m.published_at::text, taken.receive_count + 1, NULL
FROM taken CROSS JOIN LATERAL (
    SELECT * FROM jobs_message WHERE published_at = taken.published_at AND id = taken.message_id OFFSET 0
) m
ORDER BY id NULLS FIRST
"""  # noqa: S608
_TAKE = f"{READY},{CHOOSE},{ACKNOWLEDGE}{RESULT}"
# Almost always every message is new to the ledger, and a plain INSERT is a quarter faster. If one is not, the statement
# fails and the second form is used.
TAKE = _TAKE.format(conflict="", fresh="NULL::text[]")
TAKE_CHECKED = _TAKE.format(
    conflict="ON CONFLICT DO NOTHING RETURNING event_id",
    fresh="(SELECT coalesce(array_agg(event_id), '{}') FROM fresh)",
)
# Counts a receive for each delivery that a dead worker had taken, and marks it as a suspect.
CHARGE = f"""{READY}
UPDATE jobs_delivery d
SET receive_count = d.receive_count + 1, lease_token = 0,
    first_received_at = coalesce(d.first_received_at, clock_timestamp()),
    failures = coalesce(d.failures, '[]') || jsonb_build_array(jsonb_strip_nulls(jsonb_build_object(
        'at', clock_timestamp(), 'receive', d.receive_count + 1, 'error_class', 'LeaseExpired',
        'reason', 'its worker stopped responding',
        'worker', (SELECT max(owner) FROM jobs_process WHERE number = %(worker_number)s))))
WHERE d.ctid = ANY (ARRAY(SELECT place FROM ready WHERE id <= %(last)s))
"""  # noqa: S608
# The partitions with an open batch: a running transaction has locked their row. Other sessions still see its
# deliveries: those that are due, up to `last`.
IN_FLIGHT = f"""
SELECT locked.subscription_id, locked.part, batch.last
FROM (
    SELECT subscription_id, part FROM jobs_partition
    WHERE xmax = ANY (ARRAY(SELECT transactionid FROM pg_locks WHERE mode = 'ExclusiveLock' AND granted)) OFFSET 0
) locked CROSS JOIN LATERAL pg_sequence_last_value(
    {_SEQUENCE.format(subscription="locked.subscription_id", part="locked.part")}) AS attempt
CROSS JOIN LATERAL {_LAST_ID} AS batch (last)
WHERE EXISTS (SELECT FROM jobs_delivery d
              WHERE (d.subscription_id, d.part, d.id) = (locked.subscription_id, locked.part, batch.last))
"""  # noqa: S608
UNIQUE_VIOLATION = "23505"


@dataclass(frozen=True)
class ScanResult:
    """What a scan saw.

    `seen` and `first_id` are the number of deliveries and the lowest id. Every transaction below `xmin` had ended.
    `xid` is our own transaction, above all that had drawn an id below `first_id`; None if nothing was taken.
    `blocked_keys` are the keys of a full scan in which nothing was ready. `suspect_crashes`: those of the first
    ready delivery, taken or not; 0 if it is no suspect. `put_aside`: how many were delayed behind another.
    """

    seen: int
    first_id: int | None
    blocked_keys: list[str] | None
    xmin: int
    xid: int | None
    suspect_crashes: int = 0
    put_aside: int = 0


NOTHING_SCANNED = ScanResult(0, None, None, 0, None)


class BatchAttempt(NamedTuple):
    """A batch as its partition's sequence remembers it."""

    last: int  # delivery id
    worker_number: int


@dataclass(frozen=True)
class Batch(HeldDeliveries):
    """Messages taken in the open transaction, by ascending delivery id.

    `fresh`: the event ids that are new to the ledger; None if all are. `crashed`: the attempt of a worker that seems to
    have died; nothing was taken then. `missing`: deliveries that another worker took during the scan.
    """

    messages: list[Message]
    scan: ScanResult
    fresh: set[str] | None = None
    crashed: BatchAttempt | None = None
    missing: int = 0


@dataclass(frozen=True)
class Scan:
    """The parameters of a scan. A suspect is taken only if it has at most `suspect_crashes` crashes.

    `server`: where `from_id` was found. On another one, the scan starts at the beginning. `selection`: if there
    is one, the scan sees no other deliveries.
    """

    partition: Partition
    consumer: str
    ordered: bool
    window: int
    from_id: int = 0
    skip_keys: list[str] = field(default_factory=list)
    suspect_crashes: int = 0
    only_suspects: bool = False
    worker_number: int = 0
    server: str | None = None
    selection: priorities.PrioritySelection | None = None

    def parameters(self, batch: int) -> dict[str, Any]:
        selection = self.selection._asdict() if self.selection else {}
        return {**vars(self), **self.partition._asdict(), **selection, "number": self.partition.number, "batch": batch}

    def narrow(self, sql: str) -> str:
        return sql.replace(_SELECTION, f"AND {priorities.IS_SELECTED}") if self.selection else sql


def _lock_parameters(partition: Partition) -> dict[str, Any]:
    limit = int(settings.HANDLER_TIME_LIMIT.total_seconds() * 1000)
    return {
        **partition._asdict(),
        "limit": f"{limit}ms",
        "longest": f"{4 * limit}ms",  # of many short statements
    }


def lock(partition: Partition) -> bool:
    """Locks a partition until the transaction ends. Returns False if another worker has it."""
    return bool(run_prepared(LOCK, _lock_parameters(partition)).fetchone()[0])


def read_messages(rows: Sequence[tuple[Any, ...]]) -> list[Message]:
    """Returns the messages of a claim's rows, whose last column is that of the row before them."""
    make = tuple.__new__  # twice as fast as Message._make
    return [make(Message, row[:-1]) for row in rows]


class AlreadyAppliedError(Exception):
    """The ledger already has one of the messages."""


def take(scan: Scan, batch: int, *, check_ledger: bool = False) -> Batch:
    """Takes up to `batch` messages. Call it first in the transaction that applies them.

    Raises AlreadyAppliedError if the ledger has one of them. Roll back and try again with `check_ledger`.
    """
    # The lock has a statement of its own, so that the next one sees everything that was committed before we got it.
    is_ours, attempts, newest, server, *_ = run_prepared(LOCK_TO_TAKE, _lock_parameters(scan.partition)).fetchone()
    if not is_ours:
        return Batch(scan.partition, None, [], NOTHING_SCANNED)
    parameters = {**scan.parameters(batch), "attempts": attempts}
    if scan.server not in (None, server):
        parameters["from_id"] = 0
    try:
        (*_, scanned), *rows = run_prepared(scan.narrow(TAKE_CHECKED if check_ledger else TAKE), parameters).fetchall()
    except IntegrityError as error:
        if not check_ledger and sqlstate(error) == UNIQUE_VIOLATION:
            raise AlreadyAppliedError from error
        raise
    found = json.loads(scanned)
    found["first_id"] = found["first_id"] and min(found["first_id"], newest + 1)
    return Batch(
        scan.partition,
        None,
        read_messages(rows),
        ScanResult(**{each.name: found[each.name] for each in fields(ScanResult)}),
        None if found["fresh"] is None else set(found["fresh"]),
        found["crashed"] and BatchAttempt(*found["crashed"]),
        found["chosen"] - len(rows),
    )


def charge_crash(scan: Scan, crashed: BatchAttempt) -> int:
    """Counts a receive for each delivery that a dead worker had taken. Call it while the partition is locked."""
    if scan.selection:
        scan = replace(scan, selection=priorities.select_again(scan.partition, crashed.last, scan.window))
    count = execute(scan.narrow(CHARGE), {**scan.parameters(scan.window), "from_id": 0, **crashed._asdict()})
    clear_attempt(scan.partition)
    return count


def clear_attempt(partition: Partition) -> None:
    """Records that the last attempt on a partition failed or was given up, so that nobody takes it for a crash."""
    execute(f"SELECT setval({ATTEMPT_SEQUENCE}, 0)", partition._asdict())
