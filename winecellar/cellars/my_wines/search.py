"""Searches a household's bottles and notes, with the words and operators of the site's search.

It serves the top of each page, the cellar, the diary and adding bottles. Call `describe_cellars` first.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from django.contrib.postgres.search import SearchVectorField
from django.db.models import BooleanField, Case, Count, F, Func, Q, QuerySet, Value, When

from pricing.names.vocabulary import spell
from pricing.search.explanation import explain
from pricing.search.keywords import SearchTerm, TermRole, read_search, required
from pricing.search.price_limits import PriceLimit
from pricing.search.query import correct_spelling, find_ignored_words, split_price_limit
from pricing.search.syntax import ParsedSearch, parse_search
from winecellar.cellars.matching.fact_rules import OWN_MARK, read_own_words
from winecellar.cellars.models import Author, Cellar, RowFacts

WORDS = F("words")
# A note on another vintage or size is what the reader is looking for, and we may not know a wine's colour.
OPTIONAL = {TermRole.VINTAGE, TermRole.SIZE, TermRole.CODE, TermRole.TYPE}
MAX_COMPARED = 20  # names that may be a part of a search
BIN = re.compile(r"[a-z][0-9]+")


@dataclass(frozen=True, slots=True)
class FoundRows:
    """The rows that match, and how we have read the text. The caller applies the `price_limit`.

    `corrected` is the text after a spelling correction. If `is_partial`, no row has all words. `ignored` has the
    words that we have not read, because the text is too long.
    """

    rows: QuerySet[RowFacts]
    search: ParsedSearch
    price_limit: PriceLimit | None = None
    corrected: str = ""
    is_partial: bool = False
    ignored: str = ""

    @property
    def explanation(self) -> str:
        return explain(self.search)


def has_words(query: str, words: F | Func = WORDS) -> Q:
    """Selects the facts that match a tsquery."""
    as_query = Func(Value(query), template="%(expressions)s::tsquery")
    return Q(Func(words, as_query, function="", arg_joiner=" @@ ", output_field=BooleanField()))


class CellarSearch:
    """`is_unfinished`: the last word is still being typed. The names of `authors` find their entries."""

    def __init__(self, cellar: Cellar, *, is_unfinished: bool = False, authors: Sequence[Author] = ()) -> None:
        self._cellar = cellar
        self._is_unfinished = is_unfinished
        self._words = _add_authors(authors) if authors else WORDS

    def find(self, text: str, *, among: QuerySet[RowFacts]) -> FoundRows:
        """Tries the words as typed, then corrected, then only some of them: 1 query if they match as typed."""
        return replace(self._find(text, among), ignored=find_ignored_words(text, self._cellar.currency))

    def _find(self, text: str, among: QuerySet[RowFacts]) -> FoundRows:
        limit, search = self._read(text)
        if not search.terms:
            only_punctuation = text and not limit
            return FoundRows(among.none() if only_punctuation else among, search, limit)

        found = FoundRows(among.filter(self._match(search)), search, limit)
        has_rows = found.rows.exists()
        if has_rows and search.needs_all_terms:  # otherwise a typo may hide among the results
            return found

        if corrected := self._correct(text, search):
            _, search = self._read(corrected)
            rows = among.filter(self._match(search))
            if has_rows or rows.exists():
                return FoundRows(rows, search, limit, corrected)
        if has_rows:
            return found

        for rows in _find_closest(among, search):
            if rows.exists():
                return FoundRows(rows, search, limit, corrected, is_partial=True)
        return replace(found, rows=among.none())

    def _read(self, text: str) -> tuple[PriceLimit | None, ParsedSearch]:
        limit, words = split_price_limit(text, self._cellar.currency)
        search = parse_search(words)
        for terms in search.alternatives:
            terms[:] = map(_read_bin, terms)
        if self._is_unfinished and search.alternatives:
            terms = search.alternatives[-1]
            terms[-1] = replace(terms[-1], may_be_prefix=True)
        return limit, search

    def _match(self, search: ParsedSearch) -> Q:
        alternatives = [self._also_in_notes(terms) for terms in search.alternatives]
        excluded = [self._also_in_notes(terms) if _has_own_word(terms) else terms for terms in search.excluded]
        return has_words(ParsedSearch(alternatives, excluded).query(), self._words)

    def _also_in_notes(self, terms: list[SearchTerm]) -> list[SearchTerm]:
        """Lets terms match in notes, places and shops too, unless they all describe a wine.

        “Red apples” finds a note, but “red” and “burgundy” do not find the Champagne that a note compares with them.
        """
        if all(term.role in {TermRole.ORIGIN, *OPTIONAL} - {TermRole.CODE} for term in required(terms)):
            return terms
        return [replace(term, choices=(*term.each_choice, *map(self._mark, term.each_choice))) for term in terms]

    def _mark(self, term: SearchTerm) -> SearchTerm:
        """Returns the term that searches the owner's locations and notes.

        While the user is typing, only whole words count: “Che”, on the way to “Cheval Blanc”, must not find cherries.
        """
        words = tuple(OWN_MARK + word for word in term.words)
        return SearchTerm(words, term.role, may_be_prefix=term.may_be_prefix and not self._is_unfinished)

    def _correct(self, text: str, search: ParsedSearch) -> str:
        """Corrects the words that neither the cellar nor any shop has."""
        names = [term for term in search.terms if term.role is TermRole.OWN]
        if not names:
            return ""
        counters = {
            f"term_{n}": Count("pk", filter=self._match(ParsedSearch.of([term]))) for n, term in enumerate(names)
        }
        counts = self._cellar.facts.aggregate(**counters)
        unmatched = [term for term, counter in zip(names, counters, strict=True) if not counts[counter]]
        return correct_spelling(text, unmatched, list_own_words=self._list_spellings)

    def _list_spellings(self) -> set[str]:
        spellings = self._cellar.facts.values_list("spellings", flat=True).distinct()
        return set(" ".join(spellings).split())


def _read_bin(term: SearchTerm) -> SearchTerm:
    """Reads “X1” as a word like “A1”. In a shop's title it means one standard bottle, which nearly every row is."""
    if term.role is TermRole.SIZE and BIN.fullmatch(term.typed):
        return SearchTerm(term.words, TermRole.DETAIL)
    return term


