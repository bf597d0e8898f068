"""Finds the publications that stream the message log. A restore drops that table, which takes it out of them."""

from __future__ import annotations

from typing import NamedTuple

from jobs.lib.database import fetch_tuples

# The statement repeats the publication's list of columns and its row filter, if it has them.
PUBLICATIONS = """
SELECT concat(
         format('ALTER PUBLICATION %I ADD TABLE %I.jobs_message', pubname, current_schema()),
         ' (' || (SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
                  WHERE attrelid = prrelid AND attnum = ANY (prattrs)) || ')',
         ' WHERE (' || pg_get_expr(prqual, prrelid) || ')',
         ';'),
       pg_has_role(pubowner, 'USAGE')
FROM pg_publication_rel JOIN pg_publication publication ON publication.oid = prpubid
WHERE prrelid = to_regclass('jobs_message')
ORDER BY pubname
"""


class LogPublication(NamedTuple):
    """`statement` adds the message log to a publication again. `may_alter`: this connection's role may run it."""

    statement: str
    may_alter: bool


def list_publications() -> list[LogPublication]:
    return [LogPublication(*row) for row in fetch_tuples(PUBLICATIONS)]
