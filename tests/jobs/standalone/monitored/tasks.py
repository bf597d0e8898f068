import asyncio
import multiprocessing
import os
import signal
import time
from datetime import timedelta

import django
from django.core.cache import caches
from django.db import connection, transaction

from jobs.errors import PermanentError, ThrottledError
from jobs.tasks import atomic, task_options

from . import set_up

if django.VERSION < (6, 0):
    from django_tasks import task
else:
    from django.tasks import task

briefly = task_options(time_limit=timedelta(seconds=0.2))


@task
def work():
    set_up.emit("worked")


@task
@atomic
def work_atomically():
    pass


@task
def fail():
    raise KeyError("price")


@task
def lose_connection():
    raise ConnectionError


@task
def give_up():
    raise PermanentError


@task
def stay_throttled():
    raise ThrottledError("slow down", retry_after=0.01)


@task
def crash():
    os.kill(os.getpid(), signal.SIGKILL)


@task
@briefly
def hang():
    time.sleep(600)


@task
@atomic
def fail_atomically():
    raise KeyError("price")


@task
async def fail_async():
    raise KeyError("price")


@task
@briefly
async def hang_async():
    await asyncio.sleep(600)


def session(_=None):
    with connection.cursor() as cursor:
        cursor.execute("SELECT pg_backend_pid()")
        return cursor.fetchone()[0]


def cache_client():
    return id(caches["default"])


@task
def use_pool():
    with transaction.atomic():
        own = session()
        with multiprocessing.get_context("fork").Pool(1) as pool:
            assert own not in pool.map(session, range(3))
            assert pool.apply(cache_client) != cache_client()
        assert session() == own
