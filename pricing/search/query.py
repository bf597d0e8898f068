"""Searches wines by text and filters, a page at a time.

Uses Postgres full-text search over the documents of index.py, without extensions. pages.py sorts the results.
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from decimal import Decimal
from typing import Any

from django.utils import timezone

from pricing.constants import PRICE_CURRENCY
from pricing.currencies import display_currency
from pricing.money.conversion import CurrencyAmount
from pricing.offers.store import SHOP_OFFERS
from pricing.search import keywords, news, pages
from pricing.search.closest import CloseWine, find_closest, one_per_family
from pricing.search.explanation import explain
from pricing.search.index import has_colour_sql
from pricing.search.keywords import MAX_SEARCH_LENGTH, SearchTerm, TermRole, read_search
from pricing.search.pages import BY_MATCH, BY_NAME, BY_PRICE, NO_OFFER_PRICE
from pricing.search.price_limits import PriceLimit, find_price_limit
from pricing.search.reader_prices import INDEX, DocumentTable, choose_readers_documents
from pricing.search.same_producer import keep_same_producer
from pricing.search.spelling import count_matches, find_corrections, find_usual_spelling, join_parted_words
from pricing.search.syntax import ParsedSearch, find_ignored, parse_search
from pricing.text import fold
from pricing.times import WEEK

SUGGESTIONS = 8
FEW_RESULTS = 10  # fewer are followed by similar wines, up to this number

SOLD_BY = f"""
wine_id IN (SELECT wine_id FROM {SHOP_OFFERS} offer WHERE merchant_name ILIKE %(shop)s AND withdrawn_at IS NULL)
"""  # noqa: S608  (constants)
NARROWING = {TermRole.VINTAGE, TermRole.SIZE, TermRole.CODE}


@dataclass(frozen=True, slots=True)
class Query:
    """The search text and filters. A price filter excludes wines without an offer.

    `one_per_family`: of the vintages and sizes of a wine that match, only the best offer is a result.
    `only` asks for the week's new or reduced wines. Their best matches are the `first_ids`.
    `is_literal`: the reader has found their own wine, so we neither correct the text nor offer similar wines.
    """

    text: str = ""
    vintage: int | None = None
    colour: str = ""
    region: str = ""
    shop: str = ""  # a part of its name
    in_stock: bool = False
    low: Decimal | None = None
    high: Decimal | None = None
    order: str = BY_MATCH
    one_per_family: bool = False
    only: str = ""  # a key of news.FILTERS
    first_ids: Sequence[str] = field(default=(), compare=False)
    among: Sequence[str] = field(default=(), compare=False)  # the only wines that may be found
    is_literal: bool = field(default=False, compare=False)

    @property
    def is_empty(self) -> bool:
        """Returns whether the query finds every wine."""
        return self == Query(order=self.order, one_per_family=self.one_per_family)


@dataclass(frozen=True, slots=True)
class SearchResults:
    """One page. `after` is the position of the next one, or "".

    `corrected` is the text after a spelling correction. `missing_vintage` was in the text, and only others were found.
    If `is_partial`, no wine has all words. `price_limit` was in the text. `explanation` says how we read the text.
    `similar_ids` follow a few results: another shop may sell the same wine under another name.
    `ignored` has the words that we have not read, because the text is too long.
    `is_narrow`: the search asks for a vintage, size, price, shop or news, so other members of a family may not match.
    """

    wine_ids: list[str]
    after: str
    count: int
    corrected: str = ""
    missing_vintage: str = ""
    is_partial: bool = False
    price_limit: PriceLimit | None = None
    similar_ids: tuple[str, ...] = ()
    is_narrow: bool = False
    explanation: str = ""
    ignored: str = ""

    @property
    def exceeds_max_count(self) -> bool:
        return self.count > pages.MAX_COUNT


def find(query: Query, *, after: str = "") -> SearchResults:
    """Returns a page of results: 1 or 2 queries. With few, up to 6 look for similar wines, and with none, 25.

    A price filter or the order by price adds up to 2 queries to each search.
    """
    limit, search = _read(query.text)
    if limit:
        results = _find_best(_apply_limit(query, limit), search, after)
    elif query.text and not search.terms:  # only punctuation
        results = SearchResults([], "", 0)
    else:
        results = _find_best(query, search, after)
    ignored = find_ignored_words(query.text, display_currency.shown_currency())
    return replace(results, price_limit=limit, ignored=ignored)


def find_ignored_words(text: str, currency: str) -> str:
    """Returns what we do not read of a text that is too long, or "". `currency` is the reader's."""
    _, words = split_price_limit(text, currency)
    return f"{find_ignored(words)} {text[MAX_SEARCH_LENGTH:]}".strip()


