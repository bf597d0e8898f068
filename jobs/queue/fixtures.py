"""Keeps the queue in order while `loaddata` writes its rows. `apps.py` connects these receivers.

Django saves such rows as `raw`. No worker may run meanwhile, since workers remember the ids of subscriptions.
"""

from __future__ import annotations

from typing import Any

from django.db import DEFAULT_DB_ALIAS
from django.db.models import Max

from jobs.lib.database import execute
from jobs.models import Delivery, LoggedMessage, Subscription
from jobs.queue.declared import create_partition_rows

ADVANCE = "SELECT setval(%(sequence)s, greatest(nextval(%(sequence)s) - 1, %(id)s))"


def make_room_for_subscription(instance: Subscription, raw: bool, using: str, **_: Any) -> None:
    """Gives a subscription that `migrate` has created its id from the fixture, since loaded deliveries use that."""
    if not raw or using != DEFAULT_DB_ALIAS or instance.pk is None:
        return
    if Subscription.objects.filter(pk=instance.pk).exclude(name=instance.name).exists():
        highest = Subscription.objects.aggregate(highest=Max("pk"))["highest"]
        _renumber(instance.pk, to=highest + 1)
    namesake = Subscription.objects.filter(name=instance.name).exclude(pk=instance.pk).first()
    if namesake:
        _renumber(namesake.pk, to=instance.pk)


def _renumber(subscription_id: int, *, to: int) -> None:
    execute("UPDATE jobs_subscription SET id = %s WHERE id = %s", [to, subscription_id])
    execute("UPDATE jobs_delivery SET subscription_id = %s WHERE subscription_id = %s", [to, subscription_id])
    execute("DELETE FROM jobs_partition WHERE subscription_id = %s", [subscription_id])


def complete_subscription(raw: bool, using: str, **_: Any) -> None:
    """Creates the rows of jobs_partition, which has no model and is therefore in no fixture."""
    if raw and using == DEFAULT_DB_ALIAS:
        create_partition_rows()


def advance_sequence(instance: LoggedMessage | Delivery, raw: bool, using: str, **_: Any) -> None:
    """Lets new rows come after a loaded one. Django does that only for a model with an AutoField."""
    if raw and using == DEFAULT_DB_ALIAS:
        execute(ADVANCE, {"sequence": f"{instance._meta.db_table}_id", "id": instance.id})
