"""`migrate` creates the tables of a new database from one file."""

import re
import subprocess

import psycopg
import pytest
from django.db import connection

from tests import databases, loaded, new_database
from winecellar import embedded_postgres
from winecellar.deployment.new_database import FILE, create_tables

REMEDY = "a migration has changed: run `python -m tests.new_database`"


def test_the_file_matches_the_current_migrations() -> None:
    text = FILE.read_text()
    migrations = re.findall(r"^    '(\w+\.\w+)',?$", text, re.MULTILINE)
    assert len(migrations) > 100
    assert text.splitlines()[0].endswith(f" {new_database.digest(migrations)}"), REMEDY


@pytest.mark.django_db
def test_a_database_with_tables_is_left_alone() -> None:
    assert connection.introspection.table_names()
    assert not create_tables("default")


@pytest.mark.soak
@pytest.mark.django_db
def test_the_tables_are_those_of_all_migrations() -> None:
    program = embedded_postgres.default().bin / "pg_dump"
    databases.create("from_the_file")
    databases.drop("from_migrations")
    with psycopg.connect(databases.url(), autocommit=True) as session:
        session.execute("CREATE DATABASE from_migrations")
        session.execute("DROP DATABASE IF EXISTS copied")
        session.execute("CREATE DATABASE copied")
    loaded.run("manage.py", "migrate", "-v0", "--all-migrations", DATABASE_URL=databases.url("from_migrations"))
    # Postgres writes some conditions in another way once they were copied.
    copy = "SET check_function_bodies = false;" + new_database.dump(program, databases.url("from_migrations"))
    subprocess.run(
        [program.with_name("psql"), "-qv", "ON_ERROR_STOP=1", databases.url("copied")],
        input=copy,
        text=True,
        check=True,
    )
    try:
        assert tables(databases.url("from_the_file")) == tables(databases.url("copied"))
    finally:
        for name in ("from_the_file", "from_migrations", "copied"):
            databases.drop(name)


def tables(url: str) -> str:
    """Returns the SQL of the tables, without the names that Postgres 18 gives to NOT NULL after a column's name."""
    dump = new_database.dump(embedded_postgres.default().bin / "pg_dump", url)
    return re.sub(r"CONSTRAINT \w+ NOT NULL", "NOT NULL", dump)
