"""Tests that another log could read the message log by logical decoding, as docs/hosting/message-log.md describes."""

import json
import re
from pathlib import Path

import psycopg
import pytest

from jobs.messages import NewMessage
from tests.helpers.processes.cluster import Sandbox
from tests.helpers.publishing import insert_messages
from tests.hosts.pgoutput import InsertedRow, read
from winecellar.embedded_postgres import ROOT

pytestmark = [pytest.mark.processes, pytest.mark.slow]
CHANGES = (
    "SELECT data FROM pg_logical_slot_{}_binary_changes('message_log', NULL, NULL,"
    " 'proto_version', '1', 'publication_names', 'message_log')"
)


def statements_of_the_page() -> list[str]:
    """Returns the SQL of the page, so that the test runs what operators are told to run."""
    page = (Path(ROOT) / "docs/hosting/message-log.md").read_text()
    (block,) = re.findall(r"```sql\n-- the message log, decoded\n(.*?)```", page, re.DOTALL)
    return [statement.strip() for statement in block.split(";") if statement.strip()]


@pytest.fixture(scope="module")
def decoded(database: Sandbox) -> Sandbox:
    for statement in statements_of_the_page():
        database.execute(statement)
    return database


def changes(database: Sandbox, how: str = "get") -> list[InsertedRow]:
    return read(bytes(data) for (data,) in database.execute(CHANGES.format(how)))


def write(connection: psycopg.Connection, *keys: str) -> list[str]:
    messages = [NewMessage("thing.happened", key, {"seq": n}) for n, key in enumerate(keys)]
    insert_messages(connection, messages)
    return [message.event_id for message in messages]


@pytest.mark.soak
def test_every_committed_message_comes_out_once_in_the_order_of_commits_and_none_that_was_undone(
    decoded: Sandbox,
) -> None:
    with (
        psycopg.connect(decoded.url) as first,
        psycopg.connect(decoded.url) as second,
        psycopg.connect(decoded.url) as undone,
    ):
        early = write(first, "a", "b")
        late = write(second, "c")
        write(undone, "d")
        second.commit()
        undone.rollback()
        first.commit()
    found = changes(decoded, "peek")
    assert [change.row["event_id"] for change in found] == late + early
    assert {change.table for change in found} == {"jobs_message"}, "a reader knows nothing of months"
    assert found == changes(decoded), "until a reader says that it has them, they come again"
    assert changes(decoded) == []


@pytest.mark.soak
def test_a_message_has_all_that_an_outbox_router_asks_for(decoded: Sandbox) -> None:
    (event_id,) = decoded.publish(1, key="wn_")
    ((change),) = changes(decoded)
    row = change.row
    assert (row["event_id"], row["key"], row["type"]) == (event_id, "wn_0", "thing.happened")
    assert json.loads(row["body"] or "") == {"seq": 0}
    assert json.loads(row["attributes"] or "") == {}


@pytest.mark.soak
def test_a_month_that_is_dropped_and_deliveries_that_are_acked_say_nothing_to_the_readers(decoded: Sandbox) -> None:
    decoded.execute(
        "CREATE TABLE jobs_message_2020_01 PARTITION OF jobs_message"
        " FOR VALUES FROM ('2020-01-01T00:00Z') TO ('2020-02-01T00:00Z')"
    )
    decoded.execute("SELECT jobs_drop_months('2021-01-01')")
    decoded.execute("DELETE FROM jobs_delivery")
    assert changes(decoded) == []
