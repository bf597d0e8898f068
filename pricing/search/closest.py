"""Finds the wines that match most of a search, when none matches all of it. Rare words count more."""

from __future__ import annotations

import math
from collections.abc import Collection, Mapping, Sequence
from decimal import Decimal
from itertools import combinations
from typing import Any, NamedTuple
from uuid import UUID

from jobs.lib.database import fetch_tuples
from pricing.search.keywords import SearchTerm, TermRole, required
from pricing.search.reader_prices import INDEX, DocumentTable
from pricing.search.spelling import count_matches

MAX_FREQUENCY = 1_000  # words that more wines have count as equally common
NAMING = {TermRole.OWN, TermRole.ORIGIN, TermRole.CODE}
RAREST_TERMS = 3  # of those that name a wine; a result has at least one of them
MAX_CANDIDATES = 400  # for each combination of those
MAX_RESULTS = 200  # many of them are vintages of one wine
MIN_SHARE = 0.5  # of the best result's score
# A vintage counts as much as a word that about 70 wines have, however many wines are from that year.
FIXED_WEIGHTS = {TermRole.VINTAGE: 4.0, TermRole.SIZE: 2.0, TermRole.TYPE: 2.0, TermRole.DETAIL: 2.0}

# Among equal scores, the shorter name has fewer words that nobody asked for.
SCORE_WINES = """
WITH candidates AS (
    SELECT DISTINCT ON (wine_id) found.* FROM unnest(%(seeds)s::text[]) AS seed, LATERAL (
        SELECT wine_id, family_id, place, rank, vintage, best_usd, words FROM {documents} document
        WHERE words @@ seed::tsquery {conditions} LIMIT %(candidates)s
    ) AS found
),
terms AS MATERIALIZED (
    SELECT term::tsquery, weight FROM unnest(%(terms)s::text[], %(weights)s::numeric[]) AS given (term, weight)
)
SELECT wine_id, family_id, place, vintage, best_usd, (SELECT sum(weight) FROM terms WHERE words @@ term) AS score
FROM candidates ORDER BY score DESC, best_usd IS NULL, strpos(place, chr(9)), rank, place LIMIT %(limit)s
"""


class CloseWine(NamedTuple):
    wine_id: str
    family_id: UUID | None
    place: str
    vintage: int | None
    best_usd: Decimal | None
    score: Decimal


def find_closest(
    terms: Sequence[SearchTerm], conditions: Sequence[str], values: dict[str, Any], documents: DocumentTable
) -> list[CloseWine]:
    """Returns the best partial matches that meet the SQL conditions, the best first: up to 2 queries.

    A vintage, size or colour alone makes no match.
    """
    terms = required(terms)
    if not any(term.role in NAMING for term in terms):
        return []
    counted = [term for term in terms if term.role not in FIXED_WEIGHTS]
    by_query = count_matches([term.query() for term in counted], limit=MAX_FREQUENCY)
    counts = {term: by_query[term.query()] for term in counted if by_query[term.query()]}
    rarest = sorted((term for term in counts if term.role in NAMING), key=counts.__getitem__)[:RAREST_TERMS]
    if not rarest:
        return []
    weights = {term: weigh(count) for term, count in counts.items()}
    weights |= {term: FIXED_WEIGHTS[term.role] for term in terms if term.role in FIXED_WEIGHTS}
    seeds = _seeds(rarest, counts, [term for term in terms if term.role is TermRole.VINTAGE])
    weights_by_query = {term.query(): weight for term, weight in weights.items()}
    wines = score_wines(seeds, weights_by_query, conditions, values, documents)
    return [wine for wine in wines if wine.score >= MIN_SHARE * float(wines[0].score)]


def weigh(count: int) -> float:
    """Returns what a word counts that so many wines have, up to MAX_FREQUENCY."""
    return round(math.log(4 * MAX_FREQUENCY / count), 2)


def score_wines(
    seeds: Sequence[str],
    weights: Mapping[str, float],
    conditions: Sequence[str] = (),
    values: Mapping[str, Any] | None = None,
    documents: DocumentTable = INDEX,
) -> list[CloseWine]:
    """Returns the best wines that match one of the tsqueries `seeds`, by the weights of the tsqueries they match."""
    parameters = {
        **documents.values,
        **(values or {}),
        "seeds": list(seeds),
        "terms": list(weights),
        "weights": list(weights.values()),
        "candidates": MAX_CANDIDATES,
        "limit": MAX_RESULTS,
    }
    further = "".join(f" AND {condition}" for condition in conditions)
    statement = SCORE_WINES.format(documents=documents.sql, conditions=further)
    return [CloseWine(*row) for row in fetch_tuples(statement, parameters)]


def one_per_family(wines: Sequence[CloseWine], *, besides: Collection[str]) -> list[CloseWine]:
    """Returns the first wine of each family, except of those of the wines with the IDs `besides`."""
    shown = {wine.family_id or wine.wine_id for wine in wines if wine.wine_id in besides}
    first: dict[UUID | str, CloseWine] = {}
    for wine in wines:
        first.setdefault(wine.family_id or wine.wine_id, wine)
    return [wine for family, wine in first.items() if family not in shown]


def _seeds(rarest: list[SearchTerm], counts: dict[SearchTerm, int], vintages: list[SearchTerm]) -> list[str]:
    """Returns the tsqueries that find candidates. Words with too many wines to read are also tried together."""
    common = [term for term in rarest if counts[term] > MAX_CANDIDATES] + vintages[:1]
    together = [each for size in range(2, len(common) + 1) for each in combinations(common, size)]
    return [term.query() for term in rarest] + [" & ".join(term.query() for term in each) for each in together]
