"""Tasks for test_children.py. They tell the test what they do through files in its folder."""

import asyncio
import ctypes
import logging
import os
import random
import signal
import subprocess
import sys
import time
import uuid
from datetime import timedelta
from pathlib import Path
from typing import Any

from django.conf import settings
from django.core.cache import caches
from django.db import connection, transaction

from jobs.errors import TransientError
from jobs.tasks import atomic, task_options
from jobs.tasks.api import task_finished
from jobs.worker.external.children import child
from tests.helpers.jobs.tasks.examples import customer, task

leaked: list[bytes] = []
child.IDLE_SECONDS = float(os.environ.get("TEST_IDLE", child.IDLE_SECONDS))


class PickyError(TransientError):
    """Pickle cannot restore it, since its constructor has other arguments than it passes on."""

    def __init__(self, *, seconds: float) -> None:
        super().__init__("not now", retry_after=seconds)


def note(file: str, line: object) -> None:
    with Path(file).open("a") as notes:
        notes.write(f"{line}\n")


@task
def identify(size: int = 0) -> dict[str, Any]:
    connection.ensure_connection()
    return {"pid": os.getpid(), "session": connection.connection.info.backend_pid, "filling": "x" * size}


@task
def quick(file: str, number: int) -> None:
    note(file, number)


@task
def wait(file: str) -> None:
    """Notes its process, and waits until the test creates FILE.go."""
    note(file, os.getpid())
    while not Path(f"{file}.go").exists():
        time.sleep(0.02)


@task
def wait_beside(file: str) -> None:
    """Waits only in the process of the task that has noted itself in this file."""
    if str(os.getpid()) in Path(file).read_text().split():
        time.sleep(600)


@task
def crash(how: str) -> None:
    if how == "segfault":
        ctypes.string_at(0)
    elif how == "exit":
        os._exit(3)
    elif how == "sys.exit":
        sys.exit(4)
    os.kill(os.getpid(), signal.SIGKILL)  # as the kernel does when it is out of memory


@task(takes_context=True)
def kill_the_worker_once(context: Any) -> None:
    if context.attempt == 1:
        os.kill(int(context.task_result.worker_ids[-1].rpartition(":")[2]), signal.SIGKILL)
        time.sleep(600)


@task
def keep_the_gil(file: str, seconds: int) -> None:
    note(file, os.getpid())
    ctypes.PyDLL(None).sleep(seconds)


@task
async def hang_async(file: str) -> None:
    try:
        await asyncio.sleep(9999)
    finally:
        await asyncio.sleep(0.1)
        note(file, "cleaned up")


@task
def convert_video(file: str, *, waits: bool) -> None:
    """Starts a program through a shell that does not wait for it. That program ignores SIGTERM."""
    subprocess.run(["/bin/sh", "-c", 'trap "" TERM; sleep 600 & echo $! >> "$0"', file], check=True)
    if waits:
        time.sleep(600)


@task
def use_signals() -> bool:
    rang = []
    signal.signal(signal.SIGALRM, lambda *_: rang.append(True))
    signal.raise_signal(signal.SIGALRM)
    signal.alarm(600)
    return bool(rang)


@task
def read_alarm() -> int:
    return signal.alarm(0)


@task
def run_a_program() -> int:
    subprocess.run(["/bin/sh", "-c", ":"], check=True)
    return os.getpid()


@task
def leave_a_transaction_open(how: str) -> None:
    if how == "atomic":
        transaction.atomic().__enter__()
    else:
        connection.cursor().execute("BEGIN")


@task
def leak(megabytes: int) -> int:
    leaked.append(b"x" * megabytes * 2**20)
    return os.getpid()


@task
def be_picky() -> None:
    raise PickyError(seconds=3600)


@task
def serve_customer(file: str, name: str) -> None:
    """Connects a receiver in its process, which notes the stored status and the context that it finds."""

    def note_end(task_result: Any, **_: Any) -> None:
        stored = task_result.task.get_result(task_result.id)
        note(file, f"{stored.status} {customer.get('nobody')} {sys.exc_info()[0]}")

    task_finished.connect(note_end, weak=False, dispatch_uid="serve_customer")
    customer.set(name)
    if name == "mallory":
        raise ValueError(name)


@task
@task_options(time_limit=timedelta(seconds=1), max_attempts=1)
def hang_briefly(file: str) -> None:
    wait.call(file)


@task
@task_options(time_limit=timedelta(seconds=1), max_attempts=1)
async def hang_briefly_async(file: str) -> None:
    await hang_async.acall(file)


@task
@task_options(time_limit=timedelta(hours=1))
def wait_for_long(file: str) -> None:
    wait.call(file)


@task
@atomic
def quick_atomic(file: str, number: int) -> None:
    note(file, number)


ADD_POINT = "UPDATE test_effect SET seq = seq + 1"


def give_up(*_: object) -> None:
    raise TimeoutError


@task
def add_point(how: str = "") -> None:
    """Runs a statement that waits for as long as the test locks the row."""
    if how == "alarm":
        signal.signal(signal.SIGALRM, give_up)
        signal.alarm(1)
    connection.cursor().execute(ADD_POINT)


@task
def add_point_in_a_program(psql: str, url: str) -> None:
    subprocess.run([psql, url, "-c", ADD_POINT], check=True)


@task
def lock_and_forget() -> None:
    connection.cursor().execute(f"BEGIN; {ADD_POINT}")


@task
def identify_cache() -> str:
    return vars(caches["default"]).setdefault("mark", str(uuid.uuid4()))


@task
def draw_numbers(file: str) -> list[float]:
    import numpy as np

    wait.call(file)
    return [random.random(), np.random.random(), *(generator.random() for generator in settings.GENERATORS)]


@task
def read_certificate() -> str:
    return Path(settings.FOLDER.name, "client.pem").read_text()


@task
def ask_service(file: str) -> int:
    """Returns the port from which this process talks to the service, and logs through the project's thread."""
    wait.call(file)
    logging.getLogger("queued").warning("asked by %s", os.getpid())
    return settings.SERVICE.getsockname()[1]
