"""Keeps the subscriptions in the database as the code declares them, and notices when they are not."""

from __future__ import annotations

import sys
from functools import lru_cache

from jobs.conf import settings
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


@lru_cache(maxsize=1_000)  # so that a process compares once, and warns once
def warn_of_missed_routes(types: tuple[str, ...], *, reached: int) -> None:
    """Logs a warning if messages of these types have reached fewer subscriptions than there are routes for them.

    It runs no query. It also imports no handlers, so it does nothing in a web server that has not loaded the routes.
    The system checks load them for `runserver` and other commands.
    """
    if all(map(is_task, types)) or settings.QUEUE_ROUTES not in sys.modules:
        return
    routes = [name for name, route in load_routes().items() if set(types) & set(route.subscribed_types)]
    if reached < len(routes):
        problem = f"Messages reached only {reached} of these routes. Run manage.py migrate."
        log.warning("route.not_migrated", routes=", ".join(routes), problem=problem)


def subscription_ids() -> dict[str, int]:
    return dict(Subscription.objects.values_list("name", "id"))
