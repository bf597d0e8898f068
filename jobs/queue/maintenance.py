"""Changes subscriptions for operators, and keeps the message log and the ledger in order.

Guarantee: repartitioning and replaying lock out all publishers and workers while they change the order of deliveries,
and give the deliveries new ids, so that no worker's low-water mark has passed them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from datetime import datetime

import structlog
from django.db import OperationalError, transaction
from django.db.models.functions import Now

from jobs.dead_letters import store
from jobs.lib.database import execute, fetch_tuples, fetch_value, is_locked
from jobs.lib.plurals import count_of
from jobs.models import DeadLetter, Subscription
from jobs.models.dead_letters import RedriveOutcome
from jobs.subscriptions import load_routes

log = structlog.get_logger(__name__)

# --- Subscriptions follow the code ------------------------------------------------------------------------------


def ensure_subscriptions() -> dict[str, int]:
    """Creates missing subscriptions and returns the ids by name. Each worker starts with it.

    It changes no existing ones, so that a worker of an earlier release does not undo what newer code has declared.
    """
    ensure_message_partitions()
    routes = load_routes()
    ids = subscription_ids()
    missing = [
        Subscription(
            name=route.name,
            message_types=list(route.message_types),
            ordered=route.ordered,
            salt=route.salt,
            partitions=route.partitions,
        )
        for route in routes.values()
        if route.name not in ids
    ]
    if missing:
        Subscription.objects.bulk_create(missing, ignore_conflicts=True)  # another worker may create them now
        ids = subscription_ids()
    return {name: ids[name] for name in routes}


def update_subscriptions() -> None:
    """Updates the message types, order and salt of subscriptions that the code declares differently."""
    routes = load_routes()
    for subscription in Subscription.objects.filter(name__in=routes):
        route = routes[subscription.name]
        declared = {"message_types": list(route.message_types), "ordered": route.ordered, "salt": route.salt}
        if any(getattr(subscription, name) != value for name, value in declared.items()):
            Subscription.objects.filter(pk=subscription.pk).update(**declared)


def subscription_ids() -> dict[str, int]:
    return dict(Subscription.objects.values_list("name", "id"))


# --- Operators change subscriptions -----------------------------------------------------------------------------

MAX_PARTITIONS = 1_024
REPLAY_BATCH = 5_000


def pause(*, name: str) -> None:
    """Pauses a subscription within one poll interval. Messages in flight are finished."""
    Subscription.objects.filter(name=name, paused_at__isnull=True).update(paused_at=Now())
    log.info("subscription.paused", subscription=name)


def resume(*, name: str) -> None:
    Subscription.objects.filter(name=name).update(paused_at=None)
    log.info("subscription.resumed", subscription=name)


def limit(*, name: str, **limits: float | None) -> None:
    """Sets `batch`, `concurrency` or `rate_per_second`. None leaves it to the route. Raises ValueError."""
    for field, value in limits.items():
        if value is not None and value <= 0:
            raise ValueError(f"{field} must be greater than 0. To stop the subscription, pause it.")
    Subscription.objects.filter(name=name).update(**limits)
    log.info("subscription.limited", subscription=name, **limits)


# Waits for every transaction that has written deliveries, and lets none write until we commit. A waiting statement
# takes its snapshot afterwards, so it sees the new state. Readers are not blocked.
LOCK_DELIVERIES = "LOCK TABLE jobs_delivery IN SHARE ROW EXCLUSIVE MODE"
# The deliveries get new ids in the old order, because the old ids may be below a worker's low-water mark in the new
# partition. Deliveries in flight go back uncharged, and their worker cannot settle them without its token.
MOVE_DELIVERIES = """
WITH moved AS (DELETE FROM jobs_delivery WHERE subscription_id = %(subscription)s RETURNING *)
INSERT INTO jobs_delivery (subscription_id, part, message_id, published_at, event_id, key, visible_at, receive_count,
                           lease_token, first_received_at, failures)
SELECT subscription_id, abs(hashtextextended(key, 0) %% %(partitions)s), message_id, published_at, event_id, key,
       CASE WHEN in_flight THEN clock_timestamp() ELSE visible_at END,
       receive_count - CASE WHEN in_flight THEN 1 ELSE 0 END, CASE WHEN in_flight THEN NULL ELSE lease_token END,
       first_received_at, failures
