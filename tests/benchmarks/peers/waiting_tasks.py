"""The tasks of the benchmark `waiting`."""

import time

from django_tasks import task

from jobs.tasks import task_options


@task()
def plain() -> None:
    pass


@task()
@task_options(one_at_a_time="account")
def sync(account: str) -> None:
    time.sleep(1_800)
