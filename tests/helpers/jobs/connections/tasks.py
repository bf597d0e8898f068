"""Tasks that note their start in a file, as if they sent an email, and then use a database."""

import asyncio
from datetime import timedelta

from asgiref.sync import sync_to_async
from django.db import OperationalError, connections, transaction

from jobs.models import Subscription
from jobs.tasks import atomic, task_options
from tests.helpers.jobs.tasks.examples import query_as, task
from tests.helpers.processes.child_tasks import note, wait

TIME_LIMIT = timedelta(seconds=2)


def query(alias: str) -> None:
    connections[alias].cursor().execute("SELECT 1")


@task
@task_options(time_limit=TIME_LIMIT)
def send_then_query(file: str, role: str) -> None:
    note(file, "ordinary")
    query_as.call(role)


@task
@task_options(time_limit=TIME_LIMIT)
async def send_then_await(file: str, role: str) -> None:
    note(file, "async")
    await sync_to_async(query_as.call)(role)


@task
@task_options(max_attempts=2)
def report(file: str) -> None:
    note(file, "report")
    query("second")


@task
def fall_back() -> str:
    try:
        query("second")
    except OperationalError:
        query("default")
        return "default"
    return "second"


@task
def copy_row(pk: int) -> None:
    with transaction.atomic():
        Subscription.objects.select_for_update(no_key=True).get(pk=pk)
        query("second")


@task
@task_options(max_attempts=2)
@atomic
def report_atomic(file: str) -> None:
    note(file, "atomic")
    query("second")


@task
def hold_connection(file: str) -> None:
    """Keeps a connection until the test lets it go on, and then uses it again."""
    note(f"{file}.began", "began")
    query("default")
    wait.call(file)
    query("default")


@task
async def query_in_threads() -> None:
    await asyncio.gather(*[asyncio.to_thread(query, "default") for _ in range(3)])
    await asyncio.sleep(0.05)


@task
def read_options() -> dict[str, str]:
    query("second")
    return connections["second"].connection.info.get_parameters()
