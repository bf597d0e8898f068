"""Keeps the subscriptions in the database as the code declares them."""

from __future__ import annotations

from jobs.lib.database import execute
from jobs.models import Subscription
from jobs.queue.months import ensure_message_partitions
from jobs.subscriptions import load_routes

CREATE_PARTITION_ROWS = """
INSERT INTO jobs_partition (subscription_id, part)
SELECT id, generate_series(0, partitions - 1) FROM jobs_subscription
EXCEPT SELECT subscription_id, part FROM jobs_partition
ORDER BY 1, 2 ON CONFLICT DO NOTHING
"""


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
        declared = {"message_types": list(route.message_types), "ordered": route.ordered, "salt": route.salt}
        if any(getattr(subscription, name) != value for name, value in declared.items()):
            Subscription.objects.filter(pk=subscription.pk).update(**declared)


def subscription_ids() -> dict[str, int]:
    return dict(Subscription.objects.values_list("name", "id"))
