"""Searches wines by text and filters, a page at a time.

Uses Postgres full-text search over the documents of index.py, without extensions.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import Any

from jobs.lib.database import fetch_tuples, fetch_value
from pricing.constants import PRICE_CURRENCY
from pricing.currencies import display_currency
from pricing.money.conversion import CurrencyAmount
from pricing.offers.store import SHOP_OFFERS
from pricing.search import keywords
from pricing.search.closest import CloseWine, find_closest
from pricing.search.keywords import MAX_SEARCH_LENGTH, SearchTerm, TermRole, read_search
from pricing.search.price_limits import PriceLimit, find_price_limit
from pricing.search.spelling import find_corrections

PAGE_SIZE = 24
SUGGESTIONS = 8
FEW_RESULTS = 10  # fewer are followed by similar wines, up to this number
MAX_COUNT = 1_000  # counting more results would take longer than finding them
NO_OFFER_PRICE = 10**9  # sorts wines without an offer last
BY_MATCH, BY_NAME, BY_PRICE = "match", "name", "price"

SOLD_BY = f"""
wine_id IN (SELECT wine_id FROM {SHOP_OFFERS} offer WHERE merchant_name ILIKE %(shop)s AND withdrawn_at IS NULL)
"""  # noqa: S608  (constants)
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
OUT_OF_STOCK = "CASE WHEN offers > 0 THEN 0 ELSE 1 END"
UP_TO_PLACE = "place <= %(last_place)s"
UP_TO_PRICE = f"price_band <= pricing_price_band(%(last_key)s) AND {PRICE_KEY} <= %(last_key)s"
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
    If `is_partial`, no wine has all words. `price_limit` was in the text.
    `similar_ids` follow a few results: another shop may sell the same wine under another name.
    """

    wine_ids: list[str]
    after: str
    count: int
    corrected: str = ""
    missing_vintage: str = ""
    is_partial: bool = False
    price_limit: PriceLimit | None = None
    similar_ids: tuple[str, ...] = ()

    @property
    def exceeds_max_count(self) -> bool:
        return self.count > MAX_COUNT


def find(query: Query, *, after: str = "") -> SearchResults:
    """Returns a page of results: 1 or 2 queries. With few, 2 more look for similar wines, and with none, up to 15."""
    limit, text = find_price_limit(query.text[:MAX_SEARCH_LENGTH], display_currency.shown_currency())
    terms = read_search(text)
    if limit is None:
        only_punctuation = query.text and not terms
        return SearchResults([], "", 0) if only_punctuation else _find_best(query, terms, after)
    if all(term.role is TermRole.FILLER for term in terms):
        terms = []  # “wine under $20”
    return replace(_find_best(_apply_limit(query, limit), terms, after), price_limit=limit)


def suggest(text: str) -> list[str]:
    """Returns the best wines for a text whose last word may be unfinished: 1 or 2 queries, and more to correct it."""
    limit, text = find_price_limit(text[:MAX_SEARCH_LENGTH], display_currency.shown_currency())
    query = _apply_limit(Query(), limit) if limit else Query()
    if not (terms := read_search(text)):
        return []
    terms[-1] = replace(terms[-1], may_be_prefix=True)
    results = _find(query, terms, "")
    if not results.count and (corrected := _correct(terms)):
        results = _find(query, read_search(corrected), "")
    return results.wine_ids[:SUGGESTIONS]


def _apply_limit(query: Query, limit: PriceLimit) -> Query:
    """Narrows the price filters."""
    if limit.unclear_sign:
        return query
    low, high = (to_dollars(amount, limit.currency) for amount in (limit.low, limit.high))
    return replace(
        query,
        low=max(filter(None, (query.low, low)), default=None),
        high=min(filter(None, (query.high, high)), default=None),
    )


def to_dollars(amount: Decimal | None, currency: str = "") -> Decimal | None:
    """Converts a price filter as the index converts prices. The currency is the reader's by default."""
    if amount is None:
        return None
    money = CurrencyAmount(amount, currency or display_currency.shown_currency())
    return Decimal(display_currency.latest_converter().convert(money, PRICE_CURRENCY))


def _find_best(query: Query, terms: list[SearchTerm], after: str) -> SearchResults:
    """Tries the terms as typed, then corrected, then without the vintage, then only some of them."""
    results = _find(query, terms, after)
    if results.count or not terms:
        return _add_similar(results, query, terms)
    if corrected := _correct(terms):
        terms = read_search(corrected)
        if (results := _find(query, terms, after)).count:
            return _add_similar(replace(results, corrected=corrected), query, terms)
    closest = _find_closest(query, terms)
    if not closest:
        return results
    years = [term for term in terms if term.role is TermRole.VINTAGE and term.typed.isdigit()]
    # A filter may hide the vintage, and a close wine of that vintage may be the same one under a shorter name.
    is_filtered = not replace(query, text="").is_empty
    if len(years) == 1 and not is_filtered and all(wine.vintage != int(years[0].typed) for wine in closest):
        others = _find(query, [term for term in terms if term not in years], after)
        if others.count:
            return replace(others, corrected=corrected, missing_vintage=years[0].typed)
    return SearchResults(_sort_closest(closest, query.order), "", len(closest), is_partial=True)


