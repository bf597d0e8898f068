"""Searches wines by text and filters, a page at a time, and corrects misspelled words.

Uses Postgres full-text search over the documents of index.py, without extensions.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import Any

from rapidfuzz import process
from rapidfuzz.distance import OSA

from jobs.lib.database import fetch_tuples, fetch_value
from pricing.search import text as search_text

PAGE_SIZE = 24
MAX_COUNT = 1_000  # counting more results would take longer than finding them
MAX_CANDIDATES = 50  # words that are compared with a misspelled one
NO_OFFER_PRICE = 10**9  # sorts wines without an offer last
VINTAGE = re.compile(r"1[89][0-9]{2}|20[0-9]{2}")
BY_MATCH, BY_NAME, BY_PRICE = "match", "name", "price"

# Words that no wine's word begins with.
FIND_UNKNOWN_WORDS = """
SELECT q.word FROM unnest(%s::text[]) AS q (word) WHERE NOT EXISTS (
    SELECT FROM pricing_searchword s WHERE s.word ~>=~ q.word AND s.word ~<~ (q.word || chr(1114111)))
"""
SOLD_BY = """
wine_id IN (SELECT offer.wine_id FROM pricing_offer offer JOIN pricing_merchant shop ON shop.id = offer.merchant_id
            WHERE shop.name ILIKE %(shop)s AND offer.withdrawn_at IS NULL)
"""
# Counts the results up to a limit, and sorts those that it read for that. Without results, it returns one empty row.
FIRST_RESULTS = """
WITH results AS MATERIALIZED (
    SELECT wine_id, place, {key} AS key FROM pricing_winedocument {where} LIMIT %(max_count)s
)
SELECT counted.results, page.* FROM (SELECT count(*) AS results FROM results) AS counted
LEFT JOIN (SELECT * FROM results {beyond} ORDER BY key, place LIMIT %(limit)s) AS page ON true ORDER BY key, place
"""
# OFFSET 0 keeps the planner from walking all wines in order in the hope of finding enough matches.
SORTED_PAGE = """
(SELECT * FROM (SELECT wine_id, place, {key} AS key FROM pricing_winedocument {where} OFFSET 0) f {beyond}
 ORDER BY key, place LIMIT %(limit)s)
"""
# Without a search text, walking the wines in the index's order is the fastest.
INDEX_PAGE = """
SELECT wine_id, place, 0 AS key FROM pricing_winedocument {where} ORDER BY place LIMIT %(limit)s
"""
# Postgres reads the wines by the index of the price bands and sorts one band after the other, until the page is full.
PRICE_PAGE = """
SELECT wine_id, place, {key} AS key FROM pricing_winedocument {where}
ORDER BY price_band, best_usd, place LIMIT %(limit)s
"""
PRICE_KEY = f"coalesce(best_usd, {NO_OFFER_PRICE})"
MATCH_KEY = """
CASE WHEN words @@ %(group_0)s::tsquery THEN 0 WHEN words @@ %(group_1)s::tsquery THEN 2 ELSE 4 END
    + CASE WHEN offers > 0 THEN 0 ELSE 1 END
