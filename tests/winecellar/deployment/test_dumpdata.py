"""`dumpdata` writes the whole site, and `loaddata` takes the result into a freshly migrated database."""

import json
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import psycopg
import pytest
from django.core.management import call_command
from django.db import connection

from pricing.models import CatalogueFile
from tests.helpers import databases
from tests.jobs.standalone.project import empty_database
from tests.released import PREVIOUS_RELEASE, dumps

pytestmark = [
    pytest.mark.django_db,
    pytest.mark.soak,
    pytest.mark.filterwarnings("ignore:.* is a proxy model"),  # its rows are dumped with its parent
]
SOURCE, COPY = "dumpdata_source", "dumpdata_copy"
# The IDs of content types and permissions depend on the releases that a database has seen. Django advises this.
PORTABLE = ["--natural-foreign", "--exclude=contenttypes", "--exclude=auth.permission"]
OF_MIGRATE = {"auth_permission", "django_content_type", "django_migrations"}
# Remove after 0.16.0: only 0.15.0 reads these, so no model has them.
OLD_TABLES = {"pricing_missingrow"}
OLD_COLUMNS = {"pricing_cataloguefile": ["shrunken", "broken", "late", "lapsing", "lapsing_listings"]}
TABLES = """
SELECT relname FROM pg_class
WHERE relnamespace = current_schema()::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition
"""
SEQUENCES_OF_IDS = """
SELECT table_name, coalesce(pg_get_serial_sequence(table_name, 'id'), substring(column_default FROM '''(.*)'''))
FROM information_schema.columns
WHERE table_schema = current_schema() AND column_name = 'id' AND (is_identity = 'YES' OR column_default ^@ 'nextval')
"""


@pytest.fixture(scope="module")
def dump(django_db_setup: None, django_db_blocker: Any, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """The dump of SOURCE, which has the data of the last release. It has been loaded into COPY."""
    path = tmp_path_factory.mktemp("dumpdata") / "site.json"
    databases.create(COPY)
    with empty_database(SOURCE), django_db_blocker.unblock():
        dumps.restore(PREVIOUS_RELEASE, databases.url(SOURCE))
        with dumps.at_its_time(databases.url(SOURCE)), databases.connected_to(SOURCE):
            call_command("migrate", verbosity=0)
            # The newest offer is in the second partition.
            connection.cursor().execute("UPDATE pricing_specialoffer SET id = nextval('pricing_offer_id_seq')")
            # Reading older settings fills in their defaults, which a dump then has.
            CatalogueFile.objects.bulk_update(CatalogueFile.objects.all(), ["settings"])
            call_command("dumpdata", *PORTABLE, output=str(path))
        with databases.connected_to(COPY):
            call_command("loaddata", path, verbosity=0)
        yield path
    databases.drop(COPY)


def query(database: str, sql: str) -> list[tuple[Any, ...]]:
    with psycopg.connect(databases.url(database)) as session:
        return session.execute(sql).fetchall()


def rows_of(database: str, table: str) -> Counter[str]:
    """Returns the rows as JSON, without what a dump changes: parts of seconds, and zeros at the end of numbers."""
    left_out = ["content_type_id", *OLD_COLUMNS.get(table, ())]
    row = rf"regexp_replace((to_jsonb(t) - ARRAY{left_out})::text, '(:\d\d)\.\d+', '\1', 'g')"
    return Counter(json.dumps(json.loads(text)) for (text,) in query(database, f'SELECT {row} FROM "{table}" t'))


def test_the_copy_has_every_row_with_its_generated_columns(dump: Path) -> None:
    tables = {table for (table,) in query(SOURCE, TABLES)} - OF_MIGRATE - OLD_TABLES - {"cellars_rowfacts"}
    assert [table for table in tables if rows_of(COPY, table) != rows_of(SOURCE, table)] == []


def test_the_copy_has_the_cached_facts_of_bottles_unless_loading_their_diary_has_dropped_them(dump: Path) -> None:
    facts = """
    SELECT * FROM cellars_rowfacts facts
    WHERE kind = 'bottle' AND NOT EXISTS (SELECT FROM cellars_consumption WHERE bottle_id = facts.bottle_id) ORDER BY id
    """
    assert query(COPY, facts) == query(SOURCE, facts) != []


def test_new_rows_of_the_copy_get_ids_that_no_loaded_row_has(dump: Path) -> None:
    for table, sequence in query(COPY, SEQUENCES_OF_IDS):
        assert query(COPY, f"SELECT nextval('{sequence}') > coalesce(max(id), 0) FROM {table}") == [(True,)], table


def test_each_offer_is_dumped_once(dump: Path) -> None:
    dumped = Counter(row["model"] for row in json.loads(dump.read_text()))
    assert query(SOURCE, "SELECT count(*) FROM pricing_anyoffer") == [(dumped["pricing.anyoffer"],)]
