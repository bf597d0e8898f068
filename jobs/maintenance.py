"""Changes subscriptions for operators.

Guarantee: repartitioning and replaying lock out all publishers and workers while they change the order of deliveries,
and give the deliveries new ids, so that no worker's low-water mark has passed them.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import datetime

from django.db import transaction
from django.db.models.functions import Now

from jobs.conf import settings
from jobs.dead_letters import store
from jobs.lib.database import execute, fetch_in_index_order, fetch_tuples, fetch_value
from jobs.lib.logs import Logger
from jobs.lib.plurals import count_of
from jobs.models import DeadLetter, Subscription
from jobs.models.dead_letters import RedriveOutcome
from jobs.queue import dead_letter_rows, ledger, priorities, routing
from jobs.queue.declared import create_partition_rows
from jobs.subscriptions import load_routes

log = Logger(__name__)


MAX_PARTITIONS = 1_024
REPLAY_BATCH = 5_000


def pause(*, name: str, by: str = "") -> None:
    """Pauses a subscription within one poll interval. Messages in flight are finished.

    `by` names the operator for the audit log. It is empty for a pause that is a step of another action.
    """
    with transaction.atomic():
        changed = Subscription.objects.filter(name=name, paused_at__isnull=True).update(paused_at=Now())
        if changed and by:
            _write_audit("pause", name, by=by, note="Paused.")
    log.info("subscription.paused", subscription=name)


def resume(*, name: str, by: str = "") -> None:
    with transaction.atomic():
        changed = Subscription.objects.filter(name=name, paused_at__isnull=False).update(paused_at=None)
        if changed and by:
            _write_audit("resume", name, by=by, note="Resumed.")
    log.info("subscription.resumed", subscription=name)


def _write_audit(action: str, name: str, *, by: str, note: str) -> None:
    selection = f"subscription {name}"
    store.write_audit(by=by, action=f"subscription-{action}", selection=selection, ids=[], note=note, details={})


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
# partition. A worker could not settle a delivery that has moved, so none may be leased.
MOVE_DELIVERIES = f"""
WITH moved AS (DELETE FROM jobs_delivery WHERE subscription_id = %(subscription)s RETURNING *)
INSERT INTO jobs_delivery (subscription_id, part, message_id, published_at, event_id, key, visible_at, delayed,
                           receive_count, lease_token, first_received_at, failures, priority, waits_for_key)
SELECT subscription_id, {routing.partition_of("key", partitions="%(partitions)s")}, message_id, published_at, event_id,
       key, visible_at, delayed, receive_count, lease_token, first_received_at, failures, priority, waits_for_key
