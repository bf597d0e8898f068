"""Keeps the stored subscriptions as the code declares them, and lets publishers make up for a missed `migrate`."""

from __future__ import annotations

from dataclasses import dataclass

from django.db import transaction

from jobs.lib.database import execute
from jobs.lib.logs import Logger
from jobs.messages import is_task
from jobs.models import Subscription
from jobs.queue.months import ensure_message_partitions
from jobs.subscriptions import load_routes

log = Logger(__name__)

CREATE_PARTITION_ROWS = """
INSERT INTO jobs_partition (subscription_id, part)
SELECT id, generate_series(0, partitions - 1) FROM jobs_subscription
EXCEPT SELECT subscription_id, part FROM jobs_partition
ORDER BY 1, 2 ON CONFLICT DO NOTHING
"""


@dataclass
class RouteComparison:
    """What `find_unmigrated_types` has returned in this process, or None before it has compared."""

    unmigrated_types: dict[str, list[str]] | None = None


comparison = RouteComparison()


def ensure_subscriptions() -> dict[str, int]:
    """Creates missing subscriptions and returns the ids by name. Each worker starts with it.

    It changes no existing ones, so that a worker of an earlier release does not undo what newer code has declared.
    """
    ensure_message_partitions()
    return _create_missing()


def _create_missing() -> dict[str, int]:
    routes = load_routes()
    ids = subscription_ids()
    missing = [
        Subscription(
            name=route.name,
            message_types=route.subscribed_types,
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
    create_partition_rows()
    return {name: ids[name] for name in routes}


def create_partition_rows() -> None:
    """Creates the missing rows of jobs_partition, which batches lock."""
    execute(CREATE_PARTITION_ROWS)


def update_subscriptions() -> None:
    """Updates the message types, order and salt of subscriptions that the code declares differently."""
    routes = load_routes()
    for subscription in Subscription.objects.filter(name__in=routes):
        route = routes[subscription.name]
        declared = {"message_types": route.subscribed_types, "ordered": route.ordered, "salt": route.salt}
        if any(getattr(subscription, name) != value for name, value in declared.items()):
            Subscription.objects.filter(pk=subscription.pk).update(**declared)
    comparison.unmigrated_types = {}


def find_unmigrated_types() -> dict[str, list[str]]:
    """Returns, by route, the declared message types that its subscription lacks, or all if it has no subscription.

    Tasks are left out, since `enqueue` creates the subscriptions that it needs.
    """
    stored = dict(Subscription.objects.values_list("name", "message_types"))
    unmigrated = {}
    for name, route in load_routes().items():
        lacking = set(route.subscribed_types) - set(stored.get(name, ()))
        if types := sorted(type_ for type_ in lacking if not is_task(type_)):
            unmigrated[name] = types
    return unmigrated


def prepare_to_publish() -> dict[str, list[str]]:
    """Creates missing subscriptions, and returns the types that each gets from this process besides its stored ones.

    Call it in the publisher's transaction. It runs no query once one such transaction has committed. The types are not
    stored, so that a process of an earlier release does not undo what newer code has declared.
    """
    if comparison.unmigrated_types is not None:
        return comparison.unmigrated_types

    unmigrated = find_unmigrated_types()
    if unmigrated:
        _create_missing()
    transaction.on_commit(lambda: _remember(unmigrated))
    return unmigrated


def _remember(unmigrated: dict[str, list[str]]) -> None:
    if unmigrated and comparison.unmigrated_types is None:
        problem = "These routes have changed. They get this process's messages. Run manage.py migrate."
        log.warning("route.not_migrated", routes=", ".join(unmigrated), problem=problem)
    comparison.unmigrated_types = unmigrated


def subscription_ids() -> dict[str, int]:
    return dict(Subscription.objects.values_list("name", "id"))
