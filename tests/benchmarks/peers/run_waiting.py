"""Makes tasks wait in a project that has only the queue, for the benchmark `waiting`. Runs the function named."""

# ruff: noqa: E402 (Django is set up before its models are imported)

import os
import sys
import time
from collections.abc import Iterator
from datetime import timedelta

os.environ |= {
    "DJANGO_SETTINGS_MODULE": "django_peers_settings",
    "BENCH_BACKEND": "jobs",
    "BENCH_QUEUES": "default other",
}

import django

django.setup()
from django.core.management import call_command
from django.utils import timezone
from waiting_tasks import plain, sync

from jobs import maintenance
from jobs.models import Subscription
from jobs.queue import Partition, leases, settle
from jobs.tasks import enqueue_many

CHUNK = 5_000


def behind_a_key(count: int) -> None:
    enqueue_many(sync, [(["a"], {})] * (count + 1))


def delayed(count: int) -> None:
    enqueue_many(plain.using(run_after=timezone.now() + timedelta(days=30)), [([], {})] * count)


def paused(count: int) -> None:
    maintenance.pause(name="tasks-other")
    enqueue_many(plain.using(queue_name="other"), [([], {})] * count)


def retries(count: int) -> None:
    for claim in _enqueue_and_claim(count):
        settle.requeue(claim, claim.messages, delay=3_600, failure={"error_class": "ValueError", "reason": "broken"})


def dead_letters(count: int) -> None:
    details = settle.DeadLetterDetails("permanent", "ValueError", "broken", "", attempts=1)
    for claim in _enqueue_and_claim(count):
        settle.dead_letter(claim, "tasks-default", dict.fromkeys(claim.messages, details))


def _enqueue_and_claim(count: int) -> Iterator[leases.Claim]:
    enqueue_many(plain, [([], {})] * count)
    partition = Partition(Subscription.objects.get(name="tasks-default").pk, 0)
    while (claim := leases.claim(partition, batch=CHUNK)).messages:
        yield claim


def pace(count: int) -> None:
    """Enqueues two tasks a second."""
    began = time.monotonic()
    for number in range(count):
        time.sleep(max(began + number / 2 - time.monotonic(), 0))
        plain.enqueue()


def setup() -> None:
    call_command("migrate", verbosity=0)


def work() -> None:
    call_command("run_worker", with_scheduler=True)


if __name__ == "__main__":
    command, *numbers = sys.argv[1:]
    globals()[command](*map(int, numbers))
