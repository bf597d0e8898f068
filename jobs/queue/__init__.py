"""Holds the queue's SQL. Start with jobs/outbox.py, which publishes messages and their deliveries, and read on here:

routing         chooses a message's partition by its key; single_partition joins the partitions for a test
batches         claims messages for transactional handlers, with claim_batch.sql; the open transaction is their lease
leases          claims messages for external side effects, with claim_lease.sql, and acknowledges them
ledger          records which subscription has applied which event
markers         finds out that a worker has died during a batch
settle          requeues failed deliveries, dead-letters them, and queues dead letters again
dead_letter_rows looks up the dead letters of an event
scans           defines what a claim looks for, and what it has seen
withdrawal      takes cancelled tasks out of the queue
delays          keeps deliveries that wait for their time out of the way, and ends their wait
parking         delays the tasks that wait for their key, and wakes them
priorities      finds the tasks that go first
ready           finds the partitions that have work; notifications tells workers of them at once
progress        tells a handler what another subscription still has to handle
starting_marks  finds where a new worker starts to scan them
rates           keeps the rates at which workers may handle them
declared        creates the subscriptions that the code declares (jobs/maintenance.py changes them for operators)
message_log     reads the log; months creates and drops its partitions; retention deletes other old rows
"""

from typing import NamedTuple

# The deliveries of a worker that died are suspects, and are handled one at a time. After one crash, most of them are
# harmless, so any worker handles them (SHARED). After two, they get a process of their own (ISOLATED), so that further
# crashes count against the right message. The values are the most crashes that each mode allows.
SHARED, ISOLATED = 1, 32_767
# Tells database servers apart. A pooler can lead to another one without ending our connection.
SERVER = "extract(epoch FROM pg_postmaster_start_time()) || current_database()"
ONE_AT_A_TIME = "one-at-a-time:"  # begins the keys for which a delivery can be parked


class Partition(NamedTuple):
    """A part of a subscription's queue. One worker handles it at a time, so its messages keep their order."""

    subscription: int  # the id
    part: int

    @property
    def number(self) -> int:
        """Returns a number that no other partition of any subscription has."""
        return self.subscription << 15 | self.part


def in_range(ids: str = "%(ids)s::bigint[]") -> str:
    """Returns the SQL of a condition that goes with `id = ANY (ids)` for the deliveries of a partition. `ids` is SQL.

    If Postgres 15 or 16 believes the table to be empty, it does not look up such IDs, and reads the whole partition.
    """
    return f"id BETWEEN (SELECT min(n) FROM unnest({ids}) n) AND (SELECT max(n) FROM unnest({ids}) n)"  # noqa: S608
