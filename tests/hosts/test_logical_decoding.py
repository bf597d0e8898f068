"""Tests that another log could read the message log by logical decoding, as docs/hosting/message-log.md describes."""

import json
import re
import subprocess
from pathlib import Path

import psycopg
import pytest

from jobs.messages import NewMessage
from tests.helpers.deployment.restores import Site
from tests.helpers.processes.cluster import Sandbox
from tests.helpers.publishing import insert_messages
from tests.hosts.pgoutput import InsertedRow, read
from winecellar.embedded_postgres import ROOT

pytestmark = [pytest.mark.processes, pytest.mark.slow]
CHANGES = (
    "SELECT data FROM pg_logical_slot_{}_binary_changes('message_log', NULL, NULL,"
    " 'proto_version', '1', 'publication_names', 'message_log')"
)


@pytest.fixture(scope="module")
def decoded(database: Sandbox) -> Sandbox:
    """Pastes the page's SQL into psql. Then discards an unfinished statement, which a terminal would not send."""
    page = (Path(ROOT) / "docs/hosting/message-log.md").read_text()
    (block,) = re.findall(r"```sql\n(.*?)```", page, re.DOTALL)
    psql = [database.cluster.bin / "psql", "--no-psqlrc", "--set=ON_ERROR_STOP=1", database.url]
    subprocess.run(psql, input=block + "\\reset\n", text=True, check=True)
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
def test_a_message_has_the_columns_that_a_reader_needs(decoded: Sandbox) -> None:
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


@pytest.mark.soak
def test_the_stream_continues_after_a_restore_and_repeats_nothing(decoded: Sandbox, tmp_path: Path) -> None:
    site = Site(decoded.url, tmp_path)
    before = decoded.publish(1)
    site.back_up()
    site.run("restore", "--no-input", "--no-safety-copy")
    after = decoded.publish(1)
    streamed = [change.row["event_id"] for change in changes(decoded) if change.row["type"] == "thing.happened"]
    assert streamed == before + after