FROM moved ORDER BY moved.id
"""  # noqa: S608
LEASED = """
SELECT count(*) FROM jobs_delivery
WHERE subscription_id = %s AND lease_token IS NOT NULL AND visible_at > clock_timestamp()
"""
WAIT_SECONDS = 0.5  # between two looks at the running effects


def repartition(*, name: str, partitions: int, on_wait: Callable[[int], None] = lambda running: None) -> int:
    """Changes the number of partitions while the system runs, and keeps the order of every key.

    If external side effects are running, it pauses the subscription until they have ended, and calls `on_wait` with
    their number. Then publishers and workers wait while the waiting deliveries move. Returns how many deliveries
    moved. Raises ValueError.
    """
    if not 1 <= partitions <= MAX_PARTITIONS:
        raise ValueError(f"partitions must be from 1 to {MAX_PARTITIONS:,}.")
    subscription = Subscription.objects.get(name=name)
    moved = _move_unless_leased(subscription.pk, partitions)
    if moved is None:
        with _paused(subscription):
            if running := fetch_value(LEASED, [subscription.pk]):
                on_wait(running)
            while moved is None:
                time.sleep(WAIT_SECONDS)
                if not fetch_value(LEASED, [subscription.pk]):
                    moved = _move_unless_leased(subscription.pk, partitions)
    log.info("subscription.repartitioned", subscription=name, partitions=partitions, moved=moved)
    return moved


def _move_unless_leased(subscription: int, partitions: int) -> int | None:
    with transaction.atomic():
        execute(LOCK_DELIVERIES)
        if fetch_value(LEASED, [subscription]):
            return None
        Subscription.objects.filter(pk=subscription).update(partitions=partitions)
        create_partition_rows()
        return execute(MOVE_DELIVERIES, {"subscription": subscription, "partitions": partitions})


@contextmanager
def _paused(subscription: Subscription) -> Iterator[None]:
    pause(name=subscription.name)
    try:
        yield
    finally:
        if subscription.paused_at is None:
            resume(name=subscription.name)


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
        execute("DELETE FROM jobs_partition WHERE subscription_id = %s", [subscription.pk])
        subscription.delete()
    # Apart, because a redrive locks its dead letters before it writes deliveries.
    sent = DeadLetter.objects.filter(subscription_name=name, outcome=RedriveOutcome.SENT).values_list("pk", flat=True)
    if dead_letters := list(sent):
        store.refuse(dict.fromkeys(dead_letters, "its subscription was removed"))
    log.info("subscription.removed", subscription=name, waiting=removed)
    return removed


# The messages of the log that a subscription has not applied. An operator decides about its dead letters separately.
IS_UNAPPLIED = f"""
s.id = %(subscription)s AND s.message_types ? m.type AND coalesce(m.attributes ->> 'only_for', s.name) = s.name
AND NOT EXISTS {ledger.row_of("s.name", "m.event_id")}
AND NOT EXISTS (SELECT FROM {dead_letter_rows.of_event("m.event_id")} l WHERE l.subscription_name = s.name)
"""
OLDER_THAN_LEDGER = f"""
SELECT count(*) FROM jobs_message m, jobs_subscription s
WHERE m.published_at >= %(since)s AND m.published_at < statement_timestamp() - %(retention)s AND {IS_UNAPPLIED}
"""  # noqa: S608
END_OF_LOG = "SELECT max(published_at), max(id) FROM jobs_message WHERE published_at >= %s"
# Queues one page of the log, which it reads in the order of its index. Returns where the page ends, and its count.
REPLAY_PAGE = f"""
WITH page AS MATERIALIZED (
    SELECT id, published_at, event_id, type, key, attributes FROM jobs_message
    WHERE (published_at, id) > (%(after_time)s, %(after_id)s::bigint) AND published_at <= %(last_time)s
    ORDER BY published_at, id LIMIT %(limit)s
),
queued AS (
    INSERT INTO jobs_delivery (subscription_id, part, message_id, published_at, event_id, key, priority)
    SELECT s.id, {routing.partition_of("k.key", partitions="s.partitions")}, m.id, m.published_at, m.event_id, k.key,
           {priorities.OF_MESSAGE}
    FROM page m, jobs_subscription s,
         LATERAL (SELECT {routing.salted("m.key", message_id="m.id", salt="s.salt")} AS key) k
    WHERE m.id <= %(last_id)s::bigint AND {IS_UNAPPLIED}
    RETURNING 1
)
SELECT published_at, id, (SELECT count(*) FROM queued) FROM page ORDER BY published_at DESC, id DESC LIMIT 1
"""  # noqa: S608


def replay(*, name: str, since: datetime, told: str = "", progress: Callable[[int], None] = lambda queued: None) -> int:
    """Queues the messages of the log from `since` on that the subscription has not applied. Returns their number.

    The subscription is paused meanwhile. Messages published during the replay come after the replayed ones. Raises
    ValueError if the subscription has a backlog, because its messages would be queued twice, and for messages that the
    ledger may have forgotten, unless `told` names who agreed to process them again.
    """
    subscription = Subscription.objects.get(name=name)
    retention = settings.LEDGER_RETENTION
    selection = {"subscription": subscription.pk, "since": since, "retention": retention}
    if not told.strip() and (old := fetch_value(OLDER_THAN_LEDGER, selection)):
        raise ValueError(
            f"The replay includes {count_of(old, 'message')} older than {retention.days} days, which may be processed a"
            " second time. Choose a later time, or name who agreed to that with --told."
        )
    was_paused = subscription.paused_at is not None
    pause(name=name)
    if waiting := fetch_value("SELECT count(*) FROM jobs_delivery WHERE subscription_id = %s", [subscription.pk]):
        if not was_paused:
            resume(name=name)
        raise ValueError(f"{name} has {count_of(waiting, 'waiting message')}. Replay when the queue is empty.")
    queued = 0
    for count in _queue_unapplied(subscription.pk, since):
        queued += count
        progress(queued)
    _move_behind_replayed(subscription.pk)
    if not was_paused:
        resume(name=name)
    log.info("subscription.replayed", subscription=name, since=since.isoformat(), queued=queued, told=told)
    return queued


def _queue_unapplied(subscription: int, since: datetime) -> Iterator[int]:
    """Queues the unapplied messages that the log has now, a page at a time. Yields how many each page had."""
    with transaction.atomic():
        execute(LOCK_DELIVERIES)  # now every message of the log is visible
        [(last_time, last_id)] = fetch_tuples(END_OF_LOG, [since])
    selection = {"subscription": subscription, "last_time": last_time, "last_id": last_id, "limit": REPLAY_BATCH}
    after_time, after_id = since, 0
    while rows := fetch_in_index_order(REPLAY_PAGE, {**selection, "after_time": after_time, "after_id": after_id}):
        [(after_time, after_id, count)] = rows
        yield count


def _move_behind_replayed(subscription: int) -> None:
    """Gives all deliveries new ids in the order of the log, so that the replayed ones come first."""
    with transaction.atomic():
        execute(LOCK_DELIVERIES)
        partitions = fetch_value("SELECT partitions FROM jobs_subscription WHERE id = %s", [subscription])
        execute(
            MOVE_DELIVERIES.replace("ORDER BY moved.id", "ORDER BY moved.message_id"),
            {"subscription": subscription, "partitions": partitions},
        )