FROM (SELECT *, lease_token IS NOT NULL AND visible_at > clock_timestamp() AS in_flight FROM moved) moved
ORDER BY moved.id
"""


def repartition(*, name: str, partitions: int) -> int:
    """Changes the number of partitions while the system runs, and keeps the order of every key.

    Publishers and workers wait meanwhile, for about a second per 100,000 deliveries. Returns how many waiting
    deliveries moved. Raises ValueError.
    """
    if not 1 <= partitions <= MAX_PARTITIONS:
        raise ValueError(f"partitions must be from 1 to {MAX_PARTITIONS:,}.")
    subscription = Subscription.objects.get(name=name).pk
    with transaction.atomic():
        execute(LOCK_DELIVERIES)
        Subscription.objects.filter(pk=subscription).update(partitions=partitions)
        moved = execute(MOVE_DELIVERIES, {"subscription": subscription, "partitions": partitions})
    log.info("subscription.repartitioned", subscription=name, partitions=partitions, moved=moved)
    return moved


def remove(*, name: str) -> int:
    """Removes a subscription that the code no longer declares, with its queue. Returns how many messages waited.

    They stay in the log: if the code declares the subscription again, `replay` queues them. Redriven ones are undecided
    dead letters again. Raises ValueError.
    """
    if name in load_routes():
        raise ValueError(f"The code still declares {name}. To stop it, pause it.")
    with transaction.atomic():
        execute(LOCK_DELIVERIES)
        subscription = Subscription.objects.get(name=name)
        removed = execute("DELETE FROM jobs_delivery WHERE subscription_id = %s", [subscription.pk])
        subscription.delete()
    # Apart, because a redrive locks its dead letters before it writes deliveries.
    sent = DeadLetter.objects.filter(subscription_name=name, outcome=RedriveOutcome.SENT).values_list("pk", flat=True)
    if dead_letters := list(sent):
        store.refuse(dict.fromkeys(dead_letters, "its subscription was removed"))
    log.info("subscription.removed", subscription=name, waiting=removed)
    return removed


# Queues the next messages of the log that a subscription has not applied.
REPLAY = """
INSERT INTO jobs_delivery (subscription_id, part, message_id, published_at, event_id, key)
SELECT s.id, abs(hashtextextended(k.key, 0) %% s.partitions), m.id, m.published_at, m.event_id, k.key
FROM jobs_message m JOIN jobs_subscription s ON s.message_types ? m.type
CROSS JOIN LATERAL (SELECT CASE s.salt WHEN 1 THEN m.key ELSE m.key || '#' || m.id %% s.salt END AS key) k
WHERE s.id = %(subscription)s AND m.published_at >= %(since)s AND m.id > %(after)s AND m.id <= %(until)s
  AND coalesce(m.attributes ->> 'only_for', s.name) = s.name
  AND NOT EXISTS (SELECT FROM processed_messages p WHERE p.consumer_name = s.name AND p.event_id = m.event_id)
ORDER BY m.id LIMIT %(limit)s
RETURNING message_id
"""


def replay(*, name: str, since: datetime, progress: Callable[[int], None] = lambda queued: None) -> int:
    """Queues the messages of the log from `since` on that the subscription has not applied. Returns their number.

    The subscription is paused meanwhile. Messages published during the replay come after the replayed ones. Raises
    ValueError if the subscription has a backlog, because its messages would be queued twice.
    """
    subscription = Subscription.objects.get(name=name)
    was_paused = subscription.paused_at is not None
    pause(name=name)
    if waiting := fetch_value("SELECT count(*) FROM jobs_delivery WHERE subscription_id = %s", [subscription.pk]):
        if not was_paused:
            resume(name=name)
        raise ValueError(f"{name} has {count_of(waiting, 'waiting message')}. Replay when the queue is empty.")
    with transaction.atomic():
        execute(LOCK_DELIVERIES)  # now every message of the log is visible
        until = fetch_value("SELECT coalesce(max(id), 0) FROM jobs_message")
    after = queued = 0
    while after < until:
        ids = fetch_tuples(
            REPLAY,
            {"subscription": subscription.pk, "since": since, "after": after, "until": until, "limit": REPLAY_BATCH},
        )
        after = max(ids)[0] if ids else until
        queued += len(ids)
        progress(queued)
    _move_behind_replayed(subscription.pk)
    if not was_paused:
        resume(name=name)
    log.info("subscription.replayed", subscription=name, since=since.isoformat(), queued=queued)
    return queued


def _move_behind_replayed(subscription: int) -> None:
    """Gives all deliveries new ids in the order of the log, so that the replayed ones come first."""
    with transaction.atomic():
        execute(LOCK_DELIVERIES)
        partitions = fetch_value("SELECT partitions FROM jobs_subscription WHERE id = %s", [subscription])
        execute(
            MOVE_DELIVERIES.replace("ORDER BY moved.id", "ORDER BY moved.message_id"),
            {"subscription": subscription, "partitions": partitions},
        )


# --- Reading the log --------------------------------------------------------------------------------------------

# Messages that wait or are dead-lettered are left out, as they have not been applied. A dead letter that was redriven
# unchanged has been applied. With a corrected body it was a new message, which is in the log too.
APPLIED = """
CREATE TEMPORARY TABLE applied AS
SELECT m.id, m.event_id, m.key, m.body
FROM jobs_message m JOIN jobs_subscription s ON s.message_types ? m.type
WHERE s.name = %(consumer)s AND (%(keys)s::text[] IS NULL OR m.key = ANY(%(keys)s))
  AND NOT EXISTS (SELECT FROM jobs_delivery d WHERE d.subscription_id = s.id AND d.message_id = m.id)
  AND NOT EXISTS (SELECT FROM jobs_deadletter l WHERE l.subscription_name = s.name AND l.message_id = m.id
                  AND NOT (l.decision = 'redrive' AND l.outcome IN ('applied', 'older', 'suppressed')))
  AND coalesce(m.attributes ->> 'only_for', s.name) = s.name
