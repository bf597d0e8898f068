"""Turns the names of `run_worker NAME …` into the subscriptions that the worker serves."""

from collections.abc import Sequence

from jobs.dead_letters.redrive import RUN_REDRIVE
from jobs.routes import task_queues
from jobs.subscriptions import load_routes


class UnknownNameError(LookupError):
    """A name is neither that of a subscription nor that of a queue of tasks."""


def select_subscriptions(names: Sequence[str]) -> list[str]:
    """Returns the named subscriptions, those of the named queues of tasks, and the one that runs redrives.

    Without names, it returns none, which means all.
    """
    if not names:
        return []
    routes = load_routes()
    queues = task_queues()
    if unknown := sorted(set(names) - routes.keys() - queues.keys()):
        message = f"There is no subscription {', '.join(unknown)}. Subscriptions: {', '.join(routes)}."
        if queues:
            message += f" Queues of tasks: {', '.join(queues)}."
        raise UnknownNameError(message)

    selected = {name for name in names if name in routes}
    # By the types of messages, since a project can replace our routes with some of other names.
    message_types = {RUN_REDRIVE}
    for queue in set(names) - selected:
        message_types.update(queues[queue])
    selected.update(route.name for route in routes.values() if message_types.intersection(route.message_types))
    return sorted(selected)
