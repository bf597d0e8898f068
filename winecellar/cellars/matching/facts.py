"""Keeps the facts of bottles and notes up to date: colour, origin, grapes, drinking window and search words.

They are a cache, so that pages can search, filter and sort large cellars in SQL. Triggers delete a row's facts when its
texts change, and whoever reads facts first calls `describe_cellars`. So code that changes bottles or notes need not
know of them. If facts come to depend on another column, add it to those triggers.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from functools import partial
from typing import Any, NamedTuple, TypeVar

from django.db import transaction

from jobs.lib.database import execute, fetch_all, fetch_tuples
from jobs.messages import dumps
from pricing.models import Wine, WineAlias
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.search.documents import AliasFacts
from pricing.search.versions import KNOWLEDGE_TAG, VERSION_TAG
from winecellar.cellars.matching.candidates import read_label
from winecellar.cellars.matching.fact_rules import RULES, BottleTexts, WineTexts, read_facts, read_own_words
from winecellar.cellars.matching.note_links import NoteLink, link_notes
from winecellar.cellars.models import RowFacts
from winecellar.cellars.note_fields import WINE_FIELDS

ROWS_PER_TRANSACTION = 500
FACTS_PER_STATEMENT = 5_000  # bottles may have any number of entries, and a JSON array holds at most 256 MB
VERSION = f"{RULES}{VERSION_TAG}{KNOWLEDGE_TAG}"
DUE = 0  # as a `matched_version`

Rows = TypeVar("Rows")
_row_limit: ContextVar[int | None] = ContextVar("row_limit", default=None)

# The entries of a bottle are described together with it. Counting first is faster, since mostly nothing is missing.
FIND_UNDESCRIBED = """
WITH stored AS NOT MATERIALIZED (
    SELECT id FROM cellars_bottle WHERE cellar_id = ANY (%(cellars)s)
    UNION ALL SELECT -id FROM cellars_consumption WHERE cellar_id = ANY (%(cellars)s)
), described AS NOT MATERIALIZED (
    SELECT id FROM cellars_rowfacts WHERE cellar_id = ANY (%(cellars)s) AND version = %(version)s
)
SELECT DISTINCT coalesce(entry.bottle_id, missing.id) FROM (TABLE stored EXCEPT TABLE described) missing
LEFT JOIN cellars_consumption entry ON entry.id = -missing.id AND entry.cellar_id = ANY (%(cellars)s)
WHERE (SELECT count(*) FROM stored) <> (SELECT count(*) FROM described)
"""
# The locks keep a change from slipping in between reading a row and storing its facts.
# A bottle without a wine is described by another vintage of it, if there is one.
LOCK_BOTTLES = f"""
SELECT id, cellar_id, location, bin, store, note, {", ".join(BottleTexts._fields)}, coalesce(wine_id, (
    SELECT min(id) FROM pricing_wine WHERE family_id = bottle.family_id AND retired_at IS NULL
)) AS wine_id
FROM cellars_bottle bottle WHERE id = ANY (%s) ORDER BY id FOR SHARE
"""  # noqa: S608  (constants)
LOCK_ENTRIES = "SELECT id, bottle_id, note FROM cellars_consumption WHERE bottle_id = ANY (%s) ORDER BY id FOR SHARE"
LOCK_NOTES = f"""
SELECT id, cellar_id, note, {", ".join(WINE_FIELDS)}, {BOTTLE_ML} AS size_ml
FROM cellars_consumption WHERE id = ANY (%s) AND bottle_id IS NULL ORDER BY id FOR SHARE
"""  # noqa: S608
STORE = f"""
INSERT INTO cellars_rowfacts SELECT * FROM jsonb_populate_recordset(NULL::cellars_rowfacts, %s::jsonb)
ON CONFLICT (id) DO UPDATE SET {", ".join(f"{each.column} = excluded.{each.column}" for each in RowFacts._meta.fields)}
"""  # noqa: S608


class Undescribed(NamedTuple):
    bottle_ids: list[int]
    note_ids: list[int]

    @property
    def rows(self) -> int:
        return len(self.bottle_ids) + len(self.note_ids)


class ManyUndescribedError(Exception):
    """Cellars lack the facts of more rows than the caller can wait for."""

    def __init__(self, cellar_ids: Collection[int], rows: int) -> None:
        super().__init__(rows)
        self.cellar_ids = cellar_ids
        self.rows = rows


class BottleSources(NamedTuple):
    """All that the facts of some bottles follow from."""

    bottles: Sequence[Any]
    entries: Sequence[Any]
    maker: FactMaker


@contextmanager
def describing_at_most(rows: int) -> Iterator[None]:
    """Makes `describe_cellars` raise ManyUndescribedError within the block if it would have to describe more."""
    token = _row_limit.set(rows)
    try:
        yield
    finally:
        _row_limit.reset(token)


def describe_cellars(cellar_ids: Collection[int], *, newest_first: bool = False) -> None:
    """Works out the facts that the bottles and notes in these cellars lack: 1 query if there are none.

    Looks for the wines of only the newest notes, and leaves the others to the job `match-bottles`.
    """
    missing = find_undescribed(cellar_ids)
    limit = _row_limit.get()
    if limit is not None and missing.rows > limit:
        raise ManyUndescribedError(cellar_ids, missing.rows)
    for chunk in sorted(in_chunks(missing.bottle_ids), reverse=newest_first):
        still_missing = set(chunk).intersection(missing.bottle_ids)
        describe_bottles(still_missing)
        if 0 < len(still_missing) < len(missing.bottle_ids):
            missing = find_undescribed(cellar_ids)  # another process may have described the rest
    describe_notes(missing.note_ids[:-ROWS_PER_TRANSACTION], seeks_wines=False)
    describe_notes(missing.note_ids[-ROWS_PER_TRANSACTION:])


def find_undescribed(cellar_ids: Collection[int]) -> Undescribed:
    ids = [pk for (pk,) in fetch_tuples(FIND_UNDESCRIBED, {"cellars": list(cellar_ids), "version": VERSION})]
    return Undescribed(sorted(pk for pk in ids if pk > 0), sorted(-pk for pk in ids if pk < 0))


def has_many_undescribed(cellar_id: int) -> bool:
    """Returns whether a page that reads the cellar's facts would keep its reader waiting."""
    return find_undescribed([cellar_id]).rows > ROWS_PER_TRANSACTION


