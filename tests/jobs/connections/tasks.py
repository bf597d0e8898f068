"""Tasks that note their start in a file, as if they sent an email, and then use a database."""

from datetime import timedelta

from asgiref.sync import sync_to_async
from django.db import connections

from jobs.tasks import atomic, task_options
from tests.jobs.tasks.examples import task
from tests.processes.child_tasks import note, wait

TIME_LIMIT = timedelta(seconds=2)


def query(alias: str) -> None:
    connections[alias].cursor().execute("SELECT 1")


@task
@task_options(time_limit=TIME_LIMIT)
def send_then_query(file: str) -> None:
    note(file, "ordinary")
    query("second")


@task
@task_options(time_limit=TIME_LIMIT)
async def send_then_await(file: str) -> None:
    note(file, "async")
    await sync_to_async(query)("second")


@task
@task_options(max_attempts=2)
@atomic
def send_then_query_atomic(file: str) -> None:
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
def read_options() -> dict[str, str]:
    query("second")
    return connections["second"].connection.info.get_parameters()
