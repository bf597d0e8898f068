"""Duplicate IDs are found, and rows are staged unchanged."""

from types import SimpleNamespace

import pytest
from django.db import connection
from hypothesis import given
from hypothesis import strategies as st

from pricing.catalogues.importing.prefetcher import Prefetcher
from pricing.catalogues.readers.building import duplicates
from pricing.catalogues.readers.building.duplicates import DigestMap
from pricing.catalogues.readers.rows import RawRow
from pricing.catalogues.rows import staging

# What CSV quotes, what COPY's other form escapes, what ends COPY's input, what would be NULL in either.
TRAPS = (
    '"',
    '""',
    'a "b", c',
    "a,b",
    "one\ntwo",
    "one\rtwo",
    "one\r\ntwo",
    "\r",
    "\n",
    "\\.",
    "\\N",
    "NULL",
    "\t",
    " a ",
    "é€𝄞",
    "",
)


@pytest.mark.soak
@given(st.lists(st.text(max_size=3)))
def test_a_digest_map_knows_the_added_ids(ids: list[str]) -> None:
    known, ours = set[str](), DigestMap()
    for each in ids:
        assert (ours.add(each) is None) == (each not in known)
        known.add(each)


def test_a_match_across_two_digests_does_not_count(monkeypatch: pytest.MonkeyPatch) -> None:
    digests = {b"a": b"..1abcdefghi", b"b": b"..j123456789", b"c": b"..abcdefghij"}
    monkeypatch.setattr(duplicates, "blake2b", lambda text, digest_size: SimpleNamespace(digest=lambda: digests[text]))
    ours = DigestMap()
    assert [ours.add(each) is None for each in "abcabc"] == [True, True, True, False, False, False]


@pytest.mark.django_db(transaction=True)
def test_any_cell_text_is_staged_unchanged() -> None:
    table = f"{staging.PREFIX}0_test"
    rows = [(n, RawRow(n, f"id {n}", *[trap] * (len(RawRow._fields) - 2))) for n, trap in enumerate(TRAPS, start=1)]
    staging.create(table)
    try:
        staging.copy_rows(table, [*rows, (None, RawRow(99, "unread", ""))])
        assert list(staging.read_rows(table, range(100)).items()) == rows
        assert staging.count_rows(table) == len(rows)
    finally:
        staging.drop(table)


@pytest.mark.django_db
def test_the_prefetcher_closes_the_connection_of_its_thread():
    def connect():
        connection.ensure_connection()
        return connection.connection

    prefetcher = Prefetcher()
    prefetcher.begin("first", connect)
    session = prefetcher.take("first", connect)
    prefetcher.close()
    assert session.closed