def describe_bottles(bottle_ids: Collection[int]) -> None:
    """Works out the facts of these bottles and their entries again. Call it when their wine's description changes."""
    for ids in in_chunks(bottle_ids):
        _renew_facts(ids, _lock_bottles, _make_bottle_facts)


def describe_notes(note_ids: Collection[int], *, seeks_wines: bool = True, matched_version: int = DUE) -> None:
    """Works out the facts of these notes without a bottle again, and which wines they are about."""
    make_facts = partial(_make_note_facts, seeks_wines=seeks_wines, matched_version=matched_version)
    for ids in in_chunks(note_ids):
        _renew_facts(ids, _lock_notes, make_facts)


def in_chunks(ids: Collection[int]) -> Iterator[list[int]]:
    ordered = sorted(ids)
    for start in range(0, len(ordered), ROWS_PER_TRANSACTION):
        yield ordered[start : start + ROWS_PER_TRANSACTION]


def _renew_facts(
    ids: list[int], lock_rows: Callable[[list[int]], Rows], make_facts: Callable[[Rows], list[dict[str, Any]]]
) -> None:
    """Stores the facts of these rows. Does the slow part before its transaction, so that no edit waits for it."""
    rows = lock_rows(ids)  # outside a transaction, the locks end at once
    facts = make_facts(rows)
    with transaction.atomic():
        current_rows = lock_rows(ids)
        if current_rows != rows:
            facts = make_facts(current_rows)
        for start in range(0, len(facts), FACTS_PER_STATEMENT):
            execute(STORE, [dumps(facts[start : start + FACTS_PER_STATEMENT])])


