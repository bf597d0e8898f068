"""Finds the week's new and reduced wines: all of them, and those of the producers that people own or watch.

A wine is new if it is in stock and all its offers arrived within the week. It is reduced if reduction_store.py has
found that it fell within the week. Only wines with a search document count, so no private ones.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Container, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial
from itertools import islice
from typing import NamedTuple
from uuid import UUID

from jobs.lib.database import fetch_tuples
from pricing.search.my_producers import MyProducers, load_producers
from pricing.times import WEEK

NEW, REDUCED = "new", "reduced"
MAX_NAMES = 20_000  # wines of each kind that are read at most, the first by their order
MANY_WORDS = 3_000  # of producers, who have about three each


class NewsFilter(NamedTuple):
    """The SQL for one kind of news: a condition on `wine_id` and `offers`, and the sort key of a `document`."""

    condition: str
    key: str


OLDER_OFFERS = """
SELECT FROM pricing_anyoffer offer LEFT JOIN pricing_arrival own USING (wine_id, merchant_id, terms)
WHERE offer.wine_id = arrival.wine_id AND (own.arrived_at > %(since)s) IS NOT TRUE
"""
# HAVING checks each wine by its index. As a join, this takes seconds while all arrivals are of this week.
NEW_IDS = f"""
SELECT wine_id FROM pricing_arrival arrival WHERE arrived_at > %(since)s
GROUP BY wine_id HAVING NOT EXISTS ({OLDER_OFFERS})
"""  # noqa: S608  (constants)
WEEKS_DROPS = "SELECT * FROM pricing_reduction WHERE is_general AND percent IS NOT NULL AND fell_at > %(since)s"
LARGEST_KEY = 10**8
FILTERS = {
    # The latest first, by the minute.
    NEW: NewsFilter(
        f"offers > 0 AND wine_id IN ({NEW_IDS})",
        f"""(SELECT {LARGEST_KEY} - extract(epoch FROM min(arrived_at))::bigint / 60
             FROM pricing_arrival WHERE wine_id = document.wine_id)""",  # noqa: S608  (constants)
    ),
    # The biggest drop first.
    REDUCED: NewsFilter(
        f"offers > 0 AND wine_id IN (SELECT wine_id FROM ({WEEKS_DROPS}) reduced)",  # noqa: S608  (constants)
        "(SELECT 1000 - (10 * percent)::int FROM pricing_reduction WHERE wine_id = document.wine_id AND is_general)",
    ),
}
MINUTE = "date_trunc('minute', arrived_at AT TIME ZONE 'UTC')"  # as in the index pricing_arrival_minute
# OFFSET 0 keeps Postgres from the index of times, by which it would read a whole price list for each wine.
EARLIER_ARRIVALS = """
SELECT FROM (SELECT * FROM pricing_arrival WHERE wine_id = arrival.wine_id OFFSET 0) of_wine
WHERE arrived_at > %(since)s
  AND (arrived_at, merchant_id, terms) < (arrival.arrived_at, arrival.merchant_id, arrival.terms)
