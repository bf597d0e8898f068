"""`migrate` waits for a table no longer than MIGRATION_LOCK_LIMIT and tries again; `makemigrations` ignores texts."""

from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import timedelta
from io import StringIO
from typing import Any

import psycopg
import pytest
from django.core.management import CommandError, call_command
from django.core.management.commands import migrate
from django.db import OperationalError, connection, transaction

from pricing.models import AnyOffer
from tests.helpers import databases, loaded

pytestmark = pytest.mark.django_db(transaction=True)


@pytest.fixture
def reader() -> Iterator[psycopg.Connection]:
    """Somebody in a long transaction who has read wines: no ALTER of them gets its lock."""
    parameters = {
        k: v
        for k, v in connection.get_connection_params().items()
        if k in ("dbname", "user", "password", "host", "port")
    }
    with psycopg.connect(**parameters) as there:
        there.execute("SELECT count(*) FROM pricing_wine")
        yield there


@pytest.fixture
def run(settings: Any, monkeypatch: pytest.MonkeyPatch) -> Callable[..., str]:
    """`manage.py migrate` with one migration that alters wines; `between` runs before each try."""
    settings.MIGRATION_LOCK_LIMIT, settings.MIGRATION_LOCK_TRIES = timedelta(milliseconds=50), 3

    def run_with(between: Callable[[int], None]) -> str:
        tries = []

        def alter(self: Any, *args: Any, **options: Any) -> None:
            tries.append(1)
            between(len(tries))
            with transaction.atomic(), connection.cursor() as cursor:
                cursor.execute("ALTER TABLE pricing_wine ADD COLUMN hue text")

        monkeypatch.setattr(migrate.Command, "handle", alter)
        output = StringIO()
        call_command("migrate", stderr=output, skip_checks=True)
        return output.getvalue()

    return run_with


def drop() -> None:
    with connection.cursor() as cursor:
        cursor.execute("ALTER TABLE pricing_wine DROP COLUMN IF EXISTS hue")


def limit(of: Any = connection) -> str:
    with of.cursor() as cursor:
        cursor.execute("SHOW lock_timeout")
        return str(cursor.fetchone()[0])


@pytest.mark.slow
def test_it_gives_up_after_its_tries_and_leaves_nothing_behind(
    reader: psycopg.Connection, run: Callable[..., str]
) -> None:
    tries: list[int] = []
    with pytest.raises(OperationalError, match="lock timeout"):
        run(tries.append)
    assert tries == [1, 2, 3]
    assert limit() == "0", "whoever uses the connection next waits as ever"
    with connection.cursor() as cursor:  # the queue for the lock is empty: nobody waits behind it
        cursor.execute("SELECT count(*) FROM pg_locks WHERE NOT granted AND relation = 'pricing_wine'::regclass")
        assert cursor.fetchone() == (0,)


@pytest.mark.slow
def test_it_goes_on_once_the_table_is_free(reader: psycopg.Connection, run: Callable[..., str]) -> None:
    try:
        output = run(lambda number: reader.rollback() if number == 2 else None)
        assert output == "A table is in use. Trying again soon (attempts left: 2).\n"
    finally:
        drop()


def test_another_failure_is_not_tried_again(run: Callable[..., str]) -> None:
    tries: list[int] = []

    def fail(number: int) -> None:
        tries.append(number)
        raise OperationalError("the disk is full")

    with pytest.raises(OperationalError, match="disk"):
        run(fail)
    assert tries == [1]


def test_the_limit_is_set_on_the_database_that_is_migrated(monkeypatch: pytest.MonkeyPatch, settings: Any) -> None:
    settings.MIGRATION_LOCK_LIMIT = timedelta(seconds=2)
    other, limits = connection.copy(), []
    monkeypatch.setattr("winecellar.deployment.management.commands.migrate.connections", {"other": other})
    monkeypatch.setattr(migrate.Command, "handle", lambda *_, **__: limits.extend([limit(other), limit()]))
    with closing(other):
        call_command("migrate", database="other", skip_checks=True)
    assert limits == ["2s", "0"]


def test_a_migration_that_lost_a_deadlock_is_tried_again(run: Callable[..., str]) -> None:
    def lose_once(number: int) -> None:
        if number == 1:
            connection.cursor().execute("DO $$ BEGIN RAISE deadlock_detected; END $$")

    try:
        assert run(lose_once) == "A table is in use. Trying again soon (attempts left: 2).\n"
    finally:
        drop()


@pytest.mark.parametrize(
    ("first_missing", "squash"),
    [("0020", "0027_second_release"), ("0050", "0059_fourth_release"), ("0072", "0075_seventh_release")],
)
def test_a_database_between_two_releases_is_refused_with_the_remedy(first_missing: str, squash: str) -> None:
    with transaction.atomic(), connection.cursor() as cursor:
        cursor.execute("DELETE FROM django_migrations WHERE app = 'pricing' AND name >= %s", [first_missing])
        with pytest.raises(CommandError, match=rf"pricing\.{squash}.*with the release that began the upgrade"):
            call_command("migrate", skip_checks=True, verbosity=0)
        transaction.set_rollback(True)


@pytest.mark.soak
def test_two_hosts_can_migrate_a_new_database_at_once() -> None:
    name = f"twice_{connection.settings_dict['NAME']}"
    databases.drop(name)
    connection.cursor().execute(f'CREATE DATABASE "{name}"')
    url = databases.url(name)
    try:
        with ThreadPoolExecutor() as hosts:
            list(hosts.map(lambda _: loaded.run("manage.py", "migrate", "-v0", DATABASE_URL=url), range(2)))
        with psycopg.connect(url) as session:
            times = session.execute("SELECT DISTINCT count(*) FROM django_migrations GROUP BY app, name").fetchall()
        assert times == [(1,)]
    finally:
        databases.drop(name)


def new_migrations() -> str:
    output = StringIO()
    call_command("makemigrations", "pricing", dry_run=True, verbosity=3, stdout=output, skip_checks=True)
    return output.getvalue()


@pytest.mark.slow
def test_a_changed_text_needs_no_migration_and_appears_in_none(monkeypatch: pytest.MonkeyPatch) -> None:
    field = AnyOffer._meta.get_field("tax")
    monkeypatch.setattr(field, "help_text", "Another text.")
    monkeypatch.setattr(field, "choices", [("included", "gross")])
    assert new_migrations() == "No changes detected in app 'pricing'\n"
    monkeypatch.setattr(field, "max_length", 99)
    assert "max_length=99" in new_migrations()
    assert "Another text" not in new_migrations()
