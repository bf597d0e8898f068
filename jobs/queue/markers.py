"""Finds out that a worker has died during a batch, and counts an attempt for that batch's deliveries.

The rollback after a crash undoes everything that the batch has written, so it would also undo a count of attempts. A
message that kills its worker would then come back for ever. But a sequence keeps its value after a rollback. So each
partition has a sequence, and each batch leaves its marker there:

1. The claim sets the marker to the batch's last delivery (claim_batch.sql).
2. If the batch commits, that delivery is gone. If its handler fails, the worker calls `clear`.
3. So if the next claim finds the marked delivery still ready, and again a moment later, the worker has died.
   `count_crash` then counts an attempt for the batch's deliveries, and makes them suspects, which are handled singly.

Leases need no marker, since their claim commits with the attempt counted.
"""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

from jobs.lib.database import execute
from jobs.queue import Partition, delays, priorities
from jobs.queue.scans import Scan

# The partitions of all subscriptions are numbered consecutively. If two shared a sequence, the busy one would overwrite
# the other's marker and hide its crash.
SEQUENCES = 256
SEQUENCE_PREFIX = "jobs_attempt_"
# A marker has the lower 40 bits of a delivery id, followed by a worker's number in 23 bits. 0 is no marker.
WORKER_BITS = 23
WORKER_MASK = 2**WORKER_BITS - 1
ID_MASK = 2**40 - 1
CLAIM_PARAMETERS = {"marker_sequences": SEQUENCES, "id_mask": ID_MASK, "worker_bits": WORKER_BITS}


class Marker(NamedTuple):
    last_id: int  # of the batch's deliveries
    worker_number: int


def unpack(value: int | None, *, newest_id: int) -> Marker | None:
    """Returns the marker in a sequence's value.

    Of the ids that end in the stored bits, it takes the one closest to the newest.
    """
    if not value:
        return None
    highest_id = newest_id + ID_MASK // 2  # a batch may have taken newer deliveries since `newest_id` was read
    return Marker(highest_id - ((highest_id - (value >> WORKER_BITS)) & ID_MASK), value & WORKER_MASK)


def _sequence_of(subscription: str, part: str) -> str:
    """Returns the SQL for the name of a partition's sequence. The arguments are SQL expressions."""
    return f"""(
        SELECT '{SEQUENCE_PREFIX}' || (coalesce(sum(partitions), 0) + {part}) %% {SEQUENCES}
        FROM jobs_subscription WHERE id < {subscription}
    )"""  # noqa: S608


CLEAR = f"SELECT setval({_sequence_of('%(subscription)s', '%(part)s')}, 0)"


def clear(partition: Partition) -> None:
    """Clears the marker of a batch that has failed or was given up, so that no worker takes that for a crash."""
    execute(CLEAR, partition._asdict())


# The marked batch had the deliveries up to its last one that are ready, as in steps 2 and 3 of claim_batch.sql.
COUNT_CRASH = f"""
WITH head AS MATERIALIZED (
    SELECT ctid AS place, id, key, visible_at <= clock_timestamp() AS due,
           CASE WHEN %(ordered)s THEN {delays.BEHIND} END AS behind
    FROM jobs_delivery d
    WHERE {delays.NUMBER} = %(number)s AND NOT delayed AND id <= %(last_id)s AND key <> ALL (%(skip_keys)s)
      AND (%(ordered)s OR visible_at <= clock_timestamp())
      AND (SELECT paused_at IS NULL FROM jobs_subscription WHERE id = %(subscription)s)
      AND {priorities.IS_SELECTED}
    ORDER BY id LIMIT %(window)s
),
waiting AS MATERIALIZED (SELECT key, min(id) AS since FROM head WHERE NOT due GROUP BY key)
UPDATE jobs_delivery d
SET receive_count = d.receive_count + 1, lease_token = 0,
    first_received_at = coalesce(d.first_received_at, clock_timestamp()),
    failures = coalesce(d.failures, '[]') || jsonb_build_array(jsonb_strip_nulls(jsonb_build_object(
        'at', clock_timestamp(), 'receive', d.receive_count + 1, 'error_class', 'LeaseExpired',
        'reason', 'its worker stopped responding',
        'worker', (SELECT max(owner) FROM jobs_process WHERE number = %(worker_number)s))))
WHERE d.ctid = ANY (ARRAY(
    SELECT place FROM head
    WHERE due AND behind IS NULL
      AND NOT EXISTS (SELECT FROM waiting WHERE waiting.key = head.key AND waiting.since < head.id)
))
"""  # noqa: S608


def count_crash(scan: Scan, marker: Marker) -> int:
    """Counts an attempt for each delivery of the marked batch, and returns their number. Lock the partition first."""
    if scan.selection:
        scan = replace(scan, selection=priorities.select_again(scan.partition, marker.last_id, scan.window))
    count = execute(COUNT_CRASH, {**scan.parameters(), **marker._asdict()})
    clear(scan.partition)
    return count


# The partitions with an open batch: a running transaction has locked their row. Other sessions still see its
# deliveries: those that are due, up to `last`.
IN_FLIGHT = f"""
SELECT locked.subscription_id, locked.part, batch.last
FROM (
    SELECT subscription_id, part FROM jobs_partition
    WHERE xmax = ANY (ARRAY(SELECT transactionid FROM pg_locks WHERE mode = 'ExclusiveLock' AND granted)) OFFSET 0
) locked
CROSS JOIN LATERAL pg_sequence_last_value({_sequence_of("locked.subscription_id", "locked.part")}) AS marker
CROSS JOIN LATERAL (
    SELECT newest - ((newest - (nullif(marker, 0) >> {WORKER_BITS})) & {ID_MASK})
    FROM pg_sequence_last_value('jobs_delivery_id') AS newest
) AS batch (last)
WHERE EXISTS (SELECT FROM jobs_delivery d
              WHERE (d.subscription_id, d.part, d.id) = (locked.subscription_id, locked.part, batch.last) OFFSET 0)
"""  # noqa: S608
