"""The message log's months: made and dropped without blocking publishers, and filled with what had no month."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from types import SimpleNamespace
from typing import Any

import psycopg
import pytest
from django.db import OperationalError, connection, transaction
from django.utils import timezone

from jobs import scheduled_jobs
from jobs.queue import months
from jobs.worker.process.draining import drain
from tests.helpers.jobs.queue import effects, rows
from tests.helpers.processes.running import database_url
from tests.helpers.rights import acting_as
from winecellar.deployment.database_roles import Role


def table(month: datetime) -> str:
    return f"jobs_message_{month:%Y_%m}"


def exists(name: str) -> bool:
    return rows("SELECT to_regclass(%s) IS NOT NULL", name) == [(True,)]


def execute(statement: str) -> None:
    with connection.cursor() as cursor:
        cursor.execute(statement)


@pytest.fixture(autouse=True)
def _months_afterwards(queue_db: None) -> Iterator[None]:
    yield
    execute("DELETE FROM jobs_message_default")
    months.make_message_partitions()


@pytest.fixture
def reader() -> Iterator[psycopg.Connection]:
    """Reads the whole log in one transaction, as pg_dump does."""
    with psycopg.connect(database_url()) as session:
        session.execute("SELECT count(*) FROM jobs_message")
        yield session


def keep_months() -> None:
    run: Any = SimpleNamespace(fenced=transaction.atomic, progress=lambda *_, **__: None)
    scheduled_jobs.maintain_message_partitions(run)


@pytest.mark.slow
def test_messages_that_had_no_month_are_moved_and_can_be_handled_before_and_after(send: Any) -> None:
    now = timezone.now()
    past = now - timedelta(days=70)
    execute(f"DROP TABLE {table(now)}; DROP TABLE IF EXISTS {table(past)}")
    first = send("a")
    execute(
        "INSERT INTO jobs_message (published_at, event_id, type, key, body)"
        f" VALUES ('{past.isoformat()}', 'evt_past', 'thing.ignored', 'k', '{{}}')"
    )
    months.ensure_message_partitions()  # as each worker does when it starts
    assert not exists(table(now)), "its messages are still in the default partition"
    drain(["strict"])
    second = send("b")
    keep_months()
    assert rows("SELECT count(*) FROM jobs_message_default") == [(0,)]
    assert rows(f"SELECT event_id FROM {table(past)}") == [("evt_past",)]
    assert rows(f"SELECT event_id FROM {table(now)} ORDER BY id") == [(first[0],), (second[0],)]
    drain(["strict"])
    assert effects() == [first[0], second[0]]
    execute(f"DROP TABLE {table(past)}")


@pytest.mark.slow
def test_while_somebody_reads_the_log_a_month_is_left_for_later(send: Any, reader: psycopg.Connection) -> None:
    reader.rollback()
    following = table(timezone.now().replace(day=1) + timedelta(days=32))
    execute(f"DROP TABLE {following}")
    reader.execute("SELECT count(*) FROM jobs_message")
    months.ensure_message_partitions()
    assert not exists(following)
    send("a")  # nobody waits behind the attempt
    reader.rollback()
    months.ensure_message_partitions()
    assert exists(following)


@pytest.mark.slow
def test_a_month_that_is_read_is_dropped_once_it_is_free(
    reader: psycopg.Connection, monkeypatch: pytest.MonkeyPatch
) -> None:
    old = timezone.now() - timedelta(days=900)
    reader.rollback()
    first = old.replace(day=1, hour=0, minute=0, second=0, microsecond=0)
    with acting_as(Role.OWNER):
        execute(f"CREATE TABLE {table(old)} PARTITION OF jobs_message FOR VALUES FROM ('{first}') TO ('{old}')")
    reader.execute("SELECT count(*) FROM jobs_message")
    with pytest.raises(OperationalError, match="lock timeout"):
        months.drop_message_partitions(timezone.now())
    monkeypatch.setattr(scheduled_jobs, "time", SimpleNamespace(sleep=lambda _: reader.rollback()))
    keep_months()
    assert not exists(table(old))