def _read(text: str) -> tuple[PriceLimit | None, ParsedSearch]:
    limit, words = split_price_limit(text, display_currency.shown_currency())
    return limit, parse_search(words)


def split_price_limit(text: str, currency: str) -> tuple[PriceLimit | None, str]:
    """Returns the price limit in a search, and the words that remain to search for. `currency` is the reader's."""
    limit, words = find_price_limit(text[:MAX_SEARCH_LENGTH], currency)
    if limit and all(term.role is TermRole.FILLER for term in read_search(words)):
        return limit, ""  # “wine under $20”
    return limit, words


def suggest(text: str, *, is_literal: bool = False) -> SearchResults:
    """Returns the best wines for a text whose last word may be unfinished: 1 or 2 queries, and more to correct it."""
    limit, text = find_price_limit(text[:MAX_SEARCH_LENGTH], display_currency.shown_currency())
    query = Query(one_per_family=True)
    if limit:
        query = _apply_limit(query, limit)
    search = parse_search(text)
    if not search.alternatives:
        return SearchResults([], "", 0)
    terms = search.alternatives[-1]
    terms[-1] = replace(terms[-1], may_be_prefix=True)
    results = _find(query, search, "")
    if not results.count and not is_literal and (corrected := _correct(text, search.terms)):
        results = replace(_find(query, parse_search(corrected), ""), corrected=corrected)
    return replace(results, wine_ids=results.wine_ids[:SUGGESTIONS], price_limit=limit)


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


def _find_best(query: Query, search: ParsedSearch, after: str) -> SearchResults:
    """Tries the terms as typed, then corrected, then without the vintage, then only some of them."""
    results = _find(query, search, after)
    if not search.terms or (results.count and search.needs_all_terms):  # otherwise a typo may hide among results
        return _add_similar(results, query, search)
    suspects = _list_unmatched(search) if results.count else search.terms
    corrected = "" if query.is_literal else _correct(query.text, suspects)
    if corrected:
        _, search = _read(corrected)
        if (of_corrected := _find(query, search, after)).count:
            return _add_similar(replace(of_corrected, corrected=corrected), query, search)
    if not search.needs_all_terms:
        return results
    terms = search.terms
    closest = _find_closest(query, terms)
    if not closest:
        return results
    years = [term for term in terms if term.role is TermRole.VINTAGE and term.typed.isdigit()]
    # A filter may hide the vintage, and a close wine of that vintage may be the same one under a shorter name.
    is_filtered = not replace(query, text="").is_empty
    if len(years) == 1 and not is_filtered and all(wine.vintage != int(years[0].typed) for wine in closest):
        others = _find(query, ParsedSearch.of([term for term in terms if term not in years]), after)
        if others.count:
            return replace(others, corrected=corrected, missing_vintage=years[0].typed)
    if query.is_literal:
        return results
    return replace(results, wine_ids=_sort_closest(closest, query.order), count=len(closest), is_partial=True)


def _list_unmatched(search: ParsedSearch) -> list[SearchTerm]:
    names = [term for term in search.terms if term.role is TermRole.OWN]
    counts = count_matches([term.query() for term in names], limit=1)
    return [term for term in names if not counts[term.query()]]


def _correct(text: str, suspects: Sequence[SearchTerm]) -> str:
    """Returns a search with parted words joined and misspelled ones corrected, or "" if it has neither."""
    typed = unicodedata.normalize("NFC", text[:MAX_SEARCH_LENGTH])
    joined = join_parted_words(typed, [term.typed for term in suspects if term.role is TermRole.OWN])
    corrected = correct_spelling(joined, suspects) or joined
    return "" if corrected == typed else corrected


def correct_spelling(text: str, terms: Sequence[SearchTerm], *, list_own_words: Callable[[], set[str]] = set) -> str:
    """Returns a search with the misspelled ones of its terms corrected, or "" if it has none."""
    corrections = find_corrections([term.words[0] for term in terms if term.role is TermRole.OWN], list_own_words)
    if not corrections:
        return ""
    composed = unicodedata.normalize("NFC", text[:MAX_SEARCH_LENGTH])
    return re.sub(r"[^\W_]+", lambda word: corrections.get(fold(word[0]), word[0]), composed)


def _add_similar(results: SearchResults, query: Query, search: ParsedSearch) -> SearchResults:
    terms = search.terms
    has_name = any(term.role is TermRole.OWN for term in terms)
    if results.count >= FEW_RESULTS or search.has_operators or query.is_literal or not has_name:
        return results
    missing = FEW_RESULTS - results.count
    closest = _find_closest(query, terms, besides=results.wine_ids)
    of_producer = keep_same_producer([wine.wine_id for wine in closest], " ".join(term.typed for term in terms))
    closest = [wine for wine in closest if wine.wine_id in of_producer][:missing]
    wine_ids = dict.fromkeys([*_find_in_usual_spelling(query, terms), *_sort_closest(closest, query.order)])
    others = [wine_id for wine_id in wine_ids if wine_id not in results.wine_ids]
    return replace(results, similar_ids=tuple(others[:missing]))


