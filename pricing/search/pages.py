"""Counts the documents that meet the conditions of a search, and returns a sorted page of them.

Pages continue after the sort key and `place` of the last result, so that each costs about the same.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass
from decimal import Decimal
from typing import Any, NamedTuple

from jobs.lib.database import fetch_tuples, fetch_value
from pricing.names.bottle_sizes import BOTTLE_ML
from pricing.search.ranks import LAST_RANK
from pricing.search.reader_prices import DocumentTable

PAGE_SIZE = 24
MAX_COUNT = 1_000  # counting more results would take longer than finding them
NO_OFFER_PRICE = 10**9  # sorts wines without an offer last
BY_MATCH, BY_NAME, BY_PRICE = "match", "name", "price"

PRICE_KEY = f"coalesce(best_usd, {NO_OFFER_PRICE})"
# Within a group of equally good matches: wines in stock first, each by their rank.
KEY_IN_GROUP = f"(offers = 0)::int * {LAST_RANK + 1} + rank"
GROUP_SIZE = 2 * (LAST_RANK + 1)
# Which vintage and size stands for its family: one with a price that counts, of 75 cl, and the cheapest.
PREFERENCE = f"""(
    {{0}}.best_usd IS NULL, {{0}}.is_only_untaxed, {{0}}.size_ml <> {BOTTLE_ML},
    coalesce({{0}}.best_usd, 0), {{0}}.place
)"""
# OFFSET 0 keeps the planner from searching all wines again for each result.
BEST_OF_FAMILY = f"""NOT EXISTS (
    SELECT FROM (SELECT * FROM {{documents}} member WHERE family_id = document.family_id OFFSET 0) other
    WHERE {PREFERENCE.format("other")} < {PREFERENCE.format("document")} AND {{conditions}}
)"""  # noqa: S608  (constants)
COUNT = """
SELECT count(*) FROM (SELECT FROM {documents} document WHERE {where} {order} LIMIT %(max_count)s) results
"""
# Counts the results up to a limit, and sorts those that it read for that. Without results, it returns one empty row.
FIRST_RESULTS = """
WITH results AS MATERIALIZED (
    SELECT wine_id, place, {key} AS key FROM {documents} document WHERE {where} LIMIT %(max_count)s
)
SELECT counted.results, page.* FROM (SELECT count(*) AS results FROM results) AS counted
LEFT JOIN (SELECT * FROM results WHERE {beyond} ORDER BY key, place LIMIT %(limit)s) AS page ON true
ORDER BY key, place
"""
# OFFSET 0 keeps the planner from walking all wines in order in the hope of finding enough matches.
SORTED_PAGE = """
(SELECT * FROM (SELECT wine_id, place, {key} AS key FROM {documents} document WHERE {where} OFFSET 0) results
 ORDER BY key, place LIMIT %(limit)s)
