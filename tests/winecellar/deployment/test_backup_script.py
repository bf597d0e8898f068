"""Tests which parts of a dump are ours, and how its SQL is moved to another schema."""

import pytest

from tests.released import HERE, RELEASES
from winecellar.deployment.backups.archive import open_archive
from winecellar.deployment.backups.contents import Contents
from winecellar.deployment.backups.script import SchemaChange, adapt
from winecellar.deployment.inventory import OwnNames

CHANGE = SchemaChange(old="new", new='"Jo\'s"', names={"wine", "wine_id"})
LISTING = """
1; 1255 1 FUNCTION My App their_trigger() me
2; 1255 2 FUNCTION My App their_report() me
;\tdepends on: 3
3; 1259 3 TABLE My App ours me
4; 1259 4 TABLE My App theirs me
5; 1259 5 TABLE My App partition me
;\tdepends on: 3
6; 0 0 TABLE ATTACH My App partition me
;\tdepends on: 5 3
7; 0 4 TABLE DATA My App theirs me
;\tdepends on: 4
8; 2606 8 FK CONSTRAINT My App theirs to_ours me
;\tdepends on: 3 4
9; 2620 9 TRIGGER My App ours audit me
;\tdepends on: 3 1
"""


@pytest.mark.parametrize(
    ("line", "moved"),
    [
        ("ON new.wine WHEN (new.price > renew.wine)", 'ON "Jo\'s".wine WHEN (new.price > renew.wine)'),
        ("nextval('new.wine_id'::regclass)", "nextval('\"Jo''s\".wine_id'::regclass)"),
        ("    SET search_path TO 'new', 'pg_temp'", "    SET search_path TO 'Jo''s', 'pg_temp'"),
        ("DEFAULT 'new' || 'see new.wine'", "DEFAULT 'new' || 'see new.wine'"),
    ],
)
def test_only_the_names_of_objects_move_to_the_other_schema(line: str, moved: str) -> None:
    assert CHANGE.apply(line) == moved
    assert SchemaChange(old="Jo's", new="new", names={"wine", "wine_id"}).apply(moved) == line


def test_rows_that_look_like_sql_stay_as_they_are() -> None:
    rows = [b"new.wine\n", b"SET transaction_timeout = 0;\n", b"\\\\.\n", b"new.wine \xe9\n", b"\\.\n"]
    _, *adapted, last = adapt([b"COPY new.wine (name) FROM stdin;\n", *rows, b"ANALYZE new.wine;\n"], CHANGE)
    assert adapted == rows
    assert last == b'ANALYZE "Jo\'s".wine;\n'


def test_of_other_programs_only_what_our_tables_need_and_lack_is_restored() -> None:
    contents = Contents(LISTING, "My App", {"ours"})
    assert contents.choose(existing=set()) == [1, 3, 5, 6, 9]
    assert contents.choose(existing={"their_trigger"}) == [3, 5, 6, 9]
    assert contents.other_table_names == ["theirs"]


def test_an_app_with_one_of_our_labels_is_not_taken_for_a_newer_release() -> None:
    assert "accounts_profile" not in OwnNames([])
    assert "accounts_profile" not in OwnNames([("accounts", "0001_initial"), ("accounts", "0002_profile")])
    assert "accounts_profile" in OwnNames([("accounts", "0999_profile")])


@pytest.mark.slow
@pytest.mark.parametrize("release", RELEASES)
def test_all_of_the_database_of_a_release_is_ours(release: str) -> None:
    archive = open_archive(HERE / release / "database.dump")
    with archive.read_sql("--list") as lines:
        numbers = [int(line.split(b";")[0]) for line in lines if line[:1].isdigit()]
    assert numbers
    assert set(archive.contents.choose(existing=archive.contents.names)) >= set(numbers)