def _find_in_usual_spelling(query: Query, terms: list[SearchTerm]) -> list[str]:
    """Returns the results with another spelling of the longest word: the few may be those of a shop's typo."""
    longest = max((term for term in terms if term.role is TermRole.OWN), key=lambda term: len(term.typed))
    if usual := find_usual_spelling(longest.typed):
        text = " ".join(usual if term is longest else term.typed for term in terms)
        return _find(query, ParsedSearch.of(read_search(text)), "").wine_ids
    return []


def _find_closest(query: Query, terms: list[SearchTerm], besides: Sequence[str] = ()) -> list[CloseWine]:
    if len(terms) < 2:
        return []
    conditions, values = _conditions(query, ParsedSearch())
    close_wines = find_closest(terms, list(conditions.values()), values, _choose_documents(query))
    if query.one_per_family:
        close_wines = one_per_family(close_wines, besides=besides)
    return [wine for wine in close_wines if wine.wine_id not in besides][: pages.PAGE_SIZE]


def _sort_closest(wines: list[CloseWine], order: str) -> list[str]:
    if order == BY_NAME:
        wines = sorted(wines, key=lambda wine: wine.place)
    elif order == BY_PRICE:
        wines = sorted(wines, key=lambda wine: wine.best_usd or NO_OFFER_PRICE)
    return [wine.wine_id for wine in wines]


def _find(query: Query, search: ParsedSearch, after: str) -> SearchResults:
    conditions, values = _conditions(query, search)
    documents = _choose_documents(query)
    selection = pages.DocumentSelection(documents, conditions, values, query.order, query.one_per_family)
    if query.only and query.order == BY_MATCH:
        key = f"(wine_id <> ALL (%(first_ids)s::text[]))::int * {news.LARGEST_KEY} + {news.FILTERS[query.only].key}"
        selection = replace(selection, key=key, values=values | {"first_ids": list(query.first_ids)})
    has_no_index = query.order == BY_PRICE and not documents.is_index
    if search.terms or query.region or query.shop or query.only or has_no_index:
        page = pages.search(selection, search.rank_queries(), after=after)
    else:
        page = pages.browse(selection, after=after)
    is_narrow = _is_narrow(query, search.terms)
    return SearchResults(page.wine_ids, page.after, page.total, is_narrow=is_narrow, explanation=explain(search))


def _choose_documents(query: Query) -> DocumentTable:
    asks_for_price = query.low is not None or query.high is not None or query.order == BY_PRICE
    return choose_readers_documents() if asks_for_price else INDEX


def _is_narrow(query: Query, terms: list[SearchTerm]) -> bool:
    """Returns whether a filter or a term narrows the search.

    Any number does, since it may be a vintage: “Montrose 16”.
    """
    is_filtered = bool(query.vintage or query.shop or query.low or query.high or query.only)
    return is_filtered or any(term.role in NARROWING or term.typed.isdigit() for term in terms)


def _escape_like(text: str) -> str:
    """Escapes the wildcards of LIKE."""
    return re.sub(r"([\\%_])", r"\\\1", text)


def _conditions(query: Query, search: ParsedSearch) -> tuple[dict[str, str], dict[str, Any]]:
    """Returns the SQL conditions and their values by name. User input is only in the values."""
    region = read_search(query.region)
    possible: dict[str, tuple[str, Any]] = {
        "text": ("words @@ %(text)s::tsquery", search.query() or None),
        "region": ("words @@ %(region)s::tsquery", keywords.query(region, weights="C") or None),
        "shop": (SOLD_BY, f"%{_escape_like(query.shop)}%" if query.shop else None),
        "among": ("wine_id = ANY (%(among)s)", list(query.among) or None),
        "vintage": ("vintage = %(vintage)s", query.vintage),
        "colour": (has_colour_sql("%(colour)s::text"), query.colour or None),
        "in_stock": ("offers > 0", query.in_stock or None),
        "low": ("best_usd >= %(low)s", query.low),
        "high": ("price_band <= pricing_price_band(%(high)s) AND best_usd <= %(high)s", query.high),
    }
    if query.only:
        possible["since"] = (news.FILTERS[query.only].condition, timezone.now() - WEEK)
    conditions = {name: sql for name, (sql, value) in possible.items() if value is not None}
    values = {name: possible[name][1] for name in conditions}
    return conditions, values
