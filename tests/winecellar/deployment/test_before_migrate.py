"""What an operator sees who forgot `migrate`, or whose database does not answer: one line that says what to do."""

import logging
from collections.abc import Iterator

import psycopg
import pytest
from django.db import OperationalError, connection, connections
from django.test import Client

from tests.helpers import databases
from winecellar.cli import manage
from winecellar.web import health, middleware

pytestmark = pytest.mark.django_db(transaction=True)
MIGRATE = "Run manage.py migrate."


@pytest.fixture
def empty_database(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """A database without tables, in place of the tests' own."""
    name = f"{connection.settings_dict['NAME']}_empty"
    databases.drop(name)
    with psycopg.connect(databases.url(), autocommit=True) as session:
        session.execute(f'CREATE DATABASE "{name}"')
    unchecked = health._MigrationCheck()
    monkeypatch.setattr(health, "is_migrated", unchecked)
    monkeypatch.setattr(middleware, "is_migrated", unchecked)
    with databases.connected_to(name):
        yield
    databases.drop(name)


@pytest.mark.slow
@pytest.mark.cases(5)
@pytest.mark.parametrize(
    ("command", "code"),
    [
        ("status", 2),  # 1 would be a warning
        ("status --json", 2),
        ("incidents", 1),
        ("subscriptions", 1),
        ("dead_letters groups", 1),
        ("run_worker --until-empty", 1),
        ("run_job message-months", 1),
        ("create_feed_key mch_1", 1),
        ("list_feed_keys", 1),
        ("make_roles", 1),
        ("createsuperuser --no-input --email ops@cellar.example", 1),
    ],
)
def test_before_migrate_a_command_says_what_to_run(
    empty_database: None, capfd: pytest.CaptureFixture[str], command: str, code: int
) -> None:
    assert manage("manage.py", command.split()) == code
    last = capfd.readouterr().err.splitlines()[-1]
    assert last.endswith(f"migrations have not been applied to the database. {MIGRATE}")


@pytest.mark.slow
def test_before_migrate_the_doctor_says_it_once_and_not_for_each_table(
    empty_database: None, capfd: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit) as ended:
        manage("manage.py", ["doctor", "--no-color"])
    assert ended.value.code == 1
    output = capfd.readouterr().out
    assert output.count(MIGRATE) == 1
    assert output.count("FAIL") <= 2, output  # the tests' server runs without fsync


@pytest.mark.parametrize("path", ["/", "/wines"])
def test_before_migrate_a_page_says_what_to_run(empty_database: None, path: str) -> None:
    response = Client(raise_request_exception=False).get(path)
    assert response.status_code == 503
    assert "manage.py migrate" in response.content.decode()


@pytest.mark.parametrize(("command", "code"), [("status", 2), ("migrate", 1), ("incidents", 1)])
def test_a_database_that_does_not_answer_is_named_with_the_reason(
    monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str], command: str, code: int
) -> None:
    def refuse(*_: object) -> None:
        raise OperationalError("connection failed: port 5432 failed: Connection refused\n\tIs the server running?")

    with monkeypatch.context() as patch:
        patch.setattr(type(connections["default"]), "ensure_connection", refuse)
        assert manage("manage.py", [command]) == code
    (line,) = capfd.readouterr().err.splitlines()
    assert "port 5432 failed: Connection refused" in line
    assert "DATABASE_URL" in line


@pytest.mark.slow
def test_an_error_of_ours_keeps_its_traceback(monkeypatch: pytest.MonkeyPatch) -> None:
    def misspell(*_: object) -> None:
        with connection.cursor() as cursor:
            cursor.execute("SELECT FROM no_such_table")

    monkeypatch.setattr("jobs.management.commands.status.read_metrics", misspell)
    with pytest.raises(Exception, match="no_such_table"):
        manage("manage.py", ["status"])


def outages(caplog: pytest.LogCaptureFixture) -> list[str]:
    events = [record.msg.get("event") for record in caplog.records if isinstance(record.msg, dict)]
    return [str(event).removeprefix("database.") for event in events if str(event).startswith("database.")]


@pytest.mark.slow
def test_a_web_server_logs_the_cause_of_an_outage_once_and_its_end_once(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.INFO)

    def refuse(*_: object, **__: object) -> None:
        raise OperationalError("Connection refused")

    with monkeypatch.context() as patch:
        patch.setattr("pricing.search.results.find", refuse)
        assert [Client().get("/wines").status_code for _ in range(3)] == [503, 503, 503]
        assert outages(caplog) == ["unavailable"]
    assert Client().get("/wines").status_code == 200
    assert outages(caplog) == ["unavailable"], "this thread had a connection all along"
    connection.close()
    assert [Client().get("/wines").status_code for _ in range(3)] == [200, 200, 200]
    assert outages(caplog) == ["unavailable", "available"]


@pytest.mark.slow
def test_a_read_only_database_does_not_end_an_outage(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.INFO)
    form = {"login": "alice@cellar.example", "password": "wrong"}
    connection.close()
    with pytest.MonkeyPatch.context() as patch:  # also for the connections that replace a read-only one
        patch.setitem(connection.settings_dict["OPTIONS"], "options", "-c default_transaction_read_only=on")
        try:
            for _ in range(2):
                assert Client().post("/sign-in", form).status_code == 503
                assert Client().get("/wines").status_code == 200
            assert outages(caplog) == ["unavailable"]
        finally:
            connection.close()
    assert Client().get("/wines").status_code == 200
    assert outages(caplog) == ["unavailable", "available"]
