"""Counts queries, for tests that compare a small batch with a large one."""

from collections.abc import Callable

from django.db import connection
from django.test.utils import CaptureQueriesContext


def count_queries(work: Callable[[], object]) -> int:
    with CaptureQueriesContext(connection) as queries:
        work()
    assert queries, "no query was seen"
    return len(queries)