def _lock_bottles(ids: list[int]) -> BottleSources:
    bottles = fetch_all(LOCK_BOTTLES, [ids])
    entries = fetch_tuples(LOCK_ENTRIES, [ids])
    return BottleSources(bottles, entries, FactMaker.load(bottle.wine_id for bottle in bottles))


def _make_bottle_facts(rows: BottleSources) -> list[dict[str, Any]]:
    notes: dict[int, dict[int, str]] = defaultdict(dict)
    for entry_id, bottle_id, note in rows.entries:
        notes[bottle_id][entry_id] = note
    return [facts for bottle in rows.bottles for facts in rows.maker.for_bottle(bottle, notes[bottle.id])]


def _lock_notes(ids: list[int]) -> Sequence[Any]:
    return fetch_all(LOCK_NOTES, [ids])


def _make_note_facts(notes: Sequence[Any], *, seeks_wines: bool, matched_version: int) -> list[dict[str, Any]]:
    links = link_notes(set(map(read_label, notes))) if seeks_wines else {}
    maker = FactMaker.load(link.wine_id for link in links.values())
    return [maker.for_note(note, links.get(read_label(note), NoteLink()), matched_version) for note in notes]


@dataclass(frozen=True)
class FactMaker:
    """Makes the columns of RowFacts, with what the catalogue says of the rows' wines."""

    wines: dict[str | None, WineTexts]
    listings: dict[str | None, list[AliasFacts]]

    @classmethod
    def load(cls, wine_ids: Iterable[str | None]) -> FactMaker:
        """Loads the wines and their listings: up to 2 queries."""
        ids = set(filter(None, wine_ids))
        rows = Wine.objects.filter(pk__in=ids).values_list("pk", *WineTexts._fields)
        wines = {wine_id: WineTexts(*texts) for wine_id, *texts in rows}
        listings: dict[str | None, list[AliasFacts]] = defaultdict(list)
        aliases = WineAlias.objects.filter(wine__in=ids).order_by("-pk")
        for wine_id, *alias in aliases.values_list("wine_id", *AliasFacts._fields):
            listings[wine_id].append(AliasFacts(*alias))
        return cls(wines, listings)

    def for_bottle(self, bottle: Any, notes: dict[int, str]) -> Iterator[dict[str, Any]]:
        """Yields the facts of the bottles, and then those of their entries, whose `notes` are given by ID."""
        texts = BottleTexts(*(getattr(bottle, column) for column in BottleTexts._fields))
        own_texts = (bottle.location, bottle.bin, bottle.store, bottle.note)
        facts = self._describe(bottle.cellar_id, texts, bottle.wine_id, (*own_texts, *notes.values()))
        yield facts | {"id": bottle.id, "kind": RowFacts.Kind.BOTTLE, "bottle_id": bottle.id}
        for entry_id, note in notes.items():
            facts = self._describe(bottle.cellar_id, texts, bottle.wine_id, (*own_texts, note))
            yield facts | {"id": -entry_id, "kind": RowFacts.Kind.ENTRY, "entry_id": entry_id}

    def for_note(self, note: Any, link: NoteLink, matched_version: int) -> dict[str, Any]:
        texts = BottleTexts(**read_label(note)._asdict())
        return self._describe(note.cellar_id, texts, link.wine_id, [note.note]) | {
            "id": -note.id,
            "kind": RowFacts.Kind.NOTE,
            "entry_id": note.id,
            "match_keys": link.match_keys,
            "matched_version": matched_version,
        }

    def _describe(
        self, cellar_id: int, texts: BottleTexts, wine_id: str | None, own_texts: Sequence[str]
    ) -> dict[str, Any]:
        facts = read_facts(texts, self.wines.get(wine_id, WineTexts()), tuple(self.listings.get(wine_id, ())))
        words = f"{facts.words} {read_own_words(own_texts)}"
        return facts._asdict() | {"cellar_id": cellar_id, "version": VERSION, "wine_id": wine_id, "words": words}