def _correct(terms: list[SearchTerm]) -> str:
    """Returns the search with its misspelled words corrected, or "" if it has none."""
    corrections = find_corrections(term.words[0] for term in terms if term.role is TermRole.OWN)
    return " ".join(corrections.get(term.typed, term.typed) for term in terms) if corrections else ""


def _add_similar(results: SearchResults, query: Query, terms: list[SearchTerm]) -> SearchResults:
    if results.count >= FEW_RESULTS or not any(term.role is TermRole.OWN for term in terms):
        return results
    others = [wine for wine in _find_closest(query, terms) if wine.wine_id not in results.wine_ids]
    return replace(results, similar_ids=tuple(_sort_closest(others[: FEW_RESULTS - results.count], query.order)))


def _find_closest(query: Query, terms: list[SearchTerm]) -> list[CloseWine]:
    conditions, values = _conditions(query, [])
    return find_closest(terms, list(conditions.values()), values, limit=PAGE_SIZE) if len(terms) > 1 else []


def _sort_closest(wines: list[CloseWine], order: str) -> list[str]:
    if order == BY_NAME:
        wines = sorted(wines, key=lambda wine: wine.place)
    elif order == BY_PRICE:
        wines = sorted(wines, key=lambda wine: wine.best_usd or NO_OFFER_PRICE)
    return [wine.wine_id for wine in wines]


def _find(query: Query, terms: list[SearchTerm], after: str) -> SearchResults:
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
    query: Query, terms: list[SearchTerm], conditions: dict[str, str], values: dict[str, Any], from_key: Decimal | None
) -> tuple[int, list[Row]]:
    """Returns the number of results and a page of them: 1 query, or 2 if there are too many to count.

    The first query finds a page among the results that it counted. The real page cannot end after that one, so the
    second query reads and sorts only results up to there.
    """
    groups = _match_groups(terms) if query.order == BY_MATCH and terms else {}
    values = values | groups
    key = PRICE_KEY if query.order == BY_PRICE else _match_key(list(groups)) if groups else "0"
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
            return _page_by_match(list(groups), conditions, beyond, from_key or Decimal(0), last_key)
        limit = {} if last_key is None else {"last": UP_TO_PRICE if query.order == BY_PRICE else UP_TO_PLACE}
        return SORTED_PAGE.format(key=key, where=_where(conditions | limit), beyond=beyond)

    rows = fetch_tuples(page(last_key), values)
    if last_key is not None and len(rows) <= PAGE_SIZE:  # a result has changed since it was counted
        rows = fetch_tuples(page(None), values)
    return count, rows


def _match_groups(terms: list[SearchTerm]) -> dict[str, str]:
    """Returns the text queries of the groups in which results are sorted. In each, wines with an offer come first."""
    ranks = keywords.rank_queries(terms)
    return {
        f"group_{number}": " & ".join([f"({rank})", *(f"!({better})" for better in ranks[:number])])
        for number, rank in enumerate(ranks)
    }


def _match_key(groups: list[str]) -> str:
    cases = " ".join(f"WHEN words @@ %({name})s::tsquery THEN {2 * number}" for number, name in enumerate(groups[:-1]))
    return f"CASE {cases} ELSE {2 * (len(groups) - 1)} END + {OUT_OF_STOCK}"


def _page_by_match(
    groups: list[str], conditions: dict[str, str], beyond: str, from_key: Decimal, last_key: int | None
) -> str:
    """Returns the statement of a page with a branch of a UNION ALL for each group, which keeps their order.

    Each has a LIMIT. Groups before and after the page are left out.
    """
    branches = []
    for number, name in enumerate(groups):
        in_stock = 2 * number
        if from_key < in_stock + 2 and (last_key is None or in_stock <= last_key):
            limit = {"last": f"{UP_TO_PLACE} AND offers > 0"} if last_key == in_stock else {}
            where = _where(conditions | {"text": f"words @@ %({name})s::tsquery"} | limit)
            key = f"{in_stock} + {OUT_OF_STOCK}"
            branches.append(SORTED_PAGE.format(key=key, where=where, beyond=beyond))
    return f"SELECT * FROM ({' UNION ALL '.join(branches)}) AS all_groups LIMIT %(limit)s"  # noqa: S608


def _escape_like(text: str) -> str:
    """Escapes the wildcards of LIKE."""
    return re.sub(r"([\\%_])", r"\\\1", text)


def _where(conditions: dict[str, str]) -> str:
    return f"WHERE {' AND '.join(conditions.values())}" if conditions else ""


def _conditions(query: Query, terms: list[SearchTerm]) -> tuple[dict[str, str], dict[str, Any]]:
    """Returns the SQL conditions and their values by name. User input is only in the values."""
    region = read_search(query.region)
    possible: dict[str, tuple[str, Any]] = {
        "text": ("words @@ %(text)s::tsquery", keywords.query(terms) or None),
        "region": ("words @@ %(region)s::tsquery", keywords.query(region, weights="C") or None),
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