"""
# Families are looked at after the sorting, so only until the page is full.
INDEX_PAGE = """
SELECT wine_id, place, key FROM (
    SELECT wine_id, place, {key} AS key, family_id, size_ml, best_usd, is_only_untaxed
    FROM {documents} document WHERE {where} ORDER BY {order} OFFSET 0
) document WHERE {is_shown} LIMIT %(limit)s
"""


class IndexOrder(NamedTuple):
    """How to walk the wines by an index, which is the fastest way without a search text."""

    key: str
    order: str
    beyond: str


INDEX_ORDERS = {
    BY_MATCH: IndexOrder("rank", "rank, place", "(rank, place) > (%(from_key)s::bigint, %(from_place)s)"),
    BY_NAME: IndexOrder("0", "place", "place > %(from_place)s"),
    # Postgres sorts one price band after the other, until the page is full.
    BY_PRICE: IndexOrder(
        PRICE_KEY,
        "price_band, best_usd, place",
        f"price_band >= pricing_price_band(%(from_key)s) AND ({PRICE_KEY}, place) > (%(from_key)s, %(from_place)s)",
    ),
}
_POSITION = re.compile(r"([0-9]{1,10}(?:\.[0-9]{1,2})?)~([^\x00]{1,400})")


@dataclass(frozen=True, slots=True)
class DocumentSelection:
    """The SQL conditions of a search by name, with their values. A `key` replaces that of the best match."""

    documents: DocumentTable
    conditions: dict[str, str]
    values: dict[str, Any]
    order: str
    one_per_family: bool
    key: str = ""

    def where(self, *more: str, text: str = "") -> str:
        """Returns all conditions as one. `text` is a stricter one that replaces the search text."""
        own = self.conditions | {"text": text} if text else self.conditions
        return _all_of([*own.values(), *more, self.is_shown])

    @property
    def is_shown(self) -> str:
        """Returns the condition that no better member of its family hides a document."""
        if not self.one_per_family:
            return "true"
        return self.write(BEST_OF_FAMILY, conditions=_all_of(self.conditions.values()))

    def write(self, statement: str, **parts: str) -> str:
        """Returns a statement with its parts, and with the table of documents."""
        return statement.format(documents=self.documents.sql, **parts)


class Result(NamedTuple):
    wine_id: str
    place: str
    key: int | Decimal


class Page(NamedTuple):
    """`after` is the position of the next page, or "". `total` stops at one more than MAX_COUNT."""

    wine_ids: list[str]
    after: str
    total: int


def browse(selection: DocumentSelection, *, after: str) -> Page:
    """Returns a page in the order of an index: 2 queries."""
    values, index = _values(selection, after), INDEX_ORDERS[selection.order]
    by_index = "" if selection.conditions else "ORDER BY place"  # with a condition, its index is the better one
    count = fetch_value(selection.write(COUNT, where=selection.where(), order=by_index), values)
    where = _all_of([*selection.conditions.values(), *([index.beyond] if "from_key" in values else [])])
    rows = fetch_tuples(
        selection.write(INDEX_PAGE, key=index.key, where=where, order=index.order, is_shown=selection.is_shown), values
    )
    return _make_page(rows, count)


def search(selection: DocumentSelection, matches: list[str], *, after: str) -> Page:
    """Returns a page: 1 query, or 2 if there are too many results to count. `matches` are tsqueries, the best first.

    The first query finds a page among the results that it counted. The real page cannot end after that one, so the
    second query sorts only results up to there.
    """
    groups = _match_groups(matches) if selection.order == BY_MATCH and not selection.key else {}
    values = _values(selection, after) | groups
    key = _match_key(list(groups)) if groups else selection.key or INDEX_ORDERS[selection.order].key
    beyond = _all_of(_bounds("key", values))
    first_results = selection.write(FIRST_RESULTS, key=key, where=selection.where(), beyond=beyond)
    counted = fetch_tuples(first_results, values)
    count, rows = counted[0][0], [row[1:] for row in counted if row[1] is not None]
    if count <= MAX_COUNT:
        return _make_page(rows, count)
    if len(rows) > PAGE_SIZE:
        last = Result(*rows[-1])
        rows = _sort(selection, key, list(groups), values | {"last_key": last.key, "last_place": last.place})
    if len(rows) <= PAGE_SIZE:  # too few were counted, or a result has changed since
        rows = _sort(selection, key, list(groups), values)
    return _make_page(rows, count)


def _sort(selection: DocumentSelection, key: str, groups: list[str], values: dict[str, Any]) -> list[tuple[Any, ...]]:
    """Returns the first results within the bounds in `values`.

    Each group of matches is a branch of a UNION ALL, which keeps their order. Those outside the bounds are left out.
    """
    if not groups:
        bounds = _bounds(key, values)
        if selection.order == BY_PRICE and "last_key" in values:
            bounds.append("price_band <= pricing_price_band(%(last_key)s)")
        return fetch_tuples(selection.write(SORTED_PAGE, key=key, where=selection.where(*bounds)), values)
    first_group = int(values.get("from_key", 0)) // GROUP_SIZE
    last_group = values["last_key"] // GROUP_SIZE if "last_key" in values else len(groups) - 1
    branches = []
    for number, name in enumerate(groups):
        if first_group <= number <= last_group:
            group_key = f"{number * GROUP_SIZE} + {KEY_IN_GROUP}"
            where = selection.where(*_bounds(group_key, values), text=f"words @@ %({name})s::tsquery")
            branches.append(selection.write(SORTED_PAGE, key=group_key, where=where))
    if not branches:
        return []
    return fetch_tuples(f"SELECT * FROM ({' UNION ALL '.join(branches)}) AS groups LIMIT %(limit)s", values)  # noqa: S608


def _bounds(key: str, values: dict[str, Any]) -> list[str]:
    bounds = []
    if "from_key" in values:
        bounds.append(f"({key}, place) > (%(from_key)s, %(from_place)s)")
    if "last_key" in values:
        bounds.append(f"({key}, place) <= (%(last_key)s, %(last_place)s)")
    return bounds


def _match_groups(matches: list[str]) -> dict[str, str]:
    """Returns tsqueries by name, each without the results of the better ones."""
    return {
        f"group_{number}": " & ".join([f"({match})", *(f"!({better})" for better in matches[:number])])
        for number, match in enumerate(matches)
    }


def _match_key(groups: list[str]) -> str:
    cases = " ".join(f"WHEN words @@ %({name})s::tsquery THEN {number}" for number, name in enumerate(groups[:-1]))
    group = f"CASE {cases} ELSE {len(groups) - 1} END" if cases else "0"
    return f"{group} * {GROUP_SIZE} + {KEY_IN_GROUP}"


def _values(selection: DocumentSelection, after: str) -> dict[str, Any]:
    """Adds the limits, and where the page begins. An invalid position is that of the first page."""
    values = selection.documents.values | selection.values | {"max_count": MAX_COUNT + 1, "limit": PAGE_SIZE + 1}
    if position := _POSITION.fullmatch(after):
        values |= {"from_key": Decimal(position[1]), "from_place": position[2]}
    return values


def _make_page(rows: list[tuple[Any, ...]], count: int) -> Page:
    results = [Result(*row) for row in rows[:PAGE_SIZE]]
    after = f"{results[-1].key}~{results[-1].place}" if len(rows) > PAGE_SIZE else ""
    return Page([result.wine_id for result in results], after, count)


def _all_of(conditions: Iterable[str]) -> str:
    return " AND ".join(conditions) or "true"
