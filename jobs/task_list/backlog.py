"""Counts the tasks of a filter that an action applies to, and finds them in batches, however many there are.

It starts from the deliveries or the dead letters, and so reads no result of a task that has succeeded.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import Any, NamedTuple

from django.db import transaction

from jobs.dead_letters.store.conditions import QUARANTINED
from jobs.lib.database import execute, fetch_tuples
from jobs.queue import Partition
from jobs.task_list.filters import NameAndQueue, TaskFilter
from jobs.task_list.store import IN_PERIOD, PLAN_SETTINGS, STATUS, TASK_SUBSCRIPTIONS, filter_parameters

BATCH = 5_000  # tasks in a transaction
DELIVERIES, DEAD_LETTERS = "jobs_delivery", "jobs_deadletter"
NOT_RUN_SINCE = "coalesce(r.last_attempted_at, r.enqueued_at) <= %(as_of)s::timestamptz"


class TaskSource(NamedTuple):
    """A table with a row `t` for each task of some kind, and the condition for that row and its result `r`."""

    table: str
    condition: str


QUEUED = TaskSource(DELIVERIES, "r.cancelled_at IS NULL AND r.status <> 'SUCCESSFUL'")
# A task that waits only behind another one of its key has no delay of its own to end.
DELAYED = TaskSource(
    DELIVERIES,
    f"""t.delayed AND t.visible_at > statement_timestamp() AND {NOT_RUN_SINCE}
        AND (t.first_received_at IS NOT NULL OR r.run_after > statement_timestamp())""",
)
# As for any dead letter, a quarantine ends only if the task is named, and only one that began before the person looked.
MAY_END_QUARANTINE = "%(ids)s::text[] IS NOT NULL AND t.decided_at <= %(as_of)s::timestamptz"
FAILED = TaskSource(
    DEAD_LETTERS,
    f"""t.waits_from IS NOT NULL AND (NOT {QUARANTINED} OR {MAY_END_QUARANTINE})
        AND {STATUS} = 'failed' AND {NOT_RUN_SINCE}""",
)
BEING_REDRIVEN = TaskSource(DEAD_LETTERS, "t.redrive_id IS NOT NULL AND t.outcome = 'queued'")

MATCHES = f"""
(%(ids)s::text[] IS NULL OR t.event_id = ANY (%(ids)s))
AND r.name = ANY (%(names)s::text[]) AND r.queue = ANY (%(queues)s::text[])
AND {IN_PERIOD} AND r.enqueued_at <= %(as_of)s::timestamptz AND (%(status)s = '' OR {STATUS} = %(status)s)
"""
# OFFSET keeps the planner from reading all results for each batch, or with stale statistics for each row.
MATCHING = (
    "{table} t, LATERAL (SELECT * FROM jobs_task_result WHERE event_id = t.event_id OFFSET 0) r WHERE {conditions}"
)
COUNT = f"SELECT r.name, r.queue, count(*) FROM {MATCHING} GROUP BY 1, 2"
FIND = f"SELECT t.id, t.event_id FROM {MATCHING} AND t.id > %(after)s ORDER BY t.id LIMIT %(batch)s"
IN_PARTITION = "t.subscription_id = %(subscription)s AND t.part = %(part)s"
PARTITIONS = f"SELECT id, generate_series(0, partitions - 1) FROM {TASK_SUBSCRIPTIONS} ORDER BY id"


class TaskBatch(NamedTuple):
    row_ids: list[int]  # of the deliveries or dead letters
    event_ids: list[str]


def count_tasks(tasks: TaskFilter, *sources: TaskSource) -> Counter[NameAndQueue]:
    counts: Counter[NameAndQueue] = Counter()
    parameters = _parameters(tasks)
    for source in sources:
        sql = COUNT.format(table=source.table, conditions=f"{MATCHES} AND {source.condition}")
        counts.update({NameAndQueue(name, queue): count for name, queue, count in _fetch(sql, parameters)})
    return counts


def find_dead_letters(tasks: TaskFilter, source: TaskSource) -> Iterator[TaskBatch]:
    return _find(source, "true", _parameters(tasks))


def find_deliveries(tasks: TaskFilter, source: TaskSource) -> Iterator[tuple[Partition, TaskBatch]]:
    parameters = _parameters(tasks)
    for row in fetch_tuples(PARTITIONS, parameters):
        partition = Partition(*row)
        for batch in _find(source, IN_PARTITION, parameters | partition._asdict()):
            yield partition, batch


def _find(source: TaskSource, where: str, parameters: dict[str, Any]) -> Iterator[TaskBatch]:
    """Yields the matching tasks in batches, oldest first. Reads each when the caller is done with the one before."""
    sql = FIND.format(table=source.table, conditions=f"{where} AND {MATCHES} AND {source.condition}")
    after = 0
    while rows := _fetch(sql, parameters | {"after": after, "batch": BATCH}):
        batch = TaskBatch([row_id for row_id, _ in rows], [event_id for _, event_id in rows])
        yield batch
        after = batch.row_ids[-1]


def _fetch(sql: str, parameters: dict[str, Any]) -> list[tuple[Any, ...]]:
    with transaction.atomic():
        execute(PLAN_SETTINGS)
        return fetch_tuples(sql, parameters)


def _parameters(tasks: TaskFilter) -> dict[str, Any]:
    return filter_parameters(tasks) | {"ids": list(tasks.ids) or None, "as_of": tasks.as_of or "infinity"}