"""


def _select_first(*, among: str = "true", with_document: str = "true") -> str:
    """Returns SQL for the first `length` wines of each kind, in the order of FILTERS.

    `among` is a condition on `wine_id`, and `with_document` one on the wine's search document.
    OFFSET 0 makes Postgres check one wine after the other, in that order, so that it can stop when it has enough.
    """
    document = f"""LATERAL (
        SELECT family_id, rank, place FROM pricing_winedocument
        WHERE wine_id = news.wine_id AND offers > 0 AND ({with_document}) OFFSET 0
    ) document"""  # noqa: S608  (constants)
    arrivals = f"""
    SELECT *, {MINUTE} AS minute FROM pricing_arrival
    WHERE {MINUTE} >= date_trunc('minute', %(since)s AT TIME ZONE 'UTC') AND {among} ORDER BY minute DESC
    """  # noqa: S608  (constants)
    new = f"""
    SELECT '{NEW}' AS kind, -extract(epoch FROM minute) AS key, wine_id, family_id, rank, place
    FROM (SELECT * FROM ({arrivals}) news, {document} ORDER BY minute DESC, rank, place OFFSET 0) arrival
    WHERE arrived_at > %(since)s AND NOT EXISTS ({EARLIER_ARRIVALS}) AND NOT EXISTS ({OLDER_OFFERS} OFFSET 0)
    ORDER BY minute DESC, rank, place LIMIT %(length)s
    """  # noqa: S608  (constants)
    reduced = f"""
    SELECT '{REDUCED}' AS kind, -percent AS key, wine_id, family_id, rank, place
    FROM ({WEEKS_DROPS} AND {among} ORDER BY percent DESC) news, {document}
    ORDER BY percent DESC, rank, place LIMIT %(length)s
    """  # noqa: S608  (constants)
    return f"""
    SELECT kind, wine_id, name, producer, family_id FROM (({new}) UNION ALL ({reduced})) first,
    LATERAL (SELECT name, producer FROM pricing_wine WHERE id = wine_id OFFSET 0) wine
    ORDER BY key, rank, place
    """  # noqa: S608  (constants)


FIRST_OF_ALL = _select_first()
# Few producers have few wines, which the indexes find. A small catalogue is read once for each word instead, and
# without OFFSET 0 Postgres would then parse the word again for each wine.
FIRST_OF_FEW_PRODUCERS = f"""
WITH candidate AS (
    SELECT wine_id FROM pricing_winedocument WHERE family_id = ANY (%(families)s::uuid[])
    UNION ALL
    SELECT wine_id FROM (
        SELECT array_to_tsvector(ARRAY[word])::text::tsquery AS query
        FROM json_array_elements_text(%(words)s::json) word OFFSET 0
    ) word JOIN pricing_winedocument ON words @@ query
)
{_select_first(among="wine_id = ANY (ARRAY(TABLE candidate))")}
"""  # noqa: S608  (constants)
# Many producers soon have enough among the first wines of all. IS TRUE makes Postgres hash their words only once.
HAS_WORD_OR_FAMILY = """
family_id IN (TABLE my_family)
OR EXISTS (SELECT FROM unnest(tsvector_to_array(words)) word WHERE (word IN (TABLE my_word)) IS TRUE)
"""
FIRST_OF_MANY_PRODUCERS = f"""
WITH my_family AS (SELECT unnest(%(families)s::uuid[])),
     my_word AS (SELECT json_array_elements_text(%(words)s::json))
{_select_first(with_document=HAS_WORD_OR_FAMILY)}
"""


@dataclass(frozen=True, slots=True)
class News:
    """The IDs of new wines, the latest first, and of reduced ones, the biggest drop first."""

    new: list[str] = field(default_factory=list)
    reduced: list[str] = field(default_factory=list)

    def of_kind(self, kind: str) -> list[str]:
        return self.new if kind == NEW else self.reduced


class _NamedWine(NamedTuple):
    kind: str
    id: str
    name: str
    producer: str
    family_id: UUID | None


def list_news(*, limit: int, now: datetime) -> News:
    """Returns the first wines of each kind, one of each family: 1 query, and more if the families are large."""
    return _find_first(partial(_read_news, now=now), _one_of_each_family, limit=limit)


def list_producers_news(producers: MyProducers, *, limit: int, now: datetime) -> News:
    """Returns these producers' first wines of each kind: 1 query, and more if they have many namesakes."""

    def choose(wines: Iterable[_NamedWine]) -> Iterator[_NamedWine]:
        return (wine for wine in wines if producers.find_people(wine.name, wine.producer, wine.family_id))

    return _find_first(partial(_read_candidates, producers, now=now), choose, limit=limit)


def find_my_news(user_id: int | None, *, now: datetime) -> News:
    """Returns the news of the producers that a person owns or watches: up to 4 queries, and none for a visitor."""
    return News() if user_id is None else find_peoples_news([user_id], now=now)[user_id]


def find_peoples_news(user_ids: Sequence[int], *, now: datetime, only_owned_by: Container[int] = ()) -> dict[int, News]:
    """Returns the same for the first of these ascending ids, as many as `load_producers` takes: up to 4 queries."""
    producers = load_producers(user_ids, only_owned_by=only_owned_by)
    news = {user_id: News() for user_id in producers.user_ids}
    for wine in _read_candidates(producers, MAX_NAMES, now=now):
        for user_id in producers.find_people(wine.name, wine.producer, wine.family_id):
            news[user_id].of_kind(wine.kind).append(wine.id)
    return news


def _find_first(
    read: Callable[[int], list[_NamedWine]],
    choose: Callable[[Iterable[_NamedWine]], Iterator[_NamedWine]],
    *,
    limit: int,
) -> News:
    """Reads more and more wines of each kind, until `limit` of them are chosen or there are no others."""
    for length in (3 * limit, 30 * limit, MAX_NAMES):
        wines = read(length)
        news, needs_more = News(), False
        for kind in FILTERS:
            of_kind = [wine for wine in wines if wine.kind == kind]
            chosen = [wine.id for wine in islice(choose(of_kind), limit)]
            news.of_kind(kind).extend(chosen)
            needs_more |= len(chosen) < limit and len(of_kind) == length
        if not needs_more:
            break
    return news


def _one_of_each_family(wines: Iterable[_NamedWine]) -> Iterator[_NamedWine]:
    first: dict[UUID | str, _NamedWine] = {}
    for wine in wines:
        first.setdefault(wine.family_id or wine.id, wine)
    return iter(first.values())


def _read_news(length: int, *, now: datetime) -> list[_NamedWine]:
    return [_NamedWine(*row) for row in fetch_tuples(FIRST_OF_ALL, {"since": now - WEEK, "length": length})]


def _read_candidates(producers: MyProducers, length: int, *, now: datetime) -> list[_NamedWine]:
    families, words = producers.family_ids, producers.search_words
    if not families and not words:
        return []
    statement = FIRST_OF_MANY_PRODUCERS if len(words) >= MANY_WORDS else FIRST_OF_FEW_PRODUCERS
    # Psycopg would take much longer to write thousands of words as an array.
    values = {"families": families, "words": json.dumps(words), "since": now - WEEK, "length": length}
    return [_NamedWine(*row) for row in fetch_tuples(statement, values)]
