"""Publishes messages in the transaction that writes the change they announce: the transactional outbox.

Guarantee: the change, its messages and their deliveries are committed together or not at all. To keep the order within
a key, lock that entity's row before you publish. Subscribers are found in jobs_subscription.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import Any, NamedTuple

from django.db import transaction
from django.db.backends.utils import CursorWrapper

from jobs.errors import NotInTransactionError
from jobs.lib import tracing
from jobs.lib.database import in_transaction, run
from jobs.lib.logs import Logger
from jobs.messages import NOT_INHERITED, NewMessage, dumps, is_task
from jobs.queue import declared, notifications, routing

log = Logger(__name__)


def publish(messages: Sequence[NewMessage], *, delay: timedelta = timedelta(0)) -> list[str]:
    """Publishes messages in the order given and returns their event ids.

    With a delay they become available later. In an ordered subscription later messages of their keys wait for them.
    Raises NotInTransactionError outside `transaction.atomic()`.
    """
    if not in_transaction():
        raise NotInTransactionError("Call publish() in the transaction that writes the change")
    if messages:
        write_messages(INSERT_MESSAGES, {}, messages, delay)
    return [message.event_id for message in messages]


# The parts of a WITH clause that publish messages:
#
#   writer     gives the transaction its id before any message id is drawn. Otherwise a worker could take a higher id
#              first, in the belief that it has seen all lower ones (jobs/worker/partitions.py).
#   message    inserts the messages. All get the same time, by which a handler can tell whether some of them are still
#              pending (jobs/queue/progress.py).
#   routed     pairs each message with every subscription of its type, also if only the code declares that so far.
#   delivery   inserts a delivery for each pair, in the partition of its key.
#
# {first} is usually empty. If an earlier part of the statement locks the keys' rows, ` FROM that_part` runs it first.
PUBLISHING = f"""
writer AS MATERIALIZED (SELECT pg_current_xact_id() AS xid, clock_timestamp() AS now{{first}}),
message AS (
    INSERT INTO jobs_message (event_id, type, key, body, attributes, published_at)
    SELECT row.event_id, row.type, row.key, row.body, row.attributes, writer.now
    FROM writer, ROWS FROM (
        jsonb_to_recordset(%(messages)s::jsonb) AS (event_id text, type text, key text, body jsonb, attributes jsonb)
    ) WITH ORDINALITY AS row (event_id, type, key, body, attributes, position)
    ORDER BY row.position
    RETURNING id, published_at, event_id, type, key
),
routed AS (
    SELECT s.id AS subscription_id, s.partitions, message.id, message.published_at, message.event_id,
           {routing.salted("message.key", message_id="message.id", salt="s.salt")} AS key
    FROM message JOIN jobs_subscription s
        ON s.message_types ? message.type OR (%(unmigrated)s::jsonb -> s.name) ? message.type
),
delivery AS (
    INSERT INTO jobs_delivery (subscription_id, part, message_id, published_at, event_id, key, visible_at, delayed,
                               priority)
    SELECT subscription_id, {routing.partition_of("key", partitions="partitions")}, id, published_at, event_id, key,
           clock_timestamp() + %(delay)s * interval '1 second', %(delay)s > 0, %(priority)s::smallint
    FROM routed ORDER BY id
    RETURNING subscription_id, part
)
"""  # noqa: S608
REACHED = "SELECT DISTINCT subscription_id, part FROM delivery"
INSERT_MESSAGES = f"WITH {PUBLISHING.format(first='')} {REACHED}"


class Write(NamedTuple):
    """An INSERT, UPDATE or DELETE without a WITH of its own, and its named parameters."""

    sql: str
    parameters: Mapping[str, Any]


def publish_with(writes: Sequence[Write], messages: Sequence[NewMessage]) -> None:
    """Writes a change and publishes its messages, if it has any, in one statement. Lock the keys' rows before.

    The writes run in no particular order and do not see each other's rows. They share their parameters by name.
    """
    if not in_transaction():
        raise NotInTransactionError("Call publish_with() in the transaction that has locked the keys' rows")
    if not messages:
        for write in writes:
            run(write.sql, write.parameters)
        return
    parts = [f"write_{number} AS ({write.sql})" for number, write in enumerate(writes)]
    parts.append(PUBLISHING.format(first=""))
    write_messages(f"WITH {', '.join(parts)} {REACHED}", _merge_parameters(writes), messages)


def _merge_parameters(writes: Sequence[Write]) -> dict[str, Any]:
    merged: dict[str, Any] = {}
    for write in writes:
        for name, value in write.parameters.items():
            if merged.setdefault(name, value) != value:
                raise ValueError(f"Two writes have different values for the parameter {name}.")
    return merged


def write_messages(
    sql: str,
    parameters: Mapping[str, Any],
    messages: Sequence[NewMessage],
    delay: timedelta = timedelta(0),
    *,
    priority: int | None = None,
) -> int:
    """Runs a statement that contains PUBLISHING and ends with REACHED, and wakes idle workers after the commit.

    With the parts before PUBLISHING, it can write a change together with its messages. Returns the number of partitions
    reached, or -1 in a pipeline.
    """
    types = sorted({message.type for message in messages})  # keep no reference to the messages, which may be many
    unmigrated = {} if all(map(is_task, types)) else declared.prepare_to_publish()
    options = {"unmigrated": dumps(unmigrated), "delay": delay.total_seconds(), "priority": priority}
    with tracing.send(messages) as trace:
        rows = dumps([message.as_row(trace) for message in messages])
        cursor = run(sql, {**parameters, **options, "messages": rows})
    transaction.on_commit(lambda: _notify(cursor, types))
    return int(cursor.rowcount)


def _notify(cursor: CursorWrapper, types: Sequence[str]) -> None:
    """Wakes the workers of the partitions that got a delivery, and logs missing subscriptions."""
    if reached := cursor.fetchall():
        notifications.notify_workers(reached)
    elif types:
        log.info("outbox.no_subscriber", types=types)


def follow_up(cause: Mapping[str, str], *, caused_by: str) -> dict[str, str]:
    """Returns the attributes for a message that follows from one with the attributes `cause`.

    `caused_by` is the id of the first event. The event history finds all consequences by it.
    """
    passed = {name: value for name, value in tracing.inherited(cause).items() if name not in NOT_INHERITED}
    return {**passed, "caused_by": caused_by}
