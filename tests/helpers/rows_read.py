"""Counts the rows that Postgres goes through, and makes its statistics stale. Use both in a transaction."""

import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from typing import Any

import psycopg
from django.db import connection
from psycopg.pq import PipelineStatus
from psycopg.sql import Composable

HAS_PLAN = re.compile(r"\s*(--.*\s+)*(SELECT|WITH|INSERT|UPDATE|DELETE|CREATE TEMPORARY TABLE \w+ AS)\b")
WORD = re.compile(r"\w+")
# The statistics of a transaction also have the rows that an index scan has passed over, and those of triggers.
# Subscriptions are few, but their indexes have the dead entries of all earlier tests.
FROM_TABLES = """
SELECT coalesce(sum(pg_stat_get_xact_tuples_returned(oid)), 0)::bigint FROM pg_class
WHERE relnamespace IN ('public'::regnamespace, pg_my_temp_schema()) AND relkind IN ('r', 'i')
  AND NOT starts_with(relname, 'jobs_subscription')
"""
ABOUT_INDEX = """
SELECT indrelid::regclass::text, pg_get_indexdef(indexrelid, 1, true) FROM pg_index WHERE indexrelid = %s::regclass
"""
WITH_ITS_PARTS = """
SELECT c.oid FROM pg_class c WHERE c.oid = ANY (%(tables)s::regclass[])
UNION SELECT relid FROM unnest(%(tables)s::regclass[]) AS t, pg_partition_tree(t)
"""
WITH_INDEXES = f"{WITH_ITS_PARTS} UNION SELECT indexrelid FROM pg_index WHERE indrelid IN ({WITH_ITS_PARTS})"


def analyze(tables: Iterable[str]) -> None:
    """Analyzes tables so that a rollback undoes it. ANALYZE alone changes their rows of pg_class in place."""
    tables = list(tables)
    with connection.cursor() as cursor:
        cursor.execute(f"UPDATE pg_class SET relpages = relpages WHERE oid IN ({WITH_INDEXES})", {"tables": tables})
        cursor.execute(f"ANALYZE {', '.join(tables)}")


def believe_empty(tables: Iterable[str]) -> None:
    """Gives tables the statistics of a vacuum that has found pages without rows. The planner then expects one row."""
    believe(tables, rows_per_page=0)


def believe(tables: Iterable[str], *, rows_per_page: int) -> None:
    """The planner multiplies this number by the pages that a table has now."""
    with connection.cursor() as cursor:
        cursor.execute(
            f"UPDATE pg_class SET reltuples = %(rows)s, relpages = 1 WHERE oid IN ({WITH_INDEXES})",
            {"tables": list(tables), "rows": rows_per_page},
        )


@contextmanager
def counting_rows() -> Iterator[Counter[str]]:
    """Counts by statement the rows of all steps of its plan. For that, each runs a second time, and is rolled back.

    Of statements in a pipeline, which cannot be explained there, it counts the rows that they read from tables.
    """
    counts: Counter[str] = Counter()

    def count(execute: Callable[..., Any], sql: Any, params: Any, many: bool, context: dict[str, Any]) -> Any:
        if isinstance(sql, Composable):
            sql = sql.as_string()
        if many or not HAS_PLAN.match(sql):
            return execute(sql, params, many, context)
        is_pipelined = connection.connection.pgconn.pipeline_status != PipelineStatus.OFF
        in_plan = 0 if is_pipelined else sum(_rows_of_steps(_explain(sql, params)))
        before = _read_from_tables()
        result = execute(sql, params, many, context)
        counts[sql] += max(in_plan, _read_from_tables() - before)
        return result

    with connection.execute_wrapper(count):
        yield counts


def _explain(sql: str, params: Any) -> dict[str, Any]:
    session = connection.connection
    with session.transaction(force_rollback=True):
        explained = psycopg.ClientCursor(session).execute(f"EXPLAIN (ANALYZE, TIMING OFF, FORMAT JSON) {sql}", params)
        return explained.fetchone()[0][0]["Plan"]


def _rows_of_steps(plan: dict[str, Any]) -> Iterator[int]:
    in_each_loop = sum(
        count for name, count in plan.items() if name == "Actual Rows" or name.startswith("Rows Removed")
    )
    if "Index Cond" in plan and plan["Actual Loops"] > 1:
        in_each_loop += _entries_passed_over(plan["Index Name"], plan["Index Cond"])
    yield round(in_each_loop * plan["Actual Loops"])
    for step in plan.get("Plans", ()):
        yield from _rows_of_steps(step)


def _entries_passed_over(index: str, condition: str) -> int:
    """Returns the table's size if a condition lacks the index's first column. No plan shows that it reads them all."""
    cursor = psycopg.Cursor(connection.connection)
    table, first_column = cursor.execute(ABOUT_INDEX, [index]).fetchone()
    if set(WORD.findall(first_column)) <= set(WORD.findall(condition)):  # it may be an expression
        return 0
    return cursor.execute(f"SELECT count(*) FROM {table}").fetchone()[0]


def _read_from_tables() -> int:
    return psycopg.Cursor(connection.connection).execute(FROM_TABLES, prepare=True).fetchone()[0]
