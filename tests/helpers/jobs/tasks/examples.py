"""Tasks for the tests. They write to test_effect."""

import time
from contextlib import suppress
from contextvars import ContextVar
from datetime import timedelta
from pathlib import Path
from typing import Any

import django
from asgiref.sync import sync_to_async
from django.db import IntegrityError, connection, transaction
from django.utils import timezone, translation

from jobs.errors import PermanentError
from jobs.models import Breaker, TaskRecord
from jobs.tasks import atomic, cancel, task_options

if django.VERSION < (6, 0):
    from django_tasks import task
else:
    from django.tasks import task

BACKEND = "jobs.tasks.backend.QueueBackend"
TASKS = {
    "default": {"BACKEND": BACKEND, "QUEUES": ["default", "emails"], "OPTIONS": {"MAX_ATTEMPTS": 2}},
    "any": {"BACKEND": BACKEND, "QUEUES": [], "OPTIONS": {"THREADS": 1}},
}
broken: set[str] = set()  # the names for which `write` fails
calls: list[str] = []
customer: ContextVar[str] = ContextVar("customer")


def _write(name: str, key: str = "") -> str:
    calls.append(name)
    customer.set(name)
    with connection.cursor() as cursor:
        cursor.execute("INSERT INTO test_effect (event_id, key) VALUES (%s, %s)", [name, key])
    if name in broken:
        raise ValueError(f"{name} is broken\x00")
    return name.upper()


@task
def write(name: str) -> str:
    with transaction.atomic():
        return _write(name)


@task
def write_without_transaction(name: str) -> str:
    return _write(name)


@task
@atomic(ordered_by="key")
def write_atomic(name: str, key: str | None = None) -> str:
    return _write(name, key or "")


@task
async def write_async(name: str) -> str:
    return await sync_to_async(write.call)(name)


@task
@atomic
async def write_atomic_async(name: str) -> str:
    return await sync_to_async(_write)(name)


WRITERS = [write, write_atomic, write_async, write_atomic_async]


@task
def echo(*args: Any, **kwargs: Any) -> Any:
    return [args, kwargs]


@task(takes_context=True)
def describe(context: Any) -> list[Any]:
    stored = describe.get_result(context.task_result.id)
    return [context.task_result.id, context.attempt, stored.status, stored.attempts]


@task(takes_context=True)
@atomic(ordered_by="key")
def describe_atomic(context: Any, key: int) -> list[Any]:
    return [context.task_result.id, context.attempt]


@task
@atomic(ordered_by=lambda name: name[0])
def fan_out(name: str) -> str:
    child = write.enqueue(f"child of {name}")
    _write(name)
    return child.id


@task
def refuse() -> None:
    raise PermanentError("never")


@task
def return_object() -> object:
    calls.append("object")
    return object()


@task
def return_odd_values() -> list[Any]:
    return ["\x00", 1e100, {"b": 1, "a": 2}]


@task
@atomic
def hide_a_conflict() -> None:
    Breaker.objects.create(name="twice")
    with suppress(IntegrityError):
        Breaker.objects.create(name="twice")


@task
def session_id() -> int:
    connection.ensure_connection()
    return connection.connection.info.backend_pid


@task
def wait_for(file: str) -> None:
    while not Path(file).exists():
        time.sleep(0.02)


@task
def speak_german() -> None:
    translation.activate("de")
    timezone.activate("Europe/Berlin")
    customer.set("alice")


@task
def read_state() -> list[str]:
    return [translation.get_language(), timezone.get_current_timezone_name(), customer.get("")]


@task
@atomic
def speak_german_atomic() -> None:
    speak_german.call()


@task
@atomic
def read_state_atomic() -> list[str]:
    return read_state.call()


@task
@atomic(ordered_by="key")
def cancel_the_last(key: str) -> None:
    cancel(TaskRecord.objects.latest("enqueued_at").event_id)


@task
@task_options(max_attempts=3, retry_backoff=timedelta(days=10))
def write_patiently(name: str) -> str:
    return _write(name)


@task
@task_options(max_attempts=3, retry_backoff=timedelta(days=10))
@atomic(ordered_by="name")
def write_patiently_atomic(name: str) -> str:
    return _write(name)


@task
@task_options(max_attempts=1)
def write_once(name: str) -> str:
    return _write(name)


@task
@task_options(max_attempts=1, time_limit=timedelta(milliseconds=50))
@atomic(ordered_by="key")
def overstay(how: str, key: str) -> None:
    _write(how)
    with connection.cursor() as cursor:
        if how == "in a statement":
            cursor.execute("SELECT pg_sleep(600)")
        while how == "in many statements":
            cursor.execute("SELECT 1")
    time.sleep(0.06)


@task
@task_options(unique=True)
def count_effects(name: str, details: Any = None) -> int:
    """Returns how many effects it sees."""
    calls.append(name)
    if name in broken:
        raise ValueError(f"{name} is broken")
    with connection.cursor() as cursor:
        cursor.execute("SELECT count(*) FROM test_effect")
        return cursor.fetchone()[0]


@task
@task_options(unique="name")
@atomic(ordered_by="name")
def count_effects_atomic(name: str, details: Any = None) -> int:
    return count_effects.call(name)


@task(takes_context=True)
@task_options(unique=lambda email: email and email.lower())
def greet(context: Any, email: str | None) -> None: ...


@task(takes_context=True)
@task_options(unique=True)
def fail_once(context: Any, file: str) -> None:
    wait_for.call(file)
    if context.attempt == 1:
        raise ValueError("not yet")


@task(takes_context=True)
def log_in(context: Any, user: str, password: str, **more: Any) -> None:
    raise PermanentError(f"GET https://example.com/?user={user}&token={password} failed")


@task
@task_options(max_attempts=1)
def query_as(role: str) -> None:
    """Opens a connection of its own, as a new child does."""
    other = connection.copy()
    other.settings_dict["USER"] = role
    try:
        other.cursor().execute("SELECT 1")
    finally:
        other.close()


@task
@task_options(one_at_a_time="key")
def write_alone(name: str, key: str | None = None) -> str:
    return _write(name, key or "")


@task
@task_options(one_at_a_time="key")
def count_up(file: str, key: str) -> None:
    """Loses a count if two calls overlap."""
    count = int(Path(file).read_text())
    time.sleep(0.01)
    Path(file).write_text(str(count + 1))


@task
@task_options(one_at_a_time="account")
def sync(account: int, seconds: float = 0) -> None:
    time.sleep(seconds)
