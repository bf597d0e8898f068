"""Changes subscriptions for operators.

Guarantee: repartitioning and replaying lock out all publishers and workers while they change the order of deliveries,
and give the deliveries new ids, so that no worker's low-water mark has passed them.
"""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime

import structlog
from django.db import transaction
from django.db.models.functions import Now

from jobs.dead_letters import store
from jobs.lib.database import execute, fetch_tuples, fetch_value
from jobs.lib.plurals import count_of
from jobs.models import DeadLetter, Subscription
from jobs.models.dead_letters import RedriveOutcome
from jobs.subscriptions import load_routes

log = structlog.get_logger(__name__)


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