def _add_authors(authors: Sequence[Author]) -> Func:
    """Returns an expression for a row's search words together with its author's name.

    The names are not cached, so that a new name or an erased account changes no stored facts.
    """
    names = [When(entry__author=author, then=Value(read_own_words([author.name]))) for author in authors]
    vector = Func(Case(*names, default=Value("")), template="(%(expressions)s)::tsvector")
    return Func(WORDS, vector, function="", arg_joiner=" || ", output_field=SearchVectorField())


def _find_closest(rows: QuerySet[RowFacts], search: ParsedSearch) -> Iterator[QuerySet[RowFacts]]:
    """Yields a name's other vintages, and then the names that are a part of the search: shops write longer titles."""
    needed = _list_needed(search.terms)
    if search.has_operators or not _names_wine(needed):
        return
    if any(term.role in OPTIONAL for term in search.terms):
        yield rows.filter(has_words(ParsedSearch.of(needed).query()))
    if len(needed) > 1 and _has_own_word(needed):
        yield rows.filter(sort_name__in=_list_names_within(rows, needed))


def _list_names_within(rows: QuerySet[RowFacts], terms: Sequence[SearchTerm]) -> list[str]:
    any_own_word = " | ".join(term.query(whole=True) for term in terms if term.role is TermRole.OWN)
    names = rows.filter(has_words(any_own_word)).order_by().values_list("sort_name", flat=True).distinct()
    typed = _spell_all(terms)
    nearest = sorted(names, key=lambda name: (len(set(map(spell, name.split())) - typed), name))
    return [name for name in nearest[:MAX_COMPARED] if _is_part_of(name, typed)]


def _is_part_of(name: str, typed: set[str]) -> bool:
    """Returns whether the typed words include all that the name needs.

    A name that is only a place or a grape does not count, since it is part of too many searches.
    """
    terms = _list_needed(read_search(name))
    return _has_own_word(terms) and _spell_all(terms) <= typed


def _list_needed(terms: Sequence[SearchTerm]) -> list[SearchTerm]:
    return required([term for term in terms if term.role not in OPTIONAL])


def _spell_all(terms: Sequence[SearchTerm]) -> set[str]:
    return {spell(word) for term in terms for word in term.words}


def _has_own_word(terms: Sequence[SearchTerm]) -> bool:
    return any(term.role is TermRole.OWN for term in terms)


def _names_wine(terms: Sequence[SearchTerm]) -> bool:
    """Returns whether the terms name a particular wine. “Château Margaux” does, and “Margaux” does not."""
    return any(term.role in {TermRole.OWN, TermRole.ESTATE} for term in terms)