"""


@contextmanager
def applied_messages(consumer: str, keys: Sequence[str] | None) -> Iterator[int]:
    """Makes a temporary table `applied (id, event_id, key, body)` of what this consumer has applied until now.

    Use it on this connection to rebuild a projection while the system runs. Leave rows of later messages alone. Yields
    the number of messages.
    """
    execute("DROP TABLE IF EXISTS applied")
    count = execute(APPLIED, {"consumer": consumer, "keys": None if keys is None else list(keys)})
    execute("CREATE INDEX ON applied (key, id)")
    execute("ANALYZE applied")
    try:
        yield count
    finally:
        execute("DROP TABLE IF EXISTS applied")


UNSUBSCRIBED = """
SELECT m.type, count(*) FROM jobs_message m
WHERE m.published_at >= %s AND NOT EXISTS (SELECT FROM jobs_subscription s WHERE s.message_types ? m.type)
GROUP BY m.type ORDER BY m.type
"""


def unsubscribed(since: datetime) -> dict[str, int]:
    """Counts the messages since then whose type no subscription receives, by type."""
    return dict(fetch_tuples(UNSUBSCRIBED, [since]))


# --- The months of the message log -------------------------------------------------------------------------------

MONTHS_AHEAD = 3


def is_current() -> bool:
    """Returns whether the migrations of subscriptions and of the log's months have run."""
    return bool(fetch_value("SELECT to_regprocedure('jobs_make_months(integer)') IS NOT NULL"))


def make_message_partitions() -> None:
    """Creates the log's partitions for this month and the next ones. Raises OperationalError if the log is in use."""
    execute("SELECT jobs_make_months(%s)", [MONTHS_AHEAD])


def ensure_message_partitions() -> None:
    """Creates them if the log is free. Otherwise the scheduled job does it later; there are months in reserve."""
    try:
        with transaction.atomic():
            make_message_partitions()
    except OperationalError as error:
        if not is_locked(error):
            raise
        log.info("message_months.in_use")


def move_message_month() -> int | None:
    """Moves a month of messages out of the default partition. Returns their number, or None if it is empty.

    Raises OperationalError if the log is in use.
    """
    moved: int | None = fetch_value("SELECT jobs_move_month()")
    return moved


def drop_message_partitions(older_than: datetime) -> list[str]:
    """Drops the log's months that ended before this time, with their messages, and returns their names.

    A month is kept while one of its messages still waits in a queue.
    """
    return [name for (name,) in fetch_tuples("SELECT jobs_drop_months(%s)", [older_than])]


# --- Retention --------------------------------------------------------------------------------------------------

PURGE_LEDGER = """
DELETE FROM processed_messages WHERE ctid = ANY(ARRAY(
    SELECT ctid FROM processed_messages WHERE processed_at < %s LIMIT %s FOR UPDATE SKIP LOCKED
))
"""


def purge_ledger(older_than: datetime, *, batch: int) -> int:
    """Deletes up to `batch` old ledger rows and returns their number. Call it until it returns 0."""
    return execute(PURGE_LEDGER, [older_than, batch])


def purge_past_deliveries(older_than: datetime, *, batch: int) -> int:
    return execute(
        "DELETE FROM jobs_past_delivery WHERE id = ANY(ARRAY("
        " SELECT id FROM jobs_past_delivery WHERE settled_at < %s ORDER BY settled_at LIMIT %s))",
        [older_than, batch],
    )


def purge_dead_letters(older_than: datetime, *, batch: int) -> int:
    return execute(
        "DELETE FROM jobs_deadletter WHERE id = ANY(ARRAY("
        " SELECT id FROM jobs_deadletter WHERE dead_lettered_at < %s ORDER BY dead_lettered_at LIMIT %s))",
        [older_than, batch],
    )
