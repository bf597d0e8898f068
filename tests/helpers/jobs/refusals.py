"""Lets the database refuse to write to a table."""

from collections.abc import Iterator
from contextlib import contextmanager

from django.db import connection

from jobs.lib.database.errors import DISK_FULL


@contextmanager
def refusing(table: str, code: str = DISK_FULL, *, statement: str = "INSERT") -> Iterator[None]:
    """Fails at the end of each such statement that writes a row, with this SQLSTATE."""
    with connection.cursor() as cursor:
        cursor.execute(
            "CREATE FUNCTION test_refuse() RETURNS trigger LANGUAGE plpgsql AS"
            f" $$ BEGIN RAISE EXCEPTION 'refused' USING ERRCODE = '{code}'; END $$;"
            f"CREATE TRIGGER test_refuse AFTER {statement} ON {table} FOR EACH ROW EXECUTE FUNCTION test_refuse()"
        )
    try:
        yield
    finally:
        with connection.cursor() as cursor:
            cursor.execute("DROP FUNCTION test_refuse CASCADE")
