"""The saved count of the queue is complete, although only its changes are written."""

from collections.abc import Callable

from jobs.lib.database import execute, fetch_tuples

ALL_ROWS = "SELECT * FROM jobs_census ORDER BY subscription_id, part"
ROW_VERSIONS = "SELECT xmin::text, ctid::text FROM jobs_census ORDER BY subscription_id, part"


def test_a_count_of_an_unchanged_queue_writes_no_row(counting: Callable[[], object]) -> None:
    counting()
    versions = fetch_tuples(ROW_VERSIONS)
    counting()
    assert versions
    assert fetch_tuples(ROW_VERSIONS) == versions


def test_a_count_replaces_old_figures_and_follows_the_partitions(counting: Callable[[], object]) -> None:
    counting()
    rows = fetch_tuples(ALL_ROWS)
    assert execute("UPDATE jobs_census SET depth = 7, due = now() WHERE part = 0")
    assert execute("UPDATE jobs_census SET part = 999 WHERE part = 1")
    counting()
    assert fetch_tuples(ALL_ROWS) == rows