"""
UP_TO_PLACE = "place <= %(last_place)s"
UP_TO_PRICE = f"price_band <= pricing_price_band(%(last_key)s) AND {PRICE_KEY} <= %(last_key)s"
FIND_SIMILAR_WORDS = """
SELECT word FROM pricing_searchword WHERE parts && %(any_of)s AND length(word) BETWEEN %(low)s AND %(high)s
ORDER BY (SELECT count(*) FROM unnest(parts) AS p (part) WHERE p.part = ANY(%(parts)s)) DESC, word LIMIT %(limit)s
"""
Row = tuple[Any, ...]  # wine_id, place, key


@dataclass(frozen=True, slots=True)
class Query:
    """The search text and filters. A price filter excludes wines without an offer."""

    text: str = ""
    vintage: int | None = None
    colour: str = ""
    region: str = ""
    shop: str = ""  # a part of its name
    in_stock: bool = False
    low: Decimal | None = None
    high: Decimal | None = None
    order: str = BY_MATCH

    @property
    def is_empty(self) -> bool:
        """Returns whether the query finds every wine."""
        return self == Query(order=self.order)


@dataclass(frozen=True, slots=True)
class SearchResults:
    """One page. `after` is the position of the next one, or "".

    `corrected` is the text after a spelling correction. `missing_vintage` was in the text, and only others were found.
    """

    wine_ids: list[str]
    after: str
    count: int
    corrected: str = ""
    missing_vintage: str = ""

    @property
    def exceeds_max_count(self) -> bool:
        return self.count > MAX_COUNT


def find(query: Query, *, after: str = "") -> SearchResults:
    """Returns a page of results: 1 or 2 queries. Without any, up to 21 more look for other vintages and spellings."""
    results = _find(query, after)
    if results.count or after or not query.text:
        return results
    terms = search_text.search_terms(query.text)
    years = [term for term in terms if VINTAGE.fullmatch(term)]
    if len(years) == 1 and len(terms) > 1:
        others = _find(replace(query, text=" ".join(term for term in terms if term != years[0])), "")
        if others.count:
            return replace(others, after="", missing_vintage=years[0])
    corrections = _find_corrections(terms)
    if not corrections:
        return results
    text = search_text.correct_spelling(terms, corrections)
    corrected = _find(replace(query, text=text), "")
    return replace(corrected, corrected=text) if corrected.count else results


def _find(query: Query, after: str) -> SearchResults:
    terms = search_text.search_terms(query.text)
    if query.text and not terms:
        return SearchResults([], "", 0)  # only punctuation
    conditions, values = _conditions(query, terms)
    values |= {"max_count": MAX_COUNT + 1, "limit": PAGE_SIZE + 1}
    position = _parse_position(after)
    if position:
        values |= {"from_key": position[0], "from_place": position[1]}
    from_key = position[0] if position else None
    if terms or query.region or query.shop:
        count, rows = _search(query, terms, conditions, values, from_key)
    else:
        count, rows = _browse(query, conditions, values, from_key)
    last = rows[PAGE_SIZE - 1] if len(rows) > PAGE_SIZE else None
    return SearchResults([row[0] for row in rows[:PAGE_SIZE]], f"{last[2]}~{last[1]}" if last else "", count)


def _browse(
    query: Query, conditions: dict[str, str], values: dict[str, Any], from_key: Decimal | None
) -> tuple[int, list[Row]]:
    """Returns the number of wines and a page of them, in the order of an index: 2 queries."""
    limited = f"SELECT FROM pricing_winedocument {_where(conditions)} LIMIT %(max_count)s"
    count = fetch_value(f"SELECT count(*) FROM ({limited}) AS f", values)  # noqa: S608
    if query.order == BY_PRICE:
        if from_key is not None:
            position = f"({PRICE_KEY}, place) > (%(from_key)s, %(from_place)s)"
            conditions = conditions | {"key": f"price_band >= pricing_price_band(%(from_key)s) AND {position}"}
        page = PRICE_PAGE.format(key=PRICE_KEY, where=_where(conditions))
    else:
        if from_key is not None:
            conditions = conditions | {"place": "place > %(from_place)s"}
        page = INDEX_PAGE.format(where=_where(conditions))
    return count, fetch_tuples(page, values)


def _search(
    query: Query, terms: list[str], conditions: dict[str, str], values: dict[str, Any], from_key: Decimal | None
) -> tuple[int, list[Row]]:
    """Returns the number of results and a page of them: 1 query, or 2 if there are too many to count.

    The first query finds a page among the results that it counted. The real page cannot end after that one, so the
    second query reads and sorts only results up to there.
    """
    groups = _match_groups(terms) if query.order == BY_MATCH and terms else {}
    values = values | groups
    key = PRICE_KEY if query.order == BY_PRICE else MATCH_KEY if groups else "0"
    beyond = "" if from_key is None else "WHERE (key, place) > (%(from_key)s, %(from_place)s)"
    found = fetch_tuples(FIRST_RESULTS.format(key=key, where=_where(conditions), beyond=beyond), values)
    count, rows = found[0][0], [row[1:] for row in found if row[1] is not None]
    if count <= MAX_COUNT:
        return count, rows
    last_key = None
    if len(rows) > PAGE_SIZE:
        _, last_place, last_key = rows[-1]
        values |= {"last_key": last_key, "last_place": last_place}

    def page(last_key: Any) -> str:
        if groups:
            return _page_by_match(conditions, beyond, from_key or Decimal(0), last_key)
        limit = {} if last_key is None else {"last": UP_TO_PRICE if query.order == BY_PRICE else UP_TO_PLACE}
        return SORTED_PAGE.format(key=key, where=_where(conditions | limit), beyond=beyond)

    rows = fetch_tuples(page(last_key), values)
    if last_key is not None and len(rows) <= PAGE_SIZE:  # a result has changed since it was counted
        rows = fetch_tuples(page(None), values)
    return count, rows


def _match_groups(terms: list[str]) -> dict[str, str]:
    """Returns the text queries of the groups in which results are sorted.

    Wines with these words in their name come first, then names with words that begin so, then other matches. Within
    each group, wines with an offer come first.
    """
    whole, prefix = (search_text.query(terms, whole=whole, in_name=True) for whole in (True, False))
    return {
        "group_0": whole,
        "group_1": f"({prefix}) & !({whole})",
        "group_2": f"({search_text.query(terms)}) & !({prefix})",
    }


def _page_by_match(conditions: dict[str, str], beyond: str, from_key: Decimal, last_key: int | None) -> str:
    """Returns the statement of a page with a branch of a UNION ALL for each group, which keeps their order.

    Each has a LIMIT. Groups before and after the page are left out.
    """
    branches = []
    for number in range(3):
        in_stock = 2 * number
        if from_key < in_stock + 2 and (last_key is None or in_stock <= last_key):
            limit = {"last": f"{UP_TO_PLACE} AND offers > 0"} if last_key == in_stock else {}
            where = _where(conditions | {"text": f"words @@ %(group_{number})s::tsquery"} | limit)
            key = f"{in_stock} + CASE WHEN offers > 0 THEN 0 ELSE 1 END"
            branches.append(SORTED_PAGE.format(key=key, where=where, beyond=beyond))
    return f"SELECT * FROM ({' UNION ALL '.join(branches)}) AS all_groups LIMIT %(limit)s"  # noqa: S608


def _escape_like(text: str) -> str:
    """Escapes the wildcards of LIKE."""
    return re.sub(r"([\\%_])", r"\\\1", text)


def _where(conditions: dict[str, str]) -> str:
    return f"WHERE {' AND '.join(conditions.values())}" if conditions else ""


def _conditions(query: Query, terms: list[str]) -> tuple[dict[str, str], dict[str, Any]]:
    """Returns the SQL conditions and their values by name. User input is only in the values."""
    region = search_text.search_terms(query.region)
    possible: dict[str, tuple[str, Any]] = {
        "text": ("words @@ %(text)s::tsquery", search_text.query(terms) or None),
        "region": ("words @@ %(region)s::tsquery", search_text.query(region, weights="C") or None),
        "shop": (SOLD_BY, f"%{_escape_like(query.shop)}%" if query.shop else None),
        "vintage": ("vintage = %(vintage)s", query.vintage),
        "colour": ("colour = %(colour)s", query.colour or None),
        "in_stock": ("offers > 0", query.in_stock or None),
        "low": ("best_usd >= %(low)s", query.low),
        "high": ("best_usd <= %(high)s", query.high),
    }
    conditions = {name: sql for name, (sql, value) in possible.items() if value is not None}
    return conditions, {name: possible[name][1] for name in conditions}


_POSITION = re.compile(r"([0-9]{1,10}(?:\.[0-9]{1,2})?)~([^\x00]{1,400})")


def _parse_position(after: str) -> tuple[Decimal, str] | None:
    """Returns where a page begins, or None for the first page and for an invalid position."""
    found = _POSITION.fullmatch(after)
    return (Decimal(found[1]), found[2]) if found else None


def _find_corrections(terms: list[str]) -> dict[str, str]:
    """Returns the most likely spelling of each unknown word: 1 query, and 1 or 2 for each unknown word."""
    corrections = {}
    for (word,) in fetch_tuples(FIND_UNKNOWN_WORDS, [[word for word in terms if search_text.is_correctable(word)]]):
        parts = search_text.parts(word)
        # One typo is more likely, and few words share a deletion. Very many share a trigram.
        for typos, any_of in ((1, search_text.deletions(word)), (2, parts)):
            if typos > search_text.max_typos(word):
                break
            lengths = {"low": len(word) - typos, "high": len(word) + typos}
            values = {**lengths, "any_of": any_of, "parts": parts, "limit": MAX_CANDIDATES}
            candidates = [candidate for (candidate,) in fetch_tuples(FIND_SIMILAR_WORDS, values)]
            if best := process.extractOne(word, candidates, scorer=OSA.distance, score_cutoff=typos):
                corrections[word] = best[0]
                break
    return corrections
